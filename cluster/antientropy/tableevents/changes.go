package tableevents

import (
	"context"
	"errors"

	"github.com/helenusdb/helenus/cql/schema"
)

// BeginChange records on disk that rows of some tables may change outside of writes. If the node is killed before EndChange, its next start
// learns of that from UnendedChange. Only materialized views and their tables get a record, because only they need work after a kill.
// The result is the time of the change. BeginChange may be called before Load.
func (g *Log) BeginChange(ctx context.Context, tables ...*schema.Table) (begun int64, err error) {
	var ids []schema.UUID
	for _, t := range tables {
		if t.View != nil || len(t.Views) > 0 {
			ids = append(ids, t.ID)
		}
	}
	if len(ids) == 0 {
		return 0, nil
	}
	g.loading.Lock()
	defer g.loading.Unlock()
	if !g.loaded {
		_, err = g.stored(ctx) // this advances the counter past the records of earlier runs
	}
	begun = g.Mark()
	return begun, errors.Join(err, g.Note(changeBegun, begun, ids...), g.Engine.Sync())
}

// EndChange records that all has been done that follows the change of the given time. A later change of the same table stays unended.
func (g *Log) EndChange(begun int64, tables ...*schema.Table) (err error) {
	for _, t := range tables {
		if g.UnendedChange(t.ID) > 0 {
			err = errors.Join(err, g.Note(changeEnded, begun, t.ID))
		}
	}
	return err
}

// UnendedChange returns the time of a table's last change, or 0 if that change has ended or there is none.
func (g *Log) UnendedChange(table schema.UUID) int64 {
	known := g.Records()
	if begun := known.Millis(changeBegun, table); begun > known.Millis(changeEnded, table) {
		return begun
	}
	return 0
}
