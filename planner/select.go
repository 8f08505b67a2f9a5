package planner

import (
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
)

// SelectPlan is the body of a SELECT. It is immutable.
// Source: org.apache.cassandra.cql3.statements.SelectStatement.
type SelectPlan struct {
	Where *Restrictions
	// Fetch lists the data to read from each row. Columns holds the ids of the regular and static columns in that list. Columns is nil if
	// all columns of the table are read.
	Fetch   []Fetch
	Columns []schema.ColumnID
	// Direct maps each result cell to its index in Fetch. If Direct is nil, the selectors in the field Items compute the cells.
	Direct []int
	Items  []Selector
	// Visible is the number of cells in each row that the client gets. Any further cells are only for sorting.
	Visible int
	// Aggregates lists the aggregate functions that the selectors in the field Items use. A selector refers to an aggregate by its index
	// in this list.
	Aggregates []*Aggregate
	checked    []*callSelector // calls whose constant arguments are validated even if there are no rows
	// Group is set if rows are grouped. That is the case with GROUP BY. It is also the case for an aggregate without GROUP BY, where all
	// rows form one group.
	Group *Grouping

	// Stored is FetchStored or FetchStoredOrDeleted if the statement fetches that, and otherwise 0.
	Stored What

	Distinct bool
	// Reversed says that partitions are read in reverse.
	Reversed bool
	// Nearest is set for a ranked search, which selects and orders the rows by vectors or words. It is usually nil.
	Nearest *Nearest
	// Sort orders rows from several partitions. It is nil if they are already read in the requested order.
	Sort []SortKey
	// JSON is true for SELECT JSON, which returns each row as one text. The field Named then describes the columns within that text.
	JSON  bool
	Named []Spec

	Limit, PerPartitionLimit Term
	// StaticRow says that a partition without rows returns one row with its static columns.
	StaticRow   bool
	BypassCache bool
	// Explained is set only for EXPLAIN, and holds the plan of the SELECT that is explained. Analyze is true for EXPLAIN ANALYZE, which
	// really runs that SELECT.
	Explained *Plan
	Analyze   bool

	allowFiltering, intersects bool // for guardrails
	// leavesCells is true if some multi-cell column of the table is not read in full. AppendSpans then returns the ranges of cells that
	// the statement needs.
	leavesCells bool
}

func (*SelectPlan) planBody() {}

// prepareSelect plans a SELECT. Its steps are in the order in which Cassandra detects errors. Source:
// SelectStatement.RawStatement.prepare.
func (s *scope) prepareSelect(st *ast.Select) (*Plan, error) {
	t, err := s.tableOf(st.Table)
	if err != nil {
		return nil, err
	}
	s.table = t
	if p := s.planWithLists(st); p != nil {
		return p, nil
	}
	return s.planSelect(st)
}

// planSelect plans a SELECT from the scope's table.
func (s *scope) planSelect(st *ast.Select) (*Plan, error) {
	t := s.table
	s.ranking, s.ranksWords = nil, ranksWords(st.OrderBy)
	s.beginMasks()
	hints, err := s.indexHints(st)
	if err != nil {
		return nil, err
	}
	items := &selectables{s: s, items: st.Items}
	statics, err := items.onlyStatics()
	if err != nil {
		return nil, err
	}
	orders, near, err := s.orderings(st.OrderBy)
	if err != nil {
		return nil, err
	}
	s.ranking = near
	p := &SelectPlan{JSON: st.JSON, Distinct: st.Distinct, Nearest: near, BypassCache: st.BypassCache}
	options := whereOptions{onlyStatics: statics, allowFiltering: st.AllowFiltering, near: near, table: hints.allowed(t)}
	if p.Where, err = s.where(whereSelect, st.Where, options); err != nil {
		return nil, err
	}
	for _, n := range near.lists() {
		if err := n.checkIndex(t); err != nil {
			return nil, err
		}
	}
	result, err := s.selection(p, items, orders)
	if err != nil {
		return nil, err
	}
	if near != nil {
		if err := s.grouping(p, st); err != nil {
			return nil, err
		}
		if err := near.check(p, st, s.env.Dialect); err != nil {
			return nil, err
		}
	} else if err := s.checkSelect(p, st, orders); err != nil {
		return nil, err
	}
	if err := p.planStored(); err != nil {
		return nil, err
	}
	if err := s.applyHints(p, hints, st.Where, options); err != nil {
		return nil, err
	}
	if p.PerPartitionLimit, err = s.limit(st.PerPartitionLimit, "[per_partition_limit]"); err != nil {
		return nil, err
	}
	if p.Limit, err = s.limit(st.Limit, "[limit]"); err != nil {
		return nil, err
	}
	if err := s.useTimeout(st.Timeout); err != nil {
		return nil, err
	}
	s.masks.noteTested(func(c *schema.Column) bool { return p.Where.restricts(c) || near.ranks(c) })
	p.StaticRow = !p.Where.HasClustering() && !p.Where.HasRegular() && near == nil
	p.allowFiltering = st.AllowFiltering
	p.intersects = !t.Virtual && p.Where.intersects() && schema.ReplicationFactor(s.snap.Keyspaces.At(t.Keyspace).Replication) > 1
	if st.JSON {
		p.Named = result
		result = []Spec{s.named("[json]", types.TText)}
	}
	return &Plan{Kind: KindSelect, Body: p, Table: t, Result: result}, nil
}

// checkSelect validates a SELECT that is not a vector search, and determines its grouping and order.
func (s *scope) checkSelect(p *SelectPlan, st *ast.Select, orders []ordering) error {
	t := s.table
	if st.Distinct {
		if st.PerPartitionLimit != nil {
			return cql.Invalidf("PER PARTITION LIMIT is not allowed with SELECT DISTINCT queries")
		}
		if err := p.checkDistinct(t); err != nil {
			return err
		}
	}
	if err := s.grouping(p, st); err != nil {
		return err
	}
	if p.Group != nil && p.Group.Everything && st.PerPartitionLimit != nil {
		return cql.Invalidf("PER PARTITION LIMIT is not allowed with aggregate queries.")
	}
	if err := p.order(orders); err != nil {
		return err
	}
	if !st.AllowFiltering && (p.Where.KeyRange || p.Where.usesIndex) && mustAllow(t) && p.Where.needsFiltering() {
		return needsFiltering()
	}
	return nil
}

// limit prepares LIMIT or PER PARTITION LIMIT, or returns nil if there is none.
func (s *scope) limit(e ast.Expr, name string) (Term, error) {
	if e == nil {
		return nil, nil
	}
	return s.term(e, s.named(name, types.TInt))
}

// checkDistinct rejects a DISTINCT that would have to read rows within partitions, or to sort. Source:
// SelectStatement.validateDistinctSelection.
func (p *SelectPlan) checkDistinct(t *schema.Table) error {
	ofRows := func(c *schema.Column) bool { return c.Kind == schema.Clustering || c.Kind == schema.Regular }
	if p.Where.HasClustering() || p.Where.HasRegular() || p.Where.orTests(ofRows) {
		return cql.Invalidf("SELECT DISTINCT with WHERE clause only supports restriction by partition key and/or static columns.")
	}
	asked := make(map[*schema.Column]bool)
	for i := range p.Fetch {
		c := p.Fetch[i].Column
		if c.Kind != schema.PartitionKey && c.Kind != schema.Static {
			return cql.Invalidf("SELECT DISTINCT queries must only request partition key columns and/or static columns (not %s)",
				c.Name)
		}
		asked[c] = true
	}
	if !p.Where.KeyRange {
		return nil
	}
	for _, c := range t.PartitionKey {
		if !asked[c] {
			return cql.Invalidf("SELECT DISTINCT queries must request all the partition key columns (missing %s)", c.Name)
		}
	}
	return nil
}

// Check validates constant arguments of functions, even if there are no rows.
func (p *SelectPlan) Check(env *Env) error {
	for _, x := range p.checked {
		if err := x.check(env); err != nil {
			return err
		}
	}
	return nil
}

// Warnings returns the warnings about aggregating over several partitions.
func (p *SelectPlan) Warnings() []string {
	switch {
	case p.Group == nil:
		return nil
	case !p.Where.HasPartitionKey():
		return []string{"Aggregation query used without partition key"}
	case p.Where.KeyIN():
		return []string{"Aggregation query used on multiple partition keys (IN restriction)"}
	}
	return nil
}
