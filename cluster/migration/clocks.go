package migration

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/helenusdb/helenus/internal/backoff"
)

const (
	// maxSkew is the largest allowed difference between this node's clock and any clock of the origin. This node's clock decides which
	// rows have expired, so a node whose clock is ahead would leave live rows out of the copy.
	maxSkew = 2 * time.Second
	// maxClockLead limits the difference between the two clusters' clocks at the moment when one cluster takes over the conditional
	// writes. The clock of the cluster that hands them over may be ahead by at most this much.
	maxClockLead = 500 * time.Millisecond
	// driftPart bounds clock drift: two clocks are assumed to differ in speed by at most one part in driftPart.
	driftPart = 1000
)

// originClock is what this node knows of the origin's clocks. It is safe for concurrent use.
type originClock struct {
	// This field holds an error while a clock of the origin differs from this node's clock by more than maxSkew.
	skew trouble

	mu sync.Mutex // guards the rest
	// The field "floor" is a time that all clocks of the origin had reached at the last measurement. The field "measured" is the local
	// time of that measurement, and has a monotonic reading. Both fields are zero until the first measurement.
	floor, measured time.Time
}

// This method returns a time that all clocks of the origin have reached by now. It returns the zero time before the first measurement.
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

// This method records "slowest", the time of the origin's slowest clock. The caller has just asked the origin for that time, and "took" is
// how long the request took. The new reading replaces the stored one if it is a tighter lower bound, or if it shows that the origin's
// clock has been set back.
func (c *originClock) note(slowest time.Time, took time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if known := c.earliestLocked(); slowest.After(known) || known.After(slowest.Add(took+time.Millisecond)) {
		c.floor, c.measured = slowest, time.Now()
	}
}

// readClocks asks the origin's nodes for their times, and returns the time of the slowest clock. The result "skew" is an error if any of
// those clocks differs from this node's clock by more than maxSkew.
func (s *Service) readClocks(ctx context.Context, c source) (slowest time.Time, skew, err error) {
	before := s.clock.Wall()
	slowest, fastest, err := c.Clocks(ctx)
	if off := max(before.Sub(slowest), fastest.Sub(s.clock.Wall())); err == nil && off > maxSkew {
		skew = fmt.Errorf("the clock of this node and one of the origin differ by %v, so rows would expire at the wrong time: set them right", off.Round(time.Second))
	}
	return slowest, skew, err
}

// checkClocks returns an error if this node's clock is known to differ too much from the origin's clocks. It returns nil if the clocks
// cannot be read, for example because a node of the origin is down.
func (s *Service) checkClocks(ctx context.Context, c source) error {
	_, skew, _ := s.readClocks(ctx, c)
	return skew
}

// measureClocks updates r.originClock, and returns an error unless this node's clock agrees with the origin's clocks. When the clocks
// begin or cease to agree, it asks for a new comparison of all rows, because rows may have been compared with a wrong time.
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
		// The error can be ignored: the status reports a skew, and other requests report an origin that is down.
		_ = r.measureClocks(ctx)
	}
}

// EarliestBallot implements exec.Mirror. Cassandra rounds the time of a ballot down to a millisecond.
func (p *passage) EarliestBallot() int64 {
	if at := p.originClock.earliest(); !at.IsZero() {
		return at.Add(-time.Millisecond).UnixMicro()
	}
	return 0
}

// awaitClock runs before one cluster takes over the conditional writes from the other. It waits until the clocks of the cluster that takes
// over have passed the clocks of the other cluster. A conditional write takes its timestamp from the clock, so without this wait a new
// write could lose against an earlier one.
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
