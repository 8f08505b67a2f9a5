package planner

import (
	"cmp"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
)

// firstType returns the type of the first item that has one.
func firstType(list []selectable) *types.Type {
	for _, x := range list {
		if t := x.exactType(); t != nil {
			return t
		}
	}
	return nil
}

// buildAll builds a selector for each item of list. It cycles through the expected types, so that two types can alternate for the keys and
// values of a map.
func buildAll(b *selectionBuilder, list []selectable, expected ...*types.Type) ([]Selector, error) {
	out := make([]Selector, len(list))
	for i, x := range list {
		var err error
		if out[i], err = x.build(b, expected[i%len(expected)]); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// listSelectable is a literal such as [a, b] in a selection. It is a vector if the context expects one, and otherwise a list. Source:
// Selectable.WithArrayLiteral.
type listSelectable struct{ items []selectable }

func (x *listSelectable) exactType() *types.Type {
	if t := firstType(x.items); t != nil {
		return types.ListOf(t.Freeze(), false)
	}
	return nil
}

func (x *listSelectable) assignable(recv Spec) (types.Assignability, error) {
	switch recv.Type.Kind {
	case types.Vector:
		if len(x.items) != recv.Type.Dim {
			return types.NotAssignable, nil
		}
	case types.List:
	default:
		return types.NotAssignable, nil
	}
	return allMatch(x.items, valueOf(recv))
}

func (x *listSelectable) columns(f func(*schema.Column)) { columnsOf(f, x.items) }
func (x *listSelectable) name() string                   { return "[" + namesOf(x.items) + "]" }

func (x *listSelectable) build(b *selectionBuilder, expected *types.Type) (Selector, error) {
	t := x.exactType()
	if t == nil || expected != nil && expected.Kind == types.Vector {
		t = expected
	}
	if t == nil {
		return nil, cannotInfer(x)
	}
	if t.Kind != types.List && t.Kind != types.Vector {
		return nil, cql.Invalidf("Unexpected receiver type '%s'; only list and vector are expected", t)
	}
	items, err := buildAll(b, x.items, t.Elems[0])
	return &collectionSelector{t, items}, err
}

// setSelectable is a set literal such as {a, b} in a selection. The empty literal {} can also be a map. Source: Selectable.WithSet.
type setSelectable struct{ items []selectable }

func (x *setSelectable) exactType() *types.Type {
	if t := firstType(x.items); t != nil {
		return types.SetOf(t.Freeze(), false)
	}
	return nil
}

func (x *setSelectable) assignable(recv Spec) (types.Assignability, error) {
	if len(x.items) == 0 && recv.Type.Kind == types.Map {
		return types.WeaklyAssignable, nil
	}
	if recv.Type.Kind != types.Set {
		return types.NotAssignable, nil
	}
	return allMatch(x.items, valueOf(recv))
}

func (x *setSelectable) columns(f func(*schema.Column)) { columnsOf(f, x.items) }
func (x *setSelectable) name() string                   { return "{" + namesOf(x.items) + "}" }

func (x *setSelectable) build(b *selectionBuilder, expected *types.Type) (Selector, error) {
	t := cmp.Or(x.exactType(), expected)
	if t == nil {
		return nil, cannotInfer(x)
	}
	if t.Kind == types.Set && t.Elems[0].Kind == types.Duration {
		return nil, cql.Invalidf("Durations are not allowed inside sets: %s", t.Freeze())
	}
	items, err := buildAll(b, x.items, t.Elems[0])
	return &collectionSelector{t, items}, err
}

// mapSelectable is a literal such as {k: v} in a selection. It is a map, but it can also be a user type if all its keys are names. Source:
// Selectable.WithMapOrUdt.
type mapSelectable struct {
	s      *scope
	keys   []selectable // nil if fields are given
	fields []string
	values []selectable
}

func (x *mapSelectable) exactType() *types.Type { return nil }

// asKeys returns the keys of the literal when it is read as a map. Keys that could have been field names are then resolved as columns.
func (x *mapSelectable) asKeys() ([]selectable, error) {
	if x.keys != nil || len(x.fields) == 0 {
		return x.keys, nil
	}
	keys := make([]selectable, len(x.fields))
	for i, f := range x.fields {
		c, err := x.s.column(f)
		if err != nil {
			return nil, err
		}
		keys[i] = &columnSelectable{c}
	}
	return keys, nil
}

func (x *mapSelectable) assignable(recv Spec) (types.Assignability, error) {
	switch recv.Type.Kind {
	case types.Map:
		keys, err := x.asKeys()
		if err != nil {
			return types.NotAssignable, err
		}
		k, err := allMatch(keys, keyOf(recv))
		if err != nil || k == types.NotAssignable {
			return k, err
		}
		v, err := allMatch(x.values, valueOf(recv))
		return min(k, v), err
	case types.UDT:
		if x.keys != nil {
			return types.NotAssignable, nil
		}
		for i, f := range x.fields {
			n := slices.Index(recv.Type.Fields, f)
			if n < 0 {
				continue
			}
			if m, err := x.values[i].assignable(x.s.named(f, recv.Type.Elems[n])); err != nil || m == types.NotAssignable {
				return m, err
			}
		}
		return types.WeaklyAssignable, nil
	}
	_, err := x.asKeys()
	return types.NotAssignable, err
}

// columns calls f with the columns that the literal reads, and also with a made-up regular column. The made-up column reproduces a quirk
// of Cassandra. Normally a SELECT of only static columns must not restrict clustering columns. Cassandra skips that check if the selection
// contains a map or user type literal. Source: Selectable.WithMapOrUdt.selectColumns.
func (x *mapSelectable) columns(f func(*schema.Column)) {
	f(&schema.Column{Kind: schema.Regular})
	columnsOf(f, x.keys, x.values)
}

func (x *mapSelectable) name() string {
	parts := make([]string, len(x.values))
	for i, v := range x.values {
		if x.keys != nil {
			parts[i] = x.keys[i].name() + ": " + v.name()
		} else {
			parts[i] = x.fields[i] + ": " + v.name()
		}
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

func (x *mapSelectable) build(b *selectionBuilder, expected *types.Type) (Selector, error) {
	if expected == nil {
		return nil, cannotInfer(x)
	}
	if expected.Kind == types.UDT {
		return x.buildUDT(b, expected)
	}
	keys, err := x.asKeys()
	if err != nil {
		return nil, err
	}
	pairs := make([]selectable, 0, 2*len(keys))
	for i, k := range keys {
		pairs = append(pairs, k, x.values[i])
	}
	items, err := buildAll(b, pairs, expected.Elems[0], expected.Elems[len(expected.Elems)-1])
	return &collectionSelector{expected, items}, err
}

func (x *mapSelectable) buildUDT(b *selectionBuilder, t *types.Type) (Selector, error) {
	items := make([]Selector, len(t.Fields))
	for i, f := range x.fields {
		n := slices.Index(t.Fields, f)
		if n < 0 {
			return nil, cql.Invalidf("Unknown field '%s' in value of user defined type %s", f, t.Name)
		}
		var err error
		if items[n], err = x.values[i].build(b, t.Elems[n]); err != nil {
			return nil, err
		}
	}
	return &tupleSelector{t, items}, nil
}

// tupleSelectable is a tuple literal such as (a, b) in a selection. A single item in parentheses stands for that item, unless the context
// expects a tuple. Source: Selectable.BetweenParenthesesOrWithTuple.
type tupleSelectable struct{ items []selectable }

func (x *tupleSelectable) exactType() *types.Type {
	if len(x.items) == 1 {
		return nil
	}
	elems := make([]*types.Type, len(x.items))
	for i, item := range x.items {
		t := item.exactType()
		if t == nil {
			return nil
		}
		elems[i] = t.Freeze()
	}
	return types.TupleOf(elems...)
}

func (x *tupleSelectable) assignable(recv Spec) (types.Assignability, error) {
	if recv.Type.Kind != types.Tuple {
		if len(x.items) == 1 {
			return x.items[0].assignable(recv)
		}
		return types.NotAssignable, nil
	}
	if len(x.items) > len(recv.Type.Elems) {
		return types.NotAssignable, nil
	}
	for i, item := range x.items {
		if m, err := item.assignable(recv.part(recv.Name, recv.Type.Elems[i])); err != nil || m == types.NotAssignable {
			return m, err
		}
	}
	return types.WeaklyAssignable, nil
}

func (x *tupleSelectable) columns(f func(*schema.Column)) { columnsOf(f, x.items) }
func (x *tupleSelectable) name() string                   { return "(" + namesOf(x.items) + ")" }

func (x *tupleSelectable) build(b *selectionBuilder, expected *types.Type) (Selector, error) {
	t := cmp.Or(x.exactType(), expected)
	if t == nil {
		return nil, cannotInfer(x)
	}
	if t.Kind != types.Tuple {
		return x.items[0].build(b, t)
	}
	items, err := buildAll(b, x.items, t.Elems...)
	return &tupleSelector{t, items}, err
}

// allMatch says how well all items of list fit the expected type in recv. The result is the weakest match of any item.
func allMatch(list []selectable, recv Spec) (types.Assignability, error) {
	return weakestMatch(list, recv, selectable.assignable)
}
