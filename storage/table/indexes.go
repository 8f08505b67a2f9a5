package table

import (
	"context"
	"errors"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/index/legacy"
	"github.com/helenusdb/helenus/storage/manifest"
)

// newIndexes returns the classic indexes of the table t. The parameter "old" lists the table's previous indexes, of which the unchanged
// ones are reused. The parameter "dir" is the folder of the base table.
func (ts *Set) newIndexes(t *schema.Table, dir string, old []*legacy.Index) []*legacy.Index {
	var out []*legacy.Index
	for _, def := range t.Indexes {
		if !def.IsClassic() {
			continue
		}
		var x *legacy.Index
		for _, o := range old {
			if o.Definition.SameEntries(def) {
				x = o
			}
		}
		switch {
		case x != nil:
		case ts.root.Dir == "":
			x = legacy.New(t, def)
		default:
			x = legacy.Over(t, def, ts.newIndexEntries(t, def, dir))
		}
		out = append(out, x)
	}
	return out
}

// BeginRebuild marks the classic indexes as not built. Until EndRebuild is called, a read that needs such an index scans all rows instead.
func (st *Store) BeginRebuild() {
	st.swap(func(v *State) {
		v.Indexes, v.Rebuilding = slices.Clone(v.Indexes), true
		for i, x := range v.Indexes {
			v.Indexes[i] = legacy.Over(st.Schema(), x.Current(), x.Entries())
		}
	})
}

// EndRebuild says that the classic indexes are built again. It does nothing if another rebuild has begun.
func (st *Store) EndRebuild() {
	st.swap(func(v *State) { v.Rebuilding = v.Rebuilding && !sliceutil.All(v.Indexes, (*legacy.Index).Built) })
}

// emptyIndexes returns new, empty replacements of indexes. They count as built.
func emptyIndexes(list []*legacy.Index, t *schema.Table) []*legacy.Index {
	out := make([]*legacy.Index, len(list))
	for i, x := range list {
		if StoreOf(x) == nil {
			out[i] = legacy.New(t, x.Current())
		} else {
			out[i] = legacy.Over(t, x.Current(), x.Entries())
		}
		out[i].SetBuilt()
	}
	return out
}

// IndexStores returns the stores of the hidden index tables.
func (v *State) IndexStores() []*Store {
	var out []*Store
	for _, x := range v.Indexes {
		if s := StoreOf(x); s != nil {
			out = append(out, s)
		}
	}
	return out
}

// StoreOf returns the store of an index's hidden table. It returns nil for an index that is kept only in memory.
func StoreOf(x *legacy.Index) *Store {
	if entries, ok := x.Entries().(*indexEntries); ok {
		return entries.store
	}
	return nil
}

// KeepBuilt flushes the entries of a store's classic indexes, and durably records which indexes are built. While Store.Adopt is adding
// imported or streamed SSTables, KeepBuilt only flushes, because the entries for the new SSTables may be missing.
func (ts *Set) KeepBuilt(ctx context.Context, st *Store) error {
	complete := st.adopting.TryRLock()
	if complete {
		defer st.adopting.RUnlock()
	}
	return ts.keepBuilt(ctx, st, complete)
}

// keepBuilt implements KeepBuilt. The parameter "complete" is true if the rows of all live SSTables have been added to the indexes.
func (ts *Set) keepBuilt(ctx context.Context, st *Store, complete bool) error {
	all := st.Current().Indexes
	if ts.manifest == nil || len(all) == 0 {
		return nil
	}
	built := sliceutil.Filter(all, (*legacy.Index).Built)
	if err := ts.Flush(ctx, []*Store{st}); err != nil || !complete {
		return err
	}
	var err error
	for _, x := range built {
		s := StoreOf(x)
		s.publishing.Lock()
		if !s.gone.Load() { // skip a dropped index, because a new index of the same name would have the same id
			err = errors.Join(err, ts.manifest.Commit(manifest.Edit(nil).Built(s.ID, true)))
		}
		s.publishing.Unlock()
	}
	return err
}

// NoteBuilt records in the manifest whether indexes are built.
func (ts *Set) NoteBuilt(list []*legacy.Index, built bool) error {
	var ed manifest.Edit
	for _, x := range list {
		if s := StoreOf(x); s != nil {
			ed = ed.Built(s.ID, built)
		}
	}
	if len(ed) == 0 {
		return nil
	}
	return ts.manifest.Commit(ed)
}
