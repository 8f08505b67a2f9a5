// Package throttle paces bulk work, such as compactions, streams and loads. Unlike golang.org/x/time/rate, which admits single requests and
// log lines, it takes amounts of any size, and a change of the rate also reaches those who are waiting.
package throttle

import (
	"context"
	"math"
	"sync"
	"time"
)

// Limiter is a token bucket for any unit of work, such as bytes or rows. It is safe for concurrent use. Source:
// CompactionManager.getRateLimiter.
type Limiter struct {
	// burst is the longest pause for which later work may make up.
	burst time.Duration

	mu   sync.Mutex // guards the rest
	rate int64      // units per second, 0 for no limit
	// free is the earliest time at which the limiter lets the next units through.
	free time.Time
	// changed is closed when the rate changes, which ends all waits.
	changed chan struct{}
}

// New returns a limiter that allows bursts of a tenth of a second. The rate is in units per second, and 0 means no limit.
func New(rate int64) *Limiter {
	return &Limiter{burst: 100 * time.Millisecond, rate: rate, changed: make(chan struct{})}
}

// Average returns a limiter for the average rate since the given time. Work that has fallen behind may catch up at any speed.
func Average(rate int64, since time.Time) *Limiter {
	return &Limiter{burst: math.MaxInt64, rate: max(rate, 0), free: since, changed: make(chan struct{})}
}

// Rate returns the limit in units per second, 0 for none.
func (l *Limiter) Rate() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.rate
}

// SetRate changes the limit, also for callers that are waiting. It grants a full burst, so it does not suit a limiter from Average.
func (l *Limiter) SetRate(rate int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.rate, l.free = max(rate, 0), time.Time{}
	close(l.changed)
	l.changed = make(chan struct{})
}

// Wait blocks until the limit allows n more units. It returns the context's error if the context ends first.
func (l *Limiter) Wait(ctx context.Context, n int64) error {
	l.mu.Lock()
	if l.rate == 0 {
		l.mu.Unlock()
		return ctx.Err()
	}
	now := time.Now()
	if now.Sub(l.free) > l.burst {
		l.free = now.Add(-l.burst)
	}
	l.free = l.free.Add(time.Duration(float64(n) / float64(l.rate) * float64(time.Second)))
	wait, changed := l.free.Sub(now), l.changed
	l.mu.Unlock()
	if wait <= 0 {
		return ctx.Err()
	}
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-changed:
	case <-ctx.Done():
	}
	return ctx.Err()
}
