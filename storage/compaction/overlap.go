package compaction

import (
	"iter"
	"slices"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// overlapIndex finds the SSTables whose token ranges overlap a given range, without looking at every SSTable. It is an interval tree that
// is stored in a sorted slice. Each subtree is a subslice, and its root is the middle element.
type overlapIndex struct {
	tables []*Table // ordered by first key
	// reach[i] is the greatest last token in the subtree whose root is tables[i].
	reach []token.Token
}

func newOverlapIndex(tables []*Table) *overlapIndex {
	x := &overlapIndex{tables: slices.Clone(tables), reach: make([]token.Token, len(tables))}
	slices.SortFunc(x.tables, byFirst)
	x.fill(0, len(tables))
	return x
}

// fill computes x.reach, the greatest last token below each node, for the subtree x.tables[from:to]. It returns the value for the
// subtree's root.
func (x *overlapIndex) fill(from, to int) token.Token {
	if from == to {
		return token.Token{}
	}
	root := (from + to) / 2
	x.reach[root] = later(x.tables[root].Last.Token, later(x.fill(from, root), x.fill(root+1, to)))
	return x.reach[root]
}

func later(a, b token.Token) token.Token {
	if a.Less(b) {
		return b
	}
	return a
}

// This method yields the SSTables that have tokens in [first, last], ordered by first key.
func (x *overlapIndex) meeting(first, last token.Token) iter.Seq[*Table] {
	return func(yield func(*Table) bool) { x.visit(0, len(x.tables), first, last, yield) }
}

// visit yields the SSTables in the subtree of tables[from:to] that have tokens in [first, last]. It returns false when the search is over.
func (x *overlapIndex) visit(from, to int, first, last token.Token, yield func(*Table) bool) bool {
	root := (from + to) / 2
	if from == to || x.reach[root].Less(first) {
		return true
	}
	t := x.tables[root]
	return x.visit(from, root, first, last, yield) && !last.Less(t.First.Token) &&
		(t.Last.Token.Less(first) || yield(t)) && x.visit(root+1, to, first, last, yield)
}

// meets reports whether any SSTable has tokens in the range of t.
func (x *overlapIndex) meets(t *Table) bool {
	for range x.meeting(t.First.Token, t.Last.Token) {
		return true
	}
	return false
}

// This function returns the SSTables in the list "others" that overlap an SSTable in the list "tables". It leaves out the SSTables that
// are in both lists.
func overlapping(tables, others []*Table) []*Table {
	set, index := setOf(tables), newOverlapIndex(tables)
	return sliceutil.Filter(others, func(o *Table) bool {
		if set[o.ID] {
			return false
		}
		for t := range index.meeting(o.First.Token, o.Last.Token) {
			if t.overlaps(o) {
				return true
			}
		}
		return false
	})
}

// depth returns the greatest number of SSTables that overlap at one key. A read of that key must consider them all.
func depth(tables []*Table) (most int) {
	firsts := sliceutil.Map(tables, func(t *Table) Key { return t.First })
	lasts := sliceutil.Map(tables, func(t *Table) Key { return t.Last })
	slices.SortFunc(firsts, Key.Compare)
	slices.SortFunc(lasts, Key.Compare)
	ended := 0
	for i, first := range firsts {
		for ended < i && lasts[ended].Compare(first) < 0 {
			ended++
		}
		most = max(most, i+1-ended)
	}
	return most
}
