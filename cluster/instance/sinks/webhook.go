package sinks

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/feed"
	"github.com/helenusdb/helenus/cluster/feed/envelope"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// SignatureHeader is the header that has "sha256=" and the HMAC-SHA256 of a request's body in hexadecimal.
const SignatureHeader = "X-Helenus-Signature"

// Webhook returns the connector of a sink that is a webhook.
func Webhook(s *Settings) feed.Connector {
	return func(_ context.Context, t feed.Target) (feed.Connection, feed.Topics, error) {
		files, err := s.Open()
		if err != nil {
			return nil, feed.Topics{}, err
		}
		remarks := func() feed.Remarks { return feed.Remarks{Warnings: []string{files.Warning()}} }
		return &webhook{url: s.Webhook, feed: t.Feed, files: files, client: HTTPClient(nil)}, feed.Topics{Remarks: remarks}, nil
	}
}

type webhook struct {
	url, feed string
	files     *Files
	// secure holds the TLS settings with which the client was made.
	secure *tls.Config
	client *http.Client
}

// refusing lists the status codes by which a receiver says that it will never take a request.
var refusing = []int{http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity}

// longestWait limits what Retry-After can ask for, so that a mistake of the receiver does not stop a feed for good.
const longestWait = time.Hour

// errorOf returns the error that an answer stands for, or nil if the answer confirms the batch.
func errorOf(answer *http.Response) error {
	status, after := answer.StatusCode, answer.Header.Get("Retry-After")
	if status/100 == 2 {
		return nil
	}
	err := fmt.Errorf("the webhook answers %d %s", status, http.StatusText(status))
	if slices.Contains(refusing, status) {
		return &feed.Refusal{Reason: err}
	}
	if seconds, malformed := strconv.ParseUint(after, 10, 32); malformed == nil {
		return &feed.Busy{Reason: err, Wait: min(time.Duration(seconds)*time.Second, longestWait)}
	}
	if date, malformed := http.ParseTime(after); malformed == nil {
		return &feed.Busy{Reason: err, Wait: min(time.Until(date), longestWait)}
	}
	if status == http.StatusTooManyRequests {
		return &feed.Busy{Reason: err}
	}
	return err
}

// Send implements feed.Connection.
func (w *webhook) Send(ctx context.Context, batch []envelope.Message) error {
	body := fmt.Appendf(nil, `{"feed":%q,"messages":[`, w.feed)
	body = slices.Grow(body, sliceutil.Sum(batch, func(m envelope.Message) int { return len(m.Value) + 1 })+1)
	for i := range batch {
		body = append(append(body, batch[i].Value...), ',')
	}
	body = append(body[:len(body)-1], "]}"...)
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, w.url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	r.Header.Set("Content-Type", "application/json")
	a := w.files.Read()
	if a.Secret != "" {
		mac := hmac.New(sha256.New, []byte(a.Secret))
		mac.Write(body)
		r.Header.Set(SignatureHeader, "sha256="+hex.EncodeToString(mac.Sum(nil)))
	}
	if a.Authorization != "" {
		r.Header.Set("Authorization", a.Authorization)
	}
	if a.TLS != w.secure {
		w.Close()
		w.secure, w.client = a.TLS, HTTPClient(a.TLS)
	}
	if err := w.post(r); err != nil {
		return fmt.Errorf("posting to %s: %w", r.URL.Host, err)
	}
	return nil
}

// post sends a request. Its error has neither the authorization nor the path of the webhook, which is often a secret too.
func (w *webhook) post(r *http.Request) error {
	answer, err := w.client.Do(r)
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		err = withURL.Err
	}
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	words, _ := io.ReadAll(io.LimitReader(answer.Body, 64<<10)) // the status decides even if the body breaks off
	if err = errorOf(answer); err == nil || len(words) == 0 {
		return err
	}
	return fmt.Errorf("%w: %s", err, Quote(words, secretsOf(r)...))
}

// secretsOf returns the parts of a request that may grant access. Short parts of its URL are ordinary words, such as "rows".
func secretsOf(r *http.Request) []string {
	const shortest = 8
	parts := strings.FieldsFunc(r.URL.RequestURI()+"/"+r.URL.Path, func(c rune) bool { return strings.ContainsRune("/?&=", c) })
	for _, values := range r.URL.Query() {
		parts = append(parts, values...)
	}
	parts = sliceutil.Filter(append(parts, r.URL.RequestURI()), func(part string) bool { return len(part) >= shortest })
	_, password, _ := r.BasicAuth()
	return slices.Concat(parts, []string{password}, strings.Fields(r.Header.Get("Authorization")))
}

// Close implements feed.Connection.
func (w *webhook) Close() { w.client.CloseIdleConnections() }
