// Package rowcache encodes and reads the entries of the row cache. An Entry holds the merged data that a table's SSTables have of one
// partition: either all rows, or only the first ones. It is a byte slice, so the page cache can store it. It does not include data from
// memtables, so writes do not invalidate it.
//
// # Entry
//
// Integers with a given size are little-endian. All other integers are uvarints.
//
//	set      8 bytes: identifies the set of SSTables for which the entry is known to be valid
//	rows     4 bytes: number of rows
//	flags    byte: 1 no more rows after the last, 2 static row, 4 deletion
//	key      length, bytes
//	tables   count, then the number of each SSTable that was read for the partition
//	deletion row.AppendDeletion, if there is one
//	static   length, row.AppendBody, if there is one
//	markers  count, then each: byte (1 after the values, 2 opens a deletion); values; the deletion that it opens
//	starts   4 bytes for each row: its offset from the first row
//	rows     each row.AppendValues of the clustering and row.AppendBody
//
// Source: org.apache.cassandra.cache.RowCacheKey, db.ColumnFamilyStore.getThroughCache.
package rowcache

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// Entry is an encoded partition. It is immutable.
type Entry []byte

// These are the flags in the encoding of an entry and of a marker.
const (
	complete = 1
	static   = 2
	deleted  = 4

	markAfter = 1
	markOpens = 2
)

// Limits limit how much of a partition an entry holds.
type Limits struct {
	// Rows is the maximum number of live rows in an entry. Now is the time, in Unix seconds, at which the rows must be live to count.
	Rows  int
	Now   int64
	Bytes int
}

// Encode encodes a partition as a row cache entry, up to the given limits. The input must be a complete partition in forward order. The
// entry also stores "set", which identifies the set of SSTables for which the entry is valid. It stores "tables" too, the numbers of the
// SSTables that were read for the partition. Encode returns nil if the partition has rows, but not even one of them fits the limits.
func Encode(p *row.Partition, set uint64, tables []uint64, l Limits) (Entry, error) {
	var head, rows, starts []byte
	flags, count, live := byte(0), 0, 0
	if !p.Deletion.IsLive() {
		flags |= deleted
		head = row.AppendDeletion(head, p.Deletion)
	}
	if p.Static != nil {
		flags |= static
		head = appendBytes(head, row.AppendBody(nil, p.Static))
	}
	var marks, before markers // all markers so far, and those that precede the last row
	var last [][]byte
	u := p.Rows.Next()
	for ; u != nil && live < l.Rows && len(head)+len(rows)+len(starts)+len(marks.b) <= l.Bytes; u = p.Rows.Next() {
		if u.Row == nil {
			marks.add(&u.Marker)
			continue
		}
		starts = binary.LittleEndian.AppendUint32(starts, uint32(len(rows)))
		rows = row.AppendValues(rows, u.Row.Clustering)
		rows = row.AppendBody(rows, u.Row)
		last, before = cloneValues(last, u.Row.Clustering), marks
		if count++; u.Row.IsLive(l.Now) {
			live++
		}
	}
	if err := p.Rows.Err(); err != nil {
		return nil, err
	}
	if u == nil {
		flags |= complete
	} else {
		if count == 0 {
			return nil, nil
		}
		marks = before
		marks.end(row.Cut{Values: last, After: true})
	}
	e := binary.LittleEndian.AppendUint64(make(Entry, 0, 32+len(p.Key)+9*len(tables)+len(head)+len(marks.b)+len(starts)+len(rows)), set)
	e = append(binary.LittleEndian.AppendUint32(e, uint32(count)), flags)
	e = appendBytes(e, p.Key)
	e = binary.AppendUvarint(e, uint64(len(tables)))
	for _, n := range tables {
		e = binary.AppendUvarint(e, n)
	}
	e = append(e, head...)
	e = binary.AppendUvarint(e, uint64(marks.count))
	return append(append(append(e, marks.b...), starts...), rows...), nil
}

func appendBytes(dst, b []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(b))), b...)
}

// cloneValues copies values into dst and reuses its memory.
func cloneValues(dst, values [][]byte) [][]byte {
	dst = slices.Grow(dst[:0], len(values))[:len(values)]
	for i, v := range values {
		if v == nil {
			dst[i] = nil
		} else {
			dst[i] = append(dst[i][:0:0], v...)
			if dst[i] == nil {
				dst[i] = []byte{}
			}
		}
	}
	return dst
}

// markers holds encoded markers, in the order of the partition.
type markers struct {
	b     []byte
	count int
	open  bool
}

func (m *markers) add(x *row.Marker) {
	flags := byte(0)
	if x.After {
		flags |= markAfter
	}
	if m.open = !x.Opened.IsLive(); m.open {
		flags |= markOpens
	}
	m.b = row.AppendValues(append(m.b, flags), x.Values)
	if m.open {
		m.b = row.AppendDeletion(m.b, x.Opened)
	}
	m.count++
}

// This method adds a marker that closes the open range deletion at the given position. It does nothing if no range deletion is open.
func (m *markers) end(at row.Cut) {
	if m.open {
		m.add(&row.Marker{Cut: at, Opened: row.Live})
	}
}

// Set returns the number that identifies the set of SSTables for which the entry is known to be valid.
func (e Entry) Set() uint64 { return binary.LittleEndian.Uint64(e) }

// WithSet returns a copy that is marked as valid for another set.
func (e Entry) WithSet(set uint64) Entry {
	out := bytes.Clone(e)
	binary.LittleEndian.PutUint64(out, set)
	return out
}

// head is the decoded part of a row cache entry that precedes its rows.
type head struct {
	rows     int
	flags    byte
	key      []byte
	deletion row.Deletion
	static   []byte // nil for none
	markers  []row.Marker
	starts   []byte
	body     []byte
}

// Complete reports whether the entry has all rows.
func (e Entry) Complete() bool { return e[12]&complete != 0 }

// Key returns the partition key.
func (e Entry) Key() []byte {
	r := row.Reader{B: e[13:]}
	return r.Bytes()
}

// Of reports whether the entry caches the partition with the given key.
func (e Entry) Of(key []byte) bool { return bytes.Equal(e.Key(), key) }

// Tables returns the numbers of the SSTables that were read for the partition.
func (e Entry) Tables() []uint64 {
	r := row.Reader{B: e[13:]}
	r.Bytes()
	return r.Uvarints()
}

// read decodes the head. Values share the entry's memory.
func (e Entry) read(t *schema.Table, h *head) bool {
	r := row.Reader{B: e[8:]}
	var rows [4]byte
	copy(rows[:], r.B)
	r.B = r.B[4:]
	h.rows, h.flags = int(binary.LittleEndian.Uint32(rows[:])), r.Byte()
	h.key = r.Bytes()
	r.Uvarints()
	h.deletion, h.static, h.markers = row.Live, nil, h.markers[:0]
	if h.flags&deleted != 0 {
		h.deletion = r.Deletion()
	}
	if h.flags&static != 0 {
		h.static = r.Bytes()
	}
	open := row.Live
	for n := r.Uvarint(); n > 0 && !r.Bad; n-- {
		flags := r.Byte()
		m := row.Marker{Cut: row.Cut{After: flags&markAfter != 0, Values: r.Values(nil, len(t.Clustering))}, Closed: open, Opened: row.Live}
		if flags&markOpens != 0 {
			m.Opened = r.Deletion()
		}
		open = m.Opened
		h.markers = append(h.markers, m)
	}
	if r.Bad || h.rows > math.MaxInt32 || 4*h.rows > len(r.B) {
		return false
	}
	h.starts, h.body = r.B[:4*h.rows], r.B[4*h.rows:]
	return true
}

// row returns a reader positioned at the i-th row.
func (h *head) row(i int) row.Reader {
	return row.Reader{B: h.body[binary.LittleEndian.Uint32(h.starts[4*i:]):]}
}

// End returns the position after the entry's last row. If the entry is not complete, it lacks the partition's rows after that position.
func (e Entry) End(t *schema.Table) row.Cut {
	var h head
	if !e.read(t, &h) || h.rows == 0 || h.flags&complete != 0 {
		return row.Cut{After: true}
	}
	r := h.row(h.rows - 1)
	return row.Cut{Values: r.Values(nil, len(t.Clustering)), After: true}
}
