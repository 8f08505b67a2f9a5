package row

import (
	"math"

	"github.com/helenusdb/helenus/cql/schema"
)

// Cut is a position between rows: before or after all rows whose clustering starts with Values. Without values it is
// the start or end of the partition.
type Cut struct {
	Values [][]byte
	After  bool
}

// StartCut returns the position where a slice begins.
func StartCut(b Bound) Cut { return Cut{b.Values, len(b.Values) > 0 && !b.Inclusive} }

// EndCut returns the position where a slice ends.
func EndCut(b Bound) Cut { return Cut{b.Values, len(b.Values) == 0 || b.Inclusive} }

// CompareCuts orders two positions in a partition of t.
func CompareCuts(t *schema.Table, a, b Cut) int {
	if c := CompareClustering(t, a.Values, b.Values); c != 0 {
		return c
	}
	switch {
	case len(a.Values) == len(b.Values):
		return CompareBools(a.After, b.After)
	case len(a.Values) < len(b.Values):
		return side(a.After)
	}
	return -side(b.After)
}

// CompareRow compares a row with the position c. The result is negative if the row comes first, and is never 0.
func (c Cut) CompareRow(t *schema.Table, clustering [][]byte) int {
	if d := CompareClustering(t, clustering, c.Values); d != 0 {
		return d
	}
	return -side(c.After)
}

// CompareEncodedRow reads an encoded clustering from r, and compares that row with the position c. The result is negative if the row comes
// first.
func (c Cut) CompareEncodedRow(t *schema.Table, r *Reader) int {
	if d := r.CompareEncoded(t, c.Values); d != 0 {
		return d
	}
	return -side(c.After)
}

// CompareBools orders false before true.
func CompareBools(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

func side(after bool) int {
	if after {
		return 1
	}
	return -1
}

// BeforeStart reports whether a clustering comes before the slice.
func (s *Slice) BeforeStart(t *schema.Table, clustering [][]byte) bool {
	return StartCut(s.Start).CompareRow(t, clustering) < 0
}

// AfterEnd reports whether a clustering comes after the slice.
func (s *Slice) AfterEnd(t *schema.Table, clustering [][]byte) bool {
	return EndCut(s.End).CompareRow(t, clustering) > 0
}

// IsEmpty reports whether no row can be in the slice, because it ends at or before its start.
func (s *Slice) IsEmpty(t *schema.Table) bool {
	return CompareCuts(t, StartCut(s.Start), EndCut(s.End)) >= 0
}

// Ranges holds the range tombstones of a partition, sorted and disjoint. It is immutable; nil means none. Source:
// org.apache.cassandra.db.RangeTombstoneList.
type Ranges struct {
	table *schema.Table
	root  *rangeNode
	made  uint32 // counts the nodes, for their priorities
}

// rangeDeletion deletes everything between two positions.
type rangeDeletion struct {
	start, end Cut
	Deletion
}

// RangesOf returns the range tombstones that a partition's markers describe, or nil. It keeps the markers' values.
func RangesOf(t *schema.Table, markers []Marker) *Ranges {
	if len(markers) == 0 {
		return nil
	}
	list := make([]rangeDeletion, 0, len(markers))
	for i := range len(markers) - 1 {
		if d := markers[i].Opened; !d.IsLive() {
			list = pushRange(list, t, rangeDeletion{markers[i].Cut, markers[i+1].Cut, d})
		}
	}
	nodes := make([]rangeNode, len(list))
	for i := range list {
		nodes[i].rangeDeletion = &list[i]
	}
	return &Ranges{table: t, root: balanced(nodes, math.MaxUint32)}
}

// Add returns a copy of rs with the additional tombstone rt, and retains rt's values. Where tombstones overlap, the newest one counts. A
// tombstone with an empty slice changes nothing. The cost is logarithmic in the number of tombstones, plus the work for those that rt
// overlaps.
func (rs *Ranges) Add(t *schema.Table, rt RangeTombstone) *Ranges {
	if rt.IsEmpty(t) {
		return rs
	}
	add, out := rangeDeletion{StartCut(rt.Start), EndCut(rt.End), rt.Deletion}, &Ranges{table: t}
	if rs != nil {
		out.root, out.made = rs.root, rs.made
	}
	before, rest := out.root.split(func(r *rangeDeletion) bool { return CompareCuts(t, r.end, add.start) < 0 })
	touched, after := rest.split(func(r *rangeDeletion) bool { return CompareCuts(t, r.start, add.end) <= 0 })
	var middle *rangeNode
	var room [3]rangeDeletion
	for _, r := range overlay(room[:0], t, touched, add) {
		out.made++
		middle = middle.join(&rangeNode{rangeDeletion: &r, priority: scatter(out.made)})
	}
	out.root = before.join(middle).join(after)
	return out
}

// This function merges the new range deletion "add" with the existing range deletions in the tree "touched", and appends the resulting
// ranges to "list". The new deletion must overlap or adjoin each range in that tree.
func overlay(list []rangeDeletion, t *schema.Table, touched *rangeNode, add rangeDeletion) []rangeDeletion {
	less := func(a, b Cut) bool { return CompareCuts(t, a, b) < 0 }
	push := func(start, end Cut, d Deletion) {
		if less(start, end) {
			list = pushRange(list, t, rangeDeletion{start, end, d})
		}
	}
	at := add.start
	touched.each(func(*rangeDeletion) bool { return false }, func(e *rangeDeletion) bool {
		start, end := e.start, e.end
		if less(start, at) {
			push(start, at, e.Deletion)
			start = at
		}
		if less(add.end, end) {
			end = add.end
		}
		push(at, start, add.Deletion)
		push(start, end, e.Max(add.Deletion))
		push(end, e.end, e.Deletion)
		at = end
		return true
	})
	push(at, add.end, add.Deletion)
	return list
}

// pushRange appends the range r to the list. If the list's last range adjoins r and has the same deletion, pushRange extends that range
// instead.
func pushRange(list []rangeDeletion, t *schema.Table, r rangeDeletion) []rangeDeletion {
	if n := len(list); n > 0 && list[n-1].Deletion == r.Deletion && CompareCuts(t, list[n-1].end, r.start) == 0 {
		list[n-1].end = r.end
		return list
	}
	return append(list, r)
}

// Covering returns the deletion that covers a row, or Live.
func (rs *Ranges) Covering(clustering [][]byte) Deletion {
	if rs == nil {
		return Live
	}
	for n := rs.root; n != nil; {
		switch {
		case n.end.CompareRow(rs.table, clustering) > 0:
			n = n.right
		case n.start.CompareRow(rs.table, clustering) < 0:
			n = n.left
		default:
			return n.Deletion
		}
	}
	return Live
}

// From returns the range deletion that applies just after the position c in reading order, or Live if there is none. The result "until" is
// the next position at which the deletion may change.
func (rs *Ranges) From(c Cut, reversed bool) (d Deletion, until Cut) {
	until = Cut{After: !reversed}
	for n := rs.root; n != nil; {
		near, far, earlier, later, sign := n.start, n.end, n.left, n.right, 1
		if reversed {
			near, far, earlier, later, sign = far, near, later, earlier, -1
		}
		switch {
		case sign*CompareCuts(rs.table, far, c) <= 0:
			n = later
		case sign*CompareCuts(rs.table, near, c) > 0:
			until, n = near, earlier
		default:
			return n.Deletion, far
		}
	}
	return Live, until
}

// Markers appends to dst, in order, the markers of the range tombstones between two positions. A tombstone that extends beyond one of
// these positions is opened or closed there. Tombstones that do not supersede the deletion "under" are left out. The markers share the
// tombstones' values.
//
// If dst is not empty, its last marker must be at or before the start position. If that marker is at the same position as the first new
// marker, the two are joined.
func (rs *Ranges) Markers(dst []Marker, start, end Cut, under Deletion) []Marker {
	if rs == nil {
		return dst
	}
	rs.root.each(func(r *rangeDeletion) bool { return CompareCuts(rs.table, r.end, start) <= 0 }, func(next *rangeDeletion) bool {
		r := *next
		if CompareCuts(rs.table, r.start, end) >= 0 {
			return false
		}
		if !r.Supersedes(under) {
			return true
		}
		if CompareCuts(rs.table, r.start, start) < 0 {
			r.start = start
		}
		if CompareCuts(rs.table, r.end, end) > 0 {
			r.end = end
		}
		dst = rs.mark(dst, Marker{Cut: r.start, Closed: Live, Opened: r.Deletion})
		dst = rs.mark(dst, Marker{Cut: r.end, Closed: r.Deletion, Opened: Live})
		return true
	})
	return dst
}

// This method appends the marker m to dst. If the last marker in dst is at the same position, the two are joined.
func (rs *Ranges) mark(dst []Marker, m Marker) []Marker {
	n := len(dst)
	if n == 0 || CompareCuts(rs.table, dst[n-1].Cut, m.Cut) != 0 {
		return append(dst, m)
	}
	if dst[n-1].Opened = m.Opened; dst[n-1].Opened == dst[n-1].Closed {
		return dst[:n-1]
	}
	return dst
}
