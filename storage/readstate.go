package storage

import (
	"cmp"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/attached"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/memtable"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// readState is everything that a store holds at one moment. It is replaced, never changed. If it has SSTables, its
// users are counted so that their files can be deleted; otherwise the garbage collector suffices.
type readState struct {
	// mem is the active memtable, which takes the writes.
	mem *flushable
	// frozen holds memtables that are being flushed, oldest first.
	frozen []*flushable
	// tables holds the SSTables, ordered by descending maximum timestamp.
	tables   []table
	indexes  []*index.Index // the classic ones
	attached []*attached.Index
	layout   *row.Layout
	// rebuilding says that the unbuilt indexes were usable before the last start and are being rebuilt.
	rebuilding bool
	// These are for the row cache, and 0 without one: rows and set identify the table definition and the set of
	// SSTables; perPartition is the number of rows cached per partition.
	rows, set    uint64
	perPartition int
	refs         atomic.Int64
}

// table is an SSTable, read with the columns of the table's current definition. err says why that is impossible.
type table struct {
	*File
	projection *sstable.Projection
	err        error
}

// flushable is a memtable and the range of the log that it covers.
type flushable struct {
	*memtable.Table
	attached attached.Memtable
	born     time.Time
	// filling is the time when the maintenance loop first saw data in the memtable, or last found it too small to flush.
	filling time.Time
	// first is the lowest sequence number of a log record with data in the memtable, or 0.
	first atomic.Uint64
	// unlogged is set once the memtable has data without a log record, as in an engine in memory.
	unlogged atomic.Bool
	// upTo is set when the memtable is frozen: later memtables hold only records after it. done, set at the same time,
	// is closed when the memtable is on disk or its data is void. attempt.failed is closed when an attempt to flush it
	// fails.
	upTo    uint64
	done    chan struct{}
	attempt atomic.Pointer[attempt]
	// ofIndexes holds the index memtables that were frozen at the same time. They are flushed together.
	ofIndexes []indexFlushable
	// files holds the resulting SSTables of the memtable and its index memtables, nil where nothing was written. It is
	// valid while written is true, until the manifest has them. Guarded by store.publishing.
	files   []*File
	written bool
}

// indexFlushable is a frozen memtable of an index.
type indexFlushable struct {
	store *store
	*flushable
}

// size returns the bytes of a frozen memtable and its index memtables.
func (m *flushable) size() int64 {
	n := m.Bytes()
	for _, x := range m.ofIndexes {
		n += x.Bytes()
	}
	return n
}

// active returns the bytes of the active memtables, including those of indexes, and whether any has data.
func (v *readState) active() (bytes int64, dirty bool) {
	if dirty = !v.mem.clean(); dirty {
		bytes = v.mem.Bytes()
	}
	for _, s := range v.entryStores() {
		if m := s.state.Load().mem; !m.clean() {
			bytes, dirty = bytes+m.Bytes(), true
		}
	}
	return bytes, dirty
}

// attempt is the outcome of an attempt to flush a memtable.
type attempt struct {
	failed chan struct{}
	err    error
}

func newFlushable(t *schema.Table) *flushable {
	m := &flushable{Table: memtable.New(t), born: time.Now()}
	m.attached.Define(attached.Of(t), true)
	return m
}

// Bytes returns the memory of the memtable and its attached indexes.
func (m *flushable) Bytes() int64 { return m.Table.Bytes() + m.attached.Bytes() }

// redefine gives the memtable a new definition of its table. Nobody writes meanwhile.
func (m *flushable) redefine(t *schema.Table, indexes []*attached.Index) {
	m.SetSchema(t)
	m.attached.Define(indexes, m.empty())
}

// wrote notes that the log record seq has data in the memtable. 0 means data without a record.
func (m *flushable) wrote(seq uint64) {
	if seq == 0 && !m.unlogged.Load() {
		m.unlogged.Store(true)
	}
	for {
		first := m.first.Load()
		if first != 0 && first <= seq || m.first.CompareAndSwap(first, seq) {
			return
		}
	}
}

// clean reports whether the memtable has nothing to flush.
func (m *flushable) clean() bool { return m.first.Load() == 0 }

// empty reports whether the memtable has nothing to read.
func (m *flushable) empty() bool { return m.clean() && !m.unlogged.Load() }

// index returns the index with a name, or nil.
func (v *readState) index(name string) *index.Index {
	for _, x := range v.indexes {
		if x.Definition.Name == name {
			return x
		}
	}
	return nil
}

func (v *readState) setBuilt() {
	for _, x := range v.indexes {
		x.SetBuilt()
	}
}

// files returns the SSTables.
func (v *readState) files() []*File {
	out := make([]*File, len(v.tables))
	for i := range v.tables {
		out[i] = v.tables[i].File
	}
	return out
}

// onlyMemory reports whether the active memtable is the only one and there are no SSTables.
func (v *readState) onlyMemory() bool { return len(v.tables) == 0 && len(v.frozen) == 0 }

// empty reports whether there is no data.
func (v *readState) empty() bool { return v.onlyMemory() && v.mem.Partitions() == 0 }

// copy returns a copy without users. It takes no references to the SSTables.
func (v *readState) copy() *readState {
	return &readState{
		mem: v.mem, frozen: v.frozen, tables: v.tables, indexes: v.indexes, attached: v.attached, layout: v.layout, rebuilding: v.rebuilding,
		rows: v.rows, set: v.set, perPartition: v.perPartition,
	}
}

// without returns the frozen memtables except m.
func (v *readState) without(m *flushable) []*flushable {
	return slices.DeleteFunc(slices.Clone(v.frozen), func(x *flushable) bool { return x == m })
}

// release ends one use of the read state.
func (v *readState) release() {
	if len(v.tables) == 0 || v.refs.Add(-1) != 0 {
		return
	}
	for i := range v.tables {
		v.tables[i].unref()
	}
}

// acquire returns the store's current read state. The caller must release it.
func (st *store) acquire() *readState {
	for {
		v := st.state.Load()
		if len(v.tables) == 0 {
			return v
		}
		for n := v.refs.Load(); n > 0; n = v.refs.Load() {
			if v.refs.CompareAndSwap(n, n+1) {
				return v
			}
		}
	}
}

// swap replaces the read state by a copy that change has modified. st.mu makes such replacements serial. The caller
// holds the gate if necessary.
func (st *store) swap(change func(*readState)) {
	st.mu.Lock()
	old := st.state.Load()
	next := old.copy()
	change(next)
	st.assignCacheIDs(old, next)
	next.refs.Store(1)
	for i := range next.tables {
		next.tables[i].refs.Add(1)
	}
	st.state.Store(next)
	st.mu.Unlock()
	old.release()
}

// tableOf returns an SSTable as read with the definition t.
func tableOf(f *File, t *schema.Table) table {
	v, err := f.reader.Project(t)
	return table{f, v, err}
}

// withTables sorts tables as readState.tables requires.
func withTables(tables []table) []table {
	slices.SortStableFunc(tables, func(a, b table) int { return cmp.Compare(b.MaxTimestamp(), a.MaxTimestamp()) })
	return tables
}
