package materialized

import (
	"cmp"
	"slices"

	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Write holds what some mutations do to the rows of one base partition. Views have no static columns, so it ignores the static row.
type Write struct {
	layout    *row.Layout
	partition row.Deletion
	ranges    *row.Ranges
	// rows holds the written rows in clustering order. Several may have the same clustering.
	rows []row.Row
	// These are the buffers of Compare.
	before, after row.Row
}

// Reset begins an empty write to a table with the given layout.
func (w *Write) Reset(l *row.Layout) {
	w.layout, w.partition, w.ranges, w.rows = l, row.Live, nil, w.rows[:0]
}

// Clear makes the write refer to no mutation and no stored row. It reports whether the write's buffers are small enough to keep.
func (w *Write) Clear() (small bool) {
	const mostRows, mostCells = 16, 64
	small = cap(w.rows) <= mostRows
	empty := func(r *row.Row) {
		small = small && cap(r.Cells) <= mostCells
		clear(r.Cells[:cap(r.Cells)])
	}
	rows := w.rows[:cap(w.rows)]
	for i := range rows {
		r := &rows[i]
		clear(r.Clustering[:cap(r.Clustering)])
		empty(r)
	}
	empty(&w.before)
	empty(&w.after)
	w.before.Clustering, w.after.Clustering = nil, nil
	w.Reset(nil)
	return small
}

// Add adds a mutation. The write shares its memory.
func (w *Write) Add(m *request.Mutation) error {
	t := w.layout.Table
	c := m.Changes()
	for c.Next() {
		switch {
		case c.Static:
		case c.Row:
			w.rows = slices.Grow(w.rows, 1)[:len(w.rows)+1] // reuses the buffers of an earlier write's row
			r, in := &w.rows[len(w.rows)-1], row.Reader{B: c.Encoded}
			r.Clustering = in.Values(r.Clustering[:0], len(t.Clustering))
			if in.Body(r); in.Bad {
				return row.ErrEncoding
			}
		case c.Range:
			w.ranges = w.ranges.Add(t, row.RangeTombstone{Slice: c.Slice, Deletion: c.Deletion})
		default:
			w.partition = w.partition.Max(c.Deletion)
		}
	}
	return c.Err()
}

// Slices returns the parts of the partition that the write may change, disjoint and in order. Call it after the last Add.
func (w *Write) Slices() []row.Slice {
	t := w.layout.Table
	slices.SortFunc(w.rows, func(a, b row.Row) int { return row.CompareClustering(t, a.Clustering, b.Clustering) })
	if !w.partition.IsLive() || len(t.Clustering) == 0 && (len(w.rows) > 0 || w.ranges != nil) {
		return []row.Slice{row.All}
	}
	// A row in a deleted range is read as a part of that range.
	var out []row.Slice
	markers := w.ranges.Markers(nil, row.Cut{}, row.Cut{After: true}, row.Live)
	rows := w.rows
	single := func() {
		if w.ranges.Covering(rows[0].Clustering).IsLive() {
			out = append(out, SliceOf(&rows[0]))
		}
		rows = rows[w.versions(rows):]
	}
	for i, m := range markers {
		for len(rows) > 0 && m.CompareRow(t, rows[0].Clustering) < 0 {
			single()
		}
		if !m.Opened.IsLive() {
			end := markers[i+1].Cut
			out = append(out, row.Slice{
				Start: row.Bound{Values: m.Values, Inclusive: !m.After},
				End:   row.Bound{Values: end.Values, Inclusive: end.After},
			})
		}
	}
	for len(rows) > 0 {
		single()
	}
	return out
}

// SliceOf returns the slice that has only the given row.
func SliceOf(r *row.Row) row.Slice {
	at := row.Bound{Values: r.Clustering, Inclusive: true}
	return row.Slice{Start: at, End: at}
}

// versions returns how many of the given rows have the clustering of the first.
func (w *Write) versions(rows []row.Row) (n int) {
	for n = 1; n < len(rows) && row.CompareClustering(w.layout.Table, rows[0].Clustering, rows[n].Clustering) == 0; {
		n++
	}
	return n
}

// merged merges versions of a row. It halves the list, so that many additions to one collection are not copied again and again.
func (w *Write) merged(rows []row.Row) *row.Row {
	if len(rows) == 1 {
		return &rows[0]
	}
	out := new(row.Row)
	row.Merge(out, w.merged(rows[:len(rows)/2]), w.merged(rows[len(rows)/2:]), w.layout)
	return out
}

// Compare calls f with each stored or written row, as it is before and after the write. The partition "stored" must have the rows of
// Write.Slices, and is nil if there are none. Both versions are without deleted data, and their Deletion is the newest one that covers them.
// They are valid during the call.
func (w *Write) Compare(stored *row.Partition, f func(before, after *row.Row) error) error {
	var next *row.Unfiltered
	partition, open := row.Live, row.Live
	if stored != nil {
		partition, next = stored.Deletion, stored.Rows.Next()
	}
	for rows := w.rows; next != nil || len(rows) > 0; {
		if next == nil && stored != nil && stored.Rows.Err() != nil {
			break
		}
		order := w.order(next, rows)
		if order < 0 && next.Row == nil {
			open = next.Marker.Opened
			next = stored.Rows.Next()
			continue
		}
		var old, written *row.Row
		if order <= 0 {
			old = next.Row
		}
		if order >= 0 {
			n := w.versions(rows)
			written, rows = w.merged(rows[:n]), rows[n:]
		}
		none := row.Row{Clustering: cmp.Or(old, written).Clustering, Liveness: row.NoLiveness, Deletion: row.Live}
		w.merge(&w.before, cmp.Or(old, &none), &none, partition.Max(open))
		w.merge(&w.after, &w.before, cmp.Or(written, &none), w.partition.Max(w.ranges.Covering(none.Clustering)))
		if err := f(&w.before, &w.after); err != nil {
			return err
		}
		if order <= 0 {
			next = stored.Rows.Next()
		}
	}
	if stored == nil {
		return nil
	}
	return stored.Rows.Err()
}

// order compares the next stored row or marker with the next written row. A side that has ended comes last.
func (w *Write) order(stored *row.Unfiltered, written []row.Row) int {
	switch {
	case len(written) == 0:
		return -1
	case stored == nil:
		return 1
	case stored.Row == nil:
		return -stored.Marker.CompareRow(w.layout.Table, written[0].Clustering)
	}
	return row.CompareClustering(w.layout.Table, stored.Row.Clustering, written[0].Clustering)
}

// merge merges two versions of a row into dst, and removes the data that a deletion or a dropped column hides.
func (w *Write) merge(dst, a, b *row.Row, cover row.Deletion) {
	row.Merge(dst, a, b, w.layout)
	dst.Shadow(cover)
	if w.layout.Drops {
		w.layout.DropColumns(dst)
	}
}
