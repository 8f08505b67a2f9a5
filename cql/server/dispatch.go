package server

import (
	"log/slog"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/socket"
)

// This method handles one message, and reports whether the calling goroutine should go on with the next message.
func (c *Conn) dispatch(e *wire.Envelope) bool {
	if err := c.srv.refusal(e.Opcode == wire.OpStartup && c.srv.auth != nil); err != nil && c.turnAway(e, err) {
		return c.ctx.Err() == nil
	}
	if stage(c.stage.Load()) != stageReady {
		if e.Opcode == wire.OpAuthResponse { // hashing a password takes long
			socket.KeepMonitor()
		}
		return c.handshake(e)
	}
	c.served.Add(1)
	switch e.Opcode {
	case wire.OpQuery, wire.OpPrepare, wire.OpExecute, wire.OpBatch:
		c.faults = 0
		if c.backlog.patience > 0 && c.shed(e) {
			return true
		}
		return c.request(e)
	case wire.OpOptions:
		c.faults = 0
		c.send(e.Version, e.Stream, wire.OpSupported, wire.AppendSupported)
	case wire.OpRegister:
		c.faults = 0
		c.register(e)
	case wire.OpAuthResponse:
		if c.srv.auth != nil {
			return c.unexpected(e, "the connection is already authenticated")
		}
		c.faults = 0
		c.send(e.Version, e.Stream, wire.OpAuthSuccess, nullToken)
	default:
		return c.unexpected(e, "the connection is already initialized")
	}
	return true
}

// nullToken appends a null token.
func nullToken(dst []byte) []byte { return wire.AppendAuthToken(dst, nil) }

// request passes a request to the handler.
func (c *Conn) request(e *wire.Envelope) bool {
	r := c.req
	if r == nil {
		r = requests.Get().(*Request)
		c.req = r
	}
	r.fill(c, e, c.arrived, c.timestamp)
	if c.srv.rate != nil && !c.pace(r) || c.full() && !c.admit(r) || c.dropStale() {
		return c.ctx.Err() == nil
	}
	own := c.shift.Load()
	c.callPaced(r)
	if own.end(r); own.relieved {
		return false
	}
	if c.detached {
		c.detached, c.req = false, nil
		return c.ctx.Err() == nil
	}
	if !r.done {
		r.Error(errUnanswered)
	}
	r.out = nil
	r.recycle()
	return true
}

// call runs the handler and answers a panic with an error.
func (c *Conn) call(r *Request) {
	defer func() {
		if p := recover(); p != nil {
			r.panicked(p)
		}
	}()
	c.handler.Serve(r)
}

// This method reports whether the connection has too many running requests or unread answers to accept another request.
func (c *Conn) full() bool { return c.overloaded() || c.Clogged() }

func (c *Conn) overloaded() bool {
	l, flying := &c.srv.limits, c.flying.Load()
	return flying+c.acks.count.Load() >= int64(l.MaxConnRequests) || c.flyingBytes.Load() >= int64(l.MaxConnBytes) ||
		flying >= freeRequests && c.overShare()
}

// overShare reports whether the connection's requests hold their share of the server's budget.
func (c *Conn) overShare() bool {
	b := &c.srv.budget
	return b.used.Reaches(b.limit - (c.flying.Load()*requestCost+c.flyingBytes.Load())/connFactor)
}

// Clogged reports whether the client has so many unread answers that no more should be created.
func (c *Conn) Clogged() bool { return c.queued.Load() >= int64(c.srv.limits.MaxConnBytes) }

// admit waits until r can be handled, or rejects it if the client has set THROW_ON_OVERLOAD. It returns false if r must
// not be handled. If the client does not read its answers, admit waits in any case. Source:
// CQLMessageHandler.processRequest.
func (c *Conn) admit(r *Request) bool {
	l, b := &c.srv.limits, &c.srv.budget
	over := c.overShare()
	if c.throw && !c.Clogged() && !c.abandoned.Load() {
		r.Error(c.overloadError())
		r.out = nil
		r.recycle()
		return false
	}
	if !c.flush() {
		return false
	}
	c.watchHangUp()
	c.waiting.Store(true)
	ok := b.wait(func() bool { return !c.full() }, c.room, c.ctx.Done())
	c.waiting.Store(false)
	if over {
		r.AddWarning(backpressureText(int64(l.MaxConnBytes), b.limit))
	}
	return ok
}

func (c *Conn) overloadError() *cql.Error {
	b := &c.srv.budget
	text := overloadText(c.flyingBytes.Load(), int64(c.srv.limits.MaxConnBytes), b.used.Load(), b.limit)
	return &cql.Error{Code: cql.CodeOverloaded, Message: text}
}

// This method records the end of a request that ran outside the connection's goroutine. It is called after the request has been answered.
func (c *Conn) left() {
	c.flying.Add(-1)
	c.poke()
	c.async.Done()
}

// poke wakes the connection's goroutine if it waits because of a limit.
func (c *Conn) poke() {
	if c.waiting.Load() {
		select {
		case c.room <- struct{}{}:
		default:
		}
	}
}

// register handles REGISTER, which subscribes the client to kinds of events.
func (c *Conn) register(e *wire.Envelope) {
	set, err := wire.DecodeRegister(e.Body)
	if err != nil {
		c.refuse(e, err)
		return
	}
	if old := c.events.Or(uint32(set)); old == 0 && set != 0 {
		c.srv.deaf.Add(-1)
	}
	c.send(e.Version, e.Stream, wire.OpReady, nil)
}

// refuse answers e with an error.
func (c *Conn) refuse(e *wire.Envelope, err error) {
	answer, ok := wire.AsError(err)
	if !ok {
		c.srv.log.Error("message failed", slog.String("client", c.remote.String()), slog.String("opcode", e.Opcode.String()),
			slog.String("error", err.Error()))
	}
	c.sendError(e.Stream, failureOf(e, answer))
}

// This method answers a message that is not allowed in the connection's current stage. As with other protocol errors, two such messages in
// a row end the connection.
func (c *Conn) unexpected(e *wire.Envelope, why string) bool {
	return c.fault(&wire.Fault{Err: cql.Protocolf("Unexpected message %s, %s", e.Opcode, why), Stream: e.Stream, Version: e.Version})
}
