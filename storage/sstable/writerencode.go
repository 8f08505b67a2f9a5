package sstable

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/helenusdb/helenus/internal/vint"
	"github.com/helenusdb/helenus/storage/row"
)

// shortPiece is the number of bytes that appendShort moves at once.
const shortPiece = 16

// appendShort works like append. It is faster for a few bytes if both slices have room for shortPiece bytes, and then overwrites that room
// of dst.
func appendShort(dst, b []byte) []byte {
	if n := len(dst); len(b) <= shortPiece && cap(b) >= shortPiece && cap(dst)-n >= shortPiece {
		*(*[shortPiece]byte)(dst[n : n+shortPiece]) = [shortPiece]byte(b[:shortPiece])
		return dst[:n+len(b)]
	}
	return append(dst, b...)
}

// encoder encodes rows and markers for Data.db and passes them to the collector.
type encoder struct {
	version      Version
	minTimestamp int64
	minLocal     uint32
	minTTL       int64
	// values describes the encoding of each clustering column.
	values          []valueType
	static, regular fileColumns
	stats           *collector
	body            []byte  // reused buffer
	kept            row.Row // reused buffer for the remaining part of a row
}

// This function reports whether any data of the row r is deleted, either by the row's own deletions or by the deletion "enclosing".
func hides(r *row.Row, enclosing row.Deletion) bool {
	active := r.Deletion.Max(enclosing)
	if active.IsLive() && len(r.Complex) == 0 {
		return false
	}
	if active.Deletes(r.Liveness.Timestamp) && r.Liveness.Timestamp != row.NoTimestamp ||
		!r.Deletion.IsLive() && !r.Deletion.Supersedes(enclosing) {
		return true
	}
	k := 0
	for i := range r.Complex {
		if !r.Complex[i].Supersedes(active) {
			return true
		}
	}
	for i := range r.Cells {
		c := &r.Cells[i]
		for k < len(r.Complex) && r.Complex[k].Column < c.Column {
			k++
		}
		if active.Deletes(c.Timestamp) || k < len(r.Complex) && r.Complex[k].Column == c.Column && r.Complex[k].Deletes(c.Timestamp) {
			return true
		}
	}
	return false
}

// This method returns the row r without its deleted data. Deleted data must not be written, because Cassandra does not apply deletions
// within a single SSTable, and so would show these data. Most sources have already dropped deleted data, except for deleted counter cells.
// The result is valid until the next call.
func (e *encoder) visible(r *row.Row, enclosing row.Deletion) *row.Row {
	if !hides(r, enclosing) {
		return r
	}
	k := &e.kept
	k.Clustering, k.Liveness, k.Deletion = r.Clustering, r.Liveness, r.Deletion
	k.Complex, k.Cells = append(k.Complex[:0], r.Complex...), append(k.Cells[:0], r.Cells...)
	if k.Shadow(enclosing); !r.Deletion.Supersedes(enclosing) {
		k.Deletion = row.Live
	}
	return k
}

func (e *encoder) timestamp(dst []byte, ts int64) []byte {
	return vint.Append(dst, uint64(ts-e.minTimestamp))
}

// This method appends a local deletion time, as the signed 32-bit difference from the minimum in the header.
func (e *encoder) local(dst []byte, second int64) []byte {
	return vint.Append(dst, uint64(int64(int32(storedLocal(second, e.version)-e.minLocal))))
}

func (e *encoder) ttl(dst []byte, ttl int32) []byte {
	return vint.Append(dst, uint64(int64(ttl)-e.minTTL))
}

func (e *encoder) deletion(dst []byte, d row.Deletion) []byte {
	e.stats.deletion(d)
	return e.local(e.timestamp(dst, d.Timestamp), d.Local)
}

// liveComplex appends a column deletion that deletes nothing. If one multi-cell column of a row has a deletion, the format requires one
// for each of the others too.
func (e *encoder) liveComplex(dst []byte) []byte {
	return vint.Append(e.timestamp(dst, row.NoTimestamp), uint64(int64(int32(math.MaxUint32-e.minLocal))))
}

// ErrMisfit is returned by a Writer for a value that has not the fixed length of its type. The format cannot hold such a value.
var ErrMisfit = errors.New("a value does not fit its type")

// append appends a non-empty value in the encoding of its type.
func (v valueType) append(dst, value []byte) ([]byte, error) {
	if v.fixed < 0 {
		dst = vint.Append(dst, uint64(len(value)))
	} else if len(value) != v.fixed {
		return dst, fmt.Errorf("%w: it has %d bytes, where the values of its column have %d", ErrMisfit, len(value), v.fixed)
	}
	return append(dst, value...), nil
}

// clustering appends the values of a clustering or bound.
func (e *encoder) clustering(dst []byte, values [][]byte) ([]byte, error) {
	for i := 0; i < len(values); i += groupSize {
		group := values[i:min(i+groupSize, len(values))]
		header := uint64(0)
		for j, v := range group {
			switch {
			case v == nil:
				header |= 2 << (2 * j)
			case len(v) == 0:
				header |= 1 << (2 * j)
			}
		}
		dst = vint.Append(dst, header)
		for j, v := range group {
			if len(v) == 0 {
				continue
			}
			var err error
			if dst, err = e.values[i+j].append(dst, v); err != nil {
				return dst, err
			}
		}
	}
	return dst, nil
}

// This method appends a regular or a static row. The parameter "previous" is the size of the previous row or marker. The result "prefix"
// gives the start and end of the clustering within the returned bytes. If nothing remains of a regular row, nothing is appended. A static
// row is always appended.
func (e *encoder) row(dst []byte, r *row.Row, static bool, previous int64) (out []byte, prefix [2]int, err error) {
	cs, flags := &e.regular, byte(0)
	if static {
		cs, flags = &e.static, flagExtended
	}
	complexes, err := cs.arrange(r)
	if err != nil {
		return dst, prefix, err
	}
	marked, deleted := r.Liveness.Timestamp != row.NoTimestamp, !r.Deletion.IsLive()
	if empty := !marked && !deleted && len(cs.present) == 0; !empty {
		e.stats.rows++
	} else if !static {
		return dst, prefix, nil
	}
	// The head of a row holds the length of the body, so the body is encoded first. A small body is then copied after its head. A large
	// body is encoded in its place and the head is inserted, because a second buffer would double the memory.
	body, start, size := e.body[:0], len(dst), 0
	for i := range r.Cells {
		size += len(r.Cells[i].Value)
	}
	if size > largeRow {
		body, dst = dst, append(body, dst...)
		if cap(body)-start < size+rowSlack/2 {
			body = append(make([]byte, 0, start+size+rowSlack), body...)
		}
	}
	if marked {
		flags |= flagTimestamp
		e.stats.liveness(r.Liveness)
		body = e.timestamp(body, r.Liveness.Timestamp)
		if r.Liveness.TTL > 0 {
			flags |= flagTTL
			body = e.local(e.ttl(body, r.Liveness.TTL), r.Liveness.Expiry)
		}
	}
	if deleted {
		flags |= flagDeletion
		body = e.deletion(body, r.Deletion)
	}
	if complexes {
		flags |= flagComplex
	}
	if len(cs.present) == len(cs.list) {
		flags |= flagAll
	} else {
		body = cs.appendSubset(body)
	}
	for _, at := range cs.present {
		if body, err = e.column(body, r, &cs.list[at], complexes); err != nil {
			return dst, prefix, err
		}
	}
	dst = append(dst, flags)
	if static {
		dst = append(dst, flagStatic)
	} else {
		prefix[0] = len(dst)
		if len(r.Clustering) != len(e.values) {
			return dst, prefix, fmt.Errorf("a row with %d clustering values in a table with %d clustering columns", len(r.Clustering), len(e.values))
		}
		if dst, err = e.clustering(dst, r.Clustering); err != nil {
			return dst, prefix, err
		}
		prefix[1] = len(dst)
	}
	if size > largeRow {
		e.body = appendSizes(dst, len(body)-start, previous)
		return slices.Insert(body, start, e.body[start:]...), prefix, nil
	}
	e.body = body
	return append(appendSizes(dst, len(body), previous), body...), prefix, nil
}

// A row is large if its values have more than largeRow bytes. Its buffer gets rowSlack more bytes, for everything but the values.
const largeRow, rowSlack = 256 << 10, 256 << 10

// appendSizes appends the end of a row's head: the size of the rest of the row, and the size of the previous row or marker.
func appendSizes(dst []byte, body int, previous int64) []byte {
	return vint.Append(vint.Append(dst, uint64(body+vint.Len(uint64(previous)))), uint64(previous))
}

// column appends the cells of one column of a row.
func (e *encoder) column(dst []byte, r *row.Row, c *fileColumn, complexes bool) ([]byte, error) {
	cells := r.Cells[c.first:c.last]
	if !c.complex {
		if len(cells) != 1 {
			return dst, fmt.Errorf("%d cells in a single-cell column", len(cells))
		}
		e.stats.columns++
		e.stats.cell(&cells[0])
		return e.cell(dst, r, &cells[0], c)
	}
	if complexes {
		if c.deletion > 0 {
			dst = e.deletion(dst, r.Complex[c.deletion-1].Deletion)
		} else {
			dst = e.liveComplex(dst)
		}
	}
	n := len(cells)
	for i := range cells {
		if cells[i].Timestamp <= c.droppedAt {
			n--
		}
	}
	dst = vint.Append(dst, uint64(n))
	if n > 0 {
		e.stats.columns++
	}
	for i := range cells {
		if cells[i].Timestamp <= c.droppedAt {
			continue
		}
		e.stats.cell(&cells[i])
		var err error
		if dst, err = e.cell(dst, r, &cells[i], c); err != nil {
			return dst, err
		}
	}
	return dst, nil
}

// cell appends a cell. The caller adds it to the statistics.
func (e *encoder) cell(dst []byte, r *row.Row, c *row.Cell, col *fileColumn) ([]byte, error) {
	flags := byte(0)
	if c.Timestamp == r.Liveness.Timestamp && c.Timestamp != row.NoTimestamp {
		flags |= cellRowTimestamp
	}
	switch {
	case c.TTL > 0:
		if flags |= cellExpiring; r.Liveness.TTL == c.TTL && r.Liveness.Expiry == c.Local {
			flags |= cellRowTTL
		}
	case c.Local != row.NoLocal:
		flags |= cellDeleted
	}
	if len(c.Value) == 0 || flags&cellDeleted != 0 {
		flags |= cellEmpty
	}
	dst = append(dst, flags)
	if flags&cellRowTimestamp == 0 {
		dst = e.timestamp(dst, c.Timestamp)
	}
	if flags&(cellDeleted|cellExpiring) != 0 && flags&cellRowTTL == 0 {
		dst = e.local(dst, c.Local)
		if flags&cellExpiring != 0 {
			dst = e.ttl(dst, c.TTL)
		}
	}
	if col.complex {
		dst = append(vint.Append(dst, uint64(len(c.Path))), c.Path...)
	}
	if flags&cellEmpty != 0 {
		return dst, nil
	}
	return col.value.append(dst, c.Value)
}

// markerKind returns the kind of a marker in the file; ok is false for a marker that changes nothing.
func markerKind(m *row.Marker) (kind BoundKind, ok bool) {
	closes, opens := !m.Closed.IsLive(), !m.Opened.IsLive()
	switch {
	case closes && opens && m.After:
		return KindInclEndExclStart, m.Closed != m.Opened
	case closes && opens:
		return KindExclEndInclStart, m.Closed != m.Opened
	case closes && m.After:
		return KindInclEnd, true
	case closes:
		return KindExclEnd, true
	case opens && m.After:
		return KindExclStart, true
	}
	return KindInclStart, opens
}

// marker appends a marker.
func (e *encoder) marker(dst []byte, m *row.Marker, kind BoundKind, previous int64) (out []byte, prefix [2]int, err error) {
	if len(m.Values) > len(e.values) {
		return dst, prefix, fmt.Errorf("a bound with %d clustering values in a table with %d clustering columns", len(m.Values), len(e.values))
	}
	body := e.body[:0]
	if kind.closes() {
		body = e.deletion(body, m.Closed)
	}
	if kind.opens() {
		body = e.deletion(body, m.Opened)
	}
	e.body = body
	dst = append(dst, flagMarker, byte(kind))
	prefix[0] = len(dst)
	dst = binary.BigEndian.AppendUint16(dst, uint16(len(m.Values)))
	if dst, err = e.clustering(dst, m.Values); err != nil {
		return dst, prefix, err
	}
	prefix[1] = len(dst)
	dst = vint.Append(dst, uint64(len(body)+vint.Len(uint64(previous))))
	return append(vint.Append(dst, uint64(previous)), body...), prefix, nil
}
