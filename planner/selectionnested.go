package planner

import (
	"slices"

	"github.com/helenusdb/helenus/cql/types"
)

// This file selects the writetime or TTL of a part of a part of a column, as in writetime(m[1].f) or ttl(m[1..4][3..]). Only cells have
// times. So the result is the time of the cells that hold the part, or null if the part does not exist.

// containerOf returns the value of which x selects a field, an element or a slice. It returns nil for any other x, and for nil.
func containerOf(x selectable) selectable {
	switch x := x.(type) {
	case *fieldSelectable:
		return x.of
	case *elementSelectable:
		return x.of
	case *sliceSelectable:
		return x.of
	}
	return nil
}

// nestedTimes returns the selector of the times of a nested part.
func (x *timeSelectable) nestedTimes(b *selectionBuilder) (Selector, error) {
	part, err := x.of.build(b, nil)
	if err != nil {
		return nil, err
	}
	f := Fetch{Column: x.column, What: x.what}
	if x.column.Type.IsMultiCell() {
		narrowToCells(&f, part)
	}
	return &nestedTimeSelector{part, &columnSelector{b.read(f), x.exactType()}}, nil
}

// narrowToCells makes f name the cells of a multi-cell column that hold the given part. The first element or field on the way from the
// column to the part is one cell. Slices before it select several cells.
func narrowToCells(f *Fetch, part Selector) {
	switch part := part.(type) {
	case *fieldSelector:
		narrowToCells(f, part.of)
		if !f.oneCell() {
			f.Part, f.Field = PartField, part.field
		}
	case *elementSelector:
		narrowToCells(f, part.of)
		if !f.oneCell() {
			f.Part, f.Key, f.From, f.To = PartElement, part.key, nil, nil
		}
	case *sliceSelector:
		narrowToCells(f, part.of)
		if !f.oneCell() {
			f.Part, f.From, f.To = PartSlice, tighter(f.From, part.from, +1), tighter(f.To, part.to, -1)
		}
	}
}

func (f *Fetch) oneCell() bool { return f.Part == PartField || f.Part == PartElement }

// tighter combines two lower bounds of slices if the sign is +1, and two upper bounds if it is -1. An open bound is nil.
func tighter(a, b Term, sign int) Term {
	switch {
	case a == nil:
		return b
	case b == nil:
		return a
	}
	return &tighterBound{a, b, sign}
}

// tighterBound evaluates to the one of two bounds that selects less.
type tighterBound struct {
	a, b Term
	sign int
}

func (t *tighterBound) Type() *types.Type { return t.a.Type() }

func (t *tighterBound) Eval(env *Env) (v []byte, unset bool, err error) {
	a, unset, err := t.a.Eval(env)
	if err != nil {
		return nil, false, err
	}
	if unset {
		return t.b.Eval(env)
	}
	b, unset, err := t.b.Eval(env)
	switch {
	case err != nil:
		return nil, false, err
	case unset || a == nil:
		return a, false, nil
	case b == nil || t.Type().Compare(b, a)*t.sign > 0:
		return b, false, nil
	}
	return a, false, nil
}

// nestedTimeSelector returns the times of the cells that hold a part, if that part exists.
type nestedTimeSelector struct{ part, times Selector }

func (x *nestedTimeSelector) Type() *types.Type { return x.times.Type() }

func (x *nestedTimeSelector) Eval(in *Input, env *Env) ([]byte, error) {
	v, err := x.part.Eval(in, env)
	if v == nil || err != nil {
		return nil, err
	}
	if _, sliced := x.part.(*sliceSelector); sliced && slices.Equal(v, types.AppendCount(nil, 0)) {
		return nil, nil
	}
	return x.times.Eval(in, env)
}
