package planner

import (
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
)

// BatchPlan is the body of a BATCH statement.
type BatchPlan struct {
	Kind cql.BatchKind
	// Timestamp is the USING TIMESTAMP of the whole batch, in microseconds, or nil.
	Timestamp  Term
	Statements []*ModificationPlan
	// Slots is nil unless the batch's statements were planned separately. In that case each statement numbers its literals from 0.
	// Slots[i] then says how many literals of the whole batch come before statement i.
	Slots []int
}

func (*BatchPlan) planBody() {}

// prepareBatch plans BEGIN BATCH ... APPLY BATCH. Source: BatchStatement.Parsed.
func (s *scope) prepareBatch(st *ast.Batch) (*Plan, error) {
	b := &BatchPlan{Kind: st.Kind}
	attribute := func(e ast.Expr, name string, t *types.Type) (Term, error) {
		if e == nil {
			return nil, nil
		}
		return s.term(e, Spec{Keyspace: "[batch]", Table: "[batch]", Name: name, Type: t})
	}
	p := &Plan{Kind: KindBatch, Body: b}
	for i, sub := range st.Statements {
		m, err := s.modification(sub)
		if err != nil {
			return nil, err
		}
		if s.timeout != nil {
			return nil, errTimeoutInBatch
		}
		b.Statements = append(b.Statements, m)
		p.noteTable(i, m.Table)
	}
	var err error
	if b.Timestamp, err = attribute(st.Using.Timestamp, "[timestamp]", types.TBigint); err != nil {
		return nil, err
	}
	ttl, err := attribute(st.Using.TTL, "[ttl]", types.TInt)
	if err != nil {
		return nil, err
	}
	if err := s.useTimeout(st.Using.Timeout); err != nil {
		return nil, err
	}
	if ttl != nil {
		return nil, cql.Invalidf("Global TTL on the BATCH statement is not supported.")
	}
	if err := CheckBatch(b.Kind, b.Statements, b.Timestamp != nil); err != nil {
		return nil, err
	}
	for _, m := range b.Statements {
		if err := m.validate(); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// JoinBatch assembles the plan of a batch from plans that were made separately. The parameter "empty" is the plan of the same batch
// without any statements. The parameter "statements" holds the plan of each statement, and "slots" becomes BatchPlan.Slots. JoinBatch
// returns nil if the batch is invalid, or if the batch uses bind markers or user functions. It also returns nil if a statement has USING
// TIMEOUT or involves masked columns.
func JoinBatch(empty *Plan, statements []*Plan, slots []int) *Plan {
	head, ok := empty.Body.(*BatchPlan)
	if !ok || len(empty.Markers) > 0 {
		return nil
	}
	p, b := *empty, *head
	p.Body, p.Needs, b.Slots = &b, nil, slots
	for i, st := range statements {
		m, ok := st.Body.(*ModificationPlan)
		if !ok || len(st.Markers) > 0 || st.Timeout != nil || st.Masks != nil || st.CallsUsers {
			return nil
		}
		b.Statements, p.Needs, p.ShapeSafe = append(b.Statements, m), m.needs(p.Needs), p.ShapeSafe && st.ShapeSafe
		p.noteTable(i, m.Table)
	}
	if empty.CallsUsers || CheckBatch(b.Kind, b.Statements, b.Timestamp != nil) != nil {
		return nil
	}
	return &p
}

// noteTable updates p.Table for the i-th statement of a batch, whose table is t. p.Table ends up nil unless all statements have the same
// table.
func (p *Plan) noteTable(i int, t *schema.Table) {
	if i > 0 && p.Table != t {
		t = nil
	}
	p.Table = t
}

// CheckBatch returns an error if the given statements cannot be combined in a batch. The parameter "timestamp" is true if the batch has a
// USING TIMESTAMP of its own. Source: BatchStatement.validate.
func CheckBatch(kind cql.BatchKind, list []*ModificationPlan, timestamp bool) error {
	var conditional, counter, other, virtual, real, own bool
	for _, m := range list {
		conditional = conditional || m.If.Any()
		counter = counter || m.Table.Counter
		other = other || !m.Table.Counter
		virtual = virtual || m.Table.Virtual
		real = real || !m.Table.Virtual
		own = own || m.Timestamp != nil
	}
	if timestamp {
		switch {
		case conditional:
			return cql.Invalidf("Cannot provide custom timestamp for conditional BATCH")
		case kind == cql.CounterBatch:
			return cql.Invalidf("Cannot provide custom timestamp for counter BATCH")
		case own:
			return cql.Invalidf("Timestamp must be set either on BATCH or individual statements")
		case counter:
			return cql.Invalidf("Cannot provide custom timestamp for a BATCH containing counters")
		}
	}
	switch {
	case kind == cql.CounterBatch && other:
		return cql.Invalidf("Cannot include non-counter statement in a counter batch")
	case counter && other:
		return cql.Invalidf("Counter and non-counter mutations cannot exist in the same batch")
	case kind == cql.LoggedBatch && counter:
		return cql.Invalidf("Cannot include a counter statement in a logged batch")
	case kind == cql.LoggedBatch && virtual:
		return cql.Invalidf("Cannot include a virtual table statement in a logged batch")
	case virtual && real:
		return cql.Invalidf("Mutations for virtual and regular tables cannot exist in the same batch")
	case conditional && virtual:
		return cql.Invalidf("Conditional BATCH statements cannot include mutations for virtual tables")
	}
	if conditional {
		if slices.ContainsFunc(list[1:], func(m *ModificationPlan) bool { return m.Table.ID != list[0].Table.ID }) {
			return cql.Invalidf("Batch with conditions cannot span multiple tables")
		}
	}
	return nil
}
