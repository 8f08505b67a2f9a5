package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/fair"
	"github.com/helenusdb/helenus/internal/ram"
)

// Request is a message that must be answered exactly once. It belongs to the goroutine that answers it, and only one goroutine may use it
// at a time. Its fields and the content of Body are valid until Reply or Error is called. For a request that was moved with Go, they are
// valid until the function passed to Go returns. Then the Request is reused.
type Request struct {
	Version cql.Version
	Opcode  wire.Opcode // OpQuery, OpPrepare, OpExecute or OpBatch
	Flags   wire.Flags
	Stream  int16
	Body    []byte
	// Arrived is the time of the socket read that completed the request. Requests from the same read have the same time. If the client
	// sent this request after it had received an answer, Arrived is not earlier than the time at which that answer was sent.
	Arrived time.Time
	// Timestamp is what a Stamper has returned for the request, or 0. The handler may set it.
	Timestamp int64
	// Effect is where the handler records that the request may have changed something. No error then tells the client to repeat it.
	Effect cql.Effect
	// Scratch is for the handler. It keeps its value when the Request is reused for another message, on any connection.
	Scratch any

	conn   *Conn
	out    *wire.Output // the buffer returned by Begin; it belongs to the connection while the request is on its goroutine
	tail   *tail        // nil unless the answer goes on in a file
	prefix wire.Prefix
	chunk  *chunk // held while detached; nil if the body is elsewhere
	copied bool   // the body is in the decoder's memory
	// ledger holds the state of the request's memory account. It is kept when the Request is reused, because background work may still
	// refer to the account of an earlier request.
	ledger   *ram.Ledger
	account  ram.Account
	detached bool
	// The flag "moved" is true if Request.Go runs the request on another goroutine. That goroutine recycles the Request afterwards.
	moved   bool
	watched *watched
	// overflows is true if the request runs beyond the server's budget, and seated if it has a seat of Server.overflow.
	overflows, seated bool
	done              bool
	// These two fields track a handover of the connection to a new goroutine. Both point to a shift, which is the period in which one
	// goroutine serves the connection. The field "stalling" is set while a handover is allowed, which is between the calls of
	// Request.MayStall and Request.resume. The field "relieved" is set afterwards if a handover did happen. The request then counts as
	// detached, but keeps running on the old goroutine.
	stalling, relieved *shift
	// The flag "mixed" is true if r.out holds more than this request's answer. That happens if r.out was the connection's own buffer when
	// a new goroutine took over the connection. The buffer then begins with the answers to earlier requests, which the new goroutine sends
	// from a copy. This request's answer begins at the offset bodyStart.
	mixed     bool
	bodyStart int
}

// This pool holds unused Request values. A connection reuses one Request for all messages that it answers on its own goroutine. If a
// message moves to another goroutine, its Request moves with it, and goes back to the pool after the answer.
var requests = sync.Pool{New: func() any { return new(Request) }}

// outputs is a pool of buffers for answers. A connection takes a buffer for its first answer, and puts the buffer back after writing.
var outputs = sync.Pool{New: func() any { return new(wire.Output) }}

func putOutput(o *wire.Output) {
	o.Clear(keepOutput)
	outputs.Put(o)
}

// This method initializes an unused Request with the message e, which arrived on the connection c.
func (r *Request) fill(c *Conn, e *wire.Envelope, arrived time.Time, timestamp int64) {
	r.conn, r.Timestamp = c, timestamp
	r.Version, r.Opcode, r.Flags, r.Stream = e.Version, e.Opcode, e.Flags, e.Stream
	r.Body, r.copied, r.Arrived = e.Body, e.Copied, arrived
	r.prefix.Payload = e.Payload
}

// Abandoned reports whether the client has left, so that nobody will read the answer.
func (r *Request) Abandoned() bool { return r.conn.abandoned.Load() }

// Context returns the request's context. The context ends when the server closes the connection, or when the request has been answered with a
// timeout. If Go has moved the request as one that only reads, the context also ends when the client leaves.
func (r *Request) Context() context.Context {
	if r.watched != nil {
		return r.watched
	}
	return r.conn.ofRequests
}

// Tracing reports whether the client requested a trace.
func (r *Request) Tracing() bool { return r.Flags&wire.FlagTracing != 0 && r.Opcode.Traceable() }

// SetTracingID adds the id of a trace to the answer. Call it before Reply or Error.
func (r *Request) SetTracingID(id [16]byte) { r.prefix.Tracing, r.prefix.TracingID = true, id }

// AddWarning adds a warning to the answer. Clients with v3 do not receive it. Call it before Reply or Error.
func (r *Request) AddWarning(text string) { r.prefix.Warnings = append(r.prefix.Warnings, text) }

// Begin returns the buffer to which the body of the answer must be appended. The buffer is not empty, so offsets must be relative to its
// current end. Nothing is sent before Reply. Calling Begin again starts over. Detach invalidates the buffer.
func (r *Request) Begin() []byte {
	stalling := r.resume()
	r.dropTail()
	if r.mixed {
		r.dropOutput()
	}
	if r.out == nil {
		if r.detached {
			r.out = r.conn.newOutput()
		} else {
			r.out = r.conn.output()
		}
	}
	buf := r.out.Begin()
	if r.bodyStart = len(buf); stalling {
		r.MayStall()
	}
	return buf
}

// dropOutput forgets what was written since Begin.
func (r *Request) dropOutput() {
	if r.detached && r.out != nil {
		putOutput(r.out)
	}
	r.out, r.mixed = nil, false
}

// Reply sends the answer, a message with the given opcode. The caller passes the buffer from Begin, with the message's body appended.
func (r *Request) Reply(op wire.Opcode, buf []byte) {
	if r.done {
		return
	}
	if r.resume(); r.mixed {
		own := r.conn.newOutput()
		buf = append(own.Begin(), buf[r.bodyStart:]...)
		r.dropOutput()
		r.out = own
	}
	r.endAnswer(r.out, op, buf)
	r.done = true
	if !r.detached {
		return
	}
	out := r.out
	r.out = nil
	c := r.conn
	// A new goroutine has taken over the connection. The Request is recycled later, when the handler's Serve has returned.
	if r.relieved != nil {
		c.enqueue(out)
		return
	}
	if r.moved {
		if r.watched.end.CompareAndSwap(unanswered, answered) || r.watched.end.Load() == answered { // see replyError
			c.add(out, false) // Request.ran writes it
		} else {
			putOutput(out)
		}
		return
	}
	r.leave()
	c.enqueue(out)
	c.left()
}

// endAnswer completes the request's answer in an output. The buffer is the result of Output.Begin, with the message's body appended.
func (r *Request) endAnswer(out *wire.Output, op wire.Opcode, buf []byte) {
	var p *wire.Prefix
	if r.prefix.Tracing || len(r.prefix.Warnings) > 0 || r.prefix.Payload != "" {
		p = &r.prefix
	}
	h := wire.Header{Version: r.Version, Response: true, Stream: r.Stream, Opcode: op}
	if r.tail == nil {
		out.End(buf, h, p)
		return
	}
	out.EndWithTail(buf, h, p, r.tail.file, r.tail.size)
	r.tail = nil
}

// Account returns the account that is charged for the request's memory. The memory is released when the request ends. From then on, the
// answer counts against the limit until the client has read it.
func (r *Request) Account() ram.Account {
	if r.account == (ram.Account{}) {
		if r.ledger == nil {
			r.ledger = new(ram.Ledger)
		}
		r.account = r.ledger.Open(r.conn.memory)
	}
	return r.account
}

// Compressed reports whether the answer will be compressed, which takes a second buffer.
func (r *Request) Compressed() bool {
	r.conn.mu.Lock()
	defer r.conn.mu.Unlock()
	return r.conn.compression != wire.NoCompression
}

// DropAnswer forgets the warnings and what was written since Begin.
func (r *Request) DropAnswer() {
	r.resume()
	r.dropOutput()
	r.dropTail()
	r.prefix.Warnings = r.prefix.Warnings[:0]
}

// Flush sends the answers to the connection's earlier requests. Call it before r waits for something on the connection's goroutine, so
// that those answers are not delayed. It invalidates the buffer that Begin has returned.
func (r *Request) Flush() {
	if r.resume(); !r.detached {
		r.out = nil
		r.conn.flush()
	}
}

// Error answers with the *cql.Error that err wraps, or else with a server error, which is logged.
func (r *Request) Error(err error) { r.ErrorOf(nil, err) }

// ErrorOf is like Error, and tells the connection's FailureCounter what has failed.
func (r *Request) ErrorOf(subject any, err error) {
	e, ok := wire.AsError(err)
	gone := r.Abandoned()
	if gone && r.watched != nil && r.watched.watch.Reads {
		r.conn.cutRead.Store(true)
	}
	// An error is not logged if the client's disconnection or an earlier answer has caused it.
	if !ok && (!gone || !errors.Is(err, context.Canceled)) && !errors.Is(err, errLate) {
		r.conn.srv.log.Error("request failed", slog.String("client", r.conn.remote.String()), slog.String("opcode", r.Opcode.String()),
			slog.String("error", err.Error()))
	}
	// The node may replace the error with one that sends the client to another node, but only if nothing was applied.
	if other := r.conn.srv.noteFailure(e); !r.Effect.Possible() {
		e = other
	}
	r.replyError(e, subject)
}

// Detach allows Serve to return before r is answered. Any goroutine can then answer r. Data decoded from Body stays valid. Serve must call
// Detach on the connection's goroutine.
func (r *Request) Detach() {
	if r.resume(); r.relieved != nil && !r.done {
		r.dropOutput()
		r.relieved.passedOn, r.relieved = true, nil
	}
	if r.detached || r.done {
		return
	}
	r.detached, r.out = true, nil
	r.conn.letGo(r)
	r.conn.detached = true
}

// letGo counts r as a request that runs outside the connection's goroutine, and keeps the memory of its body valid.
func (c *Conn) letGo(r *Request) {
	in := c.in
	if r.copied {
		c.dec.Abandon()
		in = nil
	}
	c.countRunning(r, in)
}

// countRunning counts r against the limits on running requests. The parameter "in" is a read buffer that is kept until r ends, or nil. The
// method is safe for concurrent use.
func (c *Conn) countRunning(r *Request, in *chunk) {
	if r.chunk = in; in != nil {
		in.hold()
	}
	c.async.Add(1)
	c.flying.Add(1)
	c.flyingBytes.Add(int64(len(r.Body)))
	c.srv.budget.take(r.cost())
}

// cost is what a detached request takes from the server's budget.
func (r *Request) cost() int64 { return int64(len(r.Body)) + requestCost }

// Go detaches r, and runs f on another goroutine. If the client has many unread answers, f starts only after the client has read enough of
// them. f must answer r, and the answer is sent at the latest when f has returned. If f panics, the client gets a server error. The Watch
// sets a timeout: if f makes no progress for that long, the client gets the Watch's error.
func (r *Request) Go(w Watch, f func()) {
	r.enterOverflow()
	r.Detach()
	r.moved = true
	r.watched = &watched{Context: r.conn.ofRequests, srv: r.conn.srv, request: r, watch: w}
	if w.Reads {
		r.watched.Context = r.conn.awaited
	}
	m := &r.conn.meter
	r.watched.task.Open(r.conn.srv.scheduler, fair.Tag{Party: m.Party(), Request: max(r.conn.moves.Add(1), 1)})
	m.Charge(movedWork + byteWork*time.Duration(len(r.Body)))
	r.conn.srv.workers.Go(func() { r.run(f) })
}

func (r *Request) run(f func()) {
	defer r.ran()
	r.watched.seen.Store(r.conn.srv.now())
	r.conn.watches.add(r.watched)
	if r.AwaitReader(); r.watched.begun.Swap(true) {
		r.Scratch = nil // the handler has had no chance to clear it
		r.Error(fair.ErrCancelled)
		return
	}
	f()
}

// Task returns the task that paces a request which Go has moved.
func (r *Request) Task() *fair.Task { return &r.watched.task }

// AwaitReader holds up a request that Go has moved, while its client has many unread answers.
func (r *Request) AwaitReader() {
	if w := r.watched; w != nil && r.conn.Clogged() {
		w.clogged.Store(true)
		defer w.clogged.Store(false)
		r.conn.awaitReader()
	}
}

// SetLimit replaces the Watch.Limit of a request that Go has moved.
func (r *Request) SetLimit(limit time.Duration) {
	if r.watched != nil {
		r.conn.watches.mu.Lock()
		defer r.conn.watches.mu.Unlock()
		r.watched.watch.Limit = limit
	}
}

// ran completes a request that was moved with Go.
func (r *Request) ran() {
	if p := recover(); p != nil {
		r.panicked(p)
	}
	if !r.done {
		r.Error(errUnanswered)
	}
	c, w := r.conn, r.watched
	c.watches.remove(w)
	r.leaveOverflow()
	r.leave()
	if w.end.Load() == late {
		c.srv.lost.Add(-1)
		return
	}
	// This goroutine is free now, so it writes the answer. To hand the answer to another goroutine would wake another core.
	writes := c.claimFlush()
	if c.left(); writes {
		c.drainQueue()
	}
}

var errUnanswered = fmt.Errorf("the request was not answered")

// This method logs a panic of a handler. It also answers the request, unless the request was already answered or another goroutine will
// answer it.
func (r *Request) panicked(p any) {
	r.conn.srv.log.Error("panic in a request", slog.String("client", r.conn.remote.String()),
		slog.String("opcode", r.Opcode.String()), slog.Any("panic", p), slog.String("stack", string(debug.Stack())))
	if !r.done && (!r.detached || r.moved || r.relieved != nil) {
		r.replyError(cql.Serverf("Internal error: %v", p), nil)
	}
}

// leave releases the resources of a detached request, and the request itself.
func (r *Request) leave() {
	c := r.conn
	c.flyingBytes.Add(-int64(len(r.Body)))
	c.srv.budget.give(r.cost())
	if r.chunk != nil {
		r.chunk.release()
	}
	if r.out != nil {
		putOutput(r.out)
	}
	r.recycle()
	requests.Put(r)
}

// recycle resets r for another message.
func (r *Request) recycle() {
	r.dropTail()
	r.account.Close()
	*r = Request{Scratch: r.Scratch, ledger: r.ledger, prefix: wire.Prefix{Warnings: r.prefix.Warnings[:0]}}
}
