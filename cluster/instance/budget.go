package instance

import (
	"fmt"
	"math"
	"os"
	"runtime"
	"runtime/debug"

	"github.com/helenusdb/helenus/cluster"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Budget divides a node's memory. An explicit setting wins; the other parts are fractions of the limit. All fields but
// compactors are in bytes.
type Budget struct {
	limit int64 // of resident memory
	// heap is the Go runtime's memory limit: limit minus the mapped binary, and minus what large requests take while
	// the collector is still at work.
	heap      int64
	memtables int64
	cache     int64 // of tables on disk
	sstables  int64 // filters, summaries and all else that open SSTables keep; the cache gives way to them
	requests  int64 // that are in flight
	work      int64 // what requests compute, read and answer
	large     int64 // large messages while they are received
	prepared  int64
	// compactors is how many tables are compacted at once.
	compactors int
}

// The parts of a budget, as divisors of the limit. They are rarely all full. sstable.ShareOf gives the part of
// SSTables. What remains is for buffers and garbage. Less room for garbage would mean more collections.
const (
	memtablePart   = 4
	cachePart      = 4
	smallCachePart = 8 // of a limit below smallLimit
	requestPart    = 8
	workPart       = 4
	largePart      = 16
	preparedPart   = 16
	hintPart       = 16
	repairPart     = 32
	// compactionCost is roughly the memory of one compaction's read and write buffers.
	compactionCost = 16 << 20
	compactionPart = 8
)

// Bounds of the parts.
const (
	minLimit     = 64 << 20
	smallLimit   = 512 << 20
	codeSize     = 32 << 20 // the resident part of the binary
	maxMemtables = 1 << 30  // a start may replay this much commit log, at about 500 MB/s
	maxCache     = 8 << 30
	maxRequests  = 256 << 20
	maxWork      = 4 << 30
	maxLarge     = 128 << 20
	maxHints     = 64 << 20
	maxRepair    = 32 << 20
	maxOvershoot = 128 << 20
)

// Divide returns the budget of a node that has the process to itself.
func Divide(cfg *config.Config) (Budget, error) { return divide(cfg, physicalMemory(), cgroupLimit()) }

// Share returns the budget of one of several nodes embedded in another program. It does not tune the collector, so the
// limit bounds the node's data, not the process.
func Share(cfg *config.Config, nodes int) (Budget, error) {
	machine := int64(2 * smallLimit)
	for _, bytes := range []int64{physicalMemory(), cgroupLimit()} {
		if bytes > 0 {
			machine = min(machine, bytes/int64(nodes))
		}
	}
	return divide(cfg, machine, 0)
}

// divide computes a budget from the memory of the machine and of the cgroup; 0 means unknown or unlimited. The default
// limit is half of the machine's memory, or three quarters of the cgroup's.
func divide(cfg *config.Config, machine, group int64) (Budget, error) {
	b := Budget{limit: cfg.MemoryLimitBytes, memtables: cfg.MemtableHeapBytes + cfg.MemtableOffheapBytes,
		cache: cfg.FileCacheBytes + cfg.KeyCacheBytes, requests: cfg.RequestBytes, prepared: cfg.PreparedStatementsBytes,
		compactors: cfg.ConcurrentCompactors}
	given := b.limit > 0
	fixed := b.memtables + b.cache + cfg.RowCacheBytes
	switch {
	case given && b.limit < minLimit:
		return b, fmt.Errorf("memory_limit must be at least %dMiB, but was %d bytes", minLimit>>20, b.limit)
	case given && fixed > b.limit/4*3:
		return b, fmt.Errorf("memory_limit of %d bytes has no room for memtables and caches that are set to %d bytes: at most three "+
			"quarters of it are for them", b.limit, fixed)
	case !given:
		if machine <= 0 {
			machine = 4 << 30
		}
		b.limit = machine / 2
		if group > 0 && group < machine {
			b.limit = group / 4 * 3
		}
		// Explicit sizes raise the default limit.
		b.limit = max(b.limit, minLimit, fixed+fixed/2)
	}
	rest := b.limit - cfg.RowCacheBytes // the row cache is subtracted before dividing
	part := func(v *int64, divisor, most int64) {
		if *v <= 0 {
			*v = min(rest/divisor, most)
		}
	}
	part(&b.memtables, memtablePart, maxMemtables)
	if b.limit < smallLimit {
		part(&b.cache, smallCachePart, maxCache)
	}
	part(&b.cache, cachePart, maxCache)
	b.sstables = sstable.ShareOf(rest - max(b.memtables+b.cache-rest/memtablePart-min(rest/cachePart, maxCache), 0)) // less what settings take beyond their parts
	part(&b.requests, requestPart, maxRequests)
	part(&b.work, workPart, maxWork)
	part(&b.large, largePart, maxLarge)
	if cfg.Given["prepared_statements_cache_size"] == "" {
		b.prepared = min(b.prepared, b.limit/preparedPart)
	}
	if b.compactors <= 0 {
		b.compactors = min(max(runtime.GOMAXPROCS(0), 2), 8, int(max(b.limit/compactionPart/compactionCost, 1)))
	}
	// The smallest limits cannot spare all of the code's size. The system drops the pages of code that are not in use.
	b.heap = b.limit - min(codeSize, b.limit/4) - min(b.work/2, maxOvershoot)
	b.heap = max(b.heap, min(fixed+fixed/4, b.limit-b.limit/8)) // explicit sizes must fit, or the collector would never rest
	return b, nil
}

// boundPeers sizes what waits for other nodes or comes from them: queues, unwritten hints and the rows of repairs.
func (b *Budget) boundPeers(p *cluster.PeerOptions) {
	p.Limits = p.Limits.Within(b.limit)
	p.Hints.BufferBytes, p.RepairWindow = min(b.limit/hintPart, maxHints), min(b.limit/repairPart, maxRepair)
}

// Obey sets the Go runtime's memory limit, unless GOMEMLIMIT is set.
func (b *Budget) Obey() {
	if os.Getenv("GOMEMLIMIT") == "" && debug.SetMemoryLimit(-1) == math.MaxInt64 {
		debug.SetMemoryLimit(b.heap)
	}
}
