package compaction

import (
	"context"
	"sync"
	"time"
)

// Limiter is a token bucket for the bytes that all running tasks read (compaction_throughput). It allows bursts of a
// tenth of a second. Methods are safe for concurrent use. Source: CompactionManager.getRateLimiter.
type Limiter struct {
	mu   sync.Mutex // guards the rest
	rate int64      // bytes per second, 0 for no limit
	// free is the earliest time at which the limiter lets the next bytes through.
	free time.Time
	// changed is closed when the rate changes, so that waiting tasks recompute their delay.
	changed chan struct{}
}

// NewLimiter returns a limiter with a rate in bytes per second; 0 means no limit.
func NewLimiter(rate int64) *Limiter {
	return &Limiter{rate: rate, changed: make(chan struct{})}
}

// Rate returns the limit in bytes per second, 0 for none.
func (l *Limiter) Rate() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.rate
}

// SetRate changes the limit, also for callers that are waiting.
func (l *Limiter) SetRate(rate int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.rate, l.free = max(rate, 0), time.Time{}
	close(l.changed)
	l.changed = make(chan struct{})
}

// burst is how far the readers may run ahead of the rate limit, measured in time.
const burst = 100 * time.Millisecond

// Wait blocks until the rate limit allows n more bytes. It returns the context's error if the context ends first.
func (l *Limiter) Wait(ctx context.Context, n int64) error {
	l.mu.Lock()
	if l.rate == 0 {
		l.mu.Unlock()
		return ctx.Err()
	}
	now := time.Now()
	if least := now.Add(-burst); l.free.Before(least) {
		l.free = least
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
