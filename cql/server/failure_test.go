package server

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/errorcount"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

func TestErrorsAreCounted(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		var sick atomic.Bool
		var want errorcount.Counter
		s, addr := start(t, Options{Auth: loginer{}, Refusal: func(bool) error {
			if sick.Load() {
				return ErrBacklog
			}
			return nil
		}})
		c := dial(t, addr, cql.V4)
		fails := func(op wire.Opcode, body []byte, code cql.ErrorCode) {
			t.Helper()
			c.send(1, op, body)
			c.wantError(1, code, "")
			if want.Add(code); s.history.Errors() != want.Load() {
				t.Fatalf("the server counts %v, and the client %v", s.history.Errors(), want.Load())
			}
		}
		c.startup(wire.NoCompression, nil)
		c.read()
		fails(wire.OpOptions, nil, cql.CodeProtocol)
		fails(wire.OpAuthResponse, wire.AppendAuthToken(nil, []byte("\x00a\x00wrong")), cql.CodeCredentials)
		c.send(1, wire.OpAuthResponse, wire.AppendAuthToken(nil, []byte("\x00a\x00b")))
		c.read()
		c.wantAlive()
		fails(wire.OpQuery, queryBody(cql.V4, "error"), cql.CodeInvalid)
		for _, text := range []string{"panic", "gopanic", "silent", "gosilent", "plain error"} {
			fails(wire.OpQuery, queryBody(cql.V4, text), cql.CodeServer)
		}
		sick.Store(true)
		fails(wire.OpQuery, queryBody(cql.V4, "void"), cql.CodeOverloaded)
	})
}

// overdue is a handler that fails only after the watchdog has answered.
type overdue struct{ counted errorcount.Counter }

func (h *overdue) NewConn(*Conn) ConnHandler                  { return h }
func (*overdue) Closed()                                      {}
func (h *overdue) CountFailure(_ Failure, sent cql.ErrorCode) { h.counted.Add(sent) }

func (*overdue) Serve(r *Request) {
	unknown := &cql.Error{Code: cql.CodeCASUnknown, Detail: &cql.CASUnknown{}}
	r.Go(Watch{Limit: time.Second, Late: func() error { return unknown }}, func() {
		time.Sleep(time.Minute)
		r.Error(cql.Invalidf("too late"))
	})
}

func TestOnlyTheSentCodeIsCounted(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		h := new(overdue)
		s, addr := start(t, Options{Handler: h})
		c := connect(t, addr, cql.V4, wire.NoCompression)
		c.query(1, "write")
		c.wantError(1, cql.CodeWriteTimeout, "")
		time.Sleep(time.Minute)
		synctest.Wait()
		var want errorcount.Counter
		if want.Add(cql.CodeWriteTimeout); s.history.Errors() != want.Load() || h.counted.Load() != want.Load() {
			t.Errorf("the server counts %v, and the handler %v", s.history.Errors(), h.counted.Load())
		}
	})
}
