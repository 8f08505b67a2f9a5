package sai

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/request"
)

// probe is a lookup in one index. Each row that matches the read has a term in one of the probe's spans.
type probe struct {
	index *Index
	spans []span
	// ranged is true if the probe looks up a single range of terms that comes from inequalities, such as x > 1. Further inequalities on
	// the same value can narrow that range.
	ranged bool
	// count is the estimated number of index entries that the probe finds.
	count int
	// union is set in the probe of an OR, and holds a lookup for each branch. The field "index" is then one of their indexes, which finds
	// partitions if any of them does.
	union []*probe
	// classic is set in a lookup in a classic index. Like a union, it has no spans.
	classic *classicCursor
}

// maxProbes limits the index lookups for one filter. More lookups would hardly reduce the number of candidates.
const maxProbes = 8

// probesOf returns the index lookups that can serve filters which are joined by AND. They are sorted by their cost.
func (s *Search) probesOf(filters []request.Filter, inOr bool) (list []*probe) {
	r := s.read
	for i := range filters {
		f := &filters[i]
		def := f.IndexOf(r.Table)
		switch {
		case f.Op == request.OpOr:
			list = s.appendUnion(list, f)
			continue
		case def == nil && inOr:
			list = s.appendClassic(list, f)
			continue
		case def == nil:
			continue
		}
		x := match(s.sources.Indexes, def)
		if x == nil || !s.sources.haveTerms(x) {
			continue
		}
		if k := (termKind{x}); f.Op >= request.OpLT && f.Op <= request.OpGE {
			list = k.narrow(list, f)
		} else {
			for _, spans := range k.spans(r, f) {
				if request.HasGrams(def) || def.Ranks() {
					spans = append(spans, only(nil))
				}
				list = append(list, &probe{index: x, spans: spans})
			}
		}
	}
	for _, p := range list {
		if p.spans != nil {
			s.count(p)
		}
	}
	// Prefer an index that finds rows to an index that finds partitions, because a partition may have any number of rows.
	slices.SortStableFunc(list, func(a, b *probe) int { return cmp.Compare(a.weight(), b.weight()) })
	return list
}

// narrow adds the inequality f to a list of index lookups, and returns the list. If the list already has a range lookup for this index, f
// narrows that range. Otherwise a new range lookup is appended.
func (k termKind) narrow(list []*probe, f *request.Filter) []*probe {
	i := slices.IndexFunc(list, func(p *probe) bool { return p.index == k.Index && p.ranged })
	if i < 0 {
		i, list = len(list), append(list, &probe{index: k.Index, spans: make([]span, 1), ranged: true})
	}
	s := &list[i].spans[0]
	term, exact := index.AppendTerm([]byte{}, index.ValueType(k.Def), f.Value)
	if f.Op == request.OpLE || f.Op == request.OpGT && exact || f.Op == request.OpLT && !exact {
		term = after(term)
	}
	switch lower := f.Op >= request.OpGT; {
	case lower && bytes.Compare(term, s.low) > 0:
		s.low = term
	case !lower && !s.endsBefore(term):
		s.high = term
	}
	return list
}

// spans returns the term ranges to look up for the filter f. Each element of the result is one lookup, and a matching row has a term in at
// least one range of every lookup.
func (k termKind) spans(r *request.Read, f *request.Filter) [][]span {
	values, how := [][]byte{f.Value}, request.Matcher(0)
	switch f.Op {
	case request.OpMapEntry:
		return [][]span{{only(index.AppendEntryTerm(nil, k.Def, f.Key, f.Value))}}
	case request.OpIN:
		values = f.Values
	case request.OpLike:
		values[0], how = request.SplitLike(f.Value)
	case request.OpAnalyzed:
		_, how = f.Matcher(r.Table)
		values = f.Values
	}
	if f.Op == request.OpIN || len(values) == 0 {
		either := sliceutil.Map(values, func(v []byte) span { return k.spansOfValue(v, how)[0] })
		return [][]span{either}
	}
	var each [][]span
	for _, v := range values {
		each = sliceutil.Append(each, k.spansOfValue(v, how), func(s span) []span { return []span{s} })
	}
	return each[:min(len(each), maxProbes)]
}

// spansOfValue returns the spans of terms to look up for a value. Every matching row has a term in each of the spans.
func (k termKind) spansOfValue(v []byte, how request.Matcher) (list []span) {
	grams := request.HasGrams(k.Def)
	switch {
	case grams && len(v) >= gram:
		for i, step := 0, len(v)/maxProbes+1; i+gram <= len(v); i += step {
			list = append(list, only(v[i:i+gram]))
		}
		return list
	case how&request.AnyAfter != 0 || grams && len(v) == 0 && how&request.AnyBefore != 0:
		return []span{beginning(v)}
	}
	term, _ := index.AppendTerm(nil, index.ValueType(k.Def), v)
	return []span{only(term)}
}
