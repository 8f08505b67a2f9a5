package sstable

import (
	"encoding/binary"
	"slices"

	"github.com/helenusdb/helenus/internal/vint"
	"github.com/helenusdb/helenus/storage/row"
)

// Most rows are plain: they have a row marker, and cells of simple columns that neither expire nor are deleted. The fast path in this file
// decodes such rows in less than half the time of decoder.begin and decoder.rest. Those two methods handle everything else: other rows,
// markers, rows that are not completely in the window, and damaged rows, for which they return a proper error.

// plainHead is the fast path for reading the head of a partition. It applies only if the partition has neither a deletion nor a static
// row, and the head lies completely in the window. It reports whether it has read the head.
func (p *partition) plainHead(v *Projection) bool {
	i := p.start - p.w.base
	if !v.plainHeads || i < 0 || i > int64(len(p.w.buf)-2) {
		return false
	}
	b := p.w.buf[i:]
	n := 2 + int(binary.BigEndian.Uint16(b))
	end := n + len(liveHead)
	if v.shortHeads {
		if end = n + 1; len(b) < end || b[n] != shortLiveHead[0] {
			return false
		}
	} else if len(b) < end || string(b[n:end]) != liveHead {
		return false
	}
	p.Key, p.Deletion, p.Static, p.rows = appendShort(p.Key[:0], b[2:n]), row.Live, nil, p.start+int64(end)
	return true
}

// These are the two encodings of "no deletion", which follows the partition key. Versions oa and da use shortLiveHead.
const (
	liveHead      = "\x7f\xff\xff\xff\x80\x00\x00\x00\x00\x00\x00\x00"
	shortLiveHead = "\x80"
)

// This method decodes the next row on the fast path, and reports whether that was possible. A row suits the fast path if it has a row
// marker, and only cells of simple columns that neither expire nor are deleted.
func (p *partition) plain() bool {
	i := p.pos - p.w.base
	if p.done || p.err != nil || !p.d.v.plain || i < 0 || i >= int64(len(p.w.buf)) {
		return false
	}
	n := p.d.plain(p.w.buf, int(i))
	if n == 0 {
		return false
	}
	p.d.u.position = p.pos
	if p.check != nil && !p.check.acceptsPlain(p) {
		return false
	}
	p.pos += int64(n)
	return true
}

// peek decodes the partition's first row in advance, if the fast path (partition.plain) can decode that row. It also finds out whether
// that row is the partition's only one. It does nothing if the rows are checked, because that check has not begun yet.
func (p *partition) peek() {
	p.ahead = p.check == nil && p.plain()
	if !p.ahead {
		return
	}
	if i := p.pos - p.w.base; i < int64(len(p.w.buf)) && p.w.buf[i]&flagEnd != 0 {
		p.done = true
		p.pos++
	}
}

// This method is the fast path for decoding a row. It decodes the row at b[start] into d.u and returns the row's length. It returns 0 if
// the row does not suit the fast path. It calls only functions that are inlined, so that the read position stays in a register.
func (d *decoder) plain(b []byte, start int) int {
	v, r, flags, i := d.v, &d.row, b[start], start+1
	if flags&^flagAll != flagTimestamp {
		return 0
	}
	var n, absent uint64
	r.Clustering = nil
	if d.clustering = d.clustering[:0]; len(v.values) > 0 {
		if i >= len(b) || b[i] != 0 { // some values are null or empty
			return 0
		}
		i++
		for k := range v.values {
			if n = uint64(v.values[k].fixed); int64(n) < 0 {
				n, i = vint.At(b, i)
			}
			if !holds(b, i, n) {
				return 0
			}
			d.clustering = append(d.clustering, b[i:i+int(n):i+int(n)])
			i += int(n)
		}
		r.Clustering = d.clustering
	}
	n, i = vint.At(b, i)
	if n == 0 || !holds(b, i, n) {
		return 0
	}
	end := i + int(n)
	d.previousAt = i
	n, i = vint.At(b, i+vint.Size(b[i])) // the index skips the stored size of the previous item
	r.Liveness = row.Liveness{Timestamp: int64(n) + d.head.MinTimestamp, Expiry: row.NoLocal}
	columns := v.regular.list
	if flags&flagAll == 0 {
		absent, i = vint.At(b, i)
		if absent>>len(columns) != 0 {
			return 0
		}
	}
	cells := slices.Grow(r.Cells[:0], len(columns))
	for k := range columns {
		if absent>>k&1 != 0 {
			continue
		}
		if i >= end || b[i]&^(cellRowTimestamp|cellEmpty) != 0 {
			return 0
		}
		col, how, timestamp := &columns[k], b[i], r.Liveness.Timestamp
		if i++; how&cellRowTimestamp == 0 {
			n, i = vint.At(b, i)
			timestamp = int64(n) + d.head.MinTimestamp
		}
		if n = uint64(col.value.fixed); how&cellEmpty != 0 {
			n = 0
		} else if int64(n) < 0 {
			n, i = vint.At(b, i)
		}
		if !holds(b, i, n) {
			return 0
		}
		if col.id != 0 && timestamp > col.droppedAt {
			cells = cells[:len(cells)+1]
			c := &cells[len(cells)-1]
			c.Column, c.Path, c.Value, c.Timestamp, c.TTL, c.Local = col.id, nil, b[i:i+int(n):i+int(n)], timestamp, 0, row.NoLocal
		}
		i += int(n)
	}
	if i != end {
		return 0
	}
	r.Deletion, r.Complex, r.Cells = row.Live, r.Complex[:0], cells
	if d.u.Row == nil {
		d.u = unfiltered{}
		d.u.Row = r
	}
	return end - start
}

// holds reports whether b has n bytes from i on.
func holds(b []byte, i int, n uint64) bool { return i <= len(b) && n <= uint64(len(b)-i) }
