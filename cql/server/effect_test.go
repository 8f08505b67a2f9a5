package server

import (
	"bytes"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

// failingWrite fails each request as its text says: before, in or after its write, and by an overload, a panic or an invalid value.
type failingWrite struct{}

func (h failingWrite) NewConn(*Conn) ConnHandler { return h }
func (failingWrite) Closed()                     {}

func (failingWrite) Serve(r *Request) {
	says := func(word string) bool { return bytes.Contains(r.Body, []byte(word)) }
	r.Go(Watch{Limit: time.Hour}, func() {
		var err error = ErrBacklog
		if says("invalid") {
			err = cql.Invalidf("invalid")
		}
		if !says("before") {
			r.Effect.Begin(cql.WriteCounter, cql.One)
		}
		if says("panic") {
			panic("broken")
		}
		if says("within") {
			r.Effect.End(err)
		}
		r.Error(err)
	})
}

// TestNoRepeatAfterEffect runs on a node that would send the client elsewhere for each invalid statement, because its schema is behind.
func TestNoRepeatAfterEffect(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		behind := func(e *cql.Error) error {
			if e.Code == cql.CodeInvalid {
				return &cql.Error{Code: cql.CodeBootstrapping}
			}
			return nil
		}
		_, addr := start(t, Options{Handler: failingWrite{}, Failed: behind})
		c := connect(t, addr, cql.V5, wire.NoCompression)
		for text, want := range map[string]cql.ErrorCode{
			"overload before": cql.CodeOverloaded, "overload within": cql.CodeOverloaded, "overload after": cql.CodeWriteFailure,
			"invalid before": cql.CodeBootstrapping, "invalid within": cql.CodeInvalid,
			"panic before": cql.CodeServer, "panic within": cql.CodeWriteFailure,
		} {
			c.query(1, text)
			body := wire.NewReader(c.read().Body)
			if got := cql.ErrorCode(body.Int()); got != want {
				t.Errorf("%s: the code is %#x, want %#x", text, got, want)
			}
		}
	})
}
