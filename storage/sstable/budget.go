package sstable

import (
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/storage/internal/cache"
)

// Budget bounds the memory of the open SSTables of a node. Each SSTable has a small fixed cost. It also has up to four pieces of metadata
// that grow with its size: the Bloom filter, the summary, the chunk offsets and the page checksums. These pieces are called parts. A read
// can do without any part, but must then read more from disk. Each part is loaded and evicted as a whole. A Budget is safe for concurrent
// use. A nil Budget keeps all parts.
//
// A part is loaded when there is room. Without room, a part is loaded only after reads have missed it often enough to justify the load.
// The load may then evict only parts that have not been used since the first of those misses. So cold parts are evicted first, and reads
// that are spread evenly over too many SSTables do not cause thrashing.
type Budget struct {
	opts BudgetOptions
	// clock is a logical clock that records when evictable metadata, such as a Bloom filter, was last used or missed. It advances only
	// while the budget is too small for all metadata. While everything fits, it stands still, so reads need not write to any shared
	// memory.
	clock atomic.Uint64
	_     [64]byte
	// building is true while a Shortcut is built in the background. strain counts the calls of noteStrain.
	building atomic.Bool
	strain   atomic.Int64
	// stored is the total size of the Data.db of all open SSTables.
	stored atomic.Int64

	mu       sync.Mutex // guards the rest, and the fields of partState that say so
	fixed    int64      // bytes that cannot be evicted
	loaded   int64      // bytes of the parts that are resident or being loaded
	wanted   int64      // bytes of all parts, and of the Shortcuts in memory
	swept    uint64     // the clock when unused Shortcuts were last dropped
	resident []evictable
	// hand is the eviction cursor, an index into b.resident. The next search for rarely used metadata to evict begins there.
	hand     int
	shortage shortageWatch
}

// BudgetOptions configure a Budget.
type BudgetOptions struct {
	// Limit is the budget in bytes.
	Limit int64
	// Cache, unless nil, is the page cache. It is made smaller by the amount of memory that the SSTables take, as far as Cache.Hold
	// allows.
	Cache *cache.Cache
	// FileCache is how many bytes the system's file cache can hold beside the node, or 0 if that is unknown.
	FileCache int64
	// Log receives a warning when there is too little memory for the SSTable metadata that reads need. It also receives a warning when
	// metadata that is loaded after Open, such as a filter or summary, turns out to be damaged.
	Log *slog.Logger
	// Restless is for tests. If it is set, evicted metadata is loaded again after only two misses, and a shortage of memory is not
	// reported.
	Restless bool
}

// NewBudget returns a Budget of which nothing is used.
func NewBudget(o BudgetOptions) *Budget { return &Budget{opts: o} }

const (
	// Evictable metadata, such as Bloom filters, may always use the fraction 1/leastRoom of the limit. That holds even if the SSTables'
	// fixed memory leaves less room than that.
	leastRoom = 8
	// When the budget is full, a piece of metadata is loaded only after reads have missed it often enough. The threshold is leastMisses,
	// plus one miss for each missBytes of the metadata's size. Each miss costs one small disk read, which takes as long as loading several
	// times missBytes bytes. So at the threshold, the load costs less than the misses did.
	leastMisses = 16
	missBytes   = 16 << 10
	// A search for metadata to evict examines leastSearch candidates, plus one for each searchBytes of memory that it must free.
	leastSearch = 64
	searchBytes = 1 << 10
	// partOverhead is the memory, in bytes, that a piece of evictable metadata takes in addition to its content.
	partOverhead = 256
	// coldestOf is the number of pieces of metadata that are sampled when one must be evicted. The least recently used of them is evicted.
	coldestOf = 16
)

// freeLocked returns the bytes that are left for loading more SSTable metadata. A negative result means that metadata must be evicted.
func (b *Budget) freeLocked() int64 {
	return max(b.opts.Limit-b.fixed, b.opts.Limit/leastRoom) - b.loaded
}

// lackingLocked returns how many bytes must be evicted before a part can be loaded. A Shortcut leaves room for the metadata of new SSTables.
func (b *Budget) lackingLocked(s *partState) int64 {
	if s.optional && !b.opts.Restless {
		return s.size + b.opts.Limit/leastRoom - b.freeLocked()
	}
	return s.size - b.freeLocked()
}

// charge adds the given number of bytes to the memory that cannot be evicted. It evicts SSTable metadata to make room for them. A negative
// number releases such memory.
func (b *Budget) charge(bytes int64) {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.fixed += bytes
	b.opts.Cache.Hold(bytes)
	for b.freeLocked() < 0 && len(b.resident) > 0 {
		coldest := b.nextLocked()
		for range coldestOf - 1 {
			if p := b.nextLocked(); p.state().used.Load() < coldest.state().used.Load() {
				coldest = p
			}
		}
		b.evictLocked(coldest)
	}
}

// nextLocked advances the eviction cursor b.hand, and returns the piece of loaded metadata at its new position.
func (b *Budget) nextLocked() evictable {
	b.hand = (b.hand + 1) % len(b.resident)
	return b.resident[b.hand]
}

// declare registers a new piece of evictable metadata with the budget. The metadata is not in memory yet.
func (b *Budget) declare(s *partState, size int64) {
	if s.size = size + partOverhead; b != nil {
		b.mu.Lock()
		b.wanted += s.size
		b.mu.Unlock()
	}
}

// reserve reserves memory for loading a piece of metadata, if enough is free. If it returns true, the caller must call finish.
func (b *Budget) reserve(s *partState) bool {
	if b == nil {
		return true
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.reserveLocked(s)
}

func (b *Budget) reserveLocked(s *partState) bool {
	if s.phase != absent || b.lackingLocked(s) > 0 {
		return false
	}
	s.phase, s.misses = loading, 0
	b.addLocked(s, s.size)
	return true
}

func (b *Budget) addLocked(s *partState, bytes int64) {
	if s.optional {
		b.wanted += bytes
	}
	b.loaded += bytes
	b.opts.Cache.Hold(bytes)
}

// missed records that a read needed a piece of metadata that was not in memory. It reports whether memory was reserved for loading that
// metadata. If so, the caller must call finish.
func (b *Budget) missed(s *partState) bool {
	if b == nil {
		return false
	}
	now := time.Now()
	b.mu.Lock()
	ok := s.phase == absent && (b.reserveLocked(s) || b.competeLocked(s, now))
	var report Shortage
	if b.shortage.due(now) {
		report = b.shortageLocked(now)
	}
	b.mu.Unlock()
	report.log(b.opts.Log)
	return ok
}

// competeLocked records that a read needed a piece of metadata for which the budget has no free memory. After enough such misses, it
// evicts less recently used metadata. It reports whether it has reserved the freed memory for the missed piece.
func (b *Budget) competeLocked(s *partState, now time.Time) bool {
	needed := leastMisses + s.size/missBytes
	if b.opts.Restless {
		needed = 2
	} else if !s.optional {
		b.shortage.note(s, now)
	}
	if s.misses++; s.misses == 1 {
		s.since = b.clock.Add(1)
	}
	if int64(s.misses) < needed {
		return false
	}
	s.misses = 0
	var cold []evictable
	lacking := b.lackingLocked(s)
	for steps := min(int64(len(b.resident)), leastSearch+lacking/searchBytes); steps > 0 && lacking > 0; steps-- {
		if p := b.nextLocked(); p.state().used.Load() < s.since || p.state().yieldsTo(s) {
			cold, lacking = append(cold, p), lacking-p.state().size
		}
	}
	if lacking > 0 {
		return false
	}
	for _, p := range cold {
		b.evictLocked(p)
	}
	return b.reserveLocked(s)
}

// This method ends the load of a piece of metadata. After a successful load, the callback "set" must store the loaded value. The method
// calls it, and marks the metadata as being in memory. After a failed load, "set" must be nil. The method then releases the reserved
// memory, and sets the metadata's phase to the parameter "failed".
func (b *Budget) finish(p evictable, set func(), failed partPhase) {
	if b == nil {
		if set != nil {
			set()
		}
		return
	}
	s := p.state()
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	// The metadata was withdrawn from the budget while it was being loaded.
	case s.phase != loading:
	case set == nil:
		s.phase = failed
		b.addLocked(s, -s.size)
	default:
		set()
		s.phase, s.slot, b.resident = resident, int32(len(b.resident)), append(b.resident, p)
	}
}

// evictLocked drops a piece of metadata from memory. Reads that are using it keep it alive until they end.
func (b *Budget) evictLocked(p evictable) {
	s, last := p.state(), len(b.resident)-1
	b.resident[s.slot], b.resident[last].state().slot = b.resident[last], s.slot
	b.resident[last], b.resident = nil, b.resident[:last]
	s.phase = absent
	b.addLocked(s, -s.size)
	p.drop()
}

// withdraw removes a piece of metadata from the budget permanently.
func (b *Budget) withdraw(p evictable) {
	if b == nil {
		return
	}
	s := p.state()
	b.mu.Lock()
	defer b.mu.Unlock()
	switch s.phase {
	case withdrawn:
		return
	case resident:
		b.evictLocked(p)
	case loading:
		b.addLocked(s, -s.size)
	}
	if s.phase = withdrawn; !s.optional {
		b.wanted -= s.size
	}
}

// BudgetStats describes the use of a Budget, in bytes.
type BudgetStats struct {
	Limit int64
	// Fixed is the memory that cannot be evicted. Loaded is the size of the evictable metadata (filters, summaries, offsets and checksums)
	// that is in memory, and Wanted is the size of all such metadata.
	Fixed, Loaded, Wanted int64
	Shortage              Shortage
}

// Stats returns the current figures.
func (b *Budget) Stats() BudgetStats {
	if b == nil {
		return BudgetStats{}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return BudgetStats{b.opts.Limit, b.fixed, b.loaded, b.wanted, b.shortageLocked(time.Now())}
}
