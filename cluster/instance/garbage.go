package instance

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// The garbage allowed between collections equals the live heap, as is Go's default, up to freeGarbage. Larger heaps get
// a smaller percentage, or a node would use twice the memory it needs. The extra collections are cheap, because
// memtables and cached pages contain no pointers.
const (
	freeGarbage   = 256 << 20
	leastGarbage  = 25
	garbagePeriod = 5 * time.Second // between two looks at the heap
)

// garbagePercent returns the GC percentage for a live heap of the given size.
func garbagePercent(live uint64) int {
	return int(min(max(100*freeGarbage/max(live, 1), leastGarbage), 100))
}

// BoundGarbage keeps the collector at garbagePercent until ctx ends, unless GOGC is set.
func BoundGarbage(ctx context.Context) {
	if os.Getenv("GOGC") != "" {
		return
	}
	tick := time.NewTicker(garbagePeriod)
	defer tick.Stop()
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	for set := 100; ; {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		metrics.Read(live)
		if p := garbagePercent(live[0].Value.Uint64()); p != set {
			debug.SetGCPercent(p)
			set = p
		}
	}
}
