package request

import (
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// String returns the operator as CQL spells it.
func (o Op) String() string { return operators[o] }

// Prefix returns the relations that select all rows whose clustering begins with the given values.
func Prefix(t *schema.Table, values [][]byte) (out []Filter) {
	for i, v := range values {
		if v != nil { // a row of a compact table may end with nulls
			out = append(out, Filter{Column: t.Clustering[i], Op: OpEQ, Value: v})
		}
	}
	return out
}

// Relations returns WHERE clauses that together select the rows between two positions of a partition, in stored order. Each clause has an
// inequality on only one column. A single relation on a tuple would not do, because it does not follow the stored order if some columns
// are descending.
func Relations(t *schema.Table, start, end row.Cut) (out [][]Filter) {
	bound := func(list []Filter, c row.Cut, i int, start bool) []Filter {
		if i >= len(c.Values) {
			return list
		}
		ops := [2]Op{OpLT, OpLE}
		if start != t.Clustering[i].Desc {
			ops = [2]Op{OpGT, OpGE}
		}
		f := Filter{Column: t.Clustering[i], Op: ops[0], Value: c.Values[i]}
		if i == len(c.Values)-1 && c.After != start {
			f.Op = ops[1]
		}
		return append(list, f)
	}
	same := 0
	for same < min(len(start.Values), len(end.Values)) && t.Clustering[same].Compare(start.Values[same], end.Values[same]) == 0 {
		same++
	}
	for i := len(start.Values) - 1; i > same; i-- {
		out = append(out, bound(Prefix(t, start.Values[:i]), start, i, true))
	}
	out = append(out, bound(bound(Prefix(t, start.Values[:same]), start, same, true), end, same, false))
	for i := same + 1; i < len(end.Values); i++ {
		out = append(out, bound(Prefix(t, end.Values[:i]), end, i, false))
	}
	return out
}

// RelationsToDelete returns WHERE clauses for deleting the rows between two cuts. Unlike Relations it never returns an empty clause, which
// would delete the static row too.
func RelationsToDelete(t *schema.Table, start, end row.Cut) [][]Filter {
	if len(start.Values)+len(end.Values) > 0 {
		return Relations(t, start, end)
	}
	middle := row.Cut{Values: [][]byte{{}}}
	return append(Relations(t, start, middle), Relations(t, middle, end)...)
}
