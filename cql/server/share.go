package server

import (
	"bytes"
	"time"

	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/workers"
)

// Most drivers open one connection to each node. So that such a client can use more than one core, a connection that receives many
// prepared statements at once shares them with idle cores. They may then run in any order, so a Stamper gives them their timestamps first.
const (
	// These two limit the number and the total bytes of the requests that are decoded before the first of them runs.
	mostAhead, mostBytesAhead = 1024, largeMemory
	// mostShared is the size of the largest request that is shared, in bytes.
	mostShared = 4 << 10
)

// Stamper is a ConnHandler whose requests need timestamps in the order of their arrival.
type Stamper interface {
	// Stamps returns a function that yields the Request.Timestamp of an EXECUTE. The connection's goroutine calls that function for each of a
	// series of requests that have arrived at the given time, before other goroutines may serve them. All other requests are served in order.
	Stamps(arrived time.Time) func(*wire.Envelope) int64
}

// shared is a request that any goroutine may serve.
type shared struct {
	wire.Envelope
	timestamp int64
}

// This type holds the messages that a connection has decoded but not handled yet.
type ahead struct {
	*workers.Backlog[shared]
	// The field "last" is the message that follows the shared requests. If no such message could be decoded, err is the decoder's error.
	last wire.Envelope
	err  error
}

// mayShare reports whether it is worth looking for requests to share, after one read from the socket has brought n bytes.
func (c *Conn) mayShare(n int) bool {
	if c.compression != wire.NoCompression { // only this goroutine sets the field, so it needs no lock
		n *= 8
	}
	// Requests are not shared if there is a rate limit, if the server refuses them, or if the client has set THROW_ON_OVERLOAD. These
	// features must decide about the requests one after another.
	return n >= backlogBytes && stage(c.stage.Load()) == stageReady && !c.throw && c.srv.rate == nil && c.srv.refusal(false) == nil &&
		!c.srv.large.used.Reaches(c.srv.large.limit/2) // otherwise decoding ahead could wait for the memory of a large message
}

// next returns the next message for the connection's own goroutine, or an error of the decoder.
func (c *Conn) next() (wire.Envelope, error) {
	if c.timestamp = 0; c.ahead == nil {
		e, err := c.decode()
		if !c.crowded || err != nil || !isShareable(&e) {
			return e, err
		}
		c.ahead = c.decodeAhead(e)
	}
	a := c.ahead
	if e := a.Take(); e != nil {
		c.timestamp = e.timestamp
		return e.Envelope, nil
	}
	c.ahead = nil
	return a.last, a.err
}

// decode takes one message from the input buffer.
func (c *Conn) decode() (wire.Envelope, error) {
	var in []byte
	if c.in != nil {
		in = c.in.b[c.r:c.w]
	}
	e, n, err := c.dec.Next(in)
	if c.r += n; err == nil {
		c.previous = n
	}
	return e, err
}

func isShareable(e *wire.Envelope) bool {
	return e.Opcode == wire.OpExecute && len(e.Body) <= mostShared
}

// decodeAhead decodes the requests that follow e and can be shared, and offers them to other cores together with e.
func (c *Conn) decodeAhead(e wire.Envelope) *ahead {
	a := &ahead{last: e}
	list := make([]shared, 0, workers.WorthSharing/2)
	for size := 0; a.err == nil && isShareable(&a.last) && len(list) < mostAhead && size < mostBytesAhead; a.last, a.err = c.decode() {
		if a.last.Copied { // the decoder reuses the memory of such a body for the next message
			a.last.Body, a.last.Copied = bytes.Clone(a.last.Body), false
		}
		list, size = append(list, shared{Envelope: a.last}), size+len(a.last.Body)
	}
	if s, ok := c.handler.(Stamper); ok && len(list) >= workers.WorthSharing {
		stamp := s.Stamps(c.arrived)
		for i := range list {
			list[i].timestamp = stamp(&list[i].Envelope)
		}
	}
	h := &helpers{conn: c, in: c.in, arrived: c.arrived}
	a.Backlog = workers.Share(list, h.start, h.serve)
	return a
}

// This type describes the goroutines that help a connection to handle the requests that one socket read has brought.
type helpers struct {
	conn *Conn
	// in is the read buffer that holds the bodies of the requests.
	in      *chunk
	arrived time.Time
}

// This method runs f on a new helper goroutine. Until f returns, the helper counts as a running request. That keeps the connection from
// ending, and from overwriting its read buffer.
func (h *helpers) start(f func()) {
	c := h.conn
	h.in.hold()
	c.async.Add(1)
	c.flying.Add(1)
	c.srv.workers.Go(func() {
		defer c.left()
		defer h.in.release()
		f()
	})
}

// serve handles requests until none is left. If the connection reaches one of its limits, serve leaves the rest to the connection's own
// goroutine, which knows whether to wait or to refuse.
func (h *helpers) serve(b *workers.Backlog[shared]) {
	c := h.conn
	// A helper's request is in the same state as a request whose connection was handed to a new goroutine.
	own := &shift{relieved: true}
	for !c.full() {
		// A helper takes one request at a time, so that no other request waits behind one that meets a slow disk.
		e := b.Take()
		if e == nil {
			return
		}
		r := requests.Get().(*Request)
		r.fill(c, &e.Envelope, h.arrived, e.timestamp)
		r.detached, r.relieved, own.passedOn = true, own, false
		c.served.Add(1)
		c.countRunning(r, h.in)
		c.callPaced(r)
		own.end(r)
	}
}
