package storage

import (
	"context"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
)

// Live holds the SSTables of one table at one moment. Their files stay until Release.
type Live struct {
	Table *schema.Table
	Files []*table.File
	held  table.Held
}

// Live returns a table's live SSTables. The caller must call Release.
func (e *Engine) Live(table schema.UUID) (*Live, error) {
	st := e.tables.GetOrIndex(table)
	if st == nil {
		return nil, ErrUnknownTable
	}
	v := st.Acquire()
	defer v.Release()
	held := v.Hold()
	return &Live{v.Layout.Table, slices.Clone(held), held}, nil
}

// Release releases the SSTables. Call it once.
func (l *Live) Release() { l.held.Release() }

// Tables returns the tables of the current schema, in no particular order. The engine may also keep data for tables that are missing from
// the schema although no DROP is known. Those tables are not returned.
func (e *Engine) Tables() []*schema.Table {
	stores := *e.tables.All()
	out := make([]*schema.Table, 0, stores.Len())
	for st := range stores.Values() {
		if st.Listed() {
			out = append(out, st.Schema())
		}
	}
	return out
}

// Serves reports whether the engine accepts requests for a table. It returns false once the table is dropped.
func (e *Engine) Serves(t *schema.Table) bool { return e.tables.Serving(t) != nil }

// Holds reports whether a table has any data, including tombstones.
func (e *Engine) Holds(table schema.UUID) bool {
	st := e.tables.Get(table)
	return st != nil && !st.Current().Empty()
}

// MaxTimestamp returns the greatest timestamp in a table, or row.NoTimestamp.
func (e *Engine) MaxTimestamp(table schema.UUID) int64 {
	st := e.tables.Get(table)
	if st == nil {
		return row.NoTimestamp
	}
	v := st.Acquire()
	defer v.Release()
	return v.MaxTimestamp()
}

// Dir returns the folder of a table's files. The folder may not exist yet. An in-memory engine returns "".
func (e *Engine) Dir(table schema.UUID) (string, error) {
	st := e.tables.GetOrIndex(table)
	if st == nil {
		return "", ErrUnknownTable
	}
	return st.Dir, nil
}

// Relabel changes the level and repair time of live SSTables without touching their files.
func (e *Engine) Relabel(table schema.UUID, tables ...manifest.Written) error {
	st := e.tables.Get(table)
	if st == nil {
		return ErrUnknownTable
	}
	return e.tables.Relabel(st, tables)
}

// MarkRepaired marks data as repaired, which means that all replicas have it. It marks the given token ranges, but only in the SSTables
// that were live at the time "at". That time must come from time.Now. An SSTable that also has data of other ranges is split. SSTables
// that compaction has written since that time stay unrepaired, because they may have newer data.
func (e *Engine) MarkRepaired(ctx context.Context, id schema.UUID, ranges token.Ranges, at time.Time) error {
	live, err := e.Live(id)
	if err != nil {
		return err
	}
	whole := map[string]bool{}
	for _, f := range live.Files {
		if !f.UnrepairedAt(at) {
			continue
		}
		// An SSTable whose index is unreadable stays unrepaired.
		if share, err := f.Reader().Share(ranges); err == nil && share > 0 {
			whole[f.Descriptor().String()] = share == 1
		}
	}
	live.Release()
	if len(whole) == 0 {
		return nil
	}
	return e.compactions.Anticompact(ctx, id, whole, ranges, at.UnixMilli())
}
