package percore

import (
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
)

// onManyCores runs f on 16 goroutines, each of which has a core of Go's scheduler.
func onManyCores(t *testing.T, f func(worker int)) {
	before, seen := runtime.GOMAXPROCS(96), cores
	cores = 96
	t.Cleanup(func() { runtime.GOMAXPROCS(before); cores = seen })
	var workers sync.WaitGroup
	for i := range 16 {
		workers.Go(func() { f(i) })
	}
	workers.Wait()
}

// TestCounter spreads a counter while it is in use. No addition may be lost, and Sample must begin to leave events out.
func TestCounter(t *testing.T) {
	const each = 50_000
	var c Counter
	if !c.Sample() || c.Add(1) != 2 {
		t.Fatal("a counter without contention must be exact")
	}
	var sampled atomic.Int64
	onManyCores(t, func(int) {
		for i := range each {
			if i == 100 {
				c.spread.CompareAndSwap(nil, new([cells]cell))
			}
			if c.Sample() {
				sampled.Add(1)
			}
		}
	})
	if got, want := c.Load(), int64(2+16*each); got != want {
		t.Errorf("the sum is %d, want %d", got, want)
	}
	if got := sampled.Load(); got < each-cells || got > each+1600 {
		t.Errorf("%d events are sampled, want about %d", got, each)
	}
}

// TestEnter checks that one who has entered is always seen, while others enter on one core and leave on another.
func TestEnter(t *testing.T) {
	var c Counter
	c.spread.Store(new([cells]cell))
	staying := c.Enter()
	onManyCores(t, func(int) {
		for range 2000 {
			word := c.Enter()
			runtime.Gosched()
			if word.Add(-1); c.Load() < 1 {
				t.Error("nobody seems to have entered")
				return
			}
		}
	})
	if staying.Add(-1); c.Load() != 0 {
		t.Errorf("%d are left", c.Load())
	}
}

// TestGauge checks that Reaches is exact after random changes on many cores.
func TestGauge(t *testing.T) {
	var g Gauge
	var want atomic.Int64
	g.sum.spread.Store(new([cells]cell))
	onManyCores(t, func(worker int) {
		random := rand.New(rand.NewPCG(1, uint64(worker)))
		for range 20_000 {
			n := random.Int64N(3000) - 1000
			g.Add(n)
			want.Add(n)
		}
	})
	if n := want.Load(); g.Load() != n || !g.Reaches(n) || g.Reaches(n+1) {
		t.Errorf("the gauge has %d, want %d; it reaches that: %v, and one more: %v", g.Load(), n, g.Reaches(n), g.Reaches(n+1))
	}
}

// TestRWMutex checks that no reader on any core sees half of a change.
func TestRWMutex(t *testing.T) {
	var m RWMutex
	var a, b int
	onManyCores(t, func(worker int) {
		for range 1000 {
			if worker < 2 {
				m.Lock()
				a++
				runtime.Gosched()
				b++
				m.Unlock()
				continue
			}
			part := m.RLock()
			if a != b {
				t.Errorf("a reader sees %d and %d", a, b)
			}
			part.RUnlock()
		}
	})
	if a != 2000 {
		t.Errorf("%d changes, want 2000", a)
	}
}
