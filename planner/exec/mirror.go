package exec

import (
	"bytes"
	"context"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/lists"
	"github.com/helenusdb/helenus/cql/ram"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Mirror takes one write to this cluster and to the origin of a live migration.
type Mirror interface {
	// OriginDecides reports that the rows here may be incomplete, so that no write may depend on them.
	OriginDecides() bool
	// Write sends w to the origin, and calls here to apply it in this cluster. The side that decides comes first. For a
	// conditional write, here fills in the statements.
	Write(ctx context.Context, w *Mirrored, here func() error) error
	// EarliestBallot returns a timestamp that is not later than the one which the origin gives its next conditional write; 0 if unknown.
	EarliestBallot() int64
	// Decide runs a conditional write at the origin, and returns its result. If the write was applied, it calls here, unless that is nil.
	Decide(ctx context.Context, w *Mirrored, here func() error) (columns []string, rows [][][]byte, err error)
}

// Mirrored is a write with all its values computed, so that now() and uuid() are the same in both clusters.
type Mirrored struct {
	Statements    []Statement
	Kind          cql.WriteType
	Level, Serial cql.Consistency
	// Now is the time from which TTLs count, in Unix seconds.
	Now int64
	// Table and Key are the partition of a conditional write. Batch says that its result has the form of a batch's.
	Table *schema.Table
	Key   []byte
	Batch bool
	// Earlier holds what other rounds of Paxos have proposed for a conditional write.
	Earlier []Statement
}

// Statement is an INSERT, UPDATE or DELETE of one row, one range of rows, a static row or a partition. It owns its values.
type Statement struct {
	Table *schema.Table
	Verb  planner.Verb
	Key   []byte
	// Clustering names a row, and Range some rows. Both are nil if the key says all.
	Clustering  [][]byte
	Range       *row.Slice
	Timestamp   int64
	TTL         int32
	Assignments []Assignment
	// These three are the IF clause.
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

// Test is a condition with its values. Only IN has another number of operands than one.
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

// fix evaluates a term, which may be nil, into v. It returns a term that always has this value.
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

// joinedFields is the literal of a user type whose unset fields count as null.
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

// fixAll adds operations to s, and returns those to run here, with the same values.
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
			a = Assignment{Kind: planner.OpSet, Column: o.Column, Value: planner.Value{Unset: true}} // see noteSum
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

// noteSum puts the result of a computation into the last statement. The origin gets it as a plain write.
func (st *writeState) noteSum(c *schema.Column, sum []byte) {
	list := st.statements[len(st.statements)-1].Assignments
	for i := range list {
		if list[i].Column == c {
			list[i].Value = planner.Value{Bytes: sum}
		}
	}
}

// record adds the change of one partition to st.statements, and returns the plan that makes the same change here.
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
		here.Verb = planner.Update // a DELETE whose operations are all left to the origin must not delete the row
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
	if err := st.built.Take(ram.Times(size, max(len(t.clusterings)+len(t.slices), 1))); err != nil { // the requests to the origin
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

// mirrorTo makes st record its statements for m, unless m is nil.
func (st *writeState) mirrorTo(m Mirror) {
	st.mirrored, st.blind = m != nil, m != nil && m.OriginDecides()
}

// write applies the mutations of st.
func (m *Modifier) write(ctx context.Context, st *writeState, ms []request.Mutation, kind cql.WriteType, o *Options) error {
	level := o.Consistency
	if o.Mirror == nil {
		return m.w.Write(ctx, ms, kind, level)
	}
	w := &Mirrored{Statements: st.statements, Kind: kind, Level: level, Now: st.env.Now}
	return o.Mirror.Write(ctx, w, func() error { return m.w.Write(ctx, ms, kind, w.Level) })
}

// recordedCAS is a conditional change that keeps the statements of each round.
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

// mirroredCAS runs a conditional change on the side that decides.
func (m *Modifier) mirroredCAS(ctx context.Context, c *casRequest, o *Options, sink Sink) error {
	w := &Mirrored{Kind: cql.WriteCAS, Level: o.Consistency, Serial: o.Serial, Now: c.env.Now, Table: c.table, Key: c.key, Batch: c.batch}
	if c.st.blind {
		return c.atOrigin(ctx, o.Mirror, w, sink)
	}
	var applied bool
	err := o.Mirror.Write(ctx, w, func() (err error) {
		if applied, err = m.w.CAS(ctx, recordedCAS{c, w}, w.Serial, w.Level); !applied {
			w.Earlier, w.Statements = slices.Concat(w.Earlier, w.Statements), nil
		}
		return err
	})
	if err != nil {
		return err
	}
	return c.answer(applied, sink)
}

// atOrigin lets the origin decide, and passes its result on with this client's masks. A comparison later fetches the cells, but CQL
// shows neither the deletions nor the row marker. So the write is also applied here, with a timestamp just before the origin's.
func (c *casRequest) atOrigin(ctx context.Context, to Mirror, w *Mirrored, sink Sink) error {
	ballot := to.EarliestBallot()
	c.st.again(c.env, ballot)
	for _, s := range c.statements {
		c.st.env = s.env
		if err := c.st.conditionalStatement(s, c.key, nil); err != nil {
			return err
		}
	}
	w.Statements = c.st.statements
	var here func() error
	if ballot != 0 {
		here = func() error { return c.m.w.Write(ctx, c.st.mutations(), cql.WriteSimple, w.Level) }
	}
	names, rows, err := to.Decide(ctx, w, here)
	if err != nil {
		return err
	}
	if len(rows) == 0 || len(names) == 0 || len(rows[0][0]) != 1 {
		return cql.Serverf("The origin of the migration has not said whether the write was applied")
	}
	columns := lists.Map(names[1:], func(name string) *schema.Column { return c.table.ByName[name] })
	if i := slices.Index(columns, nil); i >= 0 {
		return cql.Serverf("The origin of the migration has a column %s, which is unknown here", names[i+1])
	}
	return c.send(types.Bool(rows[0][0]), columns, lists.Map(rows, func(r [][]byte) [][]byte { return r[1:] }), sink)
}
