package server

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/fair"
)

// Watch sets the timeout of a request that Request.Go runs on another goroutine. The field Limit is the length of the timeout, and the
// function Late returns the error that the client then gets. The timeout starts again with each sign of progress, which is a call of the
// context's Err method.
type Watch struct {
	Limit time.Duration
	Late  func() error
	// Text describes the request to operators. It must not contain secrets.
	Text string
	// Reads is true if the request changes nothing, so that it can be cancelled at any point.
	Reads bool
}

// errLate ends the context of a request that was answered because of its timeout, or that was cancelled.
var errLate = errors.New("the request timed out")

// This type represents a request whose timeout the janitor checks. A value of this type is never reused, because the request's goroutine
// may keep running after the answer was sent.
type watched struct {
	context.Context //nolint:containedctx // it is one
	srv             *Server
	request         *Request
	watch           Watch
	seen            atomic.Int64 // last sign of progress, in the server's coarse time
	end             atomic.Int32 // unanswered, answered or late
	task            fair.Task
	// begun is set by the request's goroutine before it does any work, or by Server.Cancel. Whoever sets it first decides.
	begun atomic.Bool
	// clogged is true while the request waits for its client to read earlier answers.
	clogged atomic.Bool
	// The fields "next" and "prev" link the list of a connection's watched requests. The mutex in Conn.watches guards both fields.
	next, prev *watched
}

// These are the states of a request that has a timeout. Every request begins in the state "unanswered". The goroutine that moves the
// request out of that state is the one that sends the answer.
const (
	unanswered = iota
	answered
	late
)

// Err implements context.Context.
func (w *watched) Err() error {
	if w.end.Load() == late {
		return errLate
	}
	// Record the progress, but write only if the coarse time has advanced. Several cores may call Err for every partition that they read,
	// and writing each time would make them contend for this field.
	if now := w.srv.now(); w.seen.Load() != now {
		w.seen.Store(now)
	}
	return w.Context.Err()
}

// waiting reports whether the request is held up on purpose.
func (w *watched) waiting() bool { return w.clogged.Load() || w.task.Waiting() }

// watches is the list of watched requests of a connection.
type watches struct {
	mu    sync.Mutex // guards first
	first *watched
}

func (s *watches) add(w *watched) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w.next = s.first; w.next != nil {
		w.next.prev = w
	}
	s.first = w
}

func (s *watches) remove(w *watched) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w.prev != nil {
		w.prev.next = w.next
	} else {
		s.first = w.next
	}
	if w.next != nil {
		w.next.prev = w.prev
	}
}

// check answers the requests that have exceeded their timeout.
func (s *watches) check(now int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for w := s.first; w != nil; w = w.next {
		if w.waiting() {
			w.seen.Store(now)
		} else if now-w.seen.Load() > int64(w.watch.Limit) && w.end.CompareAndSwap(unanswered, late) {
			r := w.request
			w.srv.log.Error("a request was not answered in time", slog.String("client", r.conn.remote.String()), slog.String("opcode", r.Opcode.String()))
			r.answerInstead(w.watch.Late())
		}
	}
}

// answerInstead sends err for a request, in place of the goroutine that is still running it. If that goroutine answers
// later, its answer is dropped. The connection no longer waits for the goroutine.
func (r *Request) answerInstead(err error) {
	c := r.conn
	e, _ := wire.AsError(err)
	out := c.newOutput()
	f := Failure{Version: r.Version, Opcode: r.Opcode, Body: r.Body, Err: c.srv.noteFailure(e), Running: true}
	out.End(c.appendError(out.Begin(), f), wire.Header{Version: r.Version, Response: true, Stream: r.Stream, Opcode: wire.OpError}, nil)
	c.enqueue(out)
	c.srv.lost.Add(1)
	c.left()
}
