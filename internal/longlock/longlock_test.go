package longlock

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestTurns lets a goroutine arrive each second, and hold the lock for ten. With a sync.RWMutex, the bubble's time would stop.
func TestTurns(t *testing.T) {
	for arrivals, want := range map[string][]float64{"ww": {0, 10}, "wrr": {0, 10, 10}, "rrwr": {0, 1, 11, 21}} {
		harness.Bubble(t, func(t *testing.T) {
			var m Mutex
			var all sync.WaitGroup
			got := make([]float64, len(arrivals))
			for i, kind := range arrivals {
				lock, unlock := m.Lock, m.Unlock
				if kind == 'r' {
					lock, unlock = m.RLock, m.RUnlock
				}
				all.Go(func() {
					lock()
					defer unlock()
					got[i] = time.Since(harness.Today).Seconds()
					time.Sleep(10 * time.Second)
				})
				time.Sleep(time.Second)
			}
			if all.Wait(); !slices.Equal(got, want) {
				t.Errorf("the readers and writers %q get the lock after %v seconds, want %v", arrivals, got, want)
			}
		})
	}
}
