package clock

import "time"

// longAbsence is the default of gc_grace_seconds. A node without peers cannot tell a start after so long from a start with a wrong date.
const longAbsence = int64(10 * 24 * time.Hour / time.Microsecond)

// Doubt is the state of a node that has started after a long absence. Its zero value means that there is no doubt.
type Doubt struct {
	// Time is what the time would be without the absence. Left is how much longer the node must run until it believes its clock.
	Time int64 `json:"time"`
	Left int64 `json:"left"`
}

// doubt returns the doubt with which a run begins. A further absence does not prolong it.
func (p Past) doubt(wall int64) Doubt {
	if p.Doubt.Left == 0 && p.Own != 0 && wall-p.Own > longAbsence {
		return Doubt{Time: p.Own, Left: longestHold}
	}
	return p.Doubt
}

// doubtLocked returns the doubt that remains at the given monotonic time.
func (c *Clock) doubtLocked(now time.Time) Doubt {
	uptime := now.Sub(c.born).Microseconds()
	if uptime >= c.doubt.Left || len(c.peers) > 0 {
		c.doubt = Doubt{}
		return c.doubt
	}
	return Doubt{Time: c.doubt.Time + uptime, Left: c.doubt.Left - uptime}
}

// Doubted returns for how much longer Removable leaves out the node's absence, or 0.
func (c *Clock) Doubted() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Duration(c.doubtLocked(c.now()).Left) * time.Microsecond
}

// Removable returns the time up to which expired data may be removed. That is Earliest, except that a long absence counts only once the
// node has run for a day, has heard a peer's time, or the operator has accepted the clock.
func (c *Clock) Removable() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	r, now := c.read()
	at := min(r.wall, r.trusted)
	if d := c.doubtLocked(now); d.Left > 0 {
		at = min(at, d.Time)
	}
	return time.UnixMicro(at)
}
