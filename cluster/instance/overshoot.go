package instance

import (
	"context"
	"math"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/helenusdb/helenus/cql/backoff"
	"github.com/helenusdb/helenus/cql/ram"
	"github.com/helenusdb/helenus/cql/wake"
)

// The memory pool of requests counts what they hold, but not the garbage that they leave. Go's limit on memory is soft: if the collector
// gets too little processor time, requests make garbage faster than it is freed. That happens when Go runs far more threads than there are
// cores. So large requests must wait while the process is above its limit.
const (
	// While memory is scarce, it is measured every overshootPeriod, until overshootWatch has passed without a garbage collection.
	overshootPeriod = 5 * time.Millisecond
	overshootWatch  = 2 * time.Second
	// overshootRest is how long requests are left alone after a collection that has freed too little. Waiting does not help them then.
	overshootRest = 5 * time.Second
)

// limitOvershoot makes the pool look full whenever the garbage collector has fallen behind, until ctx ends. Small requests need nothing
// from the pool, so they go on. It returns at once if the Go runtime has no memory limit.
func limitOvershoot(ctx context.Context, pool *ram.Pool) {
	limit := debug.SetMemoryLimit(-1)
	if limit == math.MaxInt64 {
		return
	}
	collected := make(chan struct{}, 1)
	afterEachCollection(ctx, collected)
	for {
		select {
		case <-ctx.Done():
			return
		case <-collected:
		}
		for end := time.Now().Add(overshootWatch); time.Now().Before(end) && backoff.Sleep(ctx, overshootPeriod) == nil; {
			used, goal := memoryInUse()
			if max(used, goal) < limit/2 {
				break
			}
			if used > limit && pool.Used() > 0 {
				pool.Add(ram.Huge)
				runtime.GC()
				pool.Add(-ram.Huge)
				if used, _ = memoryInUse(); used > limit {
					_ = backoff.Sleep(ctx, overshootRest) // the loop notices the end of ctx
				}
			}
		}
	}
}

// afterEachCollection signals a channel after each garbage collection, until ctx ends. An idle node thus needs no timer.
func afterEachCollection(ctx context.Context, collected chan struct{}) {
	// The object has a pointer, because the runtime may never report the end of a tiny object without one.
	runtime.AddCleanup(new(*byte), func(struct{}) {
		if wake.Up(collected); ctx.Err() == nil {
			afterEachCollection(ctx, collected)
		}
	}, struct{}{})
}

// memoryInUse returns the bytes that the Go runtime has in use, garbage included, and the size at which the next collection should end.
func memoryInUse() (used, goal int64) {
	s := []metrics.Sample{
		{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}, {Name: "/memory/classes/heap/free:bytes"}, {Name: "/gc/heap/goal:bytes"},
	}
	metrics.Read(s)
	return int64(s[0].Value.Uint64() - s[1].Value.Uint64() - s[2].Value.Uint64()), int64(s[3].Value.Uint64())
}
