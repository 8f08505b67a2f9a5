package exec

import (
	"bytes"
	"context"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Mirror applies one write both to this cluster and to the origin, which is the cluster that a live migration copies from.
type Mirror interface {
	// OriginDecides reports whether the rows in this cluster may still be incomplete. If so, no write may depend on these rows. The
	// origin, which is the cluster being migrated from, then tests all conditions.
	OriginDecides() bool
	// Write sends w to the origin (the cluster being migrated from), and calls the callback "here" to apply w in this cluster. The cluster
	// that currently answers the clients gets the write first. For a conditional write, the callback also fills in w.Statements.
	Write(ctx context.Context, w *Mirrored, here func() error) error
	// EarliestBallot returns a lower bound for the timestamp of the next conditional write in the cluster being migrated from. It returns
	// 0 if no bound is known. It waits a few milliseconds, so that the bound is later than the timestamps of the writes that have ended.
	EarliestBallot(ctx context.Context) int64
	// Decide runs a conditional write at the origin (the cluster being migrated from) and returns the origin's result. If the origin has
	// applied the write, Decide calls the callback "here" to apply the write in this cluster too. The callback may be nil.
	Decide(ctx context.Context, w *Mirrored, here func() error) (columns []string, rows [][][]byte, err error)
}

// Mirrored is a write that a live migration applies to both clusters. All its values are already computed, so that now() and uuid() give
// the same result in both.
type Mirrored struct {
	Statements    []Statement
	Kind          cql.WriteType
	Level, Serial cql.Consistency
	// Now is the time at which the write's TTLs start, in Unix seconds.
	Now int64
	// Table and Key identify the partition of a conditional write.
	Table *schema.Table
	Key   []byte
	// Batch is true if a conditional write is a batch. This matters because a batch returns different result columns than a single
	// statement.
	Batch bool
	// Earlier lists the statements that this conditional write has proposed in its earlier Paxos rounds.
	Earlier []Statement
}

// Statement is an INSERT, UPDATE or DELETE of one row, one range of rows, a static row or a partition. It owns its values.
type Statement struct {
	Table *schema.Table
	Verb  planner.Verb
	Key   []byte
	// Clustering is set if the statement changes one row, and Range is set if it deletes a range of rows. Both are nil if the partition
	// key alone identifies what the statement changes.
	Clustering  [][]byte
	Range       *row.Slice
	Timestamp   int64
	TTL         int32
	Assignments []Assignment
	// Exists, NotExists and Tests make up the IF clause.
	Exists, NotExists bool
	Tests             []Test
}

// Assignment is a planner.Operation with its values.
type Assignment struct {
	Kind       planner.OpKind
	Column     *schema.Column
	Field      int
	Key, Value planner.Value
}

// Test is a condition of an IF clause with its evaluated values. Operands has one element, except for IN, which can have any number.
type Test struct {
	*planner.Condition
	Element  planner.Value
	Operands [][]byte
}

// fixed is a term that has been evaluated.
type fixed struct {
	planner.Term
	planner.Value
}

// Eval implements planner.Term.
func (f *fixed) Eval(*planner.Env) ([]byte, bool, error) { return f.Bytes, f.Unset, nil }

// fix evaluates a term and stores the value in v. It returns a term that always evaluates to this value, or nil if term is nil.
func (st *writeState) fix(term planner.Term, v *planner.Value) (planner.Term, error) {
	if term == nil {
		return nil, nil
	}
	b, unset, err := term.Eval(st.env)
	if err == nil {
		err = st.chargeValues(cellBytes, b)
	}
	if err != nil {
		return nil, err
	}
	*v = planner.Value{Bytes: bytes.Clone(b), Unset: unset}
	return &fixed{term, *v}, nil
}

// joinedFields wraps the literal of a user type, and evaluates it to a single value in which unset fields are null.
type joinedFields struct{ planner.Term }

// Eval implements planner.Term.
func (j joinedFields) Eval(env *planner.Env) (out []byte, unset bool, err error) {
	for _, f := range planner.Fields(j.Term) {
		v, _, err := f.Eval(env)
		if err != nil {
			return nil, false, err
		}
		out = types.AppendField(out, v)
	}
	return out, false, nil
}

// fixAll evaluates the given operations and adds them to s, the statement that a live migration sends to its origin cluster. It returns
// the operations to run in this cluster, which use the same evaluated values. As long as this cluster's rows may be incomplete, operations
// that depend on stored values run only at the origin.
func (st *writeState) fixAll(list []planner.Operation, s *Statement) (here []planner.Operation, err error) {
	for _, o := range list {
		a := Assignment{Kind: o.Kind, Column: o.Column, Field: o.Field}
		if o.Kind == planner.OpOverwrite && planner.Fields(o.Value) != nil {
			o.Value = joinedFields{o.Value}
		}
		if o.Key, err = st.fix(o.Key, &a.Key); err != nil {
			return nil, err
		}
		if o.Value, err = st.fix(o.Value, &a.Value); err != nil {
			return nil, err
		}
		if o.Kind == planner.OpCompute && !st.blind {
			// The origin cluster of the migration gets the computed result as a plain value. noteSum fills that value in later.
			a = Assignment{Kind: planner.OpSet, Column: o.Column, Value: planner.Value{Unset: true}}
		} else if o.Subtracts {
			a.Kind = planner.OpDecrement
		}
		if s.Assignments = append(s.Assignments, a); !st.blind || !o.NeedsRead() {
			here = append(here, o)
		} else if err := guardListRead(st.env.Guard, &o); err != nil {
			return nil, err
		}
	}
	return here, nil
}

// noteSum stores the result of a computation such as c = c + 1 in the last statement that was recorded for a live migration. The origin
// cluster then gets the result as a plain write.
func (st *writeState) noteSum(c *schema.Column, sum []byte) {
	list := st.statements[len(st.statements)-1].Assignments
	for i := range list {
		if list[i].Column == c {
			list[i].Value = planner.Value{Bytes: sum}
		}
	}
}

// record converts the change of one partition to statements for the origin cluster of a live migration, and adds them to st.statements. It
// returns a plan that makes the same change in this cluster, with the same values.
func (st *writeState) record(p *planner.ModificationPlan, key []byte, t *target) (_ *planner.ModificationPlan, err error) {
	s, here := Statement{Table: p.Table, Verb: p.Verb, Key: bytes.Clone(key), Timestamp: st.params.timestamp}, *p
	if st.params.ttl > 0 {
		s.TTL = int32(st.params.expiry() - st.params.now)
	}
	if here.Static, err = st.fixAll(p.Static, &s); err != nil {
		return nil, err
	}
	if here.Regular, err = st.fixAll(p.Regular, &s); err != nil {
		return nil, err
	}
	if here.Rows() && !p.Rows() {
		// All operations of this DELETE depend on stored values, so they run only at the migration's origin cluster. That leaves a DELETE
		// without operations here, which would delete the whole row. So turn it into an UPDATE, which does nothing.
		here.Verb = planner.Update
	}
	if st.blind {
		if err := st.recordConditions(&p.If, &s); err != nil {
			return nil, err
		}
	}
	size := partitionBytes + len(key)
	for _, a := range s.Assignments {
		size += cellBytes + len(a.Key.Bytes) + len(a.Value.Bytes)
	}
	// Charge the memory for the requests to the origin, one for each row or range.
	if err := st.built.Take(ram.Times(size, max(len(t.clusterings)+len(t.slices), 1))); err != nil {
		return nil, err
	}
	if t.all || len(t.clusterings)+len(t.slices) == 0 {
		st.statements = append(st.statements, s)
		return &here, nil
	}
	for _, c := range t.clusterings {
		s.Clustering = row.CloneValues(c)
		st.statements = append(st.statements, s)
	}
	for _, r := range t.slices {
		r.Start.Values, r.End.Values = row.CloneValues(r.Start.Values), row.CloneValues(r.End.Values)
		s.Clustering, s.Range = nil, &r
		st.statements = append(st.statements, s)
	}
	return &here, nil
}

func (st *writeState) recordConditions(c *planner.Conditions, s *Statement) error {
	s.Exists, s.NotExists = c.Exists, c.NotExists
	for i := range c.Columns {
		x := Test{Condition: &c.Columns[i]}
		if _, err := st.fix(x.Key, &x.Element); err != nil {
			return err
		}
		operands, err := (&boundCondition{x.Condition, st.env}).values()
		if err != nil {
			return err
		}
		x.Operands = row.CloneValues(operands)
		s.Tests = append(s.Tests, x)
	}
	return nil
}

// mirrorTo makes st record its changes as statements for the origin of a migration. If m is nil, st records nothing.
func (st *writeState) mirrorTo(m Mirror) {
	st.mirrored, st.blind = m != nil, m != nil && m.OriginDecides()
}

// write applies the mutations ms. During a live migration it also sends the statements that st has recorded to the origin.
func (m *Modifier) write(ctx context.Context, st *writeState, ms []request.Mutation, kind cql.WriteType, o *Options) (err error) {
	if o.Sampler != nil && len(ms) == 1 {
		o.Sampler.SampleKey(ms[0].Key)
	}
	level := o.Consistency
	o.Effect.Begin(kind, level)
	switch {
	case o.Mirror != nil:
		w := &Mirrored{Statements: st.statements, Kind: kind, Level: level, Now: st.env.Now}
		err = o.Mirror.Write(ctx, w, func() error { return m.w.Write(ctx, ms, kind, w.Level) })
	case o.Unsynced != nil && m.unsynced != nil:
		err = m.unsynced.WriteUnsynced(ctx, ms, kind, level, o.Unsynced)
	default:
		err = m.w.Write(ctx, ms, kind, level)
	}
	o.Effect.End(err)
	return err
}

// recordedCAS wraps a conditional change, and saves in w the statements that each Paxos round proposes.
type recordedCAS struct {
	*casRequest
	w *Mirrored
}

// Decide implements CAS.
func (c recordedCAS) Decide(current row.Iterator, ballot int64) ([]request.Mutation, bool, error) {
	ms, applied, err := c.casRequest.Decide(current, ballot)
	if applied {
		c.w.Earlier, c.w.Statements = append(c.w.Earlier, c.w.Statements...), c.st.statements
	}
	return ms, applied, err
}

// mirroredCAS runs a conditional change during a live migration. One of the two clusters is authoritative and tests the conditions. The
// other cluster gets the resulting write.
func (m *Modifier) mirroredCAS(ctx context.Context, c *casRequest, o *Options, sink Sink) error {
	w := &Mirrored{Kind: cql.WriteCAS, Level: o.Consistency, Serial: o.Serial, Now: c.env.Now, Table: c.table, Key: c.key, Batch: c.batch}
	if c.st.blind {
		return c.atOrigin(ctx, o, w, sink)
	}
	var applied bool
	o.Effect.Begin(w.Kind, w.Level)
	err := o.Mirror.Write(ctx, w, func() (err error) {
		if applied, err = m.w.CAS(ctx, recordedCAS{c, w}, w.Serial, w.Level); !applied {
			w.Earlier, w.Statements = slices.Concat(w.Earlier, w.Statements), nil
		}
		return err
	})
	if o.Effect.End(err); err != nil {
		return err
	}
	return c.answer(ctx, applied, o.Serial, sink)
}

// atOrigin runs a conditional write during a live migration, while the origin cluster still tests the conditions. It passes the origin's
// result to the sink, with this client's masks applied.
//
// It also applies the write in this cluster, with a timestamp just before the origin's timestamp. The migration later compares both
// clusters, but that comparison could miss the write. It reads through CQL, which shows neither deletions nor row markers.
func (c *casRequest) atOrigin(ctx context.Context, o *Options, w *Mirrored, sink Sink) error {
	ballot := o.Mirror.EarliestBallot(ctx)
	c.st.again(c.env, ballot)
	for _, s := range c.statements {
		if err := c.change(s, nil); err != nil {
			return err
		}
	}
	w.Statements = c.st.statements
	var here func() error
	if ballot != 0 {
		here = func() error { return c.m.w.Write(ctx, c.st.mutations(), cql.WriteSimple, w.Level) }
	}
	o.Effect.Begin(w.Kind, w.Level)
	names, rows, err := o.Mirror.Decide(ctx, w, here)
	if o.Effect.End(err); err != nil {
		return err
	}
	if len(rows) == 0 || len(names) == 0 || len(rows[0][0]) != 1 {
		return cql.Serverf("The origin of the migration has not said whether the write was applied")
	}
	columns := sliceutil.Map(names[1:], func(name string) *schema.Column { return c.table.ByName[name] })
	if i := slices.Index(columns, nil); i >= 0 {
		return cql.Serverf("The origin of the migration has a column %s, which is unknown here", names[i+1])
	}
	return c.send(types.Bool(rows[0][0]), columns, sliceutil.Map(rows, func(r [][]byte) [][]byte { return r[1:] }), sink)
}
