// Package backoff has the pauses between the attempts of something that fails.
package backoff

import (
	"context"
	"time"
)

// Pause is an exponential backoff. The delay starts at First and doubles with each failure, up to Most. A copy of a Pause is independent
// of the original. It is not safe for concurrent use.
type Pause struct {
	First, Most time.Duration
	last        time.Duration
}

// Next returns how long to wait after one more failure.
func (p *Pause) Next() time.Duration {
	p.last = min(max(2*p.last, p.First), p.Most)
	return p.last
}

// Reset makes the next pause the first one again.
func (p *Pause) Reset() { p.last = 0 }

// Sleep waits for d. If ctx ends before, Sleep returns the error of ctx.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
