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
	// At the local time "measured", all clocks of the origin were between the times "floor" and "ceiling". The field "measured" has a
	// monotonic reading. All three fields are zero until the first measurement.
	floor, ceiling, measured time.Time
}

// bounds returns two times between which all clocks of the origin are now. Both are zero before the first measurement.
func (c *originClock) bounds() (earliest, latest time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.boundsLocked(time.Now())
}

func (c *originClock) boundsLocked(now time.Time) (earliest, latest time.Time) {
	if c.floor.IsZero() {
		return earliest, latest
	}
	passed := now.Sub(c.measured)
	return c.floor.Add(passed - passed/driftPart), c.ceiling.Add(passed + passed/driftPart)
}

// This method records the times of the origin's slowest and fastest clock, for which the caller has asked at the local time "began". A new
// bound replaces the stored one if it is tighter, or if it shows that a clock of the origin has been set.
func (c *originClock) note(slowest, fastest, began time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	took := now.Sub(began)
	c.floor, c.ceiling = c.boundsLocked(now)
	if c.measured = now; slowest.After(c.floor) || c.floor.After(slowest.Add(took+time.Millisecond)) {
		c.floor = slowest
	}
	if fastest.Add(took).Before(c.ceiling) || c.ceiling.Before(fastest.Add(-time.Millisecond)) {
		c.ceiling = fastest.Add(took)
	}
}

// readClocks asks the origin's nodes for their times, and returns the slowest and the fastest. The result "skew" is an error if any of
// those clocks differs from this node's clock by more than maxSkew.
func (s *Service) readClocks(ctx context.Context, c source) (slowest, fastest time.Time, skew, err error) {
	before := s.clock.Wall()
	slowest, fastest, err = c.Clocks(ctx)
	if off := max(before.Sub(slowest), fastest.Sub(s.clock.Wall())); err == nil && off > maxSkew {
		skew = fmt.Errorf("the clock of this node and one of the origin differ by %v, so rows would expire at the wrong time: set them right", off.Round(time.Second))
	}
	return slowest, fastest, skew, err
}

// checkClocks returns an error if this node's clock is known to differ too much from the origin's clocks. It returns nil if the clocks
// cannot be read, for example because a node of the origin is down.
func (s *Service) checkClocks(ctx context.Context, c source) error {
	_, _, skew, _ := s.readClocks(ctx, c)
	return skew
}

// measureClocks updates r.originClock, and returns an error unless this node's clock agrees with the origin's clocks. When the clocks
// begin or cease to agree, it asks for a new comparison of all rows, because rows may have been compared with a wrong time.
func (r *run) measureClocks(ctx context.Context) error {
	began := time.Now()
	slowest, fastest, skew, err := r.readClocks(ctx, r.origin)
	if err != nil {
		return err
	}
	r.originClock.note(slowest, fastest, began)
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
