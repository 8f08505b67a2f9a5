package table

import (
	"cmp"
	"maps"
	"slices"

	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// At startup, filters and summaries are loaded for at most eagerSSTables SSTables, and only until they take eagerBytes in total. Reads
// load the remaining ones on demand, so the startup time does not grow with the number of partitions.
const (
	eagerSSTables = 1000
	eagerBytes    = 64 << 20
)

// Opening opens the live SSTables of stores that are not in use yet. It is not safe for concurrent use.
type Opening struct {
	set *Set
	// pending lists the SSTables to open. The SSTables of one store are adjacent in the list.
	pending []pendingFile
}

// pendingFile is an SSTable of an Opening, with the result of opening it.
type pendingFile struct {
	store *Store
	manifest.Written
	table SSTable
	err   error
}

// NewOpening returns an Opening without stores.
func (ts *Set) NewOpening() *Opening { return &Opening{set: ts} }

// Add cleans the folder of a store, and queues the store's live SSTables for opening. The parameter "meant" is true if the operator has
// removed SSTables on purpose. Missing SSTables are then dropped from the manifest instead of causing an error.
func (o *Opening) Add(st *Store, meant bool, found *folder.Findings) error {
	live, err := st.Recover(st.Schema(), meant, found)
	if err != nil {
		return err
	}
	newestFirst := func(a, b sstable.Descriptor) int {
		return cmp.Compare(manifest.GenerationOf(b), manifest.GenerationOf(a))
	}
	for _, d := range slices.SortedFunc(maps.Keys(live), newestFirst) {
		o.pending = append(o.pending, pendingFile{store: st, Written: live[d]})
	}
	return nil
}

// Finish opens the SSTables in parallel, and gives them to their stores. It calls the callback "unopenable" for each SSTable that cannot
// be opened. If the callback returns nil, Finish goes on without that SSTable.
func (o *Opening) Finish(unopenable func(*Store, sstable.Descriptor, error) error) error {
	ts := o.set
	vfs.Each(ts.root.FS, len(o.pending), func(i int) {
		p := &o.pending[i]
		var f *File
		if f, p.err = ts.openFile(p.store, p.Written, i >= eagerSSTables || ts.opts.Budget.Stats().Loaded >= eagerBytes); p.err == nil {
			p.table = sstableOf(f, p.store.Schema())
		}
	})
	defer func() {
		for _, p := range o.pending {
			if p.err == nil {
				p.table.unref()
			}
		}
	}()
	var tables []SSTable
	for i, p := range o.pending {
		if p.err == nil {
			if tables = append(tables, p.table); p.store.OfIndex {
				ts.tick.Store(max(ts.tick.Load(), p.table.MaxTimestamp()))
			}
		} else if err := unopenable(p.store, p.Descriptor, p.err); err != nil {
			return err
		}
		if i+1 == len(o.pending) || o.pending[i+1].store != p.store {
			p.store.swap(func(v *State) { v.SSTables = sorted(tables) })
			tables = nil
		}
	}
	ts.opts.Budget.Warn()
	return nil
}
