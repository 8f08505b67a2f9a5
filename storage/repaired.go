package storage

import (
	"context"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/request"
)

// MarkRepaired records that all replicas have the data in the ranges of the SSTables that were live at a time, which
// comes from time.Now. An SSTable with other ranges too is split. SSTables that compaction has written since stay unrepaired, because they may
// have newer data.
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
		if share, err := f.reader.Share(ranges); err == nil && share > 0 {
			whole[f.Descriptor().String()] = share == 1
		}
	}
	live.Release()
	if len(whole) == 0 {
		return nil
	}
	return e.compactions.Anticompact(ctx, id, whole, ranges, at.UnixMilli())
}

// UnrepairedAt reports whether the SSTable is unrepaired and was live at a time.
func (f *File) UnrepairedAt(t time.Time) bool { return f.RepairedAt() == 0 && !f.opened.After(t) }

// only returns the repaired or the unrepaired data of v, bypassing the row cache. It is valid as long as v.
func (v *readState) only(which request.RepairState) *readState {
	if which == request.AllData {
		return v
	}
	out := &readState{mem: v.mem, frozen: v.frozen, layout: v.layout}
	if which == request.Repaired {
		out.mem, out.frozen = newFlushable(v.layout.Table), nil
	}
	out.tables = slices.DeleteFunc(slices.Clone(v.tables), func(t table) bool { return (t.RepairedAt() != 0) != (which == request.Repaired) })
	return out
}
