package clock

import (
	"maps"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
)

// A wall clock that has jumped ahead is believed when it has held for holdFactor times its jump, or for longestHold.
const (
	holdFactor  = 10
	longestHold = int64(24 * time.Hour / time.Microsecond)
)

// report is what a node tells of its clocks.
type report struct {
	wall, own, trusted int64
	// steady is how long the wall clock has kept to the node's own reckoning; 0 while it does not.
	steady  int64
	unheard bool
}

// sample is a peer's report. Its three times are relative to this node's uptime.
type sample struct {
	report
	// blur is how far the times may be off, because the answer took a while.
	blur int64
	// steadySince is this node's uptime at which the peer's clock became steady.
	steadySince int64
}

// uptimeLocked includes the time in which the machine was suspended.
func (c *Clock) uptimeLocked(now time.Time) int64 { return now.Sub(c.born).Microseconds() + c.slept }

// tell returns this node's report.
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

// note takes a peer's answer to a question that was sent at a time by the monotonic clock.
func (c *Clock) note(peer schema.UUID, r report, asked time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, now := c.lookLocked()
	blur := now.Sub(asked).Microseconds() / 2
	at := c.uptimeLocked(now) - blur
	r.wall, r.own, r.trusted = r.wall-at, r.own-at, r.trusted-at
	c.peers[peer] = sample{r, blur, at - r.steady}
	delete(c.unreporting, peer)
}

// noteUnreporting takes the answer of a peer whose version tells no clock.
func (c *Clock) noteUnreporting(peer schema.UUID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.unreporting[peer] = true
	delete(c.peers, peer)
}

// PeerLacksClockReports reports whether a peer runs a version that tells no clock, and so orders events by comparing clocks.
func (c *Clock) PeerLacksClockReports() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.unreporting) > 0
}

// look brings the clock up to date. It forgets the nodes that are no members any more. heard says that a peer has
// answered, or that there is none.
func (c *Clock) look(members []schema.UUID, heard bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.peers, func(id schema.UUID, _ sample) bool { return !slices.Contains(members, id) })
	maps.DeleteFunc(c.unreporting, func(id schema.UUID, _ bool) bool { return !slices.Contains(members, id) })
	c.unheard = c.unheard && !heard
	c.lookLocked()
}

// lookLocked notices steps of the wall clock, and settles those that have turned out right.
func (c *Clock) lookLocked() (reading, time.Time) {
	if slept := suspended(); slept-c.slept > tolerance/10 { // a laptop that wakes up has not jumped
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

// confirmedLocked reports whether the wall clock is right, although it has left the node's own reckoning. Most of the
// peers with a steady clock must agree with it. For a jump ahead, their clocks must have been steady since before the jump:
// a node that has started since may have the same wrong time, and cannot know.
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

// publishLocked makes a reading the base of later ones. It derives the trusted time from the node's own reckoning and
// those of its peers: the middle one, or the earlier of two.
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

// Accept takes the wall clock for right, whatever it has done: nodetool acceptclock. The peers' clocks still count.
func (c *Clock) Accept() {
	c.mu.Lock()
	defer c.mu.Unlock()
	r, now := c.lookLocked()
	if r.step() != 0 {
		r.own, c.changed = r.wall, c.uptimeLocked(now)
		c.publishLocked(now, r)
		c.expire()
	}
}
