package storage

import (
	"sync/atomic"
	"time"
)

// pacer gives writes their turns, so that all of them together stay below a rate. It is safe for concurrent use.
type pacer struct {
	origin time.Time    // when the pacing began; times that are measured from it follow the monotonic clock
	turn   atomic.Int64 // the earliest time of the next write, in nanoseconds since origin
}

// reserve takes the next turn for a write of the given size, at a rate in bytes per second, and returns how long the write must wait.
// The turn after it lies at most "ahead" in the future.
func (p *pacer) reserve(bytes int, rate float64, ahead time.Duration) time.Duration {
	now := time.Since(p.origin)
	took := time.Duration(float64(bytes) / rate * float64(time.Second))
	for {
		turn := p.turn.Load()
		wait := max(time.Duration(turn)-now, 0)
		if p.turn.CompareAndSwap(turn, int64(now+min(wait+took, ahead))) {
			return min(wait, ahead)
		}
	}
}
