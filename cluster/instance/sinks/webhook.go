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

	"github.com/helenusdb/helenus/cluster/feed"
	"github.com/helenusdb/helenus/cluster/feed/envelope"
)

// SignatureHeader is the header that has "sha256=" and the HMAC-SHA256 of a request's body in hexadecimal.
const SignatureHeader = "X-Helenus-Signature"

// Webhook returns the connector of a sink that is a webhook.
func Webhook(s *Settings) feed.Connector {
	return func(_ context.Context, t feed.Target) (feed.Connection, error) {
		a, err := s.Read()
		if err != nil {
			return nil, err
		}
		return &webhook{url: s.Webhook, feed: t.Feed, secret: []byte(a.Secret), client: &http.Client{
			Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: a.TLS},
			// Only the operator's settings say where rows go.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		}}, nil
	}
}

type webhook struct {
	url, feed string
	secret    []byte
	client    *http.Client
}

// refusing lists the status codes by which a receiver says that it will never take a request.
var refusing = []int{http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity}

// Send implements feed.Connection. It halves a batch that is refused, until it has found the message that the receiver does not take.
func (w *webhook) Send(ctx context.Context, batch []envelope.Message) error {
	status, err := w.post(ctx, batch)
	if err != nil || status/100 == 2 {
		return err
	}
	err = fmt.Errorf("the webhook answers %d %s", status, http.StatusText(status))
	switch half := len(batch) / 2; {
	case !slices.Contains(refusing, status):
		return err
	case half == 0:
		return &feed.Refusal{Message: &batch[0], Reason: err}
	default:
		if err := w.Send(ctx, batch[:half]); err != nil {
			return err
		}
		return w.Send(ctx, batch[half:])
	}
}

func (w *webhook) post(ctx context.Context, batch []envelope.Message) (status int, err error) {
	body := fmt.Appendf(nil, `{"feed":%q,"messages":[`, w.feed)
	for i := range batch {
		body = append(append(body, batch[i].Value...), ',')
	}
	body = append(body[:len(body)-1], "]}"...)
	mac := hmac.New(sha256.New, w.secret)
	mac.Write(body)
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, w.url, bytes.NewReader(body))
	if err != nil {
		return 0, err
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set(SignatureHeader, "sha256="+hex.EncodeToString(mac.Sum(nil)))
	answer, err := w.client.Do(r)
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		err = withURL.Err // the path of a webhook is often a secret
	}
	if err != nil {
		return 0, err
	}
	defer answer.Body.Close()
	_, _ = io.CopyN(io.Discard, answer.Body, 64<<10) // only so that the connection can be used again
	return answer.StatusCode, nil
}

// Close implements feed.Connection.
func (w *webhook) Close() { w.client.CloseIdleConnections() }
