package instance

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"runtime"
	"runtime/debug"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/cgroup"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Budget divides a node's memory among its uses. A size that the operator has set explicitly is kept. The other sizes are fractions of the
// memory limit. All sizes are in bytes.
type Budget struct {
	// limit is the limit on the node's resident memory.
	limit int64
	// This is the Go runtime's memory limit. It is lower than the limit on resident memory, because the binary itself takes resident
	// memory too. Large requests also need room to allocate while a garbage collection is still running.
	heap      int64
	memtables int64
	// cache is the memory for cached pages of SSTables.
	cache int64
	// fileCache is the memory beyond the limit, which is left for the system's file cache. It is 0 if it is unknown.
	fileCache int64
	// sstables is the memory for Bloom filters, index summaries and everything else that open SSTables keep in memory. The cache of
	// SSTable pages shrinks to make room for these data.
	sstables int64
	// This is the memory for the messages of client requests in flight.
	requests int64
	// This is the memory for the data that client requests compute, read and return.
	work int64
	// This is the memory for large messages while they are being received.
	large    int64
	prepared int64
	// handshakes is how many clients may be connecting at once.
	handshakes int
	// compactors is how many tables are compacted at once, and flushWriters is how many memtables are flushed at once.
	compactors, flushWriters int
	// compactionBytes is how much all compactions together may read in a second. 0 means no limit.
	compactionBytes int64
	// streamBytes has the limits of tuning.StreamRates.
	streamBytes [len(tuning.StreamRates)]int64
	// logSegment is the size at which a segment of the commit log ends, and logSpace limits the whole log. 0 leaves a size to the engine.
	logSegment, logSpace int64
	// history limits the files of the undo window, unless it is 0.
	history int64
	// pace lets large requests wait for the garbage collector. It is nil unless the node has the process to itself.
	pace func(bytes int)
}

// Each constant whose name ends in "Part" is a divisor. Dividing the memory limit by it gives the size of one part of a Budget. The part
// for open SSTables has no such constant; sstable.ShareOf computes its size.
//
// The parts are rarely all full at once, and the remaining memory is left for buffers and garbage. Larger parts would leave less room for
// garbage, and so cause more collections.
const (
	memtablePart = 4
	cachePart    = 4
	// smallCachePart replaces cachePart if the limit is below smallLimit.
	smallCachePart = 8
	requestPart    = 8
	workPart       = 4
	largePart      = 16
	preparedPart   = 16
	hintPart       = 16
	repairPart     = 32
	// largePreparedPart replaces preparedPart where it gives more than usualPrepared.
	largePreparedPart = 128
	// handshakeCost is how much of the memory limit it takes to let one more client connect at once.
	handshakeCost = 256 << 10
	// mergePart is for the large rows that compactions hold from their inputs.
	mergePart = 6
	// compactionCost is roughly the memory of one compaction's read and write buffers.
	compactionCost = 16 << 20
	compactionPart = 8
	// longReadCost is how much of the memory for requests it takes to let split scans use one more core. Each core makes
	// garbage, and a machine with many cores may have little memory.
	longReadCost = 32 << 20
)

// On a large machine, some defaults are multiplied by a scale factor. The factor is the number of cores divided by scaleCores, and at most
// maxScale. A pod may see many cores but have little memory, so the memory limit caps the factor too.
const (
	scaleCores = 8
	maxScale   = 8
	// backgroundStep caps the scale factor for the default settings of flushes and compactions. A factor of n requires a memory limit of
	// at least n times backgroundStep.
	backgroundStep = 1 << 30
	// boundsStep caps the scale factor for the maximum sizes of memtables, cache and requests. A factor of n requires a memory limit of at
	// least n times boundsStep. The larger sizes take memory that would otherwise be left for garbage. The value is chosen so that over a
	// tenth of the limit still remains for garbage.
	boundsStep = 16 << 30
)

// machine describes the computer that a node runs on. The field "memory" is the size of the physical memory, and the field "group" is the
// cgroup's memory limit. Both are in bytes. A value of 0 means unknown or unlimited.
type machine struct {
	memory, group int64
	cores         int
}

// This method returns the factor by which some defaults are multiplied on a large machine. The factor grows with the number of cores. It
// is capped at limit/step, but is never less than 1.
func (m machine) scale(limit, step int64) int64 {
	return min(max(min(int64(m.cores/scaleCores), limit/step), 1), maxScale)
}

// These constants are lower and upper bounds for the sizes in a Budget. The bounds for memtables, cache, requests and compactors grow on a
// large machine.
const (
	minLimit   = 64 << 20
	smallLimit = 512 << 20
	codeSize   = 32 << 20 // the resident part of the binary
	// maxMemtables limits the memory of all memtables. It thus also limits how much of the commit log a starting node has to replay. The
	// replay runs at about 500 MB/s on two cores.
	maxMemtables  = 1 << 30
	maxCache      = 8 << 30
	maxRequests   = 256 << 20
	maxWork       = 4 << 30
	maxLarge      = 128 << 20
	maxHints      = 64 << 20
	maxRepair     = 32 << 20
	maxOvershoot  = 128 << 20
	maxCompactors = 8

	usualPrepared, maxPrepared   = 10 << 20, 256 << 20
	minHandshakes, maxHandshakes = 1 << 10, 1 << 16
)

// Divide returns the budget of a node that has the process to itself.
func Divide(cfg *config.Config) (Budget, error) {
	b, err := divide(cfg, machine{physicalMemory(), cgroup.MemoryLimit(), runtime.GOMAXPROCS(0)})
	log := logVolume(cfg)
	b.sizeLog(cfg, log)
	b.sizeHistory(cfg, log, volumeOf(cfg.DataDir))
	return b, err
}

// Share returns the budget for one node, if several nodes are embedded in another program. Helenus does not tune that program's garbage
// collector. So the memory limit bounds only the node's data, and not the whole process.
func Share(cfg *config.Config, nodes int) (Budget, error) {
	memory := int64(2 * smallLimit)
	for _, bytes := range []int64{physicalMemory(), cgroup.MemoryLimit()} {
		if bytes > 0 {
			memory = min(memory, bytes/int64(nodes))
		}
	}
	b, err := divide(cfg, machine{memory: memory, cores: runtime.GOMAXPROCS(0)})
	b.sizeLog(cfg, volume{bytes: logVolume(cfg).bytes})
	return b, err
}

// divide computes the budget for a machine. The default memory limit is half of the machine's memory, or three quarters of the cgroup's
// limit.
func divide(cfg *config.Config, m machine) (Budget, error) {
	b := Budget{limit: cfg.MemoryLimitBytes, memtables: cfg.MemtableHeapBytes + cfg.MemtableOffheapBytes,
		cache: cfg.FileCacheBytes + cfg.KeyCacheBytes, requests: cfg.RequestBytes, prepared: cfg.PreparedStatementsBytes}
	given := b.limit > 0
	fixed := b.memtables + b.cache + cfg.RowCacheBytes
	switch {
	case given && b.limit < minLimit:
		return b, fmt.Errorf("memory_limit must be at least %dMiB, but was %d bytes", minLimit>>20, b.limit)
	case given && fixed > b.limit/4*3:
		return b, fmt.Errorf("memory_limit of %d bytes has no room for memtables and caches that are set to %d bytes: at most three "+
			"quarters of it are for them", b.limit, fixed)
	case !given:
		if m.memory <= 0 {
			m.memory = 4 << 30
		}
		b.limit = m.memory / 2
		if m.group > 0 && m.group < m.memory {
			b.limit = m.group / 4 * 3
		}
		// The default memory limit is raised if the sizes that the operator has set explicitly need more.
		b.limit = max(b.limit, minLimit, fixed+fixed/2)
	}
	b.fileCache = max(min(m.memory, cmp.Or(m.group, m.memory))-b.limit, 0)
	rest := b.limit - cfg.RowCacheBytes // the row cache is subtracted before dividing
	scale := m.scale(b.limit, boundsStep)
	part := func(v *int64, divisor, most int64) {
		if *v <= 0 {
			*v = min(rest/divisor, most)
		}
	}
	part(&b.memtables, memtablePart, scale*maxMemtables)
	if b.limit < smallLimit {
		part(&b.cache, smallCachePart, maxCache)
	}
	part(&b.cache, cachePart, scale*maxCache)
	// The operator may have given memtables and cache more than their default shares. That excess is subtracted first, and the share for
	// open SSTables is computed from the remainder.
	b.sstables = sstable.ShareOf(rest - max(b.memtables+b.cache-rest/memtablePart-min(rest/cachePart, scale*maxCache), 0))
	part(&b.requests, requestPart, scale*maxRequests)
	part(&b.work, workPart, maxWork)
	part(&b.large, largePart, maxLarge)
	if b.prepared <= 0 {
		b.prepared = min(max(b.limit/largePreparedPart, usualPrepared), b.limit/preparedPart, maxPrepared)
	}
	b.handshakes = int(min(max(b.limit/handshakeCost, minHandshakes), maxHandshakes))
	b.sizeBackground(cfg, m)
	// With a very small memory limit, less than codeSize is set aside for the binary. That is safe, because the operating system drops
	// pages of code that are not in use.
	b.heap = b.limit - min(codeSize, b.limit/4) - min(b.work/2, maxOvershoot)
	// The heap limit must leave room for the memtable and cache sizes that the operator has set. Otherwise the garbage collector would run
	// all the time.
	b.heap = max(b.heap, min(fixed+fixed/4, b.limit-b.limit/8))
	return b, nil
}

// sizeBackground chooses the number of compactors, the number of flush writers and the throughputs of compactions and streams for the machine
// m. A setting that is given explicitly is kept.
func (b *Budget) sizeBackground(cfg *config.Config, m machine) {
	scale := int(m.scale(b.limit, backgroundStep))
	b.compactors, b.flushWriters = int(cfg.Tuning.Of(tuning.Compactors)), cfg.MemtableFlushWriters
	b.compactionBytes = cfg.Tuning.Of(tuning.CompactionThroughput)
	if b.compactors <= 0 {
		b.compactors = min(max(m.cores, 2), max(maxCompactors, scale*maxCompactors/2), int(max(b.limit/compactionPart/compactionCost, 1)))
	}
	if cfg.Given["memtable_flush_writers"] == "" {
		b.flushWriters *= scale
	}
	if cfg.Given[tuning.CompactionThroughput.Name] == "" {
		b.compactionBytes *= int64(scale)
	}
	for i, rate := range tuning.StreamRates {
		// The link to another data center does not grow with the machine.
		local := rate == tuning.StreamRate || rate == tuning.EntireStreamRate
		if b.streamBytes[i] = cfg.Tuning.Of(rate); local && cfg.Given[rate.Name] == "" {
			b.streamBytes[i] *= int64(scale)
		}
	}
}

// boundPeers limits the memory for traffic with other nodes: message queues, hints that are not yet written to disk, and the rows that
// repairs exchange.
func (b *Budget) boundPeers(p *node.PeerOptions) {
	p.Limits = p.Limits.Within(b.limit)
	p.Hints.BufferBytes, p.RepairWindow = min(b.limit/hintPart, maxHints), min(b.limit/repairPart, maxRepair)
}

// Obey sets the Go runtime's memory limit, unless GOMEMLIMIT is set. It also makes large requests wait while the process is above that limit.
func (b *Budget) Obey() {
	b.pace = awaitCollector
	if os.Getenv("GOMEMLIMIT") == "" && debug.SetMemoryLimit(-1) == math.MaxInt64 {
		debug.SetMemoryLimit(b.heap)
	}
}
