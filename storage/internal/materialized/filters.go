package materialized

import (
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
)

// filtersOf returns the conditions of a view's WHERE clause.
func filtersOf(base *schema.Table, view *schema.View) (out []request.Filter) {
	for _, term := range view.Where {
		for _, f := range term.Filters {
			if term.ComparesTuples() {
				out = append(out, tupleFilter(base, term.Columns, request.Op(f.Op), f.Values))
			} else {
				out = append(out, request.Filter{Column: base.ByID[f.Column], Op: request.Op(f.Op), Value: f.Value, Values: f.Values})
			}
		}
	}
	return out
}

// tupleFilter turns the comparison of a tuple into comparisons of single columns. For example, (a, b) >= (1, 2) becomes
// a > 1 OR a = 1 AND b >= 2.
func tupleFilter(base *schema.Table, columns []schema.ColumnID, op request.Op, values [][]byte) request.Filter {
	equal := func(tuple [][]byte) (branch []request.Filter) {
		for i, value := range tuple {
			branch = append(branch, request.Filter{Column: base.ByID[columns[i]], Op: request.OpEQ, Value: value})
		}
		return branch
	}
	out := request.Filter{Op: request.OpOr}
	for tuple := range slices.Chunk(values, len(columns)) {
		if op == request.OpIN || op == request.OpLE || op == request.OpGE {
			out.Either = append(out.Either, equal(tuple))
		}
		for i := 0; i < len(tuple) && op != request.OpIN; i++ {
			branch := equal(tuple[:i+1])
			if branch[i].Op = request.OpGT; op == request.OpLT || op == request.OpLE {
				branch[i].Op = request.OpLT
			}
			out.Either = append(out.Either, branch)
		}
	}
	return out
}
