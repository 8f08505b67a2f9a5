package row

import (
	"bytes"
	"slices"
)

// Merge merges two versions of a row into dst. The result has the winning row marker, row deletion, column deletions and cells, and takes
// its clustering from the version a. Deleted data are dropped, except deleted counter cells, because a later increment needs their shards.
// Row.Shadow hides those cells from readers.
//
// dst must not be one of the two inputs. Merge reuses the slices of dst, and the result shares its bytes with the inputs.
//
// Source: org.apache.cassandra.db.rows.Row.Merger.
func Merge(dst, a, b *Row, l *Layout) { MergeUnder(dst, a, b, l, Live) }

// MergeUnder merges two versions of a row as Merge does. The parameter "cover" is the partition or range deletion that covers the row.
// That deletion affects only how counters are merged.
func MergeUnder(dst, a, b *Row, l *Layout, cover Deletion) {
	dst.Clustering = a.Clustering
	dst.Liveness = a.Liveness
	if b.Liveness.Supersedes(a.Liveness) {
		dst.Liveness = b.Liveness
	}
	dst.Deletion = a.Deletion.Max(b.Deletion)
	if dst.Deletion.Deletes(dst.Liveness.Timestamp) {
		dst.Liveness = NoLiveness
	}
	dst.Complex = mergeComplex(dst.Complex[:0], a.Complex, b.Complex, dst.Deletion)
	cells := dst.Cells[:0]
	// Allocate a large row's cells at once. Growing the slice step by step would leave several times as much garbage.
	if n := len(a.Cells) + len(b.Cells); n > cap(cells) && n > 64 {
		cells = make([]Cell, 0, n)
	}
	i, j := 0, 0
	for i < len(a.Cells) || j < len(b.Cells) {
		c := 0
		switch {
		case j == len(b.Cells):
			c = -1
		case i == len(a.Cells):
			c = 1
		default:
			c = l.CompareCells(&a.Cells[i], &b.Cells[j])
		}
		switch {
		case c < 0:
			cells = append(cells, a.Cells[i])
			i++
		case c > 0:
			cells = append(cells, b.Cells[j])
			j++
		case l.Counter:
			cells = append(cells, reconcileCovered(&a.Cells[i], &b.Cells[j], cover.Max(dst.Deletion)))
			i++
			j++
		default:
			cells = append(cells, *Reconcile(&a.Cells[i], &b.Cells[j]))
			i++
			j++
		}
	}
	dst.Cells = cells
	if !l.Counter {
		dst.dropHidden(dst.Deletion)
	}
}

// mergeComplex merges two sorted lists of column deletions. The parameter "active" is the enclosing deletion. Column deletions that do not
// supersede it are redundant, and are dropped.
func mergeComplex(dst, a, b []ComplexDeletion, active Deletion) []ComplexDeletion {
	i, j := 0, 0
	for i < len(a) || j < len(b) {
		var d ComplexDeletion
		switch {
		case j == len(b) || i < len(a) && a[i].Column < b[j].Column:
			d = a[i]
			i++
		case i == len(a) || b[j].Column < a[i].Column:
			d = b[j]
			j++
		default:
			d = ComplexDeletion{a[i].Column, a[i].Max(b[j].Deletion)}
			i++
			j++
		}
		if d.Supersedes(active) {
			dst = append(dst, d)
		}
	}
	return dst
}

// Shadow applies an enclosing partition or range deletion d to the row, in place. If d supersedes the row's own deletion, d replaces it.
// Deleted data is dropped.
func (r *Row) Shadow(d Deletion) {
	active := r.Deletion.Max(d)
	r.Deletion = active
	if active.Deletes(r.Liveness.Timestamp) {
		r.Liveness = NoLiveness
	}
	if len(r.Complex) > 0 && !active.IsLive() {
		kept := r.Complex[:0]
		for _, c := range r.Complex {
			if c.Supersedes(active) {
				kept = append(kept, c)
			}
		}
		r.Complex = kept
	}
	r.dropHidden(active)
}

// dropHidden drops the cells that are deleted by the given deletion or by the deletion of their column.
func (r *Row) dropHidden(active Deletion) {
	if active.IsLive() && len(r.Complex) == 0 {
		return
	}
	n, k := 0, 0
	for i := range r.Cells {
		c := &r.Cells[i]
		for k < len(r.Complex) && r.Complex[k].Column < c.Column {
			k++
		}
		if active.Deletes(c.Timestamp) || k < len(r.Complex) && r.Complex[k].Column == c.Column && r.Complex[k].Deletes(c.Timestamp) {
			continue
		}
		if n != i {
			r.Cells[n] = *c
		}
		n++
	}
	r.Cells = r.Cells[:n]
}

// IsEmpty reports whether r has no marker, no deletion and no cell.
func (r *Row) IsEmpty() bool {
	return r.Liveness.Timestamp == NoTimestamp && r.Deletion.IsLive() && len(r.Complex) == 0 && len(r.Cells) == 0
}

// IsLive reports whether a client sees the row at the given time, in Unix seconds. That is so if the row's marker or any of its cells is
// live. IsLive ignores deletions, because Row.Shadow has already dropped the deleted cells.
func (r *Row) IsLive(now int64) bool {
	if r.Liveness.IsLive(now) {
		return true
	}
	for i := range r.Cells {
		if r.Cells[i].IsLive(now) {
			return true
		}
	}
	return false
}

// Clone returns a deep copy of r that shares no bytes with it.
func (r *Row) Clone() *Row {
	buf := make([]byte, 0, r.ValueBytes())
	clone := func(v []byte) []byte {
		if v == nil {
			return nil
		}
		at := len(buf)
		buf = append(buf, v...)
		return buf[at:len(buf):len(buf)]
	}
	out := *r
	if r.Clustering != nil {
		out.Clustering = make([][]byte, len(r.Clustering))
		for i, v := range r.Clustering {
			out.Clustering[i] = clone(v)
		}
	}
	out.Complex = append([]ComplexDeletion(nil), r.Complex...)
	out.Cells = append([]Cell(nil), r.Cells...)
	for i := range out.Cells {
		c := &out.Cells[i]
		c.Path, c.Value = clone(c.Path), clone(c.Value)
	}
	return &out
}

// CellBytes and rowBytes are the sizes of a Cell and of a Row.
const CellBytes, rowBytes = 80, 128

// Bytes returns how many bytes of memory a clone of the row takes.
func (r *Row) Bytes() int { return rowBytes + CellBytes*len(r.Cells) + r.ValueBytes() }

// ValueBytes returns the total length of the clustering values, the paths and the values of the cells.
func (r *Row) ValueBytes() (n int) {
	for _, v := range r.Clustering {
		n += len(v)
	}
	for i := range r.Cells {
		n += len(r.Cells[i].Path) + len(r.Cells[i].Value)
	}
	return n
}

// CloneValues returns a deep copy of values. Null values stay null.
func CloneValues(values [][]byte) [][]byte {
	out := slices.Clone(values)
	for i, v := range out {
		out[i] = bytes.Clone(v)
	}
	return out
}
