// Package clock tells a node the time, although its machine's clock may be wrong. A Clock gives four readings:
//
//	Wall      what the machine says. It decides what clients see as expired, as in Cassandra.
//	Trusted   the node's best guess: its own reckoning by the monotonic clock, or the middle one of the cluster's.
//	Earliest  the earlier of the two, for whatever removes data. Timestamps and tombstones take the later one.
//	Count     the node's own counter. It never goes back, so it says what happened before what on this node.
//
// All four are equal while the clocks are right. A Watch keeps a Clock up to date and asks the peers for theirs.
//
// Floor: above cluster/messaging and storage/vfs.
package clock

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
)

// Times and spans in this package are microseconds, unless their type says otherwise.
const (
	// tolerance is how far two clocks may differ and count as equal.
	tolerance = int64(time.Second / time.Microsecond)
	// leastCount, in 1973, tells a Count from the small version numbers of earlier releases.
	leastCount = int64(1e14)
	// plausible, the start of 2025, is before this program was written.
	plausible = int64(1735689600e6)
)

// Options configure a Clock. The zero value uses the machine's clocks and remembers nothing.
type Options struct {
	// Now reads the monotonic clock, and Wall the wall clock. Without Wall, Now gives both.
	Now, Wall func() time.Time
	// Past is what the last run has saved.
	Past Past
	// Member says that the node has peers. It then trusts only its own past until it has heard one of them.
	Member bool
}

// Clock is safe for concurrent use.
type Clock struct {
	now, wall func() time.Time
	state     atomic.Pointer[state]
	// timestamp and count are the last ones that were given out.
	timestamp, count atomic.Int64
	// saveDue is the count from which the saved Past is outdated. A use after that signals unsaved.
	saveDue atomic.Int64
	unsaved chan struct{} // capacity 1

	mu    sync.Mutex // guards the rest, and orders the changes of state
	peers map[schema.UUID]sample
	// unreporting are the peers whose version tells no clock.
	unreporting map[schema.UUID]bool
	// unheard is set until a member has heard a peer. pastEnd is then the end of the last run, as a sample's offset.
	unheard bool
	pastEnd int64
	born    time.Time
	slept   int64 // how long the machine had been suspended at the last look
	// changed is the uptime at which the wall clock last left the node's own reckoning or came back to it.
	changed int64
}

// state is a reading from which later ones follow by the monotonic clock.
type state struct {
	reading
	at time.Time
	// lowest is how far the slowest node's trusted time is behind this node's.
	lowest int64
}

// reading is the clocks of one moment. own is the node's own reckoning, which follows the wall clock but for its steps.
type reading struct{ wall, own, trusted, count int64 }

// step is how far the wall clock has stepped away from the node's own reckoning.
func (r reading) step() int64 { return r.wall - r.own }

func (r reading) latest() int64 { return max(r.wall, r.trusted) }

// New returns a clock.
func New(o Options) *Clock {
	c := &Clock{now: o.Now, wall: o.Wall, unsaved: make(chan struct{}, 1), unheard: o.Member, slept: suspended()}
	c.peers, c.unreporting = map[schema.UUID]sample{}, map[schema.UUID]bool{}
	if c.now == nil {
		c.now = time.Now
	}
	c.born, c.pastEnd, c.changed = c.now(), o.Past.Own-c.slept, c.slept
	r := o.Past.resume(c.Wall().UnixMicro())
	if r.step() > 0 {
		c.changed -= r.own - o.Past.Jumped
	}
	c.timestamp.Store(min(o.Past.Own, r.own))
	c.publishLocked(c.born, r)
	return c
}

// read returns the present reading, and its time by the monotonic clock.
func (c *Clock) read() (r reading, now time.Time) {
	s := c.state.Load()
	now = c.now()
	r.wall = c.wallAt(now).UnixMicro()
	elapsed := now.Sub(s.at).Microseconds()
	r.own = s.own + elapsed
	if s.step() < 0 && r.own > r.wall { // a wall clock that is behind catches up, and no timestamp goes back meanwhile
		r.own = max(r.own-elapsed/2, r.wall)
	}
	r.trusted = s.trusted + elapsed
	if near(r.own, r.wall) {
		r.own = r.wall
	}
	if s.trusted == s.own {
		r.trusted = r.own
	}
	r.count = max(s.count+elapsed-elapsed/16, r.trusted) // a count that leads loses its lead, and still measures ages well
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

// Request returns the wall time of a client's request that has just arrived. It also returns the least time, in Unix
// seconds, that the request's tombstones may have. An earlier one could pass for repaired, and be purged too soon.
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

// Earliest returns a time that has surely come. Data may be removed by it.
func (c *Clock) Earliest() time.Time {
	r, _ := c.read()
	return time.UnixMicro(min(r.wall, r.trusted))
}

// Latest returns the later of the wall time and the trusted time.
func (c *Clock) Latest() time.Time {
	r, _ := c.read()
	return time.UnixMicro(r.latest())
}

// Lowest returns a time that no tombstone goes below which any node makes from now on. known is false until a member has
// heard a peer.
func (c *Clock) Lowest() (at time.Time, known bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	r, _ := c.read()
	return time.UnixMicro(r.trusted - c.state.Load().lowest), !c.unheard
}

// Timestamp returns a write timestamp, later than the last one. It goes back only when a clock that was far ahead has
// been corrected, or this node's writes would beat all others until that time has come. Source:
// org.apache.cassandra.service.ClientState.getTimestamp.
func (c *Clock) Timestamp() int64 {
	r, _ := c.read()
	c.use(r.count)
	if last := c.timestamp.Load(); last-r.latest() > 2*tolerance {
		if r, _ = c.read(); last-r.latest() > 2*tolerance { // the first reading may be older than last
			c.timestamp.CompareAndSwap(last, r.latest())
		}
	}
	return advance(&c.timestamp, r.latest())
}

// TimestampAt is Timestamp for callers that have read the wall clock.
func (c *Clock) TimestampAt(wall int64) int64 {
	s := c.state.Load()
	if wall < s.trusted || c.timestamp.Load()-wall > 2*tolerance {
		return c.Timestamp()
	}
	return advance(&c.timestamp, wall)
}

// Count returns the node's own counter, in microseconds. Each is higher than the last, also across restarts and whatever
// the wall clock does. It keeps close to the trusted time, so a difference of two is an age.
func (c *Clock) Count() int64 {
	r, _ := c.read()
	count := advance(&c.count, r.count)
	c.use(count)
	return count
}

// Pass makes all later counts higher than one that was stored.
func (c *Clock) Pass(count int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if r, now := c.read(); r.count < count {
		r.count = count
		c.publishLocked(now, r)
	}
	advance(&c.count, count)
}

// advance raises last to least, or else by one, and returns it.
func advance(last *atomic.Int64, least int64) int64 {
	for {
		old := last.Load()
		if next := max(least, old+1); last.CompareAndSwap(old, next) {
			return next
		}
	}
}
