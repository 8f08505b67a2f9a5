package planner

import (
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/parser/ast"
)

// ordering is a column in ORDER BY.
type ordering struct {
	column *schema.Column
	desc   bool
}

// SortKey is a cell by which result rows are sorted. Rows are sorted in the column's stored order, or in the opposite order if Reversed is
// set. In the stored order, null comes first.
type SortKey struct {
	Cell     int
	Column   *schema.Column
	Reversed bool
}

// orderings prepares the ORDER BY clause. It returns either the columns to sort by or a ranked search. If a column occurs
// twice, its last direction counts. Source: org.apache.cassandra.cql3.Ordering.Raw, StatementRestrictions.addOrderingRestrictions.
func (s *scope) orderings(orders []ast.Order) (list []ordering, near *Nearest, err error) {
	searches := 0
next:
	for i := range orders {
		o := &orders[i]
		if o.ANN != nil || o.BM25 != nil || o.Fused != nil {
			if near, err = s.nearest(o); err != nil {
				return nil, nil, err
			}
			searches++
			continue
		}
		c, err := s.column(o.Column)
		if err != nil {
			return nil, nil, err
		}
		for j := range list {
			if list[j].column == c {
				list[j].desc = o.Desc
				continue next
			}
		}
		list = append(list, ordering{c, o.Desc})
	}
	switch {
	case len(orders) > 1 && ranksWords(orders):
		return nil, nil, cql.Invalidf("BM25 ordering does not support any other ordering. Use RRF to combine rankings")
	case searches > 1:
		return nil, nil, cql.Invalidf("Cannot specify more than one ANN ordering")
	case searches == 1 && len(orders) > 1:
		return nil, nil, cql.Invalidf("ANN ordering does not support any other ordering")
	case searches == 1 && orders[0].Desc:
		return nil, nil, cql.Invalidf("Descending ANN ordering is not supported")
	}
	return list, near, nil
}

// order checks ORDER BY against the restrictions, and determines how to produce the order. Source:
// SelectStatement.verifyOrderingIsAllowed, isReversed, getOrderingComparator.
func (p *SelectPlan) order(orders []ordering) error {
	if len(orders) == 0 {
		return nil
	}
	w := p.Where
	if w.usesIndex {
		return cql.Invalidf("ORDER BY with 2ndary indexes is not supported, except for ANN queries.")
	}
	if w.KeyRange {
		return cql.Invalidf("ORDER BY is only supported when the partition key is restricted by an EQ or an IN.")
	}
	next := 0
	for _, o := range orders {
		if o.column.Kind != schema.Clustering {
			return cql.Invalidf("Order by is currently only supported on the clustered columns of the PRIMARY KEY, got %s",
				o.column.Name)
		}
		for ; next != o.column.Position; next++ {
			if next >= len(w.clustering) || !w.fixed(w.Table.Clustering[next]) {
				return cql.Invalidf("Order by currently only supports the ordering of columns following their declared order in the PRIMARY KEY")
			}
		}
		next++
	}
	p.Reversed = orders[0].desc != orders[0].column.Desc
	if slices.ContainsFunc(orders[1:], func(o ordering) bool { return p.Reversed != (o.desc != o.column.Desc) }) {
		return cql.Invalidf("Unsupported order by relation")
	}
	for i := range p.Sort {
		p.Sort[i].Reversed = p.Reversed
	}
	return nil
}
