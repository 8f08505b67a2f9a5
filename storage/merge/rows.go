package merge

import (
	"context"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/row"
)

// askContext is the number of rows that an iterator reads in a partition between two checks of its context.
const askContext = 512

// Rows converts a source into the iterator that a reader uses. The result includes tombstones and expired data. It leaves out deleted data
// and cells of dropped columns (row.Layout.Hides). A range deletion appears as a row deletion on each row that it covers and that still
// has data. A partition deletion is not repeated in the rows. Empty rows are dropped, but empty partitions are not. The context is checked
// at each partition, and periodically between rows. Closing the result closes src.
func Rows(ctx context.Context, l *row.Layout, src row.Source) row.Iterator {
	return RowsIn(ctx, nil, l, src)
}

// RowsIn returns a source's rows as Rows does, but allocates from s.
func RowsIn(ctx context.Context, s *row.Scratch, l *row.Layout, src row.Source) row.Iterator {
	it := row.New[rows](s)
	it.ctx, it.l, it.src = ctx, l, src
	return it
}

// rows implements Rows.
type rows struct {
	ctx          context.Context
	l            *row.Layout
	src          row.Source
	p            *row.Partition
	open         row.Deletion
	count        int // rows since the last check of the context
	buf, statics row.Row
	err          error
}

// NextPartition implements row.Iterator.
func (it *rows) NextPartition() bool {
	it.p, it.open = nil, row.Live
	if it.failed() {
		return false
	}
	if it.p = it.src.Next(); it.p == nil {
		it.err = it.src.Err()
	}
	return it.p != nil
}

// failed reports whether the iterator has failed or its context is done.
func (it *rows) failed() bool {
	if it.count = 0; it.err == nil {
		it.err = it.ctx.Err()
	}
	return it.err != nil
}

// Key implements row.Iterator.
func (it *rows) Key() []byte { return it.p.Key }

// Token implements row.Iterator.
func (it *rows) Token() token.Token { return it.p.Token }

// PartitionDeletion implements row.Iterator.
func (it *rows) PartitionDeletion() row.Deletion { return it.p.Deletion }

// Static implements row.Iterator.
func (it *rows) Static() *row.Row {
	if it.p.Static == nil {
		return nil
	}
	return it.visible(&it.statics, it.p.Static, it.p.Deletion)
}

// NextRow implements row.Iterator.
func (it *rows) NextRow() *row.Row {
	p := it.p
	if p == nil || it.err != nil {
		return nil
	}
	for u := p.Rows.Next(); u != nil; u = p.Rows.Next() {
		if it.count++; it.count == askContext && it.failed() {
			return nil
		}
		if u.Row == nil {
			it.open = u.Marker.Opened
			continue
		}
		if it.open.IsLive() && it.whole(u.Row) {
			return u.Row
		}
		if r := it.visible(&it.buf, u.Row, it.open.Max(p.Deletion)); r != nil {
			return r
		}
	}
	if err := p.Rows.Err(); err != nil {
		it.err = err
	}
	return nil
}

// This method reports whether a row can be returned to the reader unchanged, provided that no range deletion is open. Most rows can.
func (it *rows) whole(r *row.Row) bool {
	return it.p.Deletion.IsLive() && r.Deletion.IsLive() && len(r.Complex) == 0 && !it.l.Drops && r.Liveness.Timestamp != row.NoTimestamp
}

// This method applies a deletion to the row r, and removes the data of dropped columns. The result is r itself, a copy in buf, or nil if
// nothing is left.
func (it *rows) visible(buf, r *row.Row, d row.Deletion) *row.Row {
	if !d.IsLive() || !r.Deletion.IsLive() || len(r.Complex) > 0 {
		copyRow(buf, r)
		r = buf
		shadow(r, d)
	}
	if it.l.Drops && hides(it.l, r) {
		if r != buf {
			copyRow(buf, r)
			r = buf
		}
		it.l.DropColumns(r)
	}
	if r.IsEmpty() {
		return nil
	}
	if r.Deletion.IsLive() && d.Supersedes(it.p.Deletion) {
		r.Deletion = d
	}
	return r
}

// hides reports whether a row has data in a dropped column.
func hides(l *row.Layout, r *row.Row) bool {
	for i := range r.Cells {
		if l.Hides(r.Cells[i].Column, r.Cells[i].Timestamp) {
			return true
		}
	}
	for i := range r.Complex {
		if l.Hides(r.Complex[i].Column, r.Complex[i].Timestamp) {
			return true
		}
	}
	return false
}

// Err implements row.Iterator.
func (it *rows) Err() error { return it.err }

// Close implements row.Iterator.
func (it *rows) Close() { it.src.Close() }
