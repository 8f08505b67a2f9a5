package storage

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/index/legacy"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
)

// IndexTables returns the hidden tables that store a table's indexes. Each is named <table>.<index>. Their ids can be passed to the
// methods Live, TableStats and Latencies.
func (e *Engine) IndexTables(id schema.UUID) []*schema.Table {
	st := e.tables.Get(id)
	if st == nil {
		return nil
	}
	return sliceutil.Append(nil, st.Current().IndexStores(), (*table.Store).Schema)
}

// BuildIndex fills a new classic (not storage-attached) secondary index from the table's data, and returns when reads can use the index.
// Storage-attached and SASI indexes are built by the Indexer instead.
func (e *Engine) BuildIndex(ctx context.Context, table schema.UUID, name string) error {
	return e.fillIndex(ctx, table, name, false)
}

// fillIndex implements BuildIndex. If the parameter "again" is true, it fills the index even if the index is already built.
func (e *Engine) fillIndex(ctx context.Context, id schema.UUID, name string, again bool) error {
	return e.fillIndexBy(ctx, id, name, again, func(int) error { return nil })
}

// fillIndexBy is fillIndex with a callback, which gets the size of each partition key and row, and can end the scan with an error.
func (e *Engine) fillIndexBy(ctx context.Context, id schema.UUID, name string, again bool, step func(bytes int) error) error {
	st := e.tables.Get(id)
	if st == nil {
		return ErrUnknownTable
	}
	x := st.Current().Index(name)
	if def := st.Schema().Index(name); x == nil && def != nil && !def.IsClassic() {
		return nil
	}
	if x == nil {
		return fmt.Errorf("index %s of table %s: %w", name, st.Schema().Name, ErrUnknownTable)
	}
	if x.Built() && !again {
		return nil
	}
	// The scan below sees the writes that began before the index existed, because SetSchema waited for those writes to finish.
	t := st.Schema()
	it := e.reader.Walk(ctx, st, 0)
	defer it.Close()
	var encoded []byte
	for it.NextPartition() {
		// Stop if the index was dropped, because nothing would flush its memtable.
		if entries := table.StoreOf(x); entries != nil && entries.Gone() {
			return fmt.Errorf("index %s of table %s: %w", name, t.Name, ErrUnknownTable)
		}
		e.tables.AsWrite(func() {
			x.AddPartition(it.Token(), it.Key())
			if s := it.Static(); s != nil {
				x.AddRow(it.Token(), it.Key(), true, nil, s)
			}
		})
		if err := step(len(it.Key())); err != nil {
			return err
		}
		if x.OfPartition() {
			continue
		}
		for r := it.NextRow(); r != nil; r = it.NextRow() {
			encoded = row.AppendValues(encoded[:0], r.Clustering)
			e.tables.AsWrite(func() { x.AddRow(it.Token(), it.Key(), false, encoded, r) })
			if err := step(len(encoded) + sliceutil.Sum(r.Cells, func(c row.Cell) int { return len(c.Path) + len(c.Value) })); err != nil {
				return err
			}
		}
	}
	if err := it.Err(); err != nil {
		return err
	}
	if st.Gone() { // the table was dropped, so the scan has ended early
		return ErrUnknownTable
	}
	x.SetBuilt()
	// Record the index as built. Otherwise the next start would build it again.
	e.bg.Report(e.tables.KeepBuilt(ctx, st), "flush of an index")
	return nil
}

// RebuildIndex adds the entries of all rows to an index again, and then removes the index's older SSTables, which may be
// damaged. The index can be used meanwhile.
func (e *Engine) RebuildIndex(ctx context.Context, id schema.UUID, name string) error {
	st := e.tables.Get(id)
	if st == nil {
		return ErrUnknownTable
	}
	if def := st.Schema().Index(name); def != nil && !def.IsClassic() {
		return e.indexer.Rebuild(ctx, st)
	}
	x := st.Current().Index(name)
	if x == nil || table.StoreOf(x) == nil {
		return e.fillIndex(ctx, id, name, true)
	}
	err := e.pruner.Rebuild(ctx, st, x)
	if err != nil && (table.StoreOf(x).Gone() || st.Current().Index(name) == nil || e.tables.Get(id) != st) {
		return fmt.Errorf("index %s of table %s: %w", name, st.Schema().Name, ErrUnknownTable)
	}
	return err
}

// RebuildClassicIndexes must follow the loss of an SSTable. Older values then count again, whose entries may have been removed as stale.
// The indexes are rebuilt in the background, and their queries scan all rows meanwhile.
func (e *Engine) RebuildClassicIndexes(id schema.UUID) {
	if st := e.tables.Get(id); st != nil {
		e.rebuildIndexes(st)
	}
}

// PruneIndexes removes the entries of deleted, expired and overwritten values from a table's classic indexes. An entry stays as long as
// the table stores its expired value.
func (e *Engine) PruneIndexes(ctx context.Context, id schema.UUID) error {
	st := e.tables.Get(id)
	if st == nil {
		return ErrUnknownTable
	}
	if e.compactions == nil {
		return nil
	}
	return e.pruner.Prune(ctx, st)
}

// buildIndexes starts a goroutine that builds the secondary indexes which do not yet cover all SSTables of their table.
func (e *Engine) buildIndexes() {
	e.bg.Go(func() {
		for id, st := range e.tables.All().All() {
			if !st.Current().Rebuilding {
				continue
			}
			var err error
			for _, x := range st.Current().Indexes {
				if !x.Built() && err == nil {
					// ErrUnknownTable means that the table or the index was dropped meanwhile.
					if err = e.BuildIndex(e.bg.Context(), id, x.Definition.Name); errors.Is(err, ErrUnknownTable) {
						err = nil
					}
					e.bg.Report(err, "build of index "+x.Definition.Name)
				}
			}
			if err == nil {
				st.EndRebuild()
			}
		}
	})
}

// rebuildIndexes rebuilds a store's classic (not storage-attached) indexes in the background. Until it has finished, queries that use
// these indexes scan all rows.
func (e *Engine) rebuildIndexes(st *table.Store) {
	e.change.Lock()
	defer e.change.Unlock()
	st.BeginRebuild()
	e.buildIndexes()
}

// changeIndexes finishes a change of a store's classic (not storage-attached) indexes. The parameter "old" lists the indexes from before
// the change. changeIndexes frees the dropped indexes, and registers the new indexes with the compaction manager. If the table is empty,
// it also marks the new indexes as built.
func (e *Engine) changeIndexes(old []*legacy.Index, st *table.Store) {
	v := st.Current()
	empty := v.Empty()
	if empty {
		v.SetBuilt()
	}
	if !e.ready.Load() || e.dir == "" {
		return
	}
	e.dropIndexes(old, v.Indexes)
	var added []*legacy.Index
	for _, x := range v.Indexes {
		if !slices.Contains(old, x) {
			added = append(added, x)
			e.compactions.Add(table.Compactable{Store: table.StoreOf(x)})
		}
	}
	if empty {
		e.bg.Report(e.tables.NoteBuilt(added, true), "manifest")
	}
}

// dropIndexes frees the stores of dropped indexes.
func (e *Engine) dropIndexes(old, next []*legacy.Index) {
	kept := map[*table.Store]bool{}
	for _, x := range next {
		kept[table.StoreOf(x)] = true
	}
	for _, x := range old {
		s := table.StoreOf(x)
		if s == nil || kept[s] {
			continue
		}
		e.compactions.Remove(s.ID)
		e.tables.DropIndex(s)
		e.forget(s)
	}
	e.relieved()
}

// adoptIndexes registers the indexes of newly created tables with the compaction manager, and records them as built. They need no build,
// because they have seen every write to their table.
func (e *Engine) adoptIndexes(stores []*table.Store) {
	if !e.ready.Load() || e.dir == "" {
		return
	}
	for _, st := range stores {
		v := st.Current()
		for _, s := range v.IndexStores() {
			e.compactions.Add(table.Compactable{Store: s})
		}
		e.bg.Report(e.tables.NoteBuilt(v.Indexes, true), "manifest")
	}
}
