package planner

import (
	"errors"
	"math"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/schema"
)

// Guard checks the guardrails that depend only on the text of a statement. It must be called for every request, and not just once for each
// plan, because different clients share a plan.
func (p *Plan) Guard(g *guardrail.Guard) error {
	if g == nil {
		return nil
	}
	switch body := p.Body.(type) {
	case *SelectPlan:
		if body.Group != nil && !body.Group.Everything {
			if err := g.Use(guardrail.GroupBy); err != nil {
				return err
			}
		}
		if body.allowFiltering && !schema.IsSystem(p.Table.Keyspace) {
			return g.Use(guardrail.AllowFiltering)
		}
	case *ModificationPlan:
		if body.Timestamp != nil {
			return g.Use(guardrail.UserTimestamps)
		}
	case *BatchPlan:
		if slices.ContainsFunc(body.Statements, func(m *ModificationPlan) bool { return m.Timestamp != nil }) {
			return g.Use(guardrail.UserTimestamps)
		}
	case *TransactionPlan:
		if body.Select != nil {
			return body.Select.Guard(g)
		}
	case *TruncatePlan:
		if body.Table != nil {
			return g.Use(guardrail.DropTable)
		}
	}
	return nil
}

// GuardAdvice rewords the error that recommends ALLOW FILTERING, if a guardrail forbids that clause for this client. It returns any other
// error unchanged.
func GuardAdvice(g *guardrail.Guard, err error) error {
	if g == nil || !errors.Is(err, errFiltering) || !g.Forbids(guardrail.AllowFiltering) {
		return err
	}
	return cql.Invalidf("Cannot execute this query as it might involve data filtering and thus may have unpredictable performance. " +
		"Executing this query despite the performance unpredictability with ALLOW FILTERING has been disabled by the " +
		"allow_filtering_enabled property in cassandra.yaml")
}

// GuardRead checks the guardrails on how a SELECT finds its rows.
func (p *SelectPlan) GuardRead(g *guardrail.Guard, cl cql.Consistency) error {
	if g == nil {
		return nil
	}
	if p.intersects && cl != cql.One && cl != cql.LocalOne {
		if err := g.Use(guardrail.IntersectFiltering); err != nil {
			return err
		}
	}
	if w := p.Where; w.KeyRange && !w.Scans() {
		return g.Use(guardrail.IndexScan)
	}
	return nil
}

// This method reports whether rows are filtered on several columns whose values may differ between replicas. Source:
// RowFilter.isMutableIntersection.
func (r *Restrictions) intersects() bool {
	static := slices.ContainsFunc(r.other, func(x *restriction) bool { return x.columns[0].Kind == schema.Static })
	return (len(r.other) > 1 || static && len(r.filters) > 1) && r.needsFiltering()
}

// guardProduct applies the guardrail that limits the cartesian product of the key values in a statement. It runs before the product is
// built. Like Cassandra, it checks the limit after each column, and counts duplicates too.
func guardProduct(list []*restriction, what string, env *Env) error {
	product := int64(1)
	for _, x := range list {
		n := len(x.values)
		if x.marker != nil {
			values, err := x.markerValues(env)
			if err != nil {
				return err
			}
			n = len(values)
		}
		product = min(product*int64(n), math.MaxInt32)
		if err := env.Guard.Limit(guardrail.CartesianProduct, product, what); err != nil {
			return err
		}
	}
	return nil
}
