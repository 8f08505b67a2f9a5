package server

import (
	"bytes"
	"math/bits"
	"runtime"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
)

// These constants control how a connection refuses requests during a burst. Short requests run one after another on their connection's
// goroutine. A burst of them therefore waits in the socket's buffer, where the server's limits cannot count them. If the client has set
// THROW_ON_OVERLOAD, the connection reads all requests that have arrived, which are called a backlog. It serves the backlog for a limited
// time, and refuses the requests that are left.
const (
	// backlogBytes is the threshold for a backlog: one read from the socket must return at least this many bytes. A client with few
	// requests in flight stays below the threshold, and so is never refused.
	backlogBytes = 4 << 10
	maxBacklog   = 8 << 20
	readingTime  = 5 * time.Millisecond
	// The constant "patience" is how long a connection serves a backlog before it refuses the remaining requests. Under pressure, the
	// shorter time pressedPatience applies instead. The server counts as under pressure for pressedTime after any connection has refused
	// requests.
	patience        = 30 * time.Millisecond
	pressedPatience = 10 * time.Millisecond
	pressedTime     = 100 * time.Millisecond
	// leastServed is the minimum number of requests that are served from each backlog, even if its time is up. So every client makes
	// progress.
	leastServed = 16
)

// ErrBacklog refuses a request that would wait too long. The request had no effect.
var ErrBacklog = &cql.Error{Code: cql.CodeOverloaded, Message: "Server is overloaded"}

// backlog tracks a burst of requests that were read from the socket at once. The requests that wait too long in it are refused.
type backlog struct {
	patience time.Duration // 0 if there is no backlog
	served   int
	late     bool
}

// PrefersRefusal reports whether the client wants an Overloaded error instead of a long wait.
func (c *Conn) PrefersRefusal() bool { return c.throw }

// readBacklog reads the further bytes that are waiting in the socket. It ignores errors, because the next ordinary read will meet them
// again.
func (c *Conn) readBacklog() {
	if readable(c.net) {
		_ = c.net.SetReadDeadline(time.Now().Add(readingTime)) // a TLS record may be incomplete
		for c.roomForBacklog() {
			if _, err := c.read(); err != nil || !readable(c.net) {
				break
			}
		}
		_ = c.net.SetReadDeadline(noDeadline)
	}
	c.arrived, c.backlog.patience = time.Now(), patience
	if at := c.srv.lastShed.Load(); at != nil && c.arrived.Sub(*at) < pressedTime {
		c.backlog.patience = pressedPatience
	}
	// Yield now, so that the time spent waiting for a processor also counts as waiting time of these requests.
	runtime.Gosched()
}

// roomForBacklog reports whether the input buffer has free space. It enlarges a full buffer only if the server's budget for large buffers
// stays at least half free.
func (c *Conn) roomForBacklog() bool {
	if c.w < len(c.in.b) {
		return true
	}
	have, b := c.w-c.r, &c.srv.large
	size := min(max(2<<bits.Len(uint(have)), keptChunk), maxBacklog)
	if size <= have || b.used.Load()+int64(size) > b.limit/2 || !c.holdChunk(size) {
		return false
	}
	c.replace(size)
	return true
}

// This method refuses the request e, which is part of a backlog, if e has waited too long. It reports whether e was refused.
func (c *Conn) shed(e *wire.Envelope) bool {
	b := &c.backlog
	if b.served++; !b.late && b.served > leastServed && time.Since(c.arrived) > b.patience {
		b.late = true
		c.srv.lastShed.Store(new(time.Now()))
	}
	if b.late {
		c.sendError(e.Stream, failureOf(e, ErrBacklog))
	} else if !e.Copied && len(c.in.b) > keptChunk && len(e.Body) < keptChunk {
		// Copy the body, because otherwise one slow request would keep the whole large read buffer alive.
		e.Body, e.Copied = bytes.Clone(e.Body), true
	}
	return b.late
}
