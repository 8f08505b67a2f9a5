package reading

import (
	"context"

	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
)

// Walk returns all partitions of a table, for background work that may take hours. Between two partitions it switches to the table's
// latest state, so it keeps neither flushed memtables nor replaced SSTables alive. It returns all data that was stored when the walk began
// and has not been removed since, and may also return later writes. It adds nothing to the caches. The parameter "now" is the time of the
// read in Unix seconds.
func (rd *Reader) Walk(ctx context.Context, st *table.Store, now int64) row.Iterator {
	open := request.KeyBound{Open: true}
	w := &walk{ctx: ctx, reader: rd, store: st, now: now, rest: request.KeyRange{Start: open, End: open}}
	w.open()
	return w
}

// walk implements Walk.
type walk struct {
	holding
	ctx    context.Context
	reader *Reader
	store  *table.Store
	now    int64
	rest   request.KeyRange // the partitions that were not returned yet
}

func (w *walk) open() {
	v := w.store.Acquire()
	r := &request.Read{Table: v.Layout.Table, Range: w.rest, Now: w.now, BypassCache: true}
	// The new read still refers to the start key. Drop the buffer, so that NextPartition does not overwrite that key.
	w.rest.Start.Key = nil
	w.holding = holding{w.reader.ReadState(w.ctx, r, w.store, v), v}
}

// NextPartition implements row.Iterator.
func (w *walk) NextPartition() bool {
	if w.v != nil && w.v != w.store.Current() && w.Err() == nil {
		w.Close()
		w.open()
	}
	if !w.Iterator.NextPartition() {
		return false
	}
	w.rest.Start = request.KeyBound{Token: w.Token(), Key: append(w.rest.Start.Key[:0], w.Key()...)}
	return true
}
