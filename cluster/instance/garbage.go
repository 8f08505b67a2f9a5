package instance

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/helenusdb/helenus/internal/hugepage"
	"github.com/helenusdb/helenus/internal/pulse"
)

// By default, Go lets the garbage grow as large as the live heap before it collects. A node would then use twice the memory that it needs.
// Helenus keeps that default only while the live heap is no larger than freeGarbage. A larger heap gets a smaller GC percentage, down to
// leastGarbage. The extra collections are cheap, because memtables and cached pages contain no pointers.
const (
	freeGarbage  = 256 << 20
	leastGarbage = 25
	// garbagePeriod is the time between two measurements of the live heap.
	garbagePeriod = 5 * time.Second
)

// garbagePercent returns the GC percentage for a live heap of the given size.
func garbagePercent(live uint64) int {
	return int(min(max(100*freeGarbage/max(live, 1), leastGarbage), 100))
}

// BoundGarbage adjusts the GC percentage to the size of the live heap until ctx ends. It returns at once if GOGC is set.
func BoundGarbage(ctx context.Context) {
	if os.Getenv("GOGC") != "" {
		return
	}
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	for set, period, last := 100, garbagePeriod, uint64(0); pulse.Sleep(ctx, period) == nil; last = live[0].Value.Uint64() {
		metrics.Read(live)
		if period = garbagePeriod; live[0].Value.Uint64() == last { // no collection has run
			period = pulse.RestAlone
		}
		if p := garbagePercent(live[0].Value.Uint64()); p != set {
			debug.SetGCPercent(p)
			set = p
		}
	}
}

// leastForHugePages is the lowest memory_limit that has room for huge pages.
const leastForHugePages = 1 << 30

// UseHugePages keeps the heap in huge pages while the node is busy, until ctx ends. It returns at once if the node has little memory.
func (b *Budget) UseHugePages(ctx context.Context) {
	if b.limit >= leastForHugePages {
		hugepage.Gather(ctx)
	}
}
