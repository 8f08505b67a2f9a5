package server

import (
	"encoding/binary"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
)

// Failure is an error that is being sent to a client, with the message that it answers.
type Failure struct {
	Version cql.Version
	// Opcode and Body belong to the client's message. Both are zero if that message could not be decoded.
	Opcode wire.Opcode
	Body   []byte
	Err    *cql.Error
	// Subject is what the handler has passed to Request.ErrorOf, or nil.
	Subject any
	// Running is true if the handler is still at work on the request, because the request was cancelled or has timed out.
	Running bool
}

// FailureCounter is a ConnHandler that learns of each error that its client gets, also if the server has refused the request itself.
type FailureCounter interface {
	// CountFailure gets the code in the frame, which differs from that of f.Err if the client's protocol version lacks the latter. Any
	// goroutine may call the method. It must not block, and must not keep f.Body.
	CountFailure(f Failure, sent cql.ErrorCode)
}

// appendError appends the body of an ERROR, and counts the error. Every error of a supported protocol version passes here.
func (c *Conn) appendError(dst []byte, f Failure) []byte {
	at := len(dst)
	dst = wire.AppendError(dst, f.Version, f.Err)
	if c.abandoned.Load() {
		return dst
	}
	sent := cql.ErrorCode(binary.BigEndian.Uint32(dst[at:]))
	c.srv.history.errors.Add(sent)
	if counter, ok := c.handler.(FailureCounter); ok {
		counter.CountFailure(f, sent)
	}
	return dst
}

// failureOf describes the refusal of a message that the handler has not seen.
func failureOf(e *wire.Envelope, err *cql.Error) Failure {
	return Failure{Version: e.Version, Opcode: e.Opcode, Body: e.Body, Err: err}
}

// sendError answers a message on the connection's goroutine.
func (c *Conn) sendError(stream int16, f Failure) {
	c.send(f.Version, stream, wire.OpError, func(dst []byte) []byte { return c.appendError(dst, f) })
}

// replyError answers r with an error, unless r has an answer already.
func (r *Request) replyError(e *cql.Error, subject any) {
	// The right to answer is claimed first, because an error that loses the race against the watchdog must not count.
	if r.done || r.moved && !r.watched.end.CompareAndSwap(unanswered, answered) {
		r.done = true
		return
	}
	if r.Effect.Possible() {
		e = r.Effect.Answer(e, addrPort(r.conn.net.LocalAddr()))
	}
	r.Reply(wire.OpError, r.conn.appendError(r.Begin(), Failure{Version: r.Version, Opcode: r.Opcode, Body: r.Body, Err: e, Subject: subject}))
}
