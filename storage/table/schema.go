package table

import (
	"maps"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/index/legacy"
	"github.com/helenusdb/helenus/storage/index/sai"
	"github.com/helenusdb/helenus/storage/row"
)

// Replace changes the schema while no write is in progress. The parameter "next" holds the stores of the new schema. The parameters
// "before" and "after" hold the old and the new table definitions. The map "changed" gives the new definition for each altered table's
// store. Replace returns the classic indexes that the altered tables had under the old schema.
func (ts *Set) Replace(next Stores, before, after Definitions, changed map[*Store]*schema.Table) map[*Store][]*legacy.Index {
	ts.indexed.Store(indexedAfter(*ts.indexed.Load(), before, after, next))
	changes := make(map[*Store]func(*State), len(changed))
	indexes := make(map[*Store][]*legacy.Index, len(changed))
	// The hidden table of an index has the clustering types of its base table, so it changes too.
	tables := maps.Clone(changed)
	for st, t := range changed {
		st.publishing.Lock() // the SSTables must not change while the states are replaced
		defer st.publishing.Unlock()
		v := st.Current()
		indexes[st] = v.Indexes
		list := ts.newIndexes(t, st.Dir, v.Indexes)
		changes[st] = redefined(v, t, list)
		for _, x := range list {
			if hidden := StoreOf(x); hidden != nil && slices.Contains(v.Indexes, x) {
				hidden.publishing.Lock()
				defer hidden.publishing.Unlock()
				tables[hidden] = indexTable(t, x.Definition)
				changes[hidden] = redefined(hidden.Current(), tables[hidden], nil)
			}
		}
	}
	ts.gate.Lock()
	defer ts.gate.Unlock()
	for st, t := range tables {
		st.swap(changes[st])
		st.table.Store(t)
		st.Revise()
		for _, x := range st.Current().Indexes {
			x.Redefine(t)
		}
	}
	ts.stores.Store(&next)
	ts.revision.Add(1)
	return indexes
}

// indexedAfter returns the new value of Set.indexed after a schema change. That map leads from the id of each index's hidden table to the
// store of its base table. The parameter "indexed" is the old map.
func indexedAfter(indexed Stores, before, after Definitions, stores Stores) *Stores {
	next := indexed
	for was, is := range after.Diff(before) {
		for i := 0; was != nil && i < len(was.Indexes); i++ {
			next = next.Without(indexID(was, was.Indexes[i]))
		}
		for i := 0; is != nil && i < len(is.Indexes); i++ {
			next = next.With(indexID(is, is.Indexes[i]), stores.At(is.ID))
		}
	}
	return &next
}

// This function prepares a change of a table's definition. It takes the table's current State v and the new definition t, and returns a
// function that applies the change. Until the returned function is called, the store's SSTables and indexes must not change. The store's
// memtables may change.
func redefined(v *State, t *schema.Table, indexes []*legacy.Index) func(*State) {
	tables := make([]SSTable, len(v.SSTables))
	for i := range v.SSTables {
		tables[i] = sstableOf(v.SSTables[i].File, t)
	}
	layout, others := row.NewLayout(t), sai.Of(t)
	return func(next *State) {
		next.Mem.redefine(t, others)
		for _, m := range next.Frozen {
			m.redefine(t, others)
		}
		next.SSTables, next.Indexes, next.Attached, next.Layout = tables, indexes, others, layout
		next.successor = nil
	}
}
