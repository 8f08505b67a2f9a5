package server

import (
	"time"

	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/backoff"
)

// A client may send writes and leave without waiting for their answers. Its departure therefore cancels only its reads. The connection goes
// on to the end of its input, and discards the answers.
const (
	// goneCheck is how often a connection whose client has stopped sending checks whether that client is still there.
	goneCheck = 250 * time.Millisecond
	// staleInput is the age from which the input of a client that has left is dropped. The client may have sent such writes again to another
	// node, and they could overwrite what has followed them. Source: the default of native_transport_timeout.
	staleInput = 12 * time.Second
)

// abandon records that the client has left.
func (c *Conn) abandon() {
	c.abandoned.Store(true)
	c.endReads()
}

// dropStale closes the connection if its client has left and its remaining input is too old. It reports whether it has. The connection's
// goroutine calls it before each read and each request.
func (c *Conn) dropStale() bool { return c.abandoned.Load() && c.closeIfStale() }

func (c *Conn) closeIfStale() bool {
	// The input may have waited since the last read. If the process was paused during that read, only the system knows its age.
	if c.waitingSince.IsZero() {
		c.waitingSince = time.Now().Add(-max(time.Since(c.arrived), silentFor(c.net)))
	}
	if time.Since(c.waitingSince) < staleInput {
		return false
	}
	c.Close()
	return true
}

// checkAfterStall finds out whether the client has left during a long stall of the connection. The next read would make its old writes look
// new. The answers that were just sent show the departure, but only after a round trip.
func (c *Conn) checkAfterStall() {
	if !c.arrived.IsZero() && time.Since(c.arrived) >= staleInput && backoff.Sleep(c.awaited, goneCheck) == nil && c.isGone() {
		c.abandon()
	}
}

// watchHangUp makes sure that a client's departure is noticed while the connection waits, and so does not read up to the end of its input.
// The connection's goroutine calls it before such a wait.
func (c *Conn) watchHangUp() {
	if c.watchingHangUp.Swap(true) {
		return
	}
	c.srv.running.Go(func() {
		defer c.watchingHangUp.Store(false)
		for backoff.Sleep(c.awaited, goneCheck) == nil && c.flying.Load() > 0 {
			if hasHungUp(c.net) && c.isGone() {
				c.abandon()
			}
		}
	})
}

func (c *Conn) isGone() bool { return isReset(c.net) || !c.knock() }

// abandonIfGone ends the connection's reads if nobody will read their answers. It runs until then, or until the connection ends.
//
// A client that has closed its socket looks just like one that has closed only its sending side, until it is sent something. The closed
// socket then answers with a reset.
func (c *Conn) abandonIfGone() {
	for backoff.Sleep(c.awaited, goneCheck) == nil {
		if c.isGone() {
			c.abandon()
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
