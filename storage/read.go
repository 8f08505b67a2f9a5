package storage

import (
	"context"
	"errors"
	"time"

	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// ErrIndexNotBuilt is returned by a read that needs an index which does not yet contain all older data.
var ErrIndexNotBuilt = errors.New("the index is not built yet")

// Read returns the stored data that r asks for, including tombstones and expired data (row.LiveFilter drops them), but
// without what a tombstone deletes and without cells of dropped columns. It may return columns that r did not ask for.
// If r has a filter or reads by index, rows are matched by their live data at r.Now, and only live data is returned;
// each partition then has a matching row, unless all terms are on its key and static row. If r continues in the middle
// of a partition, that partition is returned only if a live row follows. r must not change until the iterator is
// closed.
//
// Each page of a partition's rows is consistent as of one moment, and a scan uses a bounded amount of memory. The
// context is checked between pages.
func (e *Engine) Read(ctx context.Context, r *request.Read) (row.Iterator, error) {
	st := e.store(r.Table.ID)
	if st == nil {
		return nil, unknownTable(r.Table)
	}
	times, measured := e.measures(st, r)
	var begun time.Time
	if measured {
		begun = time.Now()
	}
	var it row.Iterator
	var err error
	if r.Index != nil && r.Index.IsClassic() {
		it, err = e.readIndex(ctx, r, st)
	} else if r.Nearest != nil || r.Indexed() {
		it, err = e.readAttached(ctx, r, st)
	} else if r.Spans != nil && len(r.Keys) == 1 && r.ByName() && len(r.Filter) == 0 && r.After == nil && st.state.Load().perPartition == 0 {
		it = e.bounded(readPicked(ctx, e, r, st), r)
	} else if it = e.bounded(e.readStore(ctx, r, st), r); len(r.Filter) > 0 {
		it = request.Matching(row.LiveFilter(it, r.Table, r.Now), r, r.Filter)
	}
	if err != nil {
		return nil, err
	}
	if measured {
		it = &measuredRows{it, measurement{e: e, r: r, into: &st.metrics, times: times, begun: begun}}
	}
	return it, nil
}

// Cold reports whether reads are likely to wait for the disk.
func (e *Engine) Cold() bool { return e.waits != nil && e.waits.Cold() }

// readStore reads without filters and indexes.
func (e *Engine) readStore(ctx context.Context, r *request.Read, st *store) row.Iterator {
	if r.Within != nil {
		return newWithin(r, func(one *request.Read) row.Iterator { return e.readStore(ctx, one, st) })
	}
	v := st.acquire()
	it := e.readFrom(ctx, r, st, v)
	if len(v.tables) == 0 {
		return it
	}
	h := row.New[holding](r.Scratch)
	*h = holding{it, v}
	return h
}

// holding is an iterator that releases a read state when it is closed.
type holding struct {
	row.Iterator
	v *readState
}

// Close implements row.Iterator.
func (h *holding) Close() {
	h.Iterator.Close()
	if v := h.v; v != nil {
		h.v = nil
		v.release()
	}
}

// readFrom reads from a given read state, without filters and indexes. The caller holds the state until the iterator is
// closed.
func (e *Engine) readFrom(ctx context.Context, r *request.Read, st *store, v *readState) row.Iterator {
	var it row.Iterator
	if v.onlyMemory() {
		it = v.mem.Read(ctx, r, e.opts.Partitioner)
	} else {
		it = e.readMerged(ctx, r, st, v)
	}
	if r.After == nil || r.After.Clustering == nil {
		return it
	}
	return request.Resuming(it, r)
}
