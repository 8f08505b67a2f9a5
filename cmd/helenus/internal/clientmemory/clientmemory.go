// Package clientmemory keeps a tool's garbage small, because the tool may share a container with a node.
package clientmemory

import (
	"cmp"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"sync"

	"github.com/helenusdb/helenus/internal/cgroup"
)

// clientVerbs lists the verbs that talk to a running node, and so may run in that node's container.
var clientVerbs = []string{"cqlsh", "nodetool", "bench", "backup", "restore", "migrate", "sstable", "fql", "feed", "diagnose"}

// A node leaves a quarter of its container free, so a client aims at 1/clientPart. The Go runtime needs about clientBase bytes besides the
// live heap.
const clientPart, clientBase = 6, 12 << 20

// Bound keeps the garbage of a client from filling a container of the given size in bytes. It returns a function that ends this.
//
// A client with a container to itself may need more than its share, and a fixed limit would then make the collector run all the time. So
// after each collection, the limit is set a little above the live heap if that is larger.
func Bound(verb string, container int64) (end func()) {
	if container == 0 || !slices.Contains(clientVerbs, verb) || collectorIsSet() {
		return func() {}
	}
	return boundHeap(container / clientPart)
}

// collectorIsSet reports whether the user has chosen the pace of the garbage collector.
func collectorIsSet() bool { return os.Getenv("GOMEMLIMIT") != "" || os.Getenv("GOGC") != "" }

// PaceCollector lets garbage pile up to the given size in bytes, or to a client's share of its container. That saves much time if the live
// heap is small and the garbage plentiful. It returns a function that ends this.
func PaceCollector(heap int64) (end func()) {
	if collectorIsSet() {
		return func() {}
	}
	unbind, before := boundHeap(min(heap, cmp.Or(cgroup.MemoryLimit()/clientPart, heap))), debug.SetGCPercent(-1)
	return func() {
		debug.SetGCPercent(before)
		unbind()
	}
}

func boundHeap(share int64) (end func()) {
	b := &heapBound{share: share}
	before := debug.SetMemoryLimit(-1)
	b.adjust()
	return func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.ended = true
		debug.SetMemoryLimit(before)
	}
}

// heapBound sets the Go runtime's memory limit for a client.
type heapBound struct {
	share int64
	mu    sync.Mutex // guards ended
	ended bool
}

// adjust sets the limit, and has itself called again after the next collection.
func (b *heapBound) adjust() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.ended {
		return
	}
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	live := int64(sample[0].Value.Uint64())
	debug.SetMemoryLimit(max(b.share, clientBase+live+live/4))
	runtime.AddCleanup(new(*int), (*heapBound).adjust, b)
}
