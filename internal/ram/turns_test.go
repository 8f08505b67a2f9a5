package ram

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// grow is a request that works for 30 ms and then takes 20 MiB bit by bit. It shares one processor with the others, and
// starts again when it is refused. It reports whether it has ended within its time.
func grow(t *testing.T, p *Pool, processor chan struct{}, usual *atomic.Int64) bool {
	a, deadline := new(Ledger).Open(p), time.Now().Add(5*time.Second)
	defer a.Close()
	a.Queue(t.Context(), int(usual.Load()), deadline)
	for step := 0; step < 50; step++ {
		processor <- struct{}{}
		time.Sleep(time.Millisecond)
		<-processor
		if step >= 30 && a.Take(mib) != nil {
			if step = -1; time.Now().After(deadline) || a.Await(t.Context(), 0, int(usual.Load()), deadline) != nil {
				return false
			}
		}
	}
	usual.Store(int64(a.Peak()))
	return true
}

// TestRequestsTakeTurns runs 32 clients of which three fit into the pool.
func TestRequestsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, processor := NewPool(64*mib), make(chan struct{}, 1)
		var usual, answered atomic.Int64
		var clients sync.WaitGroup
		for range 32 {
			clients.Go(func() {
				for range 3 {
					if grow(t, p, processor, &usual) {
						answered.Add(1)
					}
				}
			})
		}
		if clients.Wait(); answered.Load() != 96 || p.Used() != 0 {
			t.Errorf("%d of 96 are answered, and %d bytes stay taken", answered.Load(), p.Used())
		}
	})
}

// TestWaiterDoesWithLess has most of the pool held for good, as by answers that nobody reads.
func TestWaiterDoesWithLess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPool(64 * mib)
		take(t, p, 50*mib)
		other, a := take(t, p, 10*mib), new(Ledger).Open(p)
		if a.Take(8*mib) == nil {
			t.Fatal("the pool has given more than it has")
		}
		other.Close()
		if err := a.Await(t.Context(), 0, 40*mib, time.Now().Add(time.Second)); err != nil || a.Take(8*mib) != nil {
			t.Errorf("a request that fits is refused: %v", err)
		}
	})
}
