package backup

import (
	"cmp"
	"slices"
	"sort"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// span is a token range, parsed from an operations.Span.
type span struct{ start, end *token.Token }

// spans is a list of token ranges that are in token order and do not overlap.
type spans []span

func parseSpans(p token.Partitioner, list []operations.Span) (out spans, err error) {
	parse := func(text *string) *token.Token {
		if text == nil || err != nil {
			return nil
		}
		var t token.Token
		t, err = p.Parse(*text)
		return &t
	}
	for _, s := range list {
		out = append(out, span{parse(s.Start), parse(s.End)})
	}
	return out, err
}

// This method returns the first span that does not end before the token t, or nil.
func (s spans) reaching(t token.Token) *span {
	if i := sort.Search(len(s), func(i int) bool { return s[i].end == nil || !s[i].end.Less(t) }); i < len(s) {
		return &s[i]
	}
	return nil
}

// contain reports whether a single range of s covers all tokens in [first, last].
func (s spans) contain(first, last token.Token) bool {
	x := s.reaching(last)
	return x != nil && (x.start == nil || x.start.Less(first))
}

// overlap reports whether any range of s covers a token in [first, last].
func (s spans) overlap(first, last token.Token) bool {
	x := s.reaching(first)
	return x != nil && (x.start == nil || x.start.Less(last))
}

// ranges converts s to the form of the package token.
func (s spans) ranges(p token.Partitioner) token.Ranges {
	return sliceutil.Map(s, func(x span) token.Range {
		return token.Range{Start: *cmp.Or(x.start, new(p.Min())), End: *cmp.Or(x.end, new(p.Max()))}
	})
}

// coverRing reports whether the given token ranges together cover the whole ring. A gap can end only at the start of a range or at the end
// of the ring, so coverRing checks only those tokens.
func coverRing(lists []spans) bool {
	reachesEnd := false
	for _, x := range slices.Concat(lists...) {
		reachesEnd = reachesEnd || x.end == nil
		if x.start != nil && !slices.ContainsFunc(lists, func(s spans) bool { return s.contain(*x.start, *x.start) }) {
			return false
		}
	}
	return reachesEnd
}

// spansOf returns the ranges of each node for a keyspace.
func (c *Cluster) spansOf(keyspace string) ([]spans, error) {
	p, err := token.ByClass(c.layout().Partitioner)
	out := make([]spans, len(c.nodes))
	for i := 0; i < len(out) && err == nil; i++ {
		out[i], err = parseSpans(p, c.nodes[i].Spans[keyspace])
	}
	return out, err
}
