// Package interval finds, among many intervals, those that overlap a given one. The storage engine uses it to find SSTables by their
// tokens, so that a request need not look at every SSTable of a table. Main type: Index.
//
// Source: org.apache.cassandra.utils.IntervalTree.
package interval

import (
	"cmp"
	"slices"
	"sort"
)

// Span is the interval of numbers from First to Last, both included. For an SSTable, these numbers are token prefixes
// (token.Token.Prefix). Different keys can share a prefix, so the caller must still compare its key with the key range of each SSTable
// that an Index finds.
type Span struct{ First, Last uint64 }

// Index is an immutable interval tree over a list of spans. It identifies each span by its position in that list. An Index is safe for
// concurrent use, and its zero value is empty.
type Index struct {
	// nodes is sorted by First. It is also a balanced tree: the root of nodes[i:j] is the node in its middle.
	nodes []node
}

type node struct {
	Span
	reach    uint64 // the greatest Last in the subtree of this node
	position int32
}

// New returns an index over n spans. The callback "span" returns the span at a given position.
func New(n int, span func(position int) Span) Index {
	nodes := make([]node, n)
	for i := range nodes {
		nodes[i] = node{Span: span(i), position: int32(i)}
	}
	slices.SortFunc(nodes, func(a, b node) int {
		if a.First != b.First {
			return cmp.Compare(a.First, b.First)
		}
		return cmp.Compare(a.position, b.position)
	})
	setReach(nodes)
	return Index{nodes}
}

// setReach computes node.reach for every node of a subtree. A node's reach is the highest end (Span.Last) among the node and its
// descendants. setReach returns the value for the root.
func setReach(tree []node) uint64 {
	if len(tree) == 0 {
		return 0
	}
	m := len(tree) / 2
	tree[m].reach = max(tree[m].Last, setReach(tree[:m]), setReach(tree[m+1:]))
	return tree[m].reach
}

// Append finds the spans that overlap s, and appends their positions to dst, ordered by where the spans begin. It allocates only if dst is
// too small.
func (x *Index) Append(dst []int32, s Span) []int32 { return appendOverlapping(dst, x.nodes, s) }

func appendOverlapping(dst []int32, tree []node, s Span) []int32 {
	for len(tree) > 0 {
		m := len(tree) / 2
		root := &tree[m]
		switch {
		case root.reach < s.First:
			return dst
		case root.First > s.Last:
			tree = tree[:m]
			continue
		}
		if dst = appendOverlapping(dst, tree[:m], s); root.Last >= s.First {
			dst = append(dst, root.position)
		}
		tree = tree[m+1:]
	}
	return dst
}

// A Cursor yields, one at a time, the spans that overlap a given span. They are ordered by where they begin. A scan that ends early
// therefore pays nothing for the spans that it has not reached. A Cursor is not safe for concurrent use.
type Cursor struct {
	begun []int32 // positions of the spans that contain the start
	later []node  // the spans that begin after the start, and not after the end
}

// From returns a cursor over the spans that overlap s.
func (x *Index) From(s Span) Cursor {
	if s.First > s.Last {
		return Cursor{}
	}
	after := func(p uint64) int { return sort.Search(len(x.nodes), func(i int) bool { return x.nodes[i].First > p }) }
	return Cursor{x.Append(nil, Span{s.First, s.First}), x.nodes[after(s.First):after(s.Last)]}
}

// Done reports whether all spans have been returned.
func (c *Cursor) Done() bool { return len(c.begun) == 0 && len(c.later) == 0 }

// Next returns the position of the next span, provided that the span begins at or before upTo, or contains the cursor's start. Otherwise
// it returns false.
func (c *Cursor) Next(upTo uint64) (position int, ok bool) {
	switch {
	case len(c.begun) > 0:
		position, c.begun = int(c.begun[0]), c.begun[1:]
	case len(c.later) > 0 && c.later[0].First <= upTo:
		position, c.later = int(c.later[0].position), c.later[1:]
	default:
		return 0, false
	}
	return position, true
}
