package storage

import (
	"errors"
	"fmt"
	"math"
	"path"
	"runtime"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// CompactionOptions configure compaction. Zero values mean Cassandra's defaults.
type CompactionOptions struct {
	// Throughput limits the bytes read per second (compaction_throughput). 0 means 64 MiB, a negative value no limit.
	Throughput int64
	// Concurrent is the number of compactions at a time (concurrent_compactors). 0 means one per processor, but at
	// least 2 and at most 8.
	Concurrent int
	// Paused disables background compaction until it is enabled for a table (autocompaction_on_startup_enabled: false).
	Paused bool
	// Bootstrapping reports whether the node is still receiving the data of its token ranges; nil means never.
	Bootstrapping func() bool
	// PurgeLimit can keep tombstones for longer than gc_grace_seconds.
	PurgeLimit compaction.PurgeLimit
	// Obsolete, unless nil, returns what tells the rows of a table that compactions drop, or nil for none.
	Obsolete func(t *schema.Table) func(key []byte, r *row.Row) bool
	// Now is the clock that decides when tombstones can be purged and when data expires; nil means the system clock.
	Now func() time.Time
	// Latest is the time for new tombstones and for numbers that must not repeat. Nil means Now.
	Latest func() time.Time
	// Horizon, unless nil, is the latest time by which an answer to another node may purge, whatever time its read has.
	Horizon func() time.Time
}

// defaultThroughput is the default of compaction_throughput.
const defaultThroughput = 64 << 20

// newCompactions returns a compaction manager without tables.
func (e *Engine) newCompactions() *compaction.Manager {
	o := e.opts.Compaction
	switch {
	case o.Throughput == 0:
		o.Throughput = defaultThroughput
	case o.Throughput < 0:
		o.Throughput = 0
	}
	if o.Concurrent <= 0 {
		o.Concurrent = min(max(runtime.GOMAXPROCS(0), 2), 8)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	e.history = history{now: e.latest, fs: e.opts.FS, name: path.Join(e.dir, "compactions.journal"), report: e.report}
	return compaction.NewManager(compaction.Options{
		Completed: e.history.add, FS: e.opts.FS, Throughput: o.Throughput, Concurrent: o.Concurrent, Paused: o.Paused, Bootstrapping: o.Bootstrapping,
		PurgeLimit: o.PurgeLimit, Now: o.Now, Log: e.opts.Log, Owed: e.MemoryBytes, Obsolete: o.Obsolete, Salvaging: e.salvaging, Damaged: e.opts.Damaged,
		LongestTTL: func(table schema.UUID) int32 {
			if st := e.store(table); st != nil {
				return st.ttl.longest.Load()
			}
			return 0
		},
		Writer: sstable.WriterOptions{
			Partitioner: e.opts.Partitioner.Class(), ColumnIndexSize: e.opts.ColumnIndexSize, HostID: e.opts.HostID,
		},
	})
}

// Compactions returns the compaction manager, or nil for an engine in memory.
func (e *Engine) Compactions() *compaction.Manager { return e.compactions }

// startCompactions registers all tables with the compaction manager and starts it.
func (e *Engine) startCompactions() {
	for st := range e.stores.Load().Values() {
		for _, s := range append(st.state.Load().entryStores(), st) {
			e.compactions.Add(compactionStore{e, s})
		}
	}
	e.compactions.Start()
}

// compactSchema tells the compaction manager which tables a schema change added, changed or dropped. When it returns,
// compactions of dropped tables have ended.
func (e *Engine) compactSchema(added, dropped []*store, changed map[*store]*schema.Table) {
	if e.compactions == nil || !e.ready.Load() {
		return
	}
	for _, st := range added {
		e.compactions.Add(compactionStore{e, st})
	}
	for st := range changed {
		e.compactions.Notify(st.id)
	}
	for _, st := range dropped {
		e.compactions.Remove(st.id)
	}
}

// compactionStore adapts a store to compaction.Store.
type compactionStore struct {
	e  *Engine
	st *store
}

// Schema implements compaction.Store.
func (s compactionStore) Schema() *schema.Table { return s.st.table.Load() }

// Dir implements compaction.Store.
func (s compactionStore) Dir() string { return s.st.dir }

// Next implements compaction.Store.
func (s compactionStore) Next() (sstable.Descriptor, error) {
	if err := s.e.makeDir(s.st); err != nil {
		return sstable.Descriptor{}, err
	}
	return s.e.descriptor(s.st), nil
}

// Forget implements compaction.Store.
func (s compactionStore) Forget(d sstable.Descriptor) { s.e.abandon(s.st, d) }

// FlushBytes implements compaction.Store.
func (s compactionStore) FlushBytes() int64 {
	n := s.st.metrics.flushes.Load()
	if n == 0 {
		return 0
	}
	return s.st.metrics.flushBytes.Load() / n
}

// Exchange implements compaction.Store.
func (s compactionStore) Exchange(removed []string, added []compaction.Output) error {
	err := s.e.exchange(s.st, removed, writtenBy(added), nil)
	if errors.Is(err, ErrNotLive) {
		return fmt.Errorf("%w: %w", compaction.ErrGone, err)
	}
	return err
}

// Relabel implements compaction.Store.
func (s compactionStore) Relabel(tables []compaction.Output) error {
	return s.e.relabel(s.st, writtenBy(tables))
}

func writtenBy(tables []compaction.Output) []Written {
	out := make([]Written, len(tables))
	for i, t := range tables {
		out[i] = Written(t)
	}
	return out
}

// Acquire implements compaction.Store.
func (s compactionStore) Acquire() compaction.Moment {
	v := s.st.acquire()
	m := &compactionMoment{st: s.st, v: v, live: make([]compaction.Live, len(v.tables))}
	tables := make([]compaction.Table, len(v.tables))
	for i := range v.tables {
		t := &v.tables[i]
		tables[i] = *t.described()
		tables[i].Level, tables[i].RepairedAt, tables[i].Suspect = t.Level(), t.RepairedAt(), t.reader.Suspect()
		m.live[i] = compaction.Live{Table: &tables[i], Projection: t.projection, Reader: t.reader, Err: t.err}
		if t.err != nil {
			m.live[i].Projection = nil
		}
	}
	return m
}

// described returns the properties of the file that compaction needs and that never change.
func (f *File) described() *compaction.Table {
	if t := f.known.Load(); t != nil {
		return t
	}
	t := compaction.Describe(f.reader.Statistics())
	t.ID, t.Size = f.Descriptor().String(), f.reader.DataSize()
	t.First.Token, t.First.Bytes = f.reader.First()
	t.Last.Token, t.Last.Bytes = f.reader.Last()
	if info, err := f.fs.Stat(path.Join(f.dir, f.Descriptor().File(sstable.CompData))); err == nil {
		t.CreationMs = info.ModTime.UnixMilli()
	}
	f.known.Store(&t)
	return &t
}

// compactionMoment adapts a read state to compaction.Moment.
type compactionMoment struct {
	st   *store
	v    *readState
	live []compaction.Live
}

// Tables implements compaction.Moment.
func (m *compactionMoment) Tables() []compaction.Live { return m.live }

// MemtableMin implements compaction.Moment. Log records that are not in SSTables yet are in the memtables, so these
// cover them.
func (m *compactionMoment) MemtableMin() int64 {
	least := m.v.mem.MinTimestamp()
	for _, f := range m.v.frozen {
		least = min(least, f.MinTimestamp())
	}
	return least
}

// MemtableBound implements compaction.Moment.
func (m *compactionMoment) MemtableBound(tok token.Token, key []byte) (least int64, ok bool) {
	least = math.MaxInt64
	if m.v.mem.Contains(tok, key) {
		least, ok = m.v.mem.MinTimestamp(), true
	}
	for _, f := range m.v.frozen {
		if f.Contains(tok, key) {
			least, ok = min(least, f.MinTimestamp()), true
		}
	}
	return least, ok
}

// Current implements compaction.Moment.
func (m *compactionMoment) Current() bool { return m.st.state.Load() == m.v }

// Release implements compaction.Moment.
func (m *compactionMoment) Release() { m.v.release() }
