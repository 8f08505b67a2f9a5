package planner

import (
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/request"
)

// Explain says in a few words how the statement finds its rows.
func (p *SelectPlan) Explain() string {
	w := p.Where
	steps := []string{"one partition"}
	switch {
	case w.KeyRange && p.Indexes() != nil:
		steps[0] = "index " + strings.Join(p.Indexes(), " and ")
	case w.KeyRange && w.token != nil:
		steps[0] = "token range scan"
	case w.KeyRange:
		steps[0] = "full scan"
	case w.KeyIN():
		steps[0] = "several partitions"
	}
	add := func(step string, used bool) {
		if used && !slices.Contains(steps, step) {
			steps = append(steps, step)
		}
	}
	add("clustering slices", len(w.slices) > 0)
	add("reversed", p.Reversed)
	add("union", w.joins && w.Index == nil)
	w.eachColumn(w.filters, func(c *schema.Column, x *schema.Index) { add("filter on "+c.Name, x == nil) })
	for _, n := range p.Nearest.lists() {
		add("nearest vectors", !n.ByWords)
		add("best texts", n.ByWords)
	}
	add("rank fusion", len(p.Nearest.lists()) > 1)
	add("aggregate", p.Group != nil)
	add("sort", p.Sort != nil || p.Nearest != nil)
	return strings.Join(steps, ", ")
}

// Filtered returns the columns whose restrictions are served by neither the partition key nor an index. A column may appear several times.
func (p *SelectPlan) Filtered() (columns []*schema.Column) {
	w := p.Where
	filters := slices.Clip(w.filters)
	for _, x := range w.slices { // in a scan, a slice is sought in every partition
		if w.KeyRange && !x.multi {
			filters = append(filters, x.asFilters()...)
		}
	}
	w.eachColumn(filters, func(c *schema.Column, x *schema.Index) {
		if x == nil {
			columns = append(columns, c)
		}
	})
	return columns
}

// indexOf returns the index that finds the rows for a filter, or nil.
func (r *Restrictions) indexOf(f *filterTerm) *schema.Index {
	switch {
	case r.Index != nil && !f.inOr && f.column == r.Index.Column && f.op == r.indexTerm.op:
		return r.Index
	case r.Index != nil:
		return nil
	case f.like != nil:
		return f.like[0]
	case f.analyzed != nil:
		return f.analyzed
	case f.inOr:
		return (&request.Filter{Column: f.column, Op: f.op}).BranchIndex(r.Table)
	}
	return (&request.Filter{Column: f.column, Op: f.op}).IndexOf(r.Table)
}

// Indexes returns the names of the indexes that serve the statement.
func (p *SelectPlan) Indexes() (names []string) {
	add := func(_ *schema.Column, x *schema.Index) {
		if x != nil && !slices.Contains(names, x.Name) {
			names = append(names, x.Name)
		}
	}
	for _, n := range p.Nearest.lists() {
		add(nil, n.Index)
	}
	add(nil, p.Where.Index)
	p.Where.eachColumn(p.Where.filters, add)
	return names
}

// This method returns the plan of an EXPLAIN statement. The parameter "of" is the plan of the explained SELECT. EXPLAIN requires the same
// permissions as that SELECT.
func (s *scope) explaining(of *Plan, analyze bool) *Plan {
	p, body := *of, *of.Body.(*SelectPlan)
	body.Explained, body.Analyze = of, analyze
	p.Body, p.Result = &body, []Spec{s.named("name", types.TText), s.named("value", types.TText)}
	return &p
}

// explainChange turns the plan of a schema change into that of its EXPLAIN, which requires the same permissions.
func explainChange(p *Plan, err error) (*Plan, error) {
	if err != nil {
		return nil, err
	}
	change, ok := p.Body.(*SchemaPlan)
	if !ok {
		return nil, cql.Invalidf("EXPLAIN takes a SELECT or a change of the schema")
	}
	nothing := func(*schema.Snapshot, *schema.Env) (schema.Result, error) { return schema.Result{NoOp: true}, nil }
	p.Body = &SchemaPlan{Change: nothing, Explained: change}
	for _, name := range []string{"statement", "effect", "reason"} {
		p.Result = append(p.Result, Spec{Keyspace: schema.StatementsTable.Keyspace, Table: schema.StatementsTable.Name, Name: name, Type: types.TText})
	}
	return p, nil
}
