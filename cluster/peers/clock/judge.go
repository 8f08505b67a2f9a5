package clock

import (
	"maps"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
)

// These constants say when a wall clock that has jumped ahead is accepted as right. The clock must keep its new time for a waiting period.
// That period is the size of the jump multiplied by holdFactor, but at most longestHold.
const (
	holdFactor  = 10
	longestHold = int64(24 * time.Hour / time.Microsecond)
)

// A report holds the readings of a node's clocks, as the node sends them to its peers.
type report struct {
	wall, own, trusted int64
	// This is how long the node's wall clock has run without a jump. It is 0 while the wall clock differs from the node's own estimate of
	// the time, because that difference indicates a jump.
	steady  int64
	unheard bool
}

// A sample is a peer's report of its clocks, as this node stores it. The report's times "wall", "own" and "trusted" are stored minus this
// node's uptime. Adding the current uptime later gives the current value of each time.
type sample struct {
	report
	// This is the possible error of the times. It is half the round trip of the request that fetched the report.
	blur int64
	// steadySince is the moment since which the peer's wall clock has run without a jump. The moment is expressed as this node's uptime.
	steadySince int64
}

// uptimeLocked returns a monotonic time that also includes the periods in which the machine was suspended.
func (c *Clock) uptimeLocked(now time.Time) int64 { return now.Sub(c.born).Microseconds() + c.slept }

// tell returns the report of this node's clocks for a peer.
func (c *Clock) tell() report {
	c.mu.Lock()
	defer c.mu.Unlock()
	r, now := c.lookLocked()
	out := report{wall: r.wall, own: r.own, trusted: r.trusted, unheard: c.unheard}
	if r.step() == 0 && r.wall >= plausible {
		out.steady = max(c.uptimeLocked(now)-c.changed, 1)
	}
	return out
}

// This method stores a peer's report of its clocks. The parameter "asked" is the monotonic time at which the request for that report was
// sent.
func (c *Clock) note(peer schema.UUID, r report, asked time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, now := c.lookLocked()
	blur := now.Sub(asked).Microseconds() / 2
	at := c.uptimeLocked(now) - blur
	r.wall, r.own, r.trusted = r.wall-at, r.own-at, r.trusted-at
	c.peers[peer] = sample{r, blur, at - r.steady}
}

// This method brings the clock up to date, and forgets the nodes that are no longer members. The parameter "heard" is true if a peer has
// answered, or if the node has no peers.
func (c *Clock) look(members []schema.UUID, heard bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.peers, func(id schema.UUID, _ sample) bool { return !slices.Contains(members, id) })
	c.unheard = c.unheard && !heard
	c.lookLocked()
}

// lookLocked detects jumps of the wall clock, and accepts a jump once it is confirmed to be right. It returns the current reading and the
// time of the monotonic clock.
func (c *Clock) lookLocked() (reading, time.Time) {
	// Account for the time in which the machine was suspended, so that a laptop that wakes up does not count as a jump.
	if slept := suspended(); slept-c.slept > tolerance/10 {
		s := *c.state.Load()
		s.at, c.slept = s.at.Add(-time.Duration(slept-c.slept)*time.Microsecond), slept
		c.state.Store(&s)
	}
	before := c.state.Load().step()
	r, now := c.read()
	uptime := c.uptimeLocked(now)
	if step := r.step(); (step == 0) != (before == 0) || step > before+tolerance {
		c.changed = uptime
		c.expire()
	}
	if r.step() != 0 && c.confirmedLocked(r, uptime) {
		r.own = r.wall
		c.expire()
	}
	return c.publishLocked(now, r), now
}

// confirmedLocked decides whether to accept a jump of the wall clock. The peers whose own clocks have not jumped take a vote, and the jump
// is accepted if most of them agree with the new time. A jump ahead is also accepted once it has lasted long enough.
//
// A peer can confirm a jump ahead only if its clock has been steady since before the jump. A node that started later may have the same
// wrong time without knowing it.
func (c *Clock) confirmedLocked(r reading, uptime int64) bool {
	ahead, votes := r.step() > 0, 0
	for _, s := range c.peers {
		switch {
		case s.steady == 0:
		case !near(s.wall+uptime, r.wall):
			votes--
		case !ahead || s.steadySince < c.changed:
			votes++
		}
	}
	return votes > 0 || ahead && uptime-c.changed > min(holdFactor*r.step(), longestHold)
}

// publishLocked stores a reading of the clocks, from which later readings are derived. It also computes the trusted time. Every node has
// its own estimate of the time, and the trusted time is the median of these estimates. With an even number of nodes, the earlier of the
// two middle values is used.
func (c *Clock) publishLocked(now time.Time, r reading) reading {
	uptime := c.uptimeLocked(now)
	var votes []int64
	for _, s := range c.peers {
		votes = append(votes, s.own+uptime)
	}
	votes = slices.DeleteFunc(append(votes, r.own), func(at int64) bool { return at < plausible })
	slices.Sort(votes)
	r.trusted = r.own
	if c.unheard {
		r.trusted = min(r.own, c.pastEnd+uptime)
	} else if len(votes) > 0 && !near(votes[(len(votes)-1)/2], r.own) {
		r.trusted = votes[(len(votes)-1)/2]
	}
	if r.trusted != r.own && near(r.trusted, r.wall) {
		r.trusted = r.wall
	}
	s := &state{reading: r, at: now}
	for _, p := range c.peers {
		if !p.unheard {
			s.lowest = max(s.lowest, r.trusted-(p.trusted+uptime+p.blur))
		}
	}
	c.state.Store(s)
	return r
}

// Accept treats the current wall clock as right, no matter how it has jumped. It implements nodetool acceptclock. The peers' clocks still
// count for the trusted time.
func (c *Clock) Accept() {
	c.mu.Lock()
	defer c.mu.Unlock()
	r, now := c.lookLocked()
	if c.doubt.Left > 0 {
		c.doubt = Doubt{}
		c.expire()
	}
	if r.step() != 0 {
		r.own, c.changed = r.wall, c.uptimeLocked(now)
		c.publishLocked(now, r)
		c.expire()
	}
}
