package build

import (
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/index/sai"
	"github.com/helenusdb/helenus/storage/table"
)

// IndexState describes a storage-attached or SASI index.
type IndexState struct {
	// Building is true while the index is incomplete. Either a memtable or an SSTable has not been indexed yet, or an SSTable's vectors
	// still lack their graph for nearest-neighbor search.
	Building bool
	SSTables []SSTableIndex
}

// SSTableIndex describes the data that one index keeps for one SSTable.
type SSTableIndex struct {
	// File may be used only to get the SSTable's names and tokens.
	File     *table.File
	Segments []sai.Segment
	Shared   int64 // bytes that all indexes of the SSTable use
}

// State describes an index.
func (ix *Indexer) State(id schema.UUID, name string) (s IndexState) {
	st := ix.tables.Get(id)
	if st == nil {
		return s
	}
	v := st.Acquire()
	defer v.Release()
	x := sai.Find(v.Attached, name)
	if x == nil {
		return s
	}
	sources := ix.Sources(v, func(*table.SSTable) bool { return true })
	defer sources.Release()
	s.Building = !sources.Have(x)
	for i, f := range sources.Files {
		if f.Has(x) {
			segments, shared := f.Segments(x)
			s.SSTables, s.Building = append(s.SSTables, SSTableIndex{v.SSTables[i].File, segments, shared}), s.Building || f.Waits(x)
		}
	}
	return s
}

// Sources returns the indexes that a search needs from the table state v. These are the indexes of all memtables, and the index files of
// those SSTables for which "wanted" returns true. The caller must release the result.
func (ix *Indexer) Sources(v *table.State, wanted func(*table.SSTable) bool) sai.Sources {
	s := sai.Sources{Indexes: v.Attached, Partitioner: ix.opts.Partitioner, Classic: v.Indexes}
	if len(v.Attached) == 0 {
		return s
	}
	for i := range 1 + len(v.Frozen) {
		s.Memtables = append(s.Memtables, &v.Memtable(i).Attached)
	}
	for i := range v.SSTables {
		if t := &v.SSTables[i]; wanted(t) {
			s.Files = append(s.Files, t.HoldIndexes())
		}
	}
	return s
}
