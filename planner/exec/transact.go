package exec

import (
	"cmp"
	"context"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// explicit is a running BEGIN TRANSACTION.
type explicit struct {
	*transaction
	plan *planner.TransactionPlan
	sink Sink
	// unpaged holds the options of its reads.
	unpaged Options
	// lets has an index in kept for each LET, or -1 if its WHERE excludes all rows.
	lets []int
	// selects has the state of each LET, and then that of the SELECT, which is result.
	selects []*selecting
	result  *selecting
}

// Transact executes BEGIN TRANSACTION. The rows go to sink before the commit, so that no limit on the answer can fail a
// transaction that was committed. Source: org.apache.cassandra.cql3.statements.TransactionStatement.execute of 6.0.
func (m *Modifier) Transact(ctx context.Context, p *planner.TransactionPlan, env *planner.Env, o *Options, sink Sink) (res Result, err error) {
	x := &explicit{transaction: m.newTransaction(ctx, env, o), plan: p, sink: sink, unpaged: *o}
	defer m.release(x.st)
	x.Explicit, x.unpaged.PageSize, x.unpaged.PagingState = true, 0, nil
	if err = x.bind(o); err == nil {
		cl := o.Consistency
		if len(p.Writes) == 0 { // the level says how many replicas must have the writes
			cl = cql.Serial
		}
		res, err = x.run(ctx, cl, x.decide)
	}
	for _, s := range x.selects {
		res, _ = s.finish(res, nil) // each attempt has checked the memory account
	}
	return res, err
}

// bind evaluates the keys of all statements.
func (x *explicit) bind(o *Options) error {
	if err := x.checkLevels(o); err != nil {
		return err
	}
	x.env.Referenced = make([][]byte, len(x.plan.Sources))
	for _, l := range x.plan.Lets {
		if err := x.addLet(l); err != nil {
			return err
		}
	}
	for _, w := range x.plan.Writes {
		if err := x.addWrite(w, x.env, o); err != nil {
			return err
		}
	}
	if x.plan.Select != nil {
		if err := x.addSelect(); err != nil {
			return err
		}
	}
	return x.checkOverlap()
}

func (x *explicit) checkLevels(o *Options) error {
	p, g := x.plan, x.env.Guard
	if len(p.Writes) > 0 {
		if err := g.Levels(guardrail.WriteLevels, o.Consistency, o.Serial); err != nil {
			return err
		}
	}
	if len(p.Lets) == 0 && p.Select == nil {
		return nil
	}
	return g.Levels(guardrail.ReadLevels, o.Consistency)
}

// unmask says whether the client sees the masked columns of the values that come next. m may be nil.
func (x *explicit) unmask(m *planner.Masks) {
	x.env.Unmask = m != nil && slices.Contains(x.env.Unmasked, m.Table)
}

// open evaluates the clauses of a LET or of the SELECT, and returns the keys that s.read has to read.
func (x *explicit) open(p *planner.Plan) (s *selecting, keys [][]byte, err error) {
	x.unmask(p.Masks)
	s = newSelecting(p, x.env, &x.unpaged, x.sink)
	x.selects = append(x.selects, s)
	if err := cmp.Or(s.limits(), s.plan.Check(x.env), x.env.Memory.Take(2*readBytes)); err != nil {
		return nil, nil, err
	}
	some, err := s.prepareRead()
	if s.read.Scratch = nil; err != nil || !some {
		return s, nil, err
	}
	return s, s.keys, x.env.Memory.Take(readBytes * len(s.keys))
}

func (x *explicit) addLet(l planner.Let) error {
	s, keys, err := x.open(l.Plan)
	switch {
	case err != nil:
		return err
	case l.ManyRows != nil && s.limit != 1:
		return l.ManyRows
	case len(keys) > 1:
		return cql.Invalidf("Within a transaction, SELECT statements must select a single partition; found %d partitions", len(keys))
	case len(keys) == 0:
		x.lets = append(x.lets, -1)
		return nil
	}
	s.read.Spans, s.read.RowLimit = nil, 1 // references read whole columns
	x.lets = append(x.lets, x.keep(&s.read, 1))
	return nil
}

func (x *explicit) addSelect() error {
	s, keys, err := x.open(x.plan.Select)
	if err != nil {
		return err
	}
	x.result = s
	s.filterHere(func(*request.Filter) bool { return true })
	for _, key := range keys {
		x.Reads = append(x.Reads, ofPartition(&s.read, key))
	}
	return nil
}

// decide is one attempt. selected holds the rows for the SELECT.
func (x *explicit) decide(selected []row.Iterator) (err error) {
	for i, source := range x.plan.Sources {
		if x.env.Referenced[i], err = x.value(source); err != nil {
			return err
		}
	}
	if err := x.answer(selected); err != nil {
		return err
	}
	holds := true
	for i := range x.plan.If { // all are evaluated, so that a wrong value is an error whatever the rows are
		ok, err := x.holds(&x.plan.If[i])
		if err != nil {
			return err
		}
		holds = holds && ok
	}
	if !holds {
		return nil
	}
	return x.change()
}

// value returns a column of a LET's row, or nil. As in a SELECT, the static row stands in for the rows of a partition
// that has none.
func (x *explicit) value(source planner.Source) ([]byte, error) {
	at := x.lets[source.Let]
	if at < 0 {
		return nil, nil
	}
	s, found, c := x.selects[source.Let], &x.kept[at], source.Column
	var r *row.Row
	switch {
	case len(found.rows) > 0:
		r = found.rows[0]
	case found.static == nil || !s.plan.StaticRow:
		return nil, nil
	}
	switch {
	case c == nil:
		return noValue, nil
	case c.Kind == schema.PartitionKey:
		return request.KeyComponent(s.table, s.keys[0], c.Position), nil
	case c.Kind == schema.Static:
		r = found.static
	}
	switch {
	case r == nil:
		return nil, nil
	case c.Kind == schema.Clustering:
		return r.Clustering[c.Position], nil
	}
	v, err := (&selecting{env: x.env}).column(&planner.Fetch{Column: c, What: planner.FetchValue}, r)
	if c.Type.IsMultiCell() {
		err = cmp.Or(err, x.env.Memory.Take(len(v)))
	}
	return v, err
}

// answer passes the result to the sink.
func (x *explicit) answer(selected []row.Iterator) (err error) {
	if x.plan.Result == nil {
		return nil
	}
	if err := x.sink.Begin(x.plan.Result); err != nil {
		return err
	}
	if s := x.result; s != nil {
		x.unmask(x.plan.Select.Masks)
		s.emitted, s.bytes, s.size = 0, 0, 0
		s.beginRows()
		for i := 0; i < len(selected) && err == nil; i++ {
			_, err = s.consume(s.filtered(selected[i]))
		}
		return err
	}
	cells := make([][]byte, len(x.plan.Returns))
	for i, r := range x.plan.Returns {
		x.unmask(r.Masks)
		if cells[i], err = r.Shown(x.env); err != nil {
			return err
		}
	}
	return x.sink.Row(cells)
}

// holds evaluates a test. No comparison holds for null.
func (x *explicit) holds(t *planner.Test) (bool, error) {
	current, err := t.Of.Stored(x.env)
	if err != nil {
		return false, err
	}
	null := current == nil || len(current) == 0 && t.Type.EmptyIsNull()
	if t.Value == nil {
		return null == (t.Op == request.OpEQ), nil
	}
	v, unset, err := t.Value.Eval(x.env)
	switch {
	case err != nil:
		return false, err
	case unset:
		return false, errUnsetCondition
	case v == nil:
		return false, cql.Invalidf("Invalid comparison with null for column %s. Use IS NULL or IS NOT NULL", t.Column.Name)
	case null:
		return false, nil
	}
	return (&boundCondition{Condition: &t.Condition}).compare(t.Op, current, v)
}
