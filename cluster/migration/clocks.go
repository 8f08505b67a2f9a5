package migration

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql/backoff"
)

const (
	// maxSkew is by how much this node's clock may differ from those of the origin. This node's clock decides which rows have expired, so a
	// copy by a clock that is ahead would leave out rows that still live.
	maxSkew = 2 * time.Second
	// maxClockLead is by how much the clock of the side that decides may be ahead of the other side's at a switch.
	maxClockLead = 500 * time.Millisecond
	// driftPart is the reciprocal of the most by which two clocks differ in their speed.
	driftPart = 1000
)

// originClock is what this node knows of the origin's clocks. It is safe for concurrent use.
type originClock struct {
	// skew is set while they differ from this node's clock by more than maxSkew.
	skew trouble

	mu sync.Mutex // guards the rest
	// No clock of the origin was behind floor at the moment measured, which has a monotonic reading. Both are zero at first.
	floor, measured time.Time
}

// earliest returns a time that all clocks of the origin have reached, or the zero value.
func (c *originClock) earliest() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.earliestLocked()
}

func (c *originClock) earliestLocked() time.Time {
	if c.floor.IsZero() {
		return c.floor
	}
	passed := time.Since(c.measured)
	return c.floor.Add(passed - passed/driftPart)
}

// note takes the time of the slowest clock, from a request that has just ended and has lasted for took. It keeps an earlier reading that
// is closer, unless that clock has been set back since.
func (c *originClock) note(slowest time.Time, took time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if known := c.earliestLocked(); slowest.After(known) || known.After(slowest.Add(took+time.Millisecond)) {
		c.floor, c.measured = slowest, time.Now()
	}
}

// readClocks asks the origin for its time. skew is an error if that is too far from this node's.
func (s *Service) readClocks(ctx context.Context, c source) (slowest time.Time, skew, err error) {
	before := s.clock.Wall()
	slowest, fastest, err := c.Clocks(ctx)
	if off := max(before.Sub(slowest), fastest.Sub(s.clock.Wall())); err == nil && off > maxSkew {
		skew = fmt.Errorf("the clock of this node and one of the origin differ by %v, so rows would expire at the wrong time: set them right", off.Round(time.Second))
	}
	return slowest, skew, err
}

// checkClocks returns an error if the clocks are known to differ. An origin with a node that is down passes.
func (s *Service) checkClocks(ctx context.Context, c source) error {
	_, skew, _ := s.readClocks(ctx, c)
	return skew
}

// measureClocks updates originClock, and returns an error unless the clocks agree. What was compared by a wrong clock is compared again.
func (r *run) measureClocks(ctx context.Context) error {
	began := time.Now()
	slowest, skew, err := r.readClocks(ctx, r.origin)
	if err != nil {
		return err
	}
	r.originClock.note(slowest, time.Since(began))
	if was := r.originClock.skew.get(); (was == nil) != (skew == nil) {
		r.doubts.Add(1)
	}
	r.originClock.skew.set(skew)
	return skew
}

func (r *run) watchClocks(ctx context.Context) {
	for ok := true; ok; ok = backoff.Sleep(ctx, time.Second) == nil {
		_ = r.measureClocks(ctx) // the status shows a skew, and the requests show an origin that is down
	}
}

// EarliestBallot implements exec.Mirror. Cassandra rounds the time of a ballot down to a millisecond.
func (p *passage) EarliestBallot() int64 {
	if at := p.originClock.earliest(); !at.IsZero() {
		return at.Add(-time.Millisecond).UnixMicro()
	}
	return 0
}

// awaitClock waits until the clocks of the side that will decide have passed those of the side that has. A conditional
// write takes its timestamp from the clock, and would otherwise lose against the one before it.
func (p *passage) awaitClock(ctx context.Context) error {
	before := time.UnixMicro(p.clock.Timestamp())
	earliest, latest, err := p.origin.Clocks(ctx)
	if err != nil {
		return err
	}
	lead := before.Sub(earliest)
	if p.originDecides {
		lead = latest.Sub(p.clock.Wall())
	}
	if lead > maxClockLead {
		return fmt.Errorf("its clock and one of the origin differ by %v: set them right", lead.Round(time.Millisecond))
	}
	return backoff.Sleep(ctx, lead+time.Millisecond)
}
