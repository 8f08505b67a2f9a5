// Package clock gives a node a usable time even if its machine's clock is wrong. A Clock has four readings:
//
//   - Wall is what the machine's clock says. It decides what clients see as expired, as in Cassandra.
//   - Trusted is the node's best guess at the true time. Each node keeps its own estimate of the time, which follows the wall clock but
//     ignores its jumps. Trusted is this node's estimate. If the median of all nodes' estimates differs from it, the median is used.
//   - Earliest is the earlier of Wall and Trusted. Code that removes data uses it. Timestamps and tombstones use the later of the two.
//   - Count is the node's own counter. It never goes back, so it orders the events on this node.
//
// All four are equal while the clocks are right. A Watch keeps a Clock up to date, and asks the peers for their time.
//
// Within this module, the package may import only cluster/messaging, cql/schema, storage/vfs, and small utilities such as internal/sliceutil.
package clock

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
)

// Times and durations in this package are in microseconds, unless their type says otherwise.
const (
	// Two clocks count as equal if they differ by at most this much.
	tolerance = int64(time.Second / time.Microsecond)
	// leastCount is the lowest value that the method Count returns. Read as a time, it lies in 1973. This release stores results of Count
	// in places where earlier releases stored small version numbers. The lower bound ensures that the two kinds of value cannot be
	// confused.
	leastCount = int64(1e14)
	// This is the start of 2025. A clock that shows an earlier time must be wrong, because this program was written later.
	plausible = int64(1735689600e6)
)

// Options configure a Clock. With the zero value, the Clock uses the machine's clocks and knows nothing of an earlier run.
type Options struct {
	// Now reads the monotonic clock, and Wall reads the wall clock. If Wall is nil, Now serves as both.
	Now, Wall func() time.Time
	// Past is the state that the node's previous run has saved.
	Past Past
	// Member is set if the node has peers. Until such a node has heard from a peer, it trusts only the time at which its previous run
	// ended.
	Member bool
}

// Clock gives a node its time, and guards against a wrong wall clock. It is safe for concurrent use.
type Clock struct {
	now, wall func() time.Time
	state     atomic.Pointer[state]
	// The fields "timestamp" and "count" hold the last values that the methods Timestamp and Count have returned.
	timestamp, count atomic.Int64
	// When the node's counter reaches saveDue, the clock's saved state (see Past) is out of date. The next use of the clock then requests
	// a new save, by a signal on the channel "unsaved".
	saveDue atomic.Int64
	unsaved chan struct{} // capacity 1

	mu    sync.Mutex // guards the rest, and orders the changes of state
	peers map[schema.UUID]sample
	// This flag is true while this node has peers but has not heard from any of them. The trusted time is then capped at pastEnd plus the
	// node's uptime.
	unheard bool
	// pastEnd is the time at which the node's previous run ended.
	pastEnd int64
	// doubt is the doubt with which this run has begun. It is zero once that has ended.
	doubt Doubt
	// These are the values of Past.KeepsMarks and Past.LeavesNoFiles for the next save.
	keepsMarks, leavesNoFiles atomic.Bool
	born                      time.Time
	// This is the total time that the machine has spent suspended, as of the last check of the clock.
	slept int64
	// This is the node's uptime at the moment when the wall clock last jumped, or last came back to the expected time.
	changed int64
}

// A state is a reading of the clocks, together with the monotonic time at which the reading was taken. Later readings are derived from the
// state by adding the time that has elapsed.
type state struct {
	reading
	at time.Time
	// This is how far the lowest trusted time among all nodes lags behind this node's trusted time.
	lowest int64
}

// A reading holds the values of all clocks at one moment. The field "own" is the node's own estimate of the time, which follows the wall
// clock except when the wall clock jumps.
type reading struct{ wall, own, trusted, count int64 }

// This method returns how far the wall clock has jumped away from the node's own estimate of the time. The result is positive for a jump
// ahead.
func (r reading) step() int64 { return r.wall - r.own }

func (r reading) latest() int64 { return max(r.wall, r.trusted) }

// New returns a clock.
func New(o Options) *Clock {
	c := &Clock{now: o.Now, wall: o.Wall, unsaved: make(chan struct{}, 1), unheard: o.Member, slept: suspended()}
	c.keepsMarks.Store(o.Past.KeepsMarks)
	c.leavesNoFiles.Store(o.Past.LeavesNoFiles)
	c.peers = map[schema.UUID]sample{}
	if c.now == nil {
		c.now = time.Now
	}
	c.born, c.pastEnd, c.changed = c.now(), o.Past.Own-c.slept, c.slept
	r := o.Past.resume(c.Wall().UnixMicro())
	c.doubt = o.Past.doubt(r.own)
	if r.step() > 0 {
		c.changed -= r.own - o.Past.Jumped
	}
	c.timestamp.Store(min(o.Past.Own, r.own))
	c.publishLocked(c.born, r)
	return c
}

// This method returns the current reading of the clocks. The result "now" is the monotonic time at which the reading was taken.
func (c *Clock) read() (r reading, now time.Time) {
	s := c.state.Load()
	now = c.now()
	r.wall = c.wallAt(now).UnixMicro()
	elapsed := now.Sub(s.at).Microseconds()
	r.own = s.own + elapsed
	// The wall clock has jumped back, and is behind the node's own estimate of the time. The estimate runs at half speed until the wall
	// clock has caught up. It is not simply set back, because timestamps must never go back.
	if s.step() < 0 && r.own > r.wall {
		r.own = max(r.own-elapsed/2, r.wall)
	}
	r.trusted = s.trusted + elapsed
	if near(r.own, r.wall) {
		r.own = r.wall
	}
	if s.trusted == s.own {
		r.trusted = r.own
	}
	// While the node's counter is ahead of the trusted time, the counter runs slower by 1/16. It thus gradually loses its lead, but
	// remains accurate enough to measure how old something is.
	r.count = max(s.count+elapsed-elapsed/16, r.trusted)
	return r, now
}

func near(a, b int64) bool { return a-b <= tolerance && b-a <= tolerance }

func (c *Clock) wallAt(now time.Time) time.Time {
	if c.wall != nil {
		return c.wall()
	}
	return now
}

// Wall returns what the machine's clock says.
func (c *Clock) Wall() time.Time { return c.wallAt(c.now()).Round(0) }

// Request returns two times for a client's request that has just arrived. The result "wall" is the wall time. The result deletedAt is the
// earliest deletion time that the request's tombstones may have, in Unix seconds. A tombstone with an earlier time could seem older than
// the last repair, and so be purged before all replicas have it.
func (c *Clock) Request(arrived time.Time) (wall time.Time, deletedAt int64) {
	s := c.state.Load()
	c.use(s.count + arrived.Sub(s.at).Microseconds())
	return c.wallAt(arrived), s.trusted / 1e6
}

// Trusted returns the node's best guess of the true time.
func (c *Clock) Trusted() time.Time {
	r, _ := c.read()
	return time.UnixMicro(r.trusted)
}

// Earliest returns the earlier of the wall time and the trusted time. That time has certainly been reached, so it is safe for deciding
// which data to remove.
func (c *Clock) Earliest() time.Time {
	r, _ := c.read()
	return time.UnixMicro(min(r.wall, r.trusted))
}

// Latest returns the later of the wall time and the trusted time.
func (c *Clock) Latest() time.Time {
	r, _ := c.read()
	return time.UnixMicro(r.latest())
}

// Lowest returns the lowest deletion time that any node can give to a tombstone from now on. The result "known" is false while this node
// has peers and has not heard from any of them.
func (c *Clock) Lowest() (at time.Time, known bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	r, _ := c.read()
	return time.UnixMicro(r.trusted - c.state.Load().lowest), !c.unheard
}

// Timestamp returns a write timestamp that is later than the previous one. There is one exception: timestamps go back when a clock that
// was far ahead has been corrected. Without that exception, this node's writes would win over all other writes until the real time had
// caught up. Source: org.apache.cassandra.service.ClientState.getTimestamp.
func (c *Clock) Timestamp() int64 {
	r, _ := c.read()
	c.use(r.count)
	if last := c.timestamp.Load(); last-r.latest() > 2*tolerance {
		// Read the clock again. Another goroutine may have taken a timestamp since the first reading, and that would make the clock look
		// as if it had gone back.
		if r, _ = c.read(); last-r.latest() > 2*tolerance {
			c.timestamp.CompareAndSwap(last, r.latest())
		}
	}
	return advance(&c.timestamp, r.latest())
}

// TimestampAt returns a write timestamp as Timestamp does, but usually avoids reading the clock. The caller passes a wall time that it has
// just read.
func (c *Clock) TimestampAt(wall int64) int64 {
	s := c.state.Load()
	if wall < s.trusted || c.timestamp.Load()-wall > 2*tolerance {
		return c.Timestamp()
	}
	return advance(&c.timestamp, wall)
}

// Count returns the next value of the node's own counter, in microseconds. Each value is higher than the previous one, even across
// restarts and whatever the wall clock does. The counter stays close to the trusted time, so the difference between two values measures
// the time between them.
func (c *Clock) Count() int64 {
	r, _ := c.read()
	count := advance(&c.count, r.count)
	c.use(count)
	return count
}

// Pass advances the counter so that all later results of Count are higher than the given value. Callers use it when they find an earlier
// result of Count in stored data.
func (c *Clock) Pass(count int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if r, now := c.read(); r.count < count {
		r.count = count
		c.publishLocked(now, r)
	}
	advance(&c.count, count)
}

// This function atomically increases the counter "last", and returns the new value. The counter grows by at least 1, and its new value is
// never below the parameter "least".
func advance(last *atomic.Int64, least int64) int64 {
	for {
		old := last.Load()
		if next := max(least, old+1); last.CompareAndSwap(old, next) {
			return next
		}
	}
}
