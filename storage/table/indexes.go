package table

import (
	"context"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/manifest"
)

// newIndexes returns the indexes of t, reusing those in old that are unchanged. dir is the folder of the base table.
func (ts *Set) newIndexes(t *schema.Table, dir string, old []*index.Index) []*index.Index {
	var out []*index.Index
	for _, def := range t.Indexes {
		if !def.IsClassic() {
			continue
		}
		var x *index.Index
		for _, o := range old {
			if d := o.Definition; d.Name == def.Name && d.Target == def.Target && d.Column.ID == def.Column.ID && d.Kind == def.Kind {
				x = o
			}
		}
		switch {
		case x != nil:
		case ts.root.Dir == "":
			x = index.New(t, def)
		default:
			x = index.Over(t, def, ts.newIndexEntries(t, def, dir))
		}
		out = append(out, x)
	}
	return out
}

// BeginRebuild marks the classic indexes as not built. Until EndRebuild, reads that need one scan all rows.
func (st *Store) BeginRebuild() {
	st.swap(func(v *State) {
		v.Indexes, v.Rebuilding = slices.Clone(v.Indexes), true
		for i, x := range v.Indexes {
			v.Indexes[i] = index.Over(st.Schema(), x.Definition, x.Entries())
		}
	})
}

// EndRebuild says that the classic indexes are built again.
func (st *Store) EndRebuild() { st.swap(func(v *State) { v.Rebuilding = false }) }

// emptyIndexes returns new, empty replacements of indexes. They count as built.
func emptyIndexes(list []*index.Index, t *schema.Table) []*index.Index {
	out := make([]*index.Index, len(list))
	for i, x := range list {
		if StoreOf(x) == nil {
			out[i] = index.New(t, x.Definition)
		} else {
			out[i] = index.Over(t, x.Definition, x.Entries())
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

// StoreOf returns the store of an index's hidden table, nil for an index in memory.
func StoreOf(x *index.Index) *Store {
	if entries, ok := x.Entries().(*indexEntries); ok {
		return entries.store
	}
	return nil
}

// KeepBuilt durably records that indexes of a store are built, after flushing their entries.
func (ts *Set) KeepBuilt(ctx context.Context, st *Store, list []*index.Index) error {
	if ts.manifest == nil || len(list) == 0 {
		return nil
	}
	if err := ts.Flush(ctx, []*Store{st}); err != nil {
		return err
	}
	return ts.NoteBuilt(list, true)
}

// NoteBuilt records in the manifest whether indexes are built.
func (ts *Set) NoteBuilt(list []*index.Index, built bool) error {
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
