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

// This type holds the state of a BEGIN TRANSACTION statement while the statement executes.
type explicit struct {
	*transaction
	plan *planner.TransactionPlan
	sink Sink
	// unpaged holds the request's options with paging turned off. The LETs and the SELECT use these options.
	unpaged Options
	// lets[i] identifies the read of the i-th LET, as an index into transaction.kept. It is -1 if the LET's WHERE clause can match no row,
	// so nothing is read.
	lets []int
	// selects[i] is the execution state of the i-th LET. If the transaction has a SELECT, its state is the last element.
	selects []*selecting
	// result is the execution state of the SELECT, or nil if the transaction has none.
	result *selecting
}

// Transact executes BEGIN TRANSACTION. The result rows go to the sink before the commit. If the result exceeds a size limit, the
// transaction therefore fails before it commits, and never afterwards. Source:
// org.apache.cassandra.cql3.statements.TransactionStatement.execute of 6.0.
func (m *Modifier) Transact(ctx context.Context, p *planner.TransactionPlan, env *planner.Env, o *Options, sink Sink) (res Result, err error) {
	x := &explicit{transaction: m.newTransaction(ctx, env, o), plan: p, sink: sink, unpaged: *o}
	defer m.release(x.st)
	x.Explicit, x.unpaged.PageSize, x.unpaged.PagingState = true, 0, nil
	if err = x.bind(o); err == nil {
		cl := o.Consistency
		// The client's consistency level only says how many replicas must have the writes. So it is ignored for a transaction that only
		// reads.
		if len(p.Writes) == 0 {
			cl = cql.Serial
		}
		res, err = x.run(ctx, cl, x.decide)
	}
	for _, s := range x.selects {
		// The error can be ignored, because each attempt has already checked the memory account.
		res, _ = s.finish(res, nil)
	}
	return res, err
}

// bind evaluates the keys of all statements in the transaction, and collects the reads and writes that they need.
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

// This method sets x.env.Unmask for the values that are evaluated next. The parameter m holds the masks of one table, and may be nil. The
// values are shown without masks if the client has the UNMASK permission on that table.
func (x *explicit) unmask(m *planner.Masks) {
	x.env.Unmask = m != nil && slices.Contains(x.env.Unmasked, m.Table)
}

// This method evaluates the clauses of a LET or of the SELECT. It returns the execution state s, whose read request is prepared, and the
// keys of the partitions to read. There are no keys if the WHERE clause can match no row.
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
	// Whole columns are read, because the transaction may refer to any part of a column in the LET's row.
	s.read.Spans, s.read.RowLimit = nil, 1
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

// This method runs one attempt of the transaction. It evaluates the references to the LETs, sends the result to the sink, and adds the
// writes if the IF clause holds. The parameter "selected" holds one iterator for each partition of the SELECT.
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
	// All tests are evaluated, even after one has failed. An invalid value then always causes an error, regardless of what the rows
	// contain.
	for i := range x.plan.If {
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

// value returns the value of a column in the row that a LET has read, or nil for null. As in a SELECT, a partition without rows yields its
// static row instead.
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

// This method evaluates one test of the IF clause. A comparison with a stored null is always false. Only IS NULL matches a null.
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
