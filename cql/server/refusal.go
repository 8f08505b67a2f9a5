package server

import (
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
)

// noteFailure passes a request's error to Options.Failed, and returns the error for the client.
func (s *Server) noteFailure(e *cql.Error) *cql.Error {
	if s.failed != nil {
		if other := s.failed(e); other != nil {
			e, _ = wire.AsError(other)
		}
	}
	return e
}

// turnAway answers a message while Options.Refusal gives a reason to refuse requests, and reports whether it has answered. It answers a
// heartbeat as usual, so that drivers keep their connections and come back at once when the node is well. A login that has begun goes on,
// because some drivers never reconnect after a failed one.
//
// The answer overtakes the queued ones. Those wait for Options.FlushLog, and a hung commit log may be the very reason for the refusal.
func (c *Conn) turnAway(e *wire.Envelope, reason error) (answered bool) {
	if e.Opcode == wire.OpAuthResponse {
		return false
	}
	out, h := c.newOutput(), wire.Header{Version: e.Version, Response: true, Stream: e.Stream, Opcode: wire.OpSupported}
	defer putOutput(out)
	if e.Opcode == wire.OpOptions {
		out.End(wire.AppendSupported(out.Begin()), h, nil)
	} else {
		answer, _ := wire.AsError(reason)
		h.Opcode = wire.OpError
		out.End(c.appendError(out.Begin(), failureOf(e, answer)), h, nil)
	}
	if !c.overtake(out) {
		c.Close()
	}
	return true
}
