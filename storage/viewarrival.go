package storage

import (
	"context"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/internal/materialized"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// This file has what a replica of a materialized view does with the updates whose effect depends on the row that it has stored.

// withLeftovers returns the mutations together with the deletions of the cells that they must not uncover (see materialized.Leftovers).
// It calls Hooks.DoubtView if a view may be wrong even so. The parameter "current" says that the mutations describe the base rows as they
// are now.
func (h *viewHost) withLeftovers(ms []request.Mutation, current bool) []request.Mutation {
	out := slices.Clip(ms)
	for i := range ms {
		if ms[i].Entering || ms[i].Late {
			out = h.appendLeftovers(out, &ms[i], current)
		}
	}
	return out
}

// appendLeftovers does the work of withLeftovers for one view update. It ignores errors of the read, which reports damage by itself,
// because a damaged view must not stop the writes to its table.
func (h *viewHost) appendLeftovers(dst []request.Mutation, m *request.Mutation, current bool) []request.Mutation {
	st := h.tables.Serving(m.Table)
	if st == nil || m.Table.View == nil {
		return dst
	}
	v := st.Acquire()
	defer v.Release()
	var update row.Row
	if m.EachRow(&update, func([]byte) {}) != nil {
		return dst
	}
	var tombstones []row.Cell
	h.withStored(st, v, m.Key, []row.Slice{materialized.SliceOf(&update)}, func(scratch *row.Scratch, src row.Source) {
		it := merge.RowsIn(context.Background(), scratch, v.Layout, src)
		if !it.NextPartition() {
			return
		}
		stored, now := it.NextRow(), h.opts.now().Unix()
		if stored == nil {
			return
		}
		if m.Late && materialized.Hides(v.Layout, stored, &update, now) {
			h.doubt(m.Table)
		}
		left := materialized.LeftAt(stored, now)
		if !m.Entering || left == row.NoLocal {
			return
		}
		tombstones = materialized.Leftovers(v.Layout, stored, &update, now, h.opts.latest().Unix())
		// Only a check can tell whether the base replica has missed these cells, or has purged their tombstones early.
		if len(tombstones) > 0 && left >= h.trustedBefore(m.Table.View.Base, now, current) {
			tombstones = nil
			h.doubt(m.Table)
		}
	})
	if len(tombstones) == 0 {
		return dst
	}
	var b request.Builder
	b.Reset(m.Table, m.Key, m.Token)
	b.Row(update.Clustering)
	for _, c := range tombstones {
		b.Cell(c)
	}
	return append(dst, b.Mutation())
}

// trustedBefore returns a time in Unix seconds. If a row has left a view before that time, then each cell that the returning row lacks was
// deleted from the base table. A more recent cell may instead be missing because the base replica has not received it yet.
func (h *viewHost) trustedBefore(base schema.UUID, now int64, current bool) int64 {
	st := h.tables.Get(base)
	if st == nil {
		return 0
	}
	if limit := h.opts.Compaction.PurgeLimit; current && (limit == nil || !limit(st.Schema()).Shared) {
		return row.NoLocal
	}
	return now - int64(st.Schema().Options.GCGraceSeconds)
}

// doubt calls the DoubtView hook.
func (h *viewHost) doubt(view *schema.Table) {
	if doubt := h.hooks.Load().DoubtView; doubt != nil {
		doubt(view)
	}
}
