package storage

import (
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/request"
)

// Stats reports the results of a replay.
type Stats struct {
	Segments, Records, Mutations int
	// Unknown counts mutations of tables that are not in the schema; Truncated those from before a truncation or flush.
	Unknown, Truncated int
	// TornBytes is the length of the incomplete record cut off from the last segment; SkippedBytes what SkipCorrupt
	// skipped.
	TornBytes, SkippedBytes int
	// Tables counts the live SSTables. Removed counts those deleted because they were no longer live, or not yet when
	// the node crashed.
	Tables, Removed int
	// Taken lists the tables that adopted SSTables from their folders, once for each SSTable.
	Taken []*schema.Table
	// ToRefresh lists the tables whose new SSTables wait for Refresh, because they change views that other nodes may hold.
	ToRefresh []*schema.Table
	// Left lists why SSTables found in table folders could not be adopted; they stay where they are. Replaced names
	// live SSTables that were dropped because others had been put in their place.
	Left     []error
	Replaced []string
	// Waiting names the folders and journals with data of tables that the schema lacks, although no DROP is known.
	Waiting []string
	// LogLost says that the commit log was emptied although it may have held writes.
	LogLost bool
}

// Replay opens the SSTables, replays the log records that are not in them yet, and starts the engine with schema s, as
// SetSchema takes it. If the log is damaged in a way that a crash cannot explain, or an SSTable is missing, the error
// wraps ErrCorrupt and names file and offset. Missing index entries are rebuilt in the background.
func (e *Engine) Replay(s *schema.Snapshot) (Stats, error) {
	e.SetSchema(s)
	var stats Stats
	if e.log != nil {
		emptied, err := e.openLog(&stats)
		if err != nil {
			return stats, err
		}
		if err := checkManifestEnd(e, emptied); err != nil {
			return stats, err
		}
		if err := e.openTables(s, emptied, &stats); err != nil {
			return stats, err
		}
		if err := e.replayLog(s, &stats); err != nil {
			return stats, err
		}
		e.report(e.runs.noteTruncation(e.manifest), "record of the last truncation")
		e.noteSchema(s, nil)
		e.log.Start()
		e.replayed.Store(0)
		if e.changes != nil {
			if err := e.changes.Start(e.log.LastSequence()); err != nil {
				return stats, err
			}
			e.kept.Go(e.publishChanges)
		}
		e.kept.Go(e.runMaintenance)
		if !e.opts.InStep {
			e.kept.Go(func() { noteLogEnd(e) })
		}
		e.kept.Go(e.runCleaner)
		if e.saver.savesKeys() || e.saver.savesRows() {
			e.kept.Go(e.saver.run)
		}
		if e.opts.Archive != nil {
			e.archiver.open(e)
			e.kept.Go(e.archive)
		}
		e.buildIndexes()
	}
	e.ready.Store(true)
	e.taking.Store(true)
	if e.compactions != nil {
		e.startCompactions()
	}
	if e.log == nil {
		return stats, nil
	}
	e.adopt(&stats)
	for st := range e.stores.Load().Values() {
		e.indexer.check(st)
	}
	err := e.findWaitingWrites(&stats)
	return stats, err
}

func (e *Engine) replayLog(s *schema.Snapshot, stats *Stats) error {
	r := newReplay(e, s)
	defer r.strays.close()
	ls, err := e.log.ReplayInto(r.buffer, r.record)
	if done := r.finish(); err == nil {
		err = done
	}
	if err == nil {
		err = r.strays.finish()
	}
	stats.Segments, stats.Records, stats.TornBytes, stats.SkippedBytes = ls.Segments, ls.Records, ls.TornBytes, ls.SkippedBytes
	if ls.TornBytes > 0 {
		e.opts.Log.Warn("The commit log ends in bytes that cannot be read, as a crash or a bad block leaves them. The writes in them are lost here",
			slog.Int("bytes", ls.TornBytes))
	}
	stats.Unknown, stats.Truncated, stats.Mutations = r.unknown, r.truncated, int(r.mutations.Load())
	return err
}

const (
	// Mutations that were read but not applied yet may use 1/replayPart of the memtable space.
	replayPart = 16
	// minReplayBatch is the smallest batch worth handing to the workers, in bytes.
	minReplayBatch = 64 << 10
	// If the memtable space is at least twoSegments times the size of a segment, one segment is read while another is
	// applied.
	twoSegments = 8
)

// replay restores the log's data. One goroutine reads the log and distributes mutations to workers by token, so that
// those of one partition stay in order. Workers read them directly from the segment's buffer.
type replay struct {
	engine  *Engine
	tables  map[schema.UUID]*replayTable
	list    []*replayTable // indexed by number
	last    *replayTable   // table of the previous mutation
	strays  strays
	workers []replayWorker
	idle    sync.WaitGroup // counts unapplied batches
	ended   sync.WaitGroup // counts running workers
	// free holds empty batches: two for each worker, so that one fills while another is applied.
	free  chan *replayBatch
	most  int // bytes read between two batches
	bytes int // bytes read since the last batch

	// flushable holds the segment buffers; the last is being filled.
	flushable []*segmentMemory
	// synced is the last segment that recapture has synced.
	synced string

	unknown, truncated int
	mutations          atomic.Int64
	failed             atomic.Pointer[error]
}

// replayTable is a table with data in the log.
type replayTable struct {
	id     schema.UUID
	number uint32
	store  *store
	table  *schema.Table
	done   uint64 // mutations up to this sequence number are in SSTables or void
}

// segmentMemory is the buffer of one log segment.
type segmentMemory struct {
	bytes []byte
	used  sync.WaitGroup // counts unapplied batches that refer to it
}

// replayWorker is a worker with the batch being collected for it.
type replayWorker struct {
	work chan *replayBatch
	next *replayBatch
}

// replayBatch holds mutations of one segment.
type replayBatch struct {
	items     []replayItem
	flushable *segmentMemory
	segment   string
}

// replayItem is the start and end of a mutation in its segment. There are millions of them, so it has no pointers.
type replayItem struct {
	prefix     uint64 // first bits of the partition's token
	seq        uint64
	start, end uint32
	table      uint32 // index in replay.list
}

func newReplay(e *Engine, s *schema.Snapshot) *replay {
	r := &replay{engine: e, tables: map[schema.UUID]*replayTable{}, strays: strays{e, s, map[schema.UUID]*stray{}}}
	for id, st := range e.stores.Load().All() {
		t := &replayTable{id: id, number: uint32(len(r.list)), store: st, table: st.table.Load()}
		e.manifest.visit(id, func(s *tableState) { t.done = max(s.flushed, s.truncated) })
		r.tables[id], r.list = t, append(r.list, t)
	}
	r.most = int(max(e.opts.MemtableSpace/replayPart/2, minReplayBatch))
	r.flushable = []*segmentMemory{{}}
	if e.opts.MemtableSpace >= twoSegments*int64(e.opts.SegmentSize) {
		r.flushable = append(r.flushable, &segmentMemory{})
	}
	r.workers = make([]replayWorker, runtime.GOMAXPROCS(0))
	r.free = make(chan *replayBatch, 2*len(r.workers))
	for range cap(r.free) {
		r.free <- &replayBatch{}
	}
	for i := range r.workers {
		w := &r.workers[i]
		w.work, w.next = make(chan *replayBatch, 1), <-r.free
		r.ended.Go(func() { r.work(w.work) })
	}
	return r
}

// buffer returns a buffer for the next segment. It waits until all mutations in that buffer are applied.
func (r *replay) buffer(size int) []byte {
	r.give()
	m := r.flushable[0]
	r.flushable = append(r.flushable[1:], m)
	m.used.Wait()
	if cap(m.bytes) < size {
		m.bytes = make([]byte, size)
	}
	return m.bytes[:size]
}

// table returns the replayTable with an id, or nil.
func (r *replay) table(id schema.UUID) *replayTable {
	if r.last == nil || r.last.id != id {
		r.last = r.tables[id]
	}
	return r.last
}

// record distributes the mutations of one record.
func (r *replay) record(rec commitlog.Record) error {
	if err := r.failed.Load(); err != nil {
		return *err
	}
	var unsaved error
	err := request.SplitMutations(rec.Body, func(_, at int, prefix uint64, one []byte) error {
		t := r.table(schema.UUID(one[:16]))
		switch {
		case t == nil:
			r.unknown++
			unsaved = r.strays.add(rec.Sequence, one)
			return unsaved
		case rec.Sequence <= t.done:
			r.truncated++
			return nil
		}
		// The high bits select the memtable shard, so each worker has its own shards.
		b := r.workers[int(prefix>>32*uint64(len(r.workers))>>32)].next
		start := rec.BodyOffset() + at
		b.items = append(b.items, replayItem{prefix, rec.Sequence, uint32(start), uint32(start + len(one)), t.number})
		b.segment = rec.Segment
		return nil
	})
	if unsaved != nil {
		return unsaved
	}
	if err != nil {
		return fmt.Errorf("segment %s, offset %d: %w: %w", rec.Segment, rec.Offset, err, ErrCorrupt)
	}
	if c := r.engine.changes; c != nil && c.Lacks(rec.Sequence) {
		if err := r.recapture(rec); err != nil {
			return fmt.Errorf("change data capture: %w", err)
		}
	}
	if r.bytes += len(rec.Body); r.bytes >= r.most {
		r.give()
		return r.makeRoom(rec.Sequence)
	}
	return nil
}

// give passes the collected batches to the workers.
func (r *replay) give() {
	r.bytes = 0
	for i := range r.workers {
		w := &r.workers[i]
		if len(w.next.items) == 0 {
			continue
		}
		w.next.flushable = r.flushable[len(r.flushable)-1]
		w.next.flushable.used.Add(1)
		r.idle.Add(1)
		w.work <- w.next
		w.next = <-r.free
	}
}

// makeRoom flushes memtables when they use half of the memory, and waits while they use too much. Flushes that are due
// for less than that wait until after the start. All mutations up to seq were given to the workers.
func (r *replay) makeRoom(seq uint64) error {
	e := r.engine
	if e.MemoryBytes() <= e.opts.MemtableSpace/2 {
		return nil
	}
	r.idle.Wait()
	e.replayed.Store(seq)
	for e.checkMemory() > e.opts.MemtableSpace {
		var oldest *flushable
		for _, t := range r.tables {
			if v := t.store.state.Load(); len(v.frozen) > 0 && (oldest == nil || v.frozen[0].upTo < oldest.upTo) {
				oldest = v.frozen[0]
			}
		}
		if oldest == nil {
			continue
		}
		if err := e.await(oldest, nil); err != nil {
			return err
		}
	}
	return nil
}

// finish applies the rest and stops the workers.
func (r *replay) finish() error {
	r.give()
	for i := range r.workers {
		close(r.workers[i].work)
	}
	r.ended.Wait()
	if err := r.failed.Load(); err != nil {
		return *err
	}
	return nil
}

// touchItems is the number of mutations to load into the processor's caches before applying them.
const touchItems = 16

// work applies batches.
func (r *replay) work(batches <-chan *replayBatch) {
	var sc scratch
	var by buckets
	for b := range batches {
		var touched byte
		items := by.sort(b.items)
		for i := range items {
			if i%touchItems == 0 {
				touched += touch(b.flushable.bytes, items[i:min(i+touchItems, len(items))])
			}
			if err := r.apply(&items[i], b.flushable.bytes, &sc); err != nil && r.failed.Load() == nil {
				failed := fmt.Errorf("segment %s, offset %d: %w: %w", b.segment, items[i].start, err, ErrCorrupt)
				r.failed.Store(&failed)
			}
		}
		by.touched = touched
		r.mutations.Add(int64(len(items)))
		b.flushable.used.Done()
		b.items, b.flushable = b.items[:0], nil
		r.free <- b
		r.idle.Done()
	}
}

// touch reads one byte from each cache line of the given mutations. The processor then loads many lines in parallel
// instead of waiting for one after the other. The result only prevents the compiler from removing the reads.
func touch(segment []byte, items []replayItem) (sum byte) {
	const line = 64
	for i := range items {
		for at := items[i].start; at < items[i].end; at += line {
			sum += segment[at]
		}
	}
	return sum
}

// bucketBits is the number of token bits that select a bucket.
const bucketBits = 14

// buckets sorts a batch by the first bits of the tokens, because writes to neighbouring partitions use the same memory.
type buckets struct {
	ends    [1<<bucketBits + 1]uint32
	sorted  []replayItem
	touched byte // keeps the compiler from removing touch
}

// sort returns the sorted items. Items in one bucket, and so those of one partition, stay in order.
func (b *buckets) sort(items []replayItem) []replayItem {
	clear(b.ends[:])
	for i := range items {
		b.ends[items[i].prefix>>(64-bucketBits)+1]++
	}
	for i := 1; i < len(b.ends); i++ {
		b.ends[i] += b.ends[i-1]
	}
	b.sorted = slices.Grow(b.sorted[:0], len(items))[:len(items)]
	for i := range items {
		at := &b.ends[items[i].prefix>>(64-bucketBits)]
		b.sorted[*at] = items[i]
		*at++
	}
	return b.sorted
}

// apply applies one mutation.
func (r *replay) apply(it *replayItem, segment []byte, sc *scratch) error {
	t := r.list[it.table]
	var err error
	sc.mutation, err = request.DecodeMutation(segment[it.start:it.end:it.end], func(schema.UUID) *schema.Table { return t.table }, &sc.row)
	if err != nil {
		return err
	}
	return t.store.apply(&sc.mutation, it.seq, sc)
}
