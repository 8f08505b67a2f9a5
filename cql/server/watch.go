package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/wire"
)

// Watch sets the timeout of a request that Request.Go runs on another goroutine. The field Limit is the length of the timeout, and the
// function Late returns the error that the client then gets. The timeout starts again with each sign of progress, which is a call of the
// context's Err method.
type Watch struct {
	Limit time.Duration
	Late  func() error
	// Text describes the request to operators. It must not contain secrets.
	Text string
}

// errLate ends the context of a request that was answered because of its timeout.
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
		if now-w.seen.Load() > int64(w.watch.Limit) && w.end.CompareAndSwap(unanswered, late) {
			w.request.answerLate(w.watch.Late())
		}
	}
}

// answerLate sends err for a request that has timed out, in place of the goroutine that is still running it. If that goroutine answers
// later, its answer is dropped. The connection no longer waits for the goroutine.
func (r *Request) answerLate(err error) {
	c := r.conn
	c.srv.log.Error("a request was not answered in time", slog.String("client", c.remote.String()), slog.String("opcode", r.Opcode.String()))
	e, _ := wire.AsError(err)
	out := c.newOutput()
	out.End(wire.AppendError(out.Begin(), r.Version, e), wire.Header{Version: r.Version, Response: true, Stream: r.Stream, Opcode: wire.OpError}, nil)
	c.enqueue(out)
	c.srv.lost.Add(1)
	c.left()
}

// Running describes a request that Request.Go has moved to another goroutine, and that is still running there.
type Running struct {
	Task    string
	Arrived time.Time
}

// Running lists the requests that Request.Go has moved to other goroutines, and that are still running. It shortens long texts.
func (s *Server) Running() (out []Running) {
	for _, c := range s.all() {
		c.watches.mu.Lock()
		for w := c.watches.first; w != nil; w = w.next {
			out = append(out, Running{strings.TrimSpace(fmt.Sprintf("%v %.1000s", w.request.Opcode, w.watch.Text)), w.request.Arrived})
		}
		c.watches.mu.Unlock()
	}
	return out
}
