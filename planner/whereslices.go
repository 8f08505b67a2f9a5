package planner

import (
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/row"
)

// AppendSlices appends the row slices that satisfy the restrictions on clustering columns. The slices are disjoint and in stored order. If
// every row satisfies the restrictions, nothing is appended and the result "all" is true. If no row can satisfy them, nothing is appended
// and "all" is false. The bounds of the slices may use the memory of "room", which can be nil.
// Source: ClusteringColumnRestrictions.boundsAsClustering, MultiCBuilder.
func (r *Restrictions) AppendSlices(dst []row.Slice, room [][]byte, env *Env) (out []row.Slice, all bool, err error) {
	if len(r.slices) == 0 {
		return dst, true, nil
	}
	prefixes, last, err := r.prefixes([][][]byte{room[:0]}, env)
	if err != nil {
		return dst, false, err
	}
	if last == nil {
		for _, p := range prefixes {
			b := row.Bound{Values: p, Inclusive: true}
			dst = append(dst, row.Slice{Start: b, End: b})
		}
		return dst, false, nil
	}
	start, err := last.evalBound(last.start, env)
	if err != nil {
		return dst, false, err
	}
	end, err := last.evalBound(last.end, env)
	if err != nil {
		return dst, false, err
	}
	except, err := last.exceptions(env)
	if err == nil && except != nil {
		err = env.chargeProduct(prefixes, except)
	}
	if err != nil {
		return dst, false, err
	}
	for _, p := range prefixes {
		first := len(dst)
		if dst = r.appendInterval(dst, p, last.columns, start, end); except != nil {
			dst = r.cutOut(dst, first, p, except)
		}
	}
	return dst, false, nil
}

// AppendClusterings appends the clusterings that the restrictions specify, in stored order and without duplicates.
// The restricted columns must be the first ones, each with an equality or IN.
func (r *Restrictions) AppendClusterings(dst [][][]byte, env *Env) ([][][]byte, error) {
	prefixes, _, err := r.prefixes([][][]byte{nil}, env)
	return append(dst, prefixes...), err
}

// prefixes returns the clustering prefixes that the equality and IN restrictions allow, in stored order. If a range restriction follows
// those restrictions, it returns that restriction too. The parameter "list" has one empty prefix, whose capacity is used if it suffices.
func (r *Restrictions) prefixes(list [][][]byte, env *Env) (_ [][][]byte, last *restriction, err error) {
	if env.Guard.On(guardrail.CartesianProduct) && r.FullClustering() && r.ClusteringIN() {
		if err := guardProduct(r.slices, "clustering key", env); err != nil {
			return nil, nil, err
		}
	}
	if n := len(r.Table.Clustering); cap(list[0]) < n {
		list[0] = make([][]byte, 0, n)
	}
	for _, x := range r.slices {
		switch {
		case x.kind == isSlice:
			return list, x, nil
		case x.kind == isEQ && !x.multi:
			v, err := x.keyValue(env)
			if err != nil {
				return nil, nil, err
			}
			if len(list) > 1 {
				if err := env.chargeProduct(make([][][]byte, len(list)), [][][]byte{{v}}); err != nil {
					return nil, nil, err
				}
			}
			for i := range list {
				list[i] = append(list[i], v)
			}
			continue
		}
		values, err := x.tuples(env)
		if err != nil {
			return nil, nil, err
		}
		if len(values)*len(list) > maxCombinations {
			return nil, nil, tooMany(len(values) * len(list))
		}
		if err := env.chargeProduct(list, values); err != nil {
			return nil, nil, err
		}
		short := false
		next := make([][][]byte, 0, len(values)*len(list))
		for _, p := range list {
			for _, v := range values {
				next = append(next, append(slices.Clip(p), v...))
				short = short || len(v) < len(x.columns)
			}
		}
		if list = next; short || len(list) == 0 {
			return list, nil, nil
		}
	}
	return list, nil, nil
}

// singles returns each value as a list of its own.
func singles(values [][]byte) [][][]byte {
	list := make([][][]byte, len(values))
	for i := range values {
		list[i] = values[i : i+1 : i+1]
	}
	return list
}

// tuples returns the tuples of values that x allows for its columns, in stored order and without duplicates. A tuple from a bind marker
// can have fewer values than x has columns. It then selects all rows whose clustering begins with those values.
func (x *restriction) tuples(env *Env) ([][][]byte, error) {
	if !x.multi {
		values, err := x.columnValues(env)
		return singles(values), err
	}
	var list [][][]byte
	if x.marker != nil {
		wholes, err := x.markerValues(env)
		if err != nil {
			return nil, err
		}
		for _, w := range wholes {
			v, err := x.split(w)
			if err != nil {
				return nil, err
			}
			list = append(list, v)
		}
	} else {
		for i := range x.values {
			v, err := x.evalTuple(&x.values[i], env)
			if err != nil {
				return nil, err
			}
			list = append(list, v)
		}
	}
	for _, v := range list {
		for i, e := range v {
			if e != nil {
				continue
			}
			if x.kind == isIN {
				return nil, cql.Invalidf("Invalid null value in condition for columns: [%s]", columnList(x.columns, ", "))
			}
			return nil, cql.Invalidf("Invalid null value for column %s", x.columns[i].Name)
		}
	}
	slices.SortFunc(list, func(a, b [][]byte) int { return compareValues(x.columns, a, b) })
	kept := list[:0]
	for _, v := range list {
		if n := len(kept); n > 0 && len(kept[n-1]) <= len(v) && compareValues(x.columns, kept[n-1], v[:len(kept[n-1])]) == 0 {
			// Skip v, because the previous tuple already selects all of v's rows.
			continue
		}
		kept = append(kept, v)
	}
	return kept, nil
}

// compareValues orders two prefixes of clustering values in stored order. If one is a prefix of the other, the shorter
// comes first.
func compareValues(columns []*schema.Column, a, b [][]byte) int {
	for i := range min(len(a), len(b)) {
		if c := columns[i].Compare(a[i], b[i]); c != 0 {
			return c
		}
	}
	return len(a) - len(b)
}

// evalTuple evaluates a tuple. Null components are nil.
func (x *restriction) evalTuple(v *tupleValue, env *Env) ([][]byte, error) {
	if v.whole != nil {
		w, unset, err := v.whole.Eval(env)
		switch {
		case err != nil:
			return nil, err
		case unset:
			return nil, cql.Invalidf("Invalid unset value for tuple (%s)", columnList(x.columns, ","))
		case w == nil:
			return nil, cql.Invalidf("Invalid null value for tuple (%s)", columnList(x.columns, ","))
		}
		return x.split(w)
	}
	out := make([][]byte, len(v.items))
	for i, t := range v.items {
		b, unset, err := t.Eval(env)
		switch {
		case err != nil:
			return nil, err
		case unset && x.multi && len(v.items) > 1:
			return nil, cql.Invalidf("Invalid unset value for tuple field number %d", i)
		case unset:
			return nil, cql.Invalidf("Invalid unset value for column %s", x.columns[i].Name)
		}
		out[i] = b
	}
	return out, nil
}

// split splits a tuple value into its components.
func (x *restriction) split(w []byte) ([][]byte, error) {
	out := make([][]byte, 0, len(x.columns))
	for range x.columns {
		field, tail, more, err := types.NextField(w)
		if err != nil {
			return nil, err
		}
		if !more {
			break
		}
		out, w = append(out, field), tail
	}
	if len(out) == 0 {
		return nil, cql.Invalidf("Invalid null value in condition for columns: [%s]", columnList(x.columns, ", "))
	}
	return out, nil
}

// limit is an evaluated lower or upper bound of a range. Lower and upper refer to the natural order of the values, and not to the stored
// order.
type limit struct {
	values    [][]byte
	inclusive bool
	isNull    bool // the bound is null; on a single column, null sorts before all stored values
}

// evalBound evaluates one bound of a range; nil stays nil.
func (x *restriction) evalBound(b *bound, env *Env) (*limit, error) {
	if b == nil {
		return nil, nil
	}
	v, err := x.evalTuple(&b.tupleValue, env)
	if err != nil {
		return nil, err
	}
	l := &limit{values: v, inclusive: b.inclusive}
	for i, e := range v {
		if e != nil {
			continue
		}
		if x.multi {
			return nil, cql.Invalidf("Invalid null value in condition for column %s", x.columns[i].Name)
		}
		if x.between {
			return nil, cql.Invalidf("Invalid null value for column %s", x.columns[i].Name)
		}
		l.isNull = true
	}
	return l, nil
}

// appendInterval appends the slices for a range of rows. The clustering of each of these rows begins with the given prefix, and continues
// with values between the bounds "start" and "end". One slice is enough if all the given columns are stored in the same direction. If some
// are ascending and others descending, the rows are not adjacent in stored order, and several slices are needed.
func (r *Restrictions) appendInterval(dst []row.Slice, prefix [][]byte, columns []*schema.Column, start, end *limit) []row.Slice {
	if mixed(columns) {
		return r.appendMixed(dst, prefix, columns, start, end)
	}
	if columns[0].Desc {
		start, end = end, start
	}
	// Only a dense compound table can have rows with a null clustering value.
	if r.Table.Compact != schema.DenseCompound {
		if end != nil && end.isNull {
			return dst
		}
		if start != nil && start.isNull {
			start = nil
		}
	}
	return r.appendUnlessEmpty(dst, row.Slice{Start: edge(prefix, start), End: edge(prefix, end)})
}

// appendUnlessEmpty appends a slice unless it cannot contain any row.
func (r *Restrictions) appendUnlessEmpty(dst []row.Slice, s row.Slice) []row.Slice {
	if s.IsEmpty(r.Table) {
		return dst
	}
	return append(dst, s)
}

// mixed reports whether some columns are stored in ascending and others in descending order.
func mixed(columns []*schema.Column) bool {
	return slices.ContainsFunc(columns[1:], func(c *schema.Column) bool { return c.Desc != columns[0].Desc })
}

// edge returns a bound of a slice. The bound consists of the given prefix, followed by the values of l unless l is nil.
func edge(prefix [][]byte, l *limit) row.Bound {
	if l == nil {
		return row.Bound{Values: prefix, Inclusive: true}
	}
	return row.Bound{Values: append(slices.Clip(prefix), l.values...), Inclusive: l.inclusive}
}

// appendMixed appends the slices for a range of tuples whose columns are stored in different directions. It turns each of the two bounds
// into a set of slices, and intersects the two sets. A bound gives one slice for each column. That slice holds the rows that equal the
// bound in all earlier columns, and lie on the allowed side of the bound in this column.
func (r *Restrictions) appendMixed(dst []row.Slice, prefix [][]byte, columns []*schema.Column, start, end *limit) []row.Slice {
	all := []row.Slice{{Start: edge(prefix, nil), End: edge(prefix, nil)}}
	from, to := all, all
	if start != nil {
		from = pieces(prefix, columns, start, true)
	}
	if end != nil {
		to = pieces(prefix, columns, end, false)
	}
	first := len(dst)
	for _, a := range from {
		for _, b := range to {
			s := a
			if compareEdges(r.Table, b.Start, s.Start, true) > 0 {
				s.Start = b.Start
			}
			if compareEdges(r.Table, b.End, s.End, false) < 0 {
				s.End = b.End
			}
			dst = r.appendUnlessEmpty(dst, s)
		}
	}
	slices.SortFunc(dst[first:], func(a, b row.Slice) int { return compareEdges(r.Table, a.Start, b.Start, true) })
	return dst
}

// pieces returns the slices that contain all tuples on one side of the bound l. These are the greater tuples if the parameter "above" is
// true, and otherwise the lesser ones.
func pieces(prefix [][]byte, columns []*schema.Column, l *limit, above bool) []row.Slice {
	var list []row.Slice
	for p := range l.values {
		head := append(slices.Clip(prefix), l.values[:p]...)
		at := edge(head, &limit{values: l.values[p : p+1], inclusive: l.inclusive && p == len(l.values)-1})
		rest := edge(head, nil)
		if above != columns[p].Desc {
			list = append(list, row.Slice{Start: at, End: rest})
		} else {
			list = append(list, row.Slice{Start: rest, End: at})
		}
	}
	return list
}

// compareEdges compares two start bounds or two end bounds of slices, in stored order. The parameter "start" is true for start bounds.
func compareEdges(t *schema.Table, a, b row.Bound, start bool) int {
	if c := row.CompareClustering(t, a.Values, b.Values); c != 0 {
		return c
	}
	if len(a.Values) == len(b.Values) {
		switch {
		case a.Inclusive == b.Inclusive:
			return 0
		case a.Inclusive == start:
			return -1
		}
		return 1
	}
	// One bound is a prefix of the other. The shorter bound lies either before or after all rows that begin with its values. That depends
	// on whether it is a start or an end, and on whether it is inclusive.
	shorter, sign := a, 1
	if len(b.Values) < len(a.Values) {
		shorter, sign = b, -1
	}
	if len(shorter.Values) == 0 || shorter.Inclusive {
		if start {
			return -sign
		}
		return sign
	}
	if start {
		return sign
	}
	return -sign
}
