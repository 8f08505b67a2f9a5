package backup

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"syscall"
	"testing"
	"testing/iotest"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// oneObject is a store without a network. It keeps one object, and breaks each download after a while.
type oneObject struct {
	data    []byte
	hosts   map[string]bool
	largest int64
}

func (s *oneObject) RoundTrip(r *http.Request) (*http.Response, error) {
	s.hosts[r.URL.Host], s.largest = true, max(s.largest, r.ContentLength)
	w := httptest.NewRecorder()
	w.Header().Set("ETag", `"one"`)
	switch r.Method {
	case http.MethodPost:
		w.WriteString("<R><UploadId>1</UploadId><Bucket>bucket</Bucket></R>")
	case http.MethodPut:
		part, err := io.ReadAll(r.Body)
		if err != nil {
			return nil, err
		}
		s.data = append(s.data, part...)
	default:
		http.ServeContent(w, r, "", time.Unix(1e9, 0), bytes.NewReader(s.data))
	}
	answer := w.Result()
	if w.Body.Len() > 7<<20 {
		answer.Body = io.NopCloser(io.MultiReader(io.LimitReader(w.Body, 7<<20), iotest.ErrReader(syscall.ECONNRESET)))
	}
	return answer, nil
}

// TestLargeObjects checks that stores get an object in parts, and that a download continues after a reset.
func TestLargeObjects(t *testing.T) {
	harness.Tier2(t)
	data := make([]byte, 2*minPart+5)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data)
	for host, virtual := range map[string]bool{"storage.googleapis.com": false, "store.example": true} {
		fake := &oneObject{hosts: map[string]bool{}}
		s, err := openBucket("bucket", S3Options{
			Endpoint: "https://" + host, Region: "here", AccessKey: "id", SecretKey: "key", VirtualHost: virtual, transport: fake,
		})
		if err == nil {
			err = s.Put(t.Context(), "file", int64(len(data)), struct{ io.Reader }{bytes.NewReader(data)})
		}
		if err != nil || fake.largest > minPart || len(fake.hosts) != 1 || !fake.hosts["bucket."+host] {
			t.Fatalf("%s: %v; requests of up to %d bytes to %v", host, err, fake.largest, fake.hosts)
		}
		r, err := s.Get(t.Context(), "file")
		if err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, data) {
			t.Errorf("%s: %d of %d bytes, %v", host, len(got), len(data), err)
		}
	}
}

// cancelling is a store that cancels the backup at a request, and counts the uploads that are open.
type cancelling struct {
	oneObject
	at     string
	cancel func()
	open   int
}

func (s *cancelling) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	s.open += map[string]int{http.MethodPost: 1, http.MethodDelete: -1}[r.Method]
	if r.Method == s.at {
		s.cancel()
	}
	if r.Method == http.MethodDelete || r.Context().Err() != nil {
		return &http.Response{StatusCode: http.StatusNoContent, Body: http.NoBody}, r.Context().Err()
	}
	return s.oneObject.RoundTrip(r)
}

// TestCancelledUpload cancels a backup while an upload begins, and between its parts. No parts may stay.
func TestCancelledUpload(t *testing.T) {
	for _, at := range []string{http.MethodPost, http.MethodPut} {
		ctx, cancel := context.WithCancel(t.Context())
		fake := &cancelling{oneObject: oneObject{hosts: map[string]bool{}}, at: at, cancel: cancel}
		s, err := openBucket("bucket", S3Options{Endpoint: "https://store.example", Region: "here", AccessKey: "id", SecretKey: "key", transport: fake})
		if err == nil {
			err = s.Put(ctx, "file", minPart+1, bytes.NewReader(make([]byte, minPart+1)))
		}
		if !errors.Is(err, context.Canceled) || fake.open != 0 {
			t.Errorf("at %s: %d uploads are open, %v", at, fake.open, err)
		}
	}
}
