package table

import (
	"math"
	"slices"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/internal/interval"
	"github.com/helenusdb/helenus/storage/request"
)

// liveSet holds the data that is derived from a list of live SSTables, such as their interval tree. States with the same list share one
// liveSet, so the cost of switching to a new memtable does not grow with the number of SSTables.
type liveSet struct {
	// spans is an interval tree of the SSTables' tokens. It identifies an SSTable by its position in State.SSTables.
	spans interval.Index
	held  request.Held
	// depth is the number of SSTables that cover a token, averaged over the ring.
	depth float64
	// refs counts the users of all States that share this liveSet. The store itself counts as one more user while one of these States is
	// its current State. While refs is positive, the liveSet holds a reference to each SSTable.
	refs atomic.Int64
}

// newLiveSet indexes a list of SSTables. It takes no references.
func newLiveSet(tables []SSTable) *liveSet {
	s := &liveSet{}
	s.spans = interval.New(len(tables), func(i int) interval.Span {
		r, span := tables[i].reader, tables[i].span()
		s.held.Partitions += r.EstimatedKeys()
		s.held.Rows += r.Statistics().Stats.Rows
		s.held.Bytes += r.DataLength()
		s.depth += float64(span.Last-span.First) / math.MaxUint64
		return span
	})
	return s
}

// span returns the prefixes of the SSTable's first and last token. For an SSTable that cannot be read, it returns the whole ring, so that
// every read runs into that SSTable's error.
func (t *SSTable) span() interval.Span {
	first, _ := t.reader.First()
	last, _ := t.reader.Last()
	if t.Err != nil || first.Prefix > last.Prefix {
		return interval.Span{Last: math.MaxUint64}
	}
	return interval.Span{First: first.Prefix, Last: last.Prefix}
}

// SpanOf returns the interval of token prefixes that contains all partitions of a range.
func SpanOf(rg request.KeyRange) interval.Span {
	s := interval.Span{Last: math.MaxUint64}
	if !rg.Start.Open {
		s.First = rg.Start.Token.Prefix
	}
	if !rg.End.Open {
		s.Last = rg.End.Token.Prefix
	}
	return s
}

// SpanOfRead returns the interval of token prefixes that contains all partitions of a read.
func SpanOfRead(r *request.Read, p token.Partitioner) interval.Span {
	switch {
	case r.Keys == nil:
		return SpanOf(r.Range)
	case len(r.Keys) == 1:
		at := p.Token(r.Keys[0]).Prefix
		return interval.Span{First: at, Last: at}
	}
	return interval.Span{Last: math.MaxUint64}
}

// noSpans is the index of a state without SSTables.
var noSpans interval.Index

// Spans returns an interval tree that finds SSTables by their token prefixes. The tree identifies each SSTable by its position in
// v.SSTables.
func (v *State) Spans() *interval.Index {
	switch {
	case len(v.SSTables) == 0:
		return &noSpans
	case v.live == nil: // a state from Excerpt.At or Within
		return &newLiveSet(v.SSTables).spans
	}
	return &v.live.spans
}

// Depth returns the number of SSTables that cover a token, averaged over the ring.
func (v *State) Depth() float64 {
	if v.live == nil {
		return float64(len(v.SSTables))
	}
	return v.live.depth
}

// FewSSTables is the number of SSTables up to which checking each one is as fast as searching the interval tree. If a state has no more
// SSTables than this, an Excerpt of the state keeps them all.
const FewSSTables = 8

// Excerpt is reusable memory for a copy of a State that has only some of its SSTables. The zero value is ready to use. It must not be
// copied.
type Excerpt struct {
	state     State
	positions []int32
	// Most excerpts fit into these arrays, and then allocate nothing.
	tablesRoom    [2 * FewSSTables]SSTable
	positionsRoom [2 * FewSSTables]int32
}

// At returns a copy of the state v that leaves out most of the SSTables which cannot contain the token. Reads of that token's partitions
// give the same results as in v. The copy is valid until v is released or At is called again. Do not call Release on the copy.
func (x *Excerpt) At(v *State, tok token.Token) *State {
	if len(v.SSTables) <= FewSSTables || v.live == nil {
		return v
	}
	if x.positions == nil {
		x.positions = x.positionsRoom[:]
	}
	x.positions = v.live.spans.Append(x.positions[:0], interval.Span{First: tok.Prefix, Last: tok.Prefix})
	return x.of(v)
}

// This method returns a copy of the State v that has only the SSTables listed in x.positions. The SSTables keep their order.
func (x *Excerpt) of(v *State) *State {
	tables := x.state.SSTables[:0]
	if tables == nil {
		tables = x.tablesRoom[:0]
	}
	slices.Sort(x.positions)
	for _, i := range x.positions {
		tables = append(tables, v.SSTables[i])
	}
	x.state = *v
	x.state.SSTables, x.state.live = tables, nil
	return &x.state
}

// Within returns a copy of the state v that leaves out most of the SSTables which lie outside a span of tokens. The copy is valid until v
// is released. Do not call Release on the copy.
func (v *State) Within(s interval.Span) *State {
	if len(v.SSTables) <= FewSSTables || v.live == nil || s == (interval.Span{Last: math.MaxUint64}) {
		return v
	}
	x := &Excerpt{}
	x.positions = v.live.spans.Append(x.positionsRoom[:0], s)
	return x.of(v)
}

// Only returns a copy of the State v that is restricted to either repaired or unrepaired data, in the given span of tokens. Reads of the
// copy bypass the row cache. The copy is valid as long as v is, and must not be released.
func (v *State) Only(which request.RepairState, in interval.Span) *State {
	if which == request.AllData {
		return v
	}
	out := &State{Mem: v.Mem, Frozen: v.Frozen, Layout: v.Layout}
	if which == request.Repaired {
		out.Mem, out.Frozen = newMemtable(v.Layout.Table, 0), nil
	}
	positions := v.Spans().Append(nil, in)
	slices.Sort(positions)
	for _, i := range positions {
		if t := v.SSTables[i]; (t.RepairedAt() != 0) == (which == request.Repaired) {
			out.SSTables = append(out.SSTables, t)
		}
	}
	out.live = newLiveSet(out.SSTables)
	return out
}
