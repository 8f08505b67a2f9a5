package table

import (
	"cmp"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/index/legacy"
	"github.com/helenusdb/helenus/storage/index/sai"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// State is the content of a table at one moment: its memtables, SSTables and indexes. A State is immutable, and each change replaces it
// with a new one. A State with SSTables counts its users, so that the files can be deleted after the last one. A State without SSTables
// needs no count, because the garbage collector frees it.
type State struct {
	// Mem is the active memtable, which takes the writes.
	Mem *Memtable
	// Frozen holds memtables that are being flushed, oldest first.
	Frozen []*Memtable
	// SSTables holds the SSTables, ordered by descending maximum timestamp.
	SSTables []SSTable
	// Indexes holds the classic secondary indexes, which keep their entries apart from the table's memtables and SSTables.
	Indexes  []*legacy.Index
	Attached []*sai.Index
	Layout   *row.Layout
	// Rebuilding is true while the classic indexes are being rebuilt after the node has started. During that time, an index may count as
	// not built although it was usable before the restart.
	Rebuilding bool
	// RowCacheID identifies the table definition in the row cache, and SetID identifies the set of SSTables. CachedRows is the number of
	// rows cached per partition. All three are 0 without a row cache.
	RowCacheID, SetID uint64
	CachedRows        int
	// live holds the interval tree and the reference count of the SSTables. It is nil if there are no SSTables, and in the results of
	// Excerpt.At and State.Within.
	live *liveSet
	// successor is set while Set.Shrink copies the data. It then takes all writes too.
	successor *State
}

// SSTable is a live SSTable, together with a Projection that reads it according to the table's current definition. The field Err is set if
// the SSTable does not fit that definition.
type SSTable struct {
	*File
	Projection *sstable.Projection
	Err        error
}

// Active returns the total size in bytes of the active memtables of the table and of its indexes. It also reports whether at least one of
// these memtables has data.
func (v *State) Active() (bytes int64, dirty bool) {
	if dirty = !v.Mem.Clean(); dirty {
		bytes = v.Mem.Bytes()
	}
	for _, s := range v.IndexStores() {
		if m := s.Current().Mem; !m.Clean() {
			bytes, dirty = bytes+m.Bytes(), true
		}
	}
	return bytes, dirty
}

// Index returns the classic index that has the given name, or nil.
func (v *State) Index(name string) *legacy.Index {
	return sliceutil.Find(v.Indexes, func(x *legacy.Index) bool { return x.Definition.Name == name })
}

// SetBuilt marks all classic indexes as usable.
func (v *State) SetBuilt() {
	for _, x := range v.Indexes {
		x.SetBuilt()
	}
}

// Files returns the SSTables.
func (v *State) Files() []*File {
	out := make([]*File, len(v.SSTables))
	for i := range v.SSTables {
		out[i] = v.SSTables[i].File
	}
	return out
}

// Held is a list of SSTables that stay readable until Release. Unlike a State, it keeps no memtable and no other SSTable alive.
type Held []*File

// Hold takes a reference to each SSTable of v, and returns these SSTables. The caller must not release v during the call.
func (v *State) Hold() Held {
	files := v.Files()
	for _, f := range files {
		f.refs.Add(1)
	}
	return files
}

// Release lets go of the SSTables. Call it once.
func (h Held) Release() {
	for _, f := range h {
		f.unref()
	}
}

// OnlyMemory reports whether all data are in the active memtable, so that there are neither frozen memtables nor SSTables.
func (v *State) OnlyMemory() bool { return len(v.SSTables) == 0 && len(v.Frozen) == 0 }

// Empty reports whether there is no data.
func (v *State) Empty() bool { return v.OnlyMemory() && v.Mem.Partitions() == 0 }

// without returns the frozen memtables except m.
func (v *State) without(m *Memtable) []*Memtable {
	return slices.DeleteFunc(slices.Clone(v.Frozen), func(x *Memtable) bool { return x == m })
}

// Release drops one reference to the State.
func (v *State) Release() {
	if len(v.SSTables) == 0 || v.live.refs.Add(-1) != 0 {
		return
	}
	for i := range v.SSTables {
		v.SSTables[i].unref()
	}
}

// sstableOf prepares a file for reading with the table definition t.
func sstableOf(f *File, t *schema.Table) SSTable {
	v, err := f.reader.Project(t)
	return SSTable{f, v, err}
}

// sorted sorts the given SSTables by descending maximum timestamp, as State.SSTables requires.
func sorted(tables []SSTable) []SSTable {
	slices.SortStableFunc(tables, func(a, b SSTable) int { return cmp.Compare(b.MaxTimestamp(), a.MaxTimestamp()) })
	return tables
}

// newState returns the state of an empty table without indexes.
func newState(t *schema.Table) *State {
	return &State{Mem: newMemtable(t, 0), Attached: sai.Of(t), Layout: row.NewLayout(t)}
}

// Memtable returns the i-th memtable, newest first.
func (v *State) Memtable(i int) *Memtable {
	if i == 0 {
		return v.Mem
	}
	return v.Frozen[len(v.Frozen)-i]
}

// Held returns the total size in bytes of all active and frozen memtables, for both the table and its indexes.
func (v *State) Held() int64 {
	n, _ := v.Active()
	for _, m := range v.Frozen {
		n += m.Size()
	}
	return n
}

// Estimate estimates how much data the state holds. An overwritten row is counted once for each version, until a compaction merges the
// versions.
func (v *State) Estimate() (h request.Held) {
	if v.live != nil {
		h = v.live.held
	}
	for i := range 1 + len(v.Frozen) {
		m := v.Memtable(i)
		h.Partitions, h.Rows, h.Bytes = h.Partitions+int64(m.Partitions()), h.Rows+m.Operations(), h.Bytes+m.Bytes()
	}
	return h
}

// MaxTimestamp returns the greatest timestamp of the data, or row.NoTimestamp.
func (v *State) MaxTimestamp() int64 {
	most := row.NoTimestamp
	for i := range 1 + len(v.Frozen) {
		most = max(most, v.Memtable(i).Stats().MaxTimestamp)
	}
	if len(v.SSTables) > 0 {
		most = max(most, v.SSTables[0].MaxTimestamp())
	}
	return most
}

// MemtableBytes returns the total size in bytes of the table's active and frozen memtables. It does not count the memtables of classic
// indexes.
func (v *State) MemtableBytes() int64 {
	return v.Mem.Bytes() + sliceutil.Sum(v.Frozen, (*Memtable).Bytes)
}
