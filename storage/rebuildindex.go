package storage

import (
	"context"
	"errors"

	"github.com/helenusdb/helenus/cql/schema"
)

// RebuildIndex adds the entries of all rows to an index again, and then removes the index's older SSTables, which may be
// damaged. The index can be used meanwhile.
func (e *Engine) RebuildIndex(ctx context.Context, table schema.UUID, name string) error {
	st := e.store(table)
	if st == nil {
		return ErrUnknownTable
	}
	if def := st.table.Load().Index(name); def != nil && !def.IsClassic() {
		return e.indexer.rebuild(ctx, st)
	}
	var entries *store
	var old []*File
	if x := st.state.Load().index(name); x != nil && storeOf(x) != nil {
		entries = storeOf(x)
		old = entries.state.Load().files()
	}
	if err := e.fillIndex(ctx, table, name, true); err != nil || len(old) == 0 {
		return err
	}
	if err := e.flushStores(ctx, []*store{st}); err != nil {
		return err
	}
	for _, f := range old {
		// A compaction may have replaced it, which shows that it was intact.
		if err := e.exchange(entries, []string{f.Descriptor().String()}, nil, nil); err != nil && !errors.Is(err, ErrNotLive) {
			return err
		}
	}
	return nil
}
