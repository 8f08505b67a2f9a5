package coordinator

import (
	"math"
	"slices"
	"sort"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/storage/request"
)

// spansIn returns the spans of the ring that a range overlaps.
func spansIn(p *ring.Placement, rg request.KeyRange) []ring.Span {
	from, to := &rg.Start, &rg.End
	if !from.Open && !to.Open && to.Token.Less(from.Token) {
		return nil
	}
	all := p.Spans()
	first := sort.Search(len(all)-1, func(i int) bool {
		c := from.Token.Compare(all[i].End)
		return from.Open || c < 0 || c == 0 && (from.Inclusive || from.Key != nil)
	})
	last := sort.Search(len(all)-1, func(i int) bool { return !to.Open && to.Token.Compare(all[i].End) <= 0 })
	return all[first:max(first, last+1)]
}

// Clip returns the intersection of a range and a span. The caller knows that they overlap.
func Clip(rg request.KeyRange, x *ring.Span) request.KeyRange {
	if !x.OpenStart && (rg.Start.Open || rg.Start.Token.Compare(x.Start) <= 0) {
		rg.Start = request.KeyBound{Token: x.Start}
	}
	if !x.OpenEnd && (rg.End.Open || x.End.Less(rg.End.Token)) {
		rg.End = request.KeyBound{Token: x.End, Inclusive: true}
	}
	return rg
}

// This function takes the end bound of a range, and returns the start bound of the range that directly follows.
func behind(end request.KeyBound) request.KeyBound {
	end.Inclusive = !end.Inclusive
	return end
}

// width returns the length of a range as a fraction of 2^64 tokens. If the range has an open end, it ends at ringEnd, which is the
// position of the ring's end.
func width(from, to *request.KeyBound, ringEnd float64) float64 {
	start, end := position(from.Token), position(to.Token)
	if from.Open {
		start = 0
	}
	if to.Open {
		end = ringEnd
	}
	return max(end-start, 0)
}

func position(t ring.Token) float64 { return float64(t.Prefix) / math.MaxUint64 }

// endOf guesses the position of the highest possible token, as a fraction of 2^64. The tokens of the RandomPartitioner end at 0.5, and
// other tokens end at 1.
func endOf(p *ring.Placement) float64 {
	if spans := p.Spans(); len(spans) > fewSpans && position(spans[len(spans)-1].Start) < 0.5 {
		return 0.5
	}
	return 1
}

// fewSpans is a threshold for the function endOf. That function guesses the partitioner by checking whether all tokens lie in the first
// half of the ring. It does so only if the ring has more token ranges than fewSpans, because a few tokens may lie there by chance.
const fewSpans = 8

// sameNodes reports whether two lists contain the same nodes, in any order. Both lists must come from the same placement.
func sameNodes(a, b []*ring.Node) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(n *ring.Node) bool { return !slices.Contains(b, n) })
}
