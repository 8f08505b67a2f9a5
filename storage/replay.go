package storage

import (
	"errors"
	"fmt"
	"path"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/cdc"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	// Mutations that were read but not applied yet may use 1/replayPart of the memtable space.
	replayPart = 16
	// minReplayBatch is the smallest batch worth handing to the workers, in bytes.
	minReplayBatch = 64 << 10
	// A replay may hold two commit log segments in memory, and read the next while it applies the current one. It does so only if the
	// memtable space is at least this many times the size of a segment.
	twoSegments = 8
)

// replay applies the records of the commit log at startup. One goroutine reads the log and distributes the mutations to workers by token,
// so that the mutations of one partition stay in order. The workers read the mutations directly from the segment's buffer.
type replay struct {
	fs      vfs.FS
	root    *folder.Root
	logDir  string
	changes *cdc.Log // nil without change data capture
	notices *notice.Log
	// makeRoom is called between batches, when all mutations up to seq have been given to the workers. It may call idle.Wait to wait until
	// they are applied.
	makeRoom func(seq uint64, idle *sync.WaitGroup) error

	tables  map[schema.UUID]*replayTable
	list    []*replayTable // indexed by number
	last    *replayTable   // table of the previous mutation
	strays  strays
	workers []replayWorker
	idle    sync.WaitGroup // counts unapplied batches
	ended   sync.WaitGroup // counts running workers
	// This channel holds the empty batches. There are two batches for each worker, so that one can be filled while the other is applied.
	free  chan *replayBatch
	most  int // number of bytes to read before a batch is handed over
	bytes int // bytes read since the last call of makeRoom, which may be several segments ago

	// buffers holds the segment buffers; the last is being filled.
	buffers []*segmentMemory
	// This field names the last commit log segment that replay.recapture has synced.
	synced string

	unknown, truncated int
	mutations          atomic.Int64
	failed             atomic.Pointer[error]
}

// replayTable is a table with data in the log.
type replayTable struct {
	id     schema.UUID
	number uint32
	store  *table.Store
	table  *schema.Table
	// Mutations up to this sequence number are skipped, because they were already flushed or truncated.
	done uint64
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
	items   []replayItem
	memory  *segmentMemory
	segment string
}

// A replayItem holds the start and end of a mutation in its segment. It has no pointers, because a replay creates millions of these items.
type replayItem struct {
	prefix     uint64 // first bits of the partition's token
	seq        uint64
	start, end uint32
	table      uint32 // index in replay.list
}

func newReplay(e *Engine, s *schema.Snapshot) *replay {
	r := &replay{fs: e.opts.FS, root: e.root, logDir: e.logDir, changes: e.changes, notices: e.notices, makeRoom: e.makeRoomInReplay, tables: map[schema.UUID]*replayTable{}}
	r.strays = strays{e.root, func(id schema.UUID) bool { return e.isDropped(id, s) }, map[schema.UUID]*stray{}}
	for id, st := range e.tables.All().All() {
		kept := e.manifest.Entry(id)
		t := &replayTable{id: id, number: uint32(len(r.list)), store: st, table: st.Schema(), done: max(kept.Flushed, kept.Truncated)}
		r.tables[id], r.list = t, append(r.list, t)
	}
	r.most = int(max(e.opts.MemtableSpace/replayPart/2, minReplayBatch))
	r.buffers = []*segmentMemory{{}}
	if e.opts.MemtableSpace >= twoSegments*int64(e.opts.SegmentSize) {
		r.buffers = append(r.buffers, &segmentMemory{})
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

// This method returns a buffer for the next segment. It first waits until all mutations that are still in that buffer have been applied.
func (r *replay) buffer(size int) []byte {
	r.give()
	m := r.buffers[0]
	r.buffers = append(r.buffers[1:], m)
	m.used.Wait()
	if cap(m.bytes) < size {
		m.bytes = make([]byte, size)
	}
	return m.bytes[:size]
}

// table returns the replayTable for the given table id, or nil.
func (r *replay) table(id schema.UUID) *replayTable {
	if r.last == nil || r.last.id != id {
		r.last = r.tables[id]
	}
	return r.last
}

// definition returns the definition of the table with the given id, or nil.
func (r *replay) definition(id schema.UUID) *schema.Table {
	if t := r.table(id); t != nil {
		return t.table
	}
	return nil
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
		case t == nil && schema.UUID(one[:16]) == notice.Trailer.ID:
			return nil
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
	r.notices.Replay(rec, r.definition)
	if c := r.changes; c != nil && c.Lacks(rec.Sequence) {
		if err := r.recapture(rec); err != nil {
			return fmt.Errorf("change data capture: %w", err)
		}
	}
	if r.bytes += len(rec.Body); r.bytes >= r.most {
		r.bytes = 0
		r.give()
		return r.makeRoom(rec.Sequence, &r.idle)
	}
	return nil
}

// give passes the collected batches to the workers.
func (r *replay) give() {
	for i := range r.workers {
		w := &r.workers[i]
		if len(w.next.items) == 0 {
			continue
		}
		w.next.memory = r.buffers[len(r.buffers)-1]
		w.next.memory.used.Add(1)
		r.idle.Add(1)
		w.work <- w.next
		w.next = <-r.free
	}
}

// makeRoomInReplay limits the memory of memtables during a replay. It starts flushes once the memtables use half of the memtable space,
// and it blocks while they exceed that space. If the memtables stay below half, nothing is flushed until the replay is over.
func (e *Engine) makeRoomInReplay(seq uint64, idle *sync.WaitGroup) error {
	if e.MemoryBytes() <= e.opts.MemtableSpace/2 {
		return nil
	}
	idle.Wait()
	e.replayed.Store(seq)
	for e.limits.checkMemory() > e.opts.MemtableSpace {
		if err := e.tables.AwaitOldest(); err != nil {
			return err
		}
	}
	return nil
}

// finish applies the remaining mutations and stops the workers.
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
				touched += touch(b.memory.bytes, items[i:min(i+touchItems, len(items))])
			}
			if err := r.apply(&items[i], b.memory.bytes, &sc); err != nil && r.failed.Load() == nil {
				failed := fmt.Errorf("segment %s, offset %d: %w", b.segment, items[i].start, err)
				r.failed.Store(&failed)
			}
		}
		by.touched = touched
		r.mutations.Add(int64(len(items)))
		b.memory.used.Done()
		b.items, b.memory = b.items[:0], nil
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

// This type sorts a batch by the first bits of the tokens, because writes to neighbouring partitions use the same memory.
type buckets struct {
	ends    [1<<bucketBits + 1]uint32
	sorted  []replayItem
	touched byte // keeps the compiler from removing touch
}

// sort returns the items sorted into buckets by token. The items in one bucket keep their order, so the items of one partition do too.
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

// apply applies one mutation. If the table cannot take all of it, the mutation's bytes are set aside, so that the replay can go on.
func (r *replay) apply(it *replayItem, segment []byte, sc *scratch) error {
	t := r.list[it.table]
	var err error
	sc.mutation, err = request.DecodeMutation(segment[it.start:it.end:it.end], func(schema.UUID) *schema.Table { return t.table }, &sc.buffers.Row)
	if err != nil {
		record := append([]byte{1}, segment[it.start:it.end]...) // a record begins with its number of mutations
		return r.root.SetRecordAside(t.table, record, err)
	}
	if err := r.root.SetMutationAside(&sc.mutation); err != nil {
		return err
	}
	return t.store.Apply(&sc.mutation, it.seq, &sc.buffers)
}

// recapture adds a replayed record to the change data capture log again, because that log lost the record in the crash.
func (r *replay) recapture(rec commitlog.Record) error {
	ms := request.DecodeReadable(rec.Body, func(id schema.UUID) *schema.Table {
		if t := r.definition(id); cdc.Captured(t) {
			return t
		}
		return nil
	})
	body, err := cdc.Encode(ms)
	if body == nil {
		return err
	}
	// Sync each segment once, because the process may have been killed before it synced the segment.
	if r.synced != rec.Segment {
		f, err := r.fs.Open(path.Join(r.logDir, path.Base(rec.Segment)))
		if err == nil {
			err = errors.Join(f.Sync(), f.Close())
		}
		if err != nil {
			return err
		}
		r.synced = rec.Segment
	}
	if err := r.changes.Admit(); err != nil && !errors.Is(err, cdc.ErrFull) && !vfs.IsFull(err) {
		return err
	}
	return r.changes.Add(body, func() (uint64, error) { return rec.Sequence, nil })
}
