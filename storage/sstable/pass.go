package sstable

import (
	"math/bits"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/vint"
	"github.com/helenusdb/helenus/storage/row"
)

// A row passes from one SSTable into another if it is copied without being decoded. The bytes cannot be taken as they are, because the
// times and the set of columns are stored relative to the SSTable's header. But most cells have the times of their row, and those cells
// are only measured and copied.
//
// The result must equal that of decoding and encoding, byte for byte. So a row does not pass if it is damaged, has an encoding that the
// Writer would not choose, or is unusual in any other way. It then takes the ordinary path, which also reports the damage.

const (
	// runBytes is the size at which a run ends, so that the wrappers of the iterator can pace the work.
	runBytes = 2 << 10
	// mostPassed is the size of the largest row that passes. Larger rows are charged to a meter, and gain nothing.
	mostPassed = 32 << 10
	// mostPause is the greatest number of rows between two attempts at a run. Attempts in vain cost time where inputs alternate.
	mostPause = 16
)

// route describes how the rows of one SSTable pass into the SSTable of a Writer.
type route struct {
	from *Projection
	// open is false if no row can pass.
	open bool
	// places holds the position of each regular column in the output, or -1 if the column's cells cannot pass.
	places []int
	// plain is true if both SSTables have the same regular columns, and none of them has several cells.
	plain bool
	// droppedAt is the time of the latest drop of a column that was added again.
	droppedAt int64
}

// passer holds the state of a Writer for passing rows.
type passer struct {
	routes []*route
	run    row.Run
	// full is true if the last run has ended only because of its size.
	full bool
	// last is the result of a run. The field "next" is the buffer for the clustering of the row that follows.
	last    row.Unfiltered
	lastRow row.Row
	next    [][]byte
	// apart holds the times of the current row, and those of its cells that have times of their own. They are added to the statistics
	// only when the whole row is known to pass.
	apart  row.Row
	cursor cursor
}

// routeFrom returns the route from the SSTable of a partition.
func (w *Writer) routeFrom(p *partition) *route {
	v, routes := p.d.v, w.pass.routes
	if p.route >= len(routes) || routes[p.route].from != v {
		if p.route = slices.IndexFunc(routes, func(r *route) bool { return r.from == v }); p.route < 0 {
			p.route, w.pass.routes = len(routes), append(routes, w.newRoute(v))
		}
	}
	return w.pass.routes[p.route]
}

// newRoute matches the columns of an SSTable with those of the output.
func (w *Writer) newRoute(v *Projection) *route {
	out := &w.enc.regular
	r := &route{from: v, droppedAt: row.NoTimestamp}
	r.open = slices.Equal(v.values, w.enc.values) && len(v.values) <= groupSize && max(len(v.regular.list), len(out.list)) < manyColumns
	r.plain = !v.regular.complex && len(v.regular.list) == len(out.list)
	previous := -1
	for _, c := range v.regular.list {
		at := -1
		if int(c.id) < len(out.index) {
			at = int(out.index[c.id]) - 1
		}
		if at > previous && out.list[at].value == c.value && out.list[at].complex == c.complex {
			previous, r.droppedAt = at, max(r.droppedAt, c.droppedAt, out.list[at].droppedAt)
		} else {
			at, r.plain = -1, false
		}
		r.places = append(r.places, at)
	}
	return r
}

// Pass writes a partition that consists of a single row, if that row meets the terms and can pass. It returns the size of the partition,
// or 0 if nothing of it was read or written. An error is returned by the next call of Append or Finish.
func (w *Writer) Pass(p *row.Partition, terms *row.Terms) int64 {
	if w.err != nil || !p.Deletion.IsLive() || p.Static != nil {
		return 0
	}
	if w.err = w.begin(p); w.err != nil {
		return 0
	}
	run := &w.pass.run
	run.Terms, run.To, run.After, run.Before, run.Alone, run.Last = *terms, w, nil, nil, true, nil
	if run.From(p.Rows); run.Last == nil {
		w.data.buf = w.data.buf[:w.part.start-w.data.base]
		return 0
	}
	w.lower(run.Last, KindClustering)
	w.err = w.end(p)
	return w.data.position() - w.part.start
}

// passRows writes the following rows of a partition for as long as they pass, and reports whether any did.
func (w *Writer) passRows(p *row.Partition) (passed bool, err error) {
	for run := &w.pass.run; ; passed = true {
		if err := w.drainRows(); err != nil {
			return passed, err
		}
		*run = row.Run{Terms: row.AnyRow, To: w}
		run.Cover = max(p.Deletion.Timestamp, w.part.open.Timestamp)
		if run.From(p.Rows); run.Last == nil {
			return passed, nil
		} else if !w.pass.full {
			return true, nil
		}
	}
}

// Take implements row.Taker, for the runs that the Writer itself has started.
func (w *Writer) Take(from row.Unfiltereds, run *row.Run) {
	p, ok := from.(*partition)
	if !ok || p.done || p.ahead || p.err != nil || p.slices != nil || p.check != nil || p.d.picker != nil {
		return
	}
	ps, b, r := &w.pass, p.w.buf, w.routeFrom(p)
	if !r.open || p.pos < p.w.base {
		return
	}
	run.Cover, ps.full = max(run.Cover, r.droppedAt), false
	i, limit := int(p.pos-p.w.base), min(len(w.data.buf)+runBytes, w.data.held)
	for i < len(b) && !ps.full {
		end := w.passRow(p.d, r, b, i, run)
		if end == 0 {
			break
		}
		if i = end; i < len(b) && b[i] == flagEnd {
			i, p.done = i+1, true
			break
		}
		ps.full = len(w.data.buf) >= limit
	}
	if p.pos = p.w.base + int64(i); p.hashed {
		w.part.hash, w.part.hashed = p.hash, true
	}
}

// passRow writes the row at b[start] and returns the position of its end, or returns 0 if the row does not pass.
func (w *Writer) passRow(d *decoder, r *route, b []byte, start int, run *row.Run) int {
	ps, flags, i := &w.pass, b[start], start+1
	if flags&(flagEnd|flagMarker|flagExtended) != 0 {
		return 0
	}
	if len(d.v.values) > 0 {
		if i = ps.clustering(d.v.values, b, i); i == 0 {
			return 0
		}
	}
	t := d.v.table
	if u := run.After; u != nil && compareRow(t, ps.next, u) <= 0 {
		return 0
	}
	if u := run.Before; u != nil && compareRow(t, ps.next, u) >= 0 {
		return 0
	}
	head := i
	size, i := vint.At(b, i)
	if size > mostPassed || !holds(b, i, size) {
		return 0
	}
	end := i + int(size)
	if run.Alone && (end == len(b) || b[end] != flagEnd) {
		return 0
	}
	_, i = vint.At(b, i) // the size of the previous item
	at, buf, prefix := w.data.position(), w.data.buf, len(w.data.buf)+1
	if timestamp, cells := r.plainBody(d, b, i, end, flags); cells > 0 && timestamp > run.Cover {
		w.seen.plain(timestamp, int64(len(d.v.regular.list)))
		delta := uint64(timestamp - w.enc.minTimestamp)
		buf = appendSizes(appendShort(buf, b[start:head]), vint.Len(delta)+end-cells, at-w.part.previous)
		buf = append(vint.Append(buf, delta), b[cells:end]...)
	} else {
		flags, copied := w.passBody(d, r, b, i, end, flags, &run.Terms)
		if copied == 0 {
			return 0
		}
		buf = appendShort(buf, b[start:head])
		buf[prefix-1] = flags
		buf = appendSizes(buf, len(w.enc.body)+end-copied, at-w.part.previous)
		buf = append(append(buf, w.enc.body...), b[copied:end]...)
	}
	w.data.buf = buf
	w.noteItem(KindClustering, buf[prefix:prefix+head-start-1], at)
	ps.lastRow.Clustering, ps.next, ps.last.Row = ps.next, ps.lastRow.Clustering, &ps.lastRow
	run.After, run.Last = &ps.last, &ps.last
	return end
}

// plainBody measures the body b[i:end] of the most common kind of row. That row has a marker without a TTL, and each column of both
// SSTables has a value with the marker's timestamp. The results are that timestamp and the position of the cells, which is 0 for any other
// row.
func (r *route) plainBody(d *decoder, b []byte, i, end int, flags byte) (timestamp int64, cells int) {
	if flags != flagTimestamp|flagAll || !r.plain {
		return 0, 0
	}
	n, cells := vint.At(b, i)
	b, i = b[:end], cells
	for k := range d.v.regular.list {
		if i+1 >= len(b) || b[i] != cellRowTimestamp {
			return 0, 0
		}
		if fixed := d.v.regular.list[k].value.fixed; fixed > 0 {
			i += 1 + fixed
		} else if fixed < 0 && b[i+1]-1 < 0x7f {
			i += 2 + int(b[i+1])
		} else {
			return 0, 0
		}
	}
	if i != end {
		return 0, 0
	}
	return int64(n) + d.head.MinTimestamp, cells
}

// clustering reads the clustering at b[i] into ps.next, and returns the position of its end. It returns 0 if a value is null or empty.
func (ps *passer) clustering(types []valueType, b []byte, i int) int {
	if i >= len(b) || b[i] != 0 {
		return 0
	}
	i++
	ps.next = ps.next[:0]
	for _, t := range types {
		from, to := valueAt(b, i, t)
		if to > len(b) {
			return 0
		}
		ps.next, i = append(ps.next, b[from:to:to]), to
	}
	return i
}

// valueAt returns the start and the end of the value whose encoding begins at b[i]. The end lies beyond b if the value is empty, or if its
// length is not encoded in the shortest way.
func valueAt(b []byte, i int, t valueType) (from, to int) {
	switch {
	case t.fixed > 0:
		return i, i + t.fixed
	case t.fixed < 0 && i < len(b) && b[i]-1 < 0x7f:
		return i + 1, i + 1 + int(b[i])
	case t.fixed < 0:
		if n, from := vint.At(b, i); n > 0 && n <= mostPassed && from-i == vint.Len(n) {
			return from, from + int(n)
		}
	}
	return i, len(b) + 1
}

// compareRow compares a row with a row or marker.
func compareRow(t *schema.Table, clustering [][]byte, u *row.Unfiltered) int {
	if u.Row == nil {
		return u.Marker.CompareRow(t, clustering)
	}
	return row.CompareClustering(t, clustering, u.Row.Clustering)
}

// passBody converts the body b[i:end] of a row, and adds the row to the statistics. The new body is w.enc.body, followed by b[copied:end].
// If the row does not pass, copied is 0.
func (w *Writer) passBody(d *decoder, r *route, b []byte, i, end int, flags byte, terms *row.Terms) (newFlags byte, copied int) {
	e, x := &w.enc, &w.pass.apart
	e.body = e.body[:0]
	cover := terms.Cover
	if i = w.passTimes(d, b, i, end, flags, terms); !x.Deletion.IsLive() {
		cover = x.Deletion.Timestamp
	}
	columns := d.v.regular.list
	present := uint64(1)<<len(columns) - 1
	if flags&flagAll == 0 {
		var absent uint64
		absent, i = vint.At(b, i)
		if absent&^present != 0 {
			return 0, 0
		}
		present &^= absent
	}
	if i > end || present == 0 && flags&(flagTimestamp|flagDeletion) == 0 {
		return 0, 0
	}
	missing := uint64(1)<<len(e.regular.list) - 1
	for rest := present; rest != 0; rest &= rest - 1 {
		at := r.places[bits.TrailingZeros64(rest)]
		if at < 0 {
			return 0, 0
		}
		missing &^= 1 << (at & 63)
	}
	if flags |= flagAll; missing != 0 {
		flags, e.body = flags&^flagAll, vint.Append(e.body, missing)
	}
	// alike holds the flags of a cell that has the times of its row. No cell has these flags in a row without a marker.
	alike := -1
	if x.Liveness.TTL > 0 {
		alike = cellRowTimestamp | cellExpiring | cellRowTTL
	} else if flags&flagTimestamp != 0 {
		alike = cellRowTimestamp
	}
	var alikes, others int64
	for copied = i; present != 0; present &= present - 1 {
		if i >= end {
			return 0, 0
		}
		k := bits.TrailingZeros64(present)
		col := &columns[k]
		if col.complex || int(b[i]&^cellEmpty) != alike {
			e.body = append(e.body, b[copied:i]...)
			cells := len(x.Cells)
			if i = w.passColumn(d, b, i, end, flags, col, &e.regular.list[r.places[k]], cover, terms); len(x.Cells) > cells {
				others++
			}
			copied = i
			continue
		}
		if alikes++; b[i]&cellEmpty != 0 {
			i++
		} else {
			_, i = valueAt(b, i+1, col.value)
		}
	}
	if i != end || flags&flagComplex != 0 && len(x.Complex) == 0 {
		return 0, 0
	}
	if w.opts.Guard != nil && (len(x.Cells)+len(x.Complex) > 0 || flags&(flagTTL|flagDeletion) != 0) { // a guardrail may have to count these
		return 0, 0
	}
	w.seen.passed(x, alikes, others)
	return flags, copied
}

// cursorAt returns a cursor for b[i:end]. If that range is empty, every read fails.
func (ps *passer) cursorAt(b []byte, i, end int) *cursor {
	ps.cursor = cursor{b: b[:end], i: min(i, end), quiet: true}
	return &ps.cursor
}

// passTimes converts the row marker and the row deletion at b[i]. It returns the position after them, or one beyond the end if the row does
// not pass.
func (w *Writer) passTimes(d *decoder, b []byte, i, end int, flags byte, terms *row.Terms) int {
	e, x, c := &w.enc, &w.pass.apart, w.pass.cursorAt(b, i, end)
	d.times(c, flags, x)
	l, marked, expiring, deleted := &x.Liveness, flags&flagTimestamp != 0, flags&flagTTL != 0, flags&flagDeletion != 0
	switch {
	case c.err != nil, i > end, terms.Strict && !marked && !deleted,
		marked && l.Timestamp <= max(terms.Cover, x.Deletion.Timestamp),
		expiring && (l.TTL == 0 || l.Expiry == row.NoLocal || !l.IsLive(terms.Now)),
		deleted && !keeps(terms, x.Deletion, terms.Cover):
		return end + 1
	}
	if marked {
		e.body = e.timestamp(e.body, l.Timestamp)
	}
	if expiring {
		e.body = e.local(e.ttl(e.body, l.TTL), l.Expiry)
	}
	if deleted {
		e.body = e.local(e.timestamp(e.body, x.Deletion.Timestamp), x.Deletion.Local)
	}
	return c.i
}

// keeps reports whether a deletion is newer than the timestamp "cover", and too young for a purge.
func keeps(terms *row.Terms, d row.Deletion, cover int64) bool {
	return d.Timestamp > cover && d.Local >= terms.KeepFrom
}

// passColumn decodes and encodes the column at b[i]. It returns the position after it, or one beyond the end if the row does not pass.
func (w *Writer) passColumn(d *decoder, b []byte, i, end int, flags byte, col *column, to *fileColumn, cover int64, terms *row.Terms) int {
	e, x, c, n := &w.enc, &w.pass.apart, w.pass.cursorAt(b, i, end), 1
	if col.complex {
		deletion := row.Live
		if flags&flagComplex != 0 {
			if deletion = d.deletion(c); deletion.IsLive() {
				e.body = e.liveComplex(e.body)
			} else if keeps(terms, deletion, cover) {
				cover, x.Complex = deletion.Timestamp, append(x.Complex, row.ComplexDeletion{Deletion: deletion})
				e.body = e.local(e.timestamp(e.body, deletion.Timestamp), deletion.Local)
			} else {
				return end + 1
			}
		}
		if n = c.count(1); c.err != nil || n == 0 && deletion.IsLive() {
			return end + 1
		}
		e.body = vint.Append(e.body, uint64(n))
	}
	for range n {
		k := len(x.Cells)
		if d.cell(c, x, col); c.err != nil || len(x.Cells) == k {
			return end + 1
		}
		cell := &x.Cells[k]
		if cell.Timestamp <= cover || !cell.IsLive(terms.Now) && (cell.TTL > 0 || cell.Local < terms.KeepFrom) {
			return end + 1
		}
		var err error
		if e.body, err = e.cell(e.body, x, cell, to); err != nil {
			return end + 1
		}
	}
	return c.i
}
