package server

import (
	"time"

	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/backoff"
)

// goneCheck is how often a connection whose client has stopped sending checks whether that client is still there.
const goneCheck = 250 * time.Millisecond

// watchHangUp makes sure that a client's departure is noticed while the connection waits, and so does not read up to the end of its input.
// The connection's goroutine calls it before such a wait.
func (c *Conn) watchHangUp() {
	if c.watchingHangUp.Swap(true) {
		return
	}
	c.srv.running.Go(func() {
		defer c.watchingHangUp.Store(false)
		for backoff.Sleep(c.ctx, goneCheck) == nil && c.flying.Load() > 0 {
			if hasHungUp(c.net) && c.isGone() {
				c.Close()
			}
		}
	})
}

func (c *Conn) isGone() bool { return isReset(c.net) || !c.knock() }

// closeIfGone ends the connection's work if nobody will read its answers. It runs until the connection ends.
//
// A client that has closed its socket looks just like one that has closed only its sending side, until it is sent something. The closed
// socket then answers with a reset.
func (c *Conn) closeIfGone() {
	for backoff.Sleep(c.ctx, goneCheck) == nil {
		if c.isGone() {
			c.Close()
		}
	}
}

// knock sends something that does not change the answers, and reports whether the socket still works. In v5 that is an empty segment. In
// earlier versions it is the first byte of the next answer, which is the same in all answers.
func (c *Conn) knock() bool {
	c.socket.Lock()
	defer c.socket.Unlock()
	switch {
	case c.knocked || c.flying.Load() == 0:
		return true
	case c.framed:
		c.knocked = true
		return c.writeBytes(wire.AppendSegment(nil, nil, true, c.compression == wire.LZ4))
	}
	const responseBit = 0x80
	c.knocked, c.sentAhead = true, 1
	return c.writeBytes([]byte{byte(c.Version()) | responseBit})
}

// unsent returns what is left of the next bytes to write, after a knock. The caller holds c.socket.
func (c *Conn) unsent(b []byte) []byte {
	if c.knocked && len(b) > 0 {
		b, c.knocked, c.sentAhead = b[c.sentAhead:], false, 0
	}
	return b
}
