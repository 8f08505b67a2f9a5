package planner

import (
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser/ast"
)

// Grouping says how rows are grouped. Source: org.apache.cassandra.db.aggregation.AggregationSpecification.
type Grouping struct {
	// Everything is true if all rows form a single group. That group exists even if there are no rows.
	Everything bool
	// Clustering is the number of clustering columns that rows of a group have in common, in addition to the partition
	// key.
	Clustering int
	// By is the function call at the end of the GROUP BY clause, or nil if there is none. Rows are grouped by the function's result in
	// place of the last grouped clustering column. ByFetch is the index of that column in SelectPlan.Fetch.
	By      Selector
	ByFetch int
}

// grouping prepares GROUP BY. It also detects a SELECT that has aggregates but no GROUP BY. Source:
// SelectStatement.RawStatement.getAggregationSpecFactory.
func (s *scope) grouping(p *SelectPlan, st *ast.Select) error {
	if len(st.GroupBy) == 0 {
		if len(p.Aggregates) > 0 {
			p.Group = &Grouping{Everything: true}
		}
		return nil
	}
	t := s.table
	keys := append(append([]*schema.Column{}, t.PartitionKey...), t.Clustering...)
	g := &Grouping{}
	var call *callSelectable
	next := 0
	for _, e := range st.GroupBy {
		x, err := s.selectable(e)
		if err != nil {
			return err
		}
		c, err := s.groupColumn(p, g, x)
		if err != nil {
			return err
		}
		call, _ = x.(*callSelectable)
		for {
			if next == len(keys) {
				return errGroupOrder
			}
			k := keys[next]
			next++
			if k.Kind == schema.Clustering {
				g.Clustering++
			}
			if k == c {
				break
			}
			if !p.Where.fixed(k) {
				return errGroupOrder
			}
		}
	}
	if next < len(t.PartitionKey) {
		return cql.Invalidf("Group by is not supported on only a part of the partition key")
	}
	if g.Clustering > 0 && p.Distinct {
		return cql.Invalidf("Grouping on clustering columns is not allowed for SELECT DISTINCT queries")
	}
	if call != nil && !call.isMonotonic() {
		return cql.Invalidf("Only monotonic functions are supported in the GROUP BY clause. Got: %s ", call.fn)
	}
	p.Group = g
	return nil
}

// isMonotonic reports whether the result of the call never decreases if its column increases. A function only promises that for its
// first argument.
func (x *callSelectable) isMonotonic() bool {
	if !x.fn.Monotonic {
		return false
	}
	constant := true
	columnsOf(func(*schema.Column) { constant = false }, x.args[1:])
	return constant
}

var errGroupOrder = cql.Invalidf("Group by currently only support groups of columns following their declared order in the PRIMARY KEY")

// groupColumn returns the column of an entry in GROUP BY.
func (s *scope) groupColumn(p *SelectPlan, g *Grouping, x selectable) (*schema.Column, error) {
	switch x := x.(type) {
	case *columnSelectable:
		c := x.column
		if !c.IsPrimaryKey() {
			return nil, cql.Invalidf("Group by is currently only supported on the columns of the PRIMARY KEY, got %s", c.Name)
		}
		if g.By != nil {
			return nil, cql.Invalidf("Functions are only supported on the last element of the GROUP BY clause")
		}
		return c, nil
	case *callSelectable:
		return s.groupCall(p, g, x)
	}
	return nil, cql.Invalidf("Group by is currently only supported on the columns of the PRIMARY KEY, got %s", x.name())
}

// groupCall prepares a function as the last entry in GROUP BY.
func (s *scope) groupCall(p *SelectPlan, g *Grouping, x *callSelectable) (*schema.Column, error) {
	if x.fn.IsAggregate() {
		return nil, cql.Invalidf("Aggregate functions are not supported within the GROUP BY clause, got: %s", x.fn.PlainName())
	}
	b := &selectionBuilder{s: s, fetch: p.Fetch, grouping: true}
	by, err := x.build(b, nil)
	if err != nil {
		return nil, err
	}
	columns := sliceutil.Append(nil, b.used, func(i int) *schema.Column { return b.fetch[i].Column })
	switch {
	case len(columns) == 0:
		return nil, cql.Invalidf("GROUP BY functions must have one clustering column name as parameter")
	case len(columns) > 1:
		names := sliceutil.Map(columns, func(c *schema.Column) string { return types.QuoteIdent(c.Name) })
		return nil, cql.Invalidf("GROUP BY functions accept only one clustering column as parameter, got: %s",
			strings.Join(names, ","))
	case columns[0].Kind != schema.Clustering:
		return nil, cql.Invalidf("Group by functions are only supported on clustering columns, got %s", columns[0].Name)
	}
	// The groups and the errors of the function depend on the clear value.
	s.masks.noteTested(func(c *schema.Column) bool { return c == columns[0] })
	p.Fetch = b.fetch
	g.By, g.ByFetch = by, b.used[0]
	return columns[0], nil
}
