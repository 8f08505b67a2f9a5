package planner

import (
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/planner/function"
)

// What is an enumeration of the data that can be read from a column: its value, or the writetimes or TTLs of its cells.
type What uint8

// These are the values of the type What. They select a column's value, or the writetimes or TTLs of its cells.
const (
	FetchValue        What = iota
	FetchWritetime         // bigint, microseconds; for a multi-cell column a list with one per element
	FetchMaxWritetime      // bigint
	FetchTTL               // int, remaining seconds; for a multi-cell column a list
	// These two describe the whole row, as a value of stored.Type. Their column is the first of the partition key.
	FetchStored
	FetchStoredOrDeleted
)

// Part says which part of a column a selection needs: all of it, an element, a slice or a field. A read of the column's value may return
// more than that part.
type Part uint8

// The parts.
const (
	PartAll Part = iota
	PartElement
	PartSlice
	PartField
)

// Fetch describes a piece of data to read from each row. The type is comparable, so that the planner can detect duplicates and read the
// data only once.
type Fetch struct {
	Column *schema.Column
	What   What
	Part   Part
	// These fields identify the part of the column. PartElement uses the field Key. PartSlice uses the fields From and To, which are nil
	// for an open bound. PartField uses the number in Field.
	Key, From, To Term
	Field         int
}

// Input is the input of selectors: a row or a group of rows.
type Input struct {
	// Values holds one value for each entry of SelectPlan.Fetch. For a group, the values come from the group's first row.
	Values [][]byte
	// Aggregates holds the results of the plan's aggregates.
	Aggregates [][]byte
	// Scores holds the row's score for each result of Nearest.Repeated, or NaN if it has none. Fused is its score by RRF.
	Scores []float32
	Fused  float32
	// Empty says that the group has no row.
	Empty bool
}

// Aggregate is an aggregate function in a selection.
type Aggregate struct {
	Args []Selector
	// New creates the accumulator for a built-in aggregate function. It is nil for a user-defined aggregate, which is in the field User.
	New  func() function.Accumulator
	User *function.User
}

// Start starts the aggregation of a group.
func (a *Aggregate) Start(env *Env) function.Accumulator {
	if a.User != nil {
		return env.Calls.Aggregate(a.User)
	}
	return a.New()
}

// Selector computes a value from a row. The result is an encoded value, nil for null, and may share memory with the
// input. Selectors are immutable. Source: org.apache.cassandra.cql3.selection.Selector.
type Selector interface {
	Type() *types.Type
	Eval(in *Input, env *Env) ([]byte, error)
}

// columnSelector returns a value that was read.
type columnSelector struct {
	index int
	typ   *types.Type
}

func (x *columnSelector) Type() *types.Type                      { return x.typ }
func (x *columnSelector) Eval(in *Input, _ *Env) ([]byte, error) { return in.Values[x.index], nil }

// termSelector returns a value that does not depend on the row. An unset value becomes empty.
type termSelector struct {
	term Term
	typ  *types.Type
}

func (x *termSelector) Type() *types.Type { return x.typ }
func (x *termSelector) Eval(_ *Input, env *Env) ([]byte, error) {
	v, unset, err := x.term.Eval(env)
	if unset {
		return []byte{}, err
	}
	return v, err
}

// typedSelector returns the value of another selector unchanged, but declares a different type for it. Both types have the same encoding.
type typedSelector struct {
	Selector
	typ *types.Type
}

func (x *typedSelector) Type() *types.Type { return x.typ }

// fieldSelector returns a field of a user type.
type fieldSelector struct {
	of    Selector
	field int
	typ   *types.Type
}

func (x *fieldSelector) Type() *types.Type { return x.typ }
func (x *fieldSelector) Eval(in *Input, env *Env) ([]byte, error) {
	v, err := x.of.Eval(in, env)
	if v == nil || err != nil {
		return nil, err
	}
	return FieldAt(v, x.field), nil
}

// elementSelector returns the value for a key in a map, or an element of a set if it is present.
type elementSelector struct {
	of   Selector
	key  Term
	name string
}

func (x *elementSelector) Type() *types.Type {
	t := x.of.Type()
	return t.Elems[len(t.Elems)-1]
}

func (x *elementSelector) Eval(in *Input, env *Env) ([]byte, error) {
	key, err := SelectionKey(x.key, env, "element", x.name)
	if err != nil {
		return nil, err
	}
	v, err := x.of.Eval(in, env)
	if v == nil || err != nil {
		return nil, err
	}
	t := x.of.Type()
	n, rest, err := types.Elements(v)
	for ; n > 0 && err == nil; n-- {
		var k, e []byte
		if k, rest, err = types.NextElement(rest); err != nil {
			break
		}
		if e = k; t.Kind == types.Map {
			if e, rest, err = types.NextElement(rest); err != nil {
				break
			}
		}
		if t.Elems[0].Compare(k, key) == 0 {
			return e, nil
		}
	}
	return nil, err
}

// SelectionKey evaluates the key of a selected element, and refuses a key that is null or unset. The parameters "what" and "name" are for
// the error message: "what" is the word "element" or "slice", and "name" names the collection.
func SelectionKey(key Term, env *Env, what, name string) ([]byte, error) {
	k, unset, err := key.Eval(env)
	switch {
	case err != nil:
		return nil, err
	case unset:
		return nil, cql.Invalidf("Invalid unset value for %s selection on %s", what, name)
	case k == nil:
		return nil, cql.Invalidf("Invalid null value for %s selection on %s", what, name)
	}
	return k, nil
}

// sliceSelector returns the part of a set or map between two keys, both included. An empty part of a non-frozen
// collection is null.
type sliceSelector struct {
	of       Selector
	from, to Term
	name     string
}

func (x *sliceSelector) Type() *types.Type { return x.of.Type() }

func (x *sliceSelector) Eval(in *Input, env *Env) ([]byte, error) {
	from, err := SliceEnd(x.from, env, x.name)
	if err != nil {
		return nil, err
	}
	to, err := SliceEnd(x.to, env, x.name)
	if err != nil {
		return nil, err
	}
	v, err := x.of.Eval(in, env)
	if v == nil || err != nil {
		return nil, err
	}
	t := x.of.Type()
	if err := env.chargeParts(t, v); err != nil {
		return nil, err
	}
	var kept [][]byte
	n, rest, err := types.Elements(v)
	for ; n > 0 && err == nil; n-- {
		var k, e []byte
		if k, rest, err = types.NextElement(rest); err != nil {
			break
		}
		if t.Kind == types.Map {
			if e, rest, err = types.NextElement(rest); err != nil {
				break
			}
		}
		if from != nil && t.Elems[0].Compare(k, from) < 0 || to != nil && t.Elems[0].Compare(k, to) > 0 {
			continue
		}
		if kept = append(kept, k); t.Kind == types.Map {
			kept = append(kept, e)
		}
	}
	if err != nil || len(kept) == 0 && t.IsMultiCell() {
		return nil, err
	}
	return t.AppendCollection(nil, kept), nil
}

// SliceEnd evaluates a bound of a selected slice. An unset bound is open, like a missing one.
func SliceEnd(end Term, env *Env, name string) ([]byte, error) {
	if end == nil {
		return nil, nil
	}
	v, unset, err := end.Eval(env)
	if err != nil || unset {
		return nil, err
	}
	if v == nil {
		return nil, cql.Invalidf("Invalid null value for slice selection on %s", name)
	}
	return v, nil
}

// collectionSelector returns a literal list, set, map or vector. For a map, keys and values alternate.
type collectionSelector struct {
	typ   *types.Type
	items []Selector
}

func (x *collectionSelector) Type() *types.Type { return x.typ }

func (x *collectionSelector) Eval(in *Input, env *Env) ([]byte, error) {
	values := make([][]byte, len(x.items))
	for i, item := range x.items {
		v, err := item.Eval(in, env)
		if err != nil {
			return nil, err
		}
		if x.typ.Kind == types.Vector {
			if err := x.typ.CheckItem(v); err != nil {
				return nil, err
			}
		}
		if v == nil && (x.typ.Kind == types.Set || x.typ.Kind == types.Map && i%2 == 0) {
			return nil, cql.Invalidf("null is not supported inside collections")
		}
		values[i] = v
	}
	if err := env.chargeJoined(values, 2); err != nil {
		return nil, err
	}
	if x.typ.Kind == types.Vector {
		var out []byte
		for _, v := range values {
			out = x.typ.AppendItem(out, v)
		}
		return out, nil
	}
	switch x.typ.Kind {
	case types.Set:
		values = sortByKey(x.typ.Elems[0], values, 1)
	case types.Map:
		values = sortByKey(x.typ.Elems[0], values, 2)
	}
	return x.typ.AppendCollection(nil, values), nil
}

// sortByKey sorts the elements of a set (width 1) or the entries of a map (width 2), and removes duplicates. If several keys are equal,
// the last entry is kept.
func sortByKey(key *types.Type, values [][]byte, width int) [][]byte {
	at := make([]int, 0, len(values)/width)
	for i := 0; i < len(values); i += width {
		at = append(at, i)
	}
	slices.SortStableFunc(at, func(i, j int) int { return key.Compare(values[i], values[j]) })
	out := make([][]byte, 0, len(values))
	for n, i := range at {
		if n+1 < len(at) && key.Compare(values[i], values[at[n+1]]) == 0 {
			continue
		}
		out = append(out, values[i:i+width]...)
	}
	return out
}

// tupleSelector returns a literal tuple or user type. A nil item means null.
type tupleSelector struct {
	typ   *types.Type
	items []Selector
}

func (x *tupleSelector) Type() *types.Type { return x.typ }

func (x *tupleSelector) Eval(in *Input, env *Env) ([]byte, error) {
	var out []byte
	for _, item := range x.items {
		var v []byte
		if item != nil {
			var err error
			if v, err = item.Eval(in, env); err != nil {
				return nil, err
			}
		}
		if err := env.Memory.Take(2*len(v) + 8); err != nil {
			return nil, err
		}
		out = types.AppendField(out, v)
	}
	return out, nil
}
