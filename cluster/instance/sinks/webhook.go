package sinks

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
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
		a, err := s.Read()
		if err != nil {
			return nil, feed.Topics{}, err
		}
		return &webhook{url: s.Webhook, feed: t.Feed, secret: []byte(a.Secret), client: &http.Client{
			Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: a.TLS},
			// Only the operator's settings say where rows go.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		}}, feed.Topics{}, nil
	}
}

type webhook struct {
	url, feed string
	secret    []byte
	client    *http.Client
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
	mac := hmac.New(sha256.New, w.secret)
	mac.Write(body)
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, w.url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set(SignatureHeader, "sha256="+hex.EncodeToString(mac.Sum(nil)))
	answer, err := w.client.Do(r)
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		err = withURL.Err // the path of a webhook is often a secret
	}
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	_, _ = io.CopyN(io.Discard, answer.Body, 64<<10) // only so that the connection can be used again
	return errorOf(answer)
}

// Close implements feed.Connection.
func (w *webhook) Close() { w.client.CloseIdleConnections() }
