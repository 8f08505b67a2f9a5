package sinks

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/feed"
	"github.com/helenusdb/helenus/cluster/feed/envelope"
)

func TestAnswersOfWebhook(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, x := range []struct {
			status      int
			after, want string
		}{
			{204, "5", "taken"}, {413, "5", "refused"}, {500, "", "failed"}, {503, "soon", "failed"}, {429, "", "0s"}, {429, "-1", "0s"}, {429, "7", "7s"},
			{503, "999999", "1h0m0s"}, {503, time.Now().Add(time.Minute).UTC().Format(http.TimeFormat), "1m0s"},
		} {
			got, err := "failed", errorOf(&http.Response{StatusCode: x.status, Header: http.Header{"Retry-After": {x.after}}})
			if busy, ok := errors.AsType[*feed.Busy](err); ok {
				got = busy.Wait.String()
			} else if _, ok := errors.AsType[*feed.Refusal](err); ok {
				got = "refused"
			} else if err == nil {
				got = "taken"
			}
			if got != x.want {
				t.Errorf("%+v: %s", x, got)
			}
		}
	})
}

// TestWebhookFollowsItsFiles corrects one file after the other under an open connection.
func TestWebhookFollowsItsFiles(t *testing.T) {
	const secret = "the newer secret of the hook"
	receiver := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mac := hmac.New(sha256.New, []byte(secret))
		if given := r.Header.Get("Authorization"); given != "Bearer newer" {
			http.Error(w, given+" may not post\nto "+r.URL.Path, http.StatusUnauthorized)
		} else if _, err := io.Copy(mac, r.Body); err != nil || r.Header.Get(SignatureHeader) != fmt.Sprintf("sha256=%x", mac.Sum(nil)) {
			http.Error(w, "wrong signature", http.StatusBadRequest)
		}
	}))
	defer receiver.Close()
	t.Chdir(t.TempDir())
	put := func(name, content string) {
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	authority := func(der string) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: []byte(der)}))
	}
	trusted := string(receiver.Certificate().Raw)
	put("ca", authority(strings.ReplaceAll(trusted, "Acme", "Else")))
	put("secret", "the older secret of the hook")
	put("token", "Bearer older")
	s := &Settings{Webhook: receiver.URL + "/rows/private-path?v=1", SecretFile: "secret", AuthorizationFile: "token", CAFile: "ca"}
	c, found, err := Webhook(s)(t.Context(), feed.Target{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for _, x := range []struct{ file, content, want string }{
		{"token", "Bearer older", "unknown authority"},
		{"ca", authority(trusted), receiver.Listener.Addr().String() + ": the webhook answers 401 Unauthorized: *** *** may not post to /rows/*** []"},
		{"token", "Bearer newer\n", "400 Bad Request: wrong signature []"},
		{"secret", secret, "<nil> []"},
		{"token", "two\nlines", "<nil> [The sink goes on with its former secrets until you correct this: token: expected one line"},
		{"token", "Bearer newer", "<nil> []"},
	} {
		put(x.file, x.content)
		if got := fmt.Sprint(c.Send(t.Context(), []envelope.Message{{Value: []byte("{}")}}), found.Remarks().Warnings); !strings.Contains(got, x.want) {
			t.Errorf("after a change of %s: got %s, want %s", x.file, got, x.want)
		}
	}
}
