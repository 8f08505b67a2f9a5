package exec

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// This method executes a single INSERT, UPDATE or DELETE that has an IF clause.
func (m *Modifier) conditional(
	ctx context.Context, p *planner.ModificationPlan, env *planner.Env, o *Options, sink Sink,
) (Result, error) {
	c := newCAS(m, env)
	if err := c.add(p, env); err != nil {
		return Result{}, err
	}
	return m.runCAS(ctx, c, o, sink)
}

// runCAS executes a conditional change and passes its result rows to sink.
func (m *Modifier) runCAS(ctx context.Context, c *casRequest, o *Options, sink Sink) (Result, error) {
	if o.Sampler != nil {
		o.Sampler.SampleKey(c.key)
	}
	switch {
	case c.table.Transactional() && o.Serial.IsSerial():
		return m.conditionalTransaction(ctx, c, o, sink)
	case !o.Serial.IsSerial():
		return Result{}, cql.Invalidf("Invalid consistency for conditional update. Must be one of SERIAL or LOCAL_SERIAL")
	case o.Consistency.IsSerial():
		return Result{}, cql.Invalidf("%s is not supported as conditional update commit consistency. Use ANY if you mean \"make sure it is "+
			"accepted but I don't care how many replicas commit it for non-SERIAL reads\"", o.Consistency)
	}
	st := m.states.Get().(*writeState)
	defer m.release(st)
	st.begin(ctx, c.env, o.Consistency, 0)
	c.st, c.warned = st, c.env.Guard.Mark()
	if o.HasTimestamp {
		c.sent = o.Timestamp
	}
	if st.mirrorTo(o.Mirror); st.mirrored {
		err := m.mirroredCAS(ctx, c, o, sink)
		return Result{Warnings: st.warnings}, err
	}
	o.Effect.Begin(cql.WriteCAS, o.Consistency)
	applied, err := m.w.CAS(ctx, c, o.Serial, o.Consistency)
	o.Effect.End(err)
	res := Result{Warnings: st.warnings}
	if err != nil {
		return res, err
	}
	return res, c.answer(ctx, applied, o.Serial, sink)
}

// existence is the kind of condition on a row: IF EXISTS (rowExists), IF NOT EXISTS (rowMissing), or conditions on the values of columns
// (columnsHold).
type existence uint8

const (
	columnsHold existence = iota
	rowExists
	rowMissing
)

// rowCondition holds all conditions on one row, or on the static row.
type rowCondition struct {
	clustering [][]byte
	existence  existence
	columns    []boundCondition
}

// boundCondition is a condition with the env that holds its values.
type boundCondition struct {
	*planner.Condition
	env *planner.Env
}

// casStatement is one statement of a conditional change.
type casStatement struct {
	plan *planner.ModificationPlan
	env  *planner.Env
	// target holds the rows that the statement changes. The rows are determined once, and reused in all Paxos rounds. Otherwise a call of
	// now() in the WHERE clause would select different rows in each round.
	target *target
}

// casRequest is a conditional change of one partition, by a single statement or a batch. Source:
// org.apache.cassandra.cql3.statements.CQL3CasRequest.
type casRequest struct {
	m     *Modifier
	st    *writeState
	env   *planner.Env
	batch bool
	table *schema.Table
	key   []byte
	masks *planner.Masks
	// static holds the conditions on the static row, or is nil if there are none.
	static *rowCondition
	// rows holds the conditions on regular rows, in clustering order.
	rows []*rowCondition
	// This flag is true if a statement has IF EXISTS or IF NOT EXISTS. The result then shows all columns.
	exists bool
	// This field lists the columns that have conditions, in the order of the statements. The result shows these columns if a condition is
	// not met.
	shown      []*schema.Column
	statements []casStatement
	// reads lists the clusterings of the rows that are read although they may have no condition.
	reads [][][]byte
	// updatesRows says that a statement writes regular rows. updatesStatic says that a statement writes static columns.
	updatesRows, updatesStatic bool
	// found holds the rows that were read for the last call of Decide.
	found readRows
	// This field is the number of guardrail warnings that existed before the first call of Decide. Each call drops any warnings beyond
	// that number, so that a repeated Paxos round does not produce duplicates.
	warned int
	// sent is the timestamp that the client has sent with the request, or 0.
	sent int64
}

func newCAS(m *Modifier, env *planner.Env) *casRequest { return &casRequest{m: m, env: env} }

// errCASPartitions is the error for a conditional batch on several partitions.
var errCASPartitions = cql.Invalidf("Batch with conditions cannot span multiple partitions")

// add adds a statement and its conditions to the conditional change. Source: ModificationStatement.makeCasRequest,
// BatchStatement.makeCasRequest.
func (c *casRequest) add(p *planner.ModificationPlan, env *planner.Env) error {
	if p.JSON != nil {
		bound, err := p.JSON.Bind(env)
		if err != nil {
			return err
		}
		env = bound
	}
	kind := "deletions"
	if p.Verb == planner.Update {
		kind = "updates"
	}
	st := writeState{w: c.m.w, env: env}
	keys, err := st.partitionKeys(p)
	if err != nil {
		return err
	}
	if p.Where.KeyIN() {
		if c.batch {
			// Deviation: Cassandra fails with an IllegalArgumentException of this text.
			return cql.Invalidf("Batch with conditions cannot span multiple partitions (you cannot use IN on the partition key)")
		}
		return cql.Invalidf("IN on the partition key is not supported with conditional %s", kind)
	}
	switch {
	case len(keys) == 0:
		// Deviation: Cassandra fails with a Java exception.
		return cql.Invalidf("The restriction on token() excludes the partition key, which is not supported with conditional %s", kind)
	case c.key == nil:
		c.table, c.key = p.Table, bytes.Clone(keys[0])
	case !bytes.Equal(c.key, keys[0]):
		return errCASPartitions
	}
	if p.Where.ClusteringIN() {
		return cql.Invalidf("IN on the clustering key columns is not supported with conditional %s", kind)
	}
	c.masks = cmp.Or(c.masks, p.Masks)
	c.updatesRows = c.updatesRows || p.UpdatesRows
	c.updatesStatic = c.updatesStatic || len(p.Static) > 0
	t := target{plan: p}
	if err := st.target(&t); err != nil {
		return err
	}
	if t.refusal != nil && (p.If.Any() || p.NeedsRead()) {
		return t.refusal
	}
	c.statements = append(c.statements, casStatement{plan: p, env: env, target: &t})
	// A plain write may have left a timestamp in the row that would hide the change. No such write reaches a transactional table.
	if p.NeedsRead() || !p.Table.Transactional() {
		c.reads = sliceutil.Append(c.reads, t.clusterings, row.CloneValues)
	}
	if !p.If.Any() {
		return nil
	}
	var clustering [][]byte
	static := len(t.clusterings) == 0
	if !static {
		clustering = row.CloneValues(t.clusterings[0])
	}
	return c.addConditions(p, env, clustering, static)
}

// addConditions adds the conditions of a statement. They apply to the row with the given clustering, or to the static row if the parameter
// "static" is true.
func (c *casRequest) addConditions(p *planner.ModificationPlan, env *planner.Env, clustering [][]byte, static bool) error {
	if len(p.If.Columns) == 0 {
		c.exists = true
		want, not := rowExists, ""
		if p.If.NotExists {
			want, not = rowMissing, "NOT "
		}
		r, isNew := c.condition(clustering, static)
		switch {
		case isNew:
			r.existence = want
		case r.existence == columnsHold:
			return cql.Invalidf("Cannot mix IF conditions and IF %sEXISTS for the same row", not)
		case r.existence != want:
			return cql.Invalidf("Cannot mix IF EXISTS and IF NOT EXISTS conditions for the same row")
		}
		return nil
	}
	for _, wantStatic := range []bool{false, true} {
		for i := range p.If.Columns {
			cond := &p.If.Columns[i]
			if (cond.Column.Kind == schema.Static) != wantStatic {
				continue
			}
			r, isNew := c.condition(clustering, wantStatic)
			if !isNew && r.existence != columnsHold {
				return cql.Invalidf("Cannot mix IF conditions and IF NOT EXISTS for the same row")
			}
			r.columns = append(r.columns, boundCondition{cond, env})
			c.show(cond.Column)
		}
	}
	return nil
}

func (c *casRequest) show(col *schema.Column) {
	if slices.Contains(c.shown, col) {
		return
	}
	c.shown = append(c.shown, col)
}

// This method returns the entry that collects the conditions on a row or on the static row. It creates the entry if there is none, and
// then sets isNew.
func (c *casRequest) condition(clustering [][]byte, static bool) (r *rowCondition, isNew bool) {
	if static {
		if c.static == nil {
			c.static, isNew = &rowCondition{}, true
		}
		return c.static, isNew
	}
	i, found := slices.BinarySearchFunc(c.rows, clustering, func(r *rowCondition, at [][]byte) int {
		return row.CompareClustering(c.table, r.clustering, at)
	})
	if !found {
		c.rows = slices.Insert(c.rows, i, &rowCondition{clustering: clustering})
	}
	return c.rows[i], !found
}

// Read returns the read request for the rows that the statements name. If they name none, it asks for the partition's first row.
func (c *casRequest) Read() *request.Read {
	clusterings := slices.Clone(c.reads)
	clusterings = sliceutil.Append(clusterings, c.rows, func(r *rowCondition) [][]byte { return r.clustering })
	compare := func(a, b [][]byte) int { return row.CompareClustering(c.table, a, b) }
	slices.SortFunc(clusterings, compare)
	return c.readOf(slices.CompactFunc(clusterings, func(a, b [][]byte) bool { return compare(a, b) == 0 }))
}

// readOf returns the read request for the static row and some sorted rows. Without those, it asks for the first row.
func (c *casRequest) readOf(clusterings [][][]byte) *request.Read {
	rd := &request.Read{Table: c.table, Keys: [][]byte{c.key}, Now: c.env.Now, Cost: c.env.Cost, Memory: c.env.Memory.Account()}
	switch {
	case len(c.table.Clustering) == 0:
	case len(clusterings) == 0:
		rd.RowLimit, rd.PartitionLimit = 1, 1
	default:
		rd.Slices = rowSlices(c.table, clusterings)
	}
	return rd
}

// Sent implements CAS.
func (c *casRequest) Sent() int64 { return c.sent }

// Decide tests the conditions on the current rows and, if they are met, computes the mutations. It is called once for each Paxos round,
// and discards what earlier calls have computed.
func (c *casRequest) Decide(current row.Iterator, ballot int64) (ms []request.Mutation, applied bool, err error) {
	c.found = readRows{}
	c.env.Guard.Rewind(c.warned)
	st := c.st
	st.again(c.env, ballot)
	for current.NextPartition() {
		var err error
		if c.found, err = st.keep(current, noLimit); err != nil {
			return nil, false, err
		}
	}
	if err := cmp.Or(c.env.Memory.Account().Err(), current.Err()); err != nil {
		return nil, false, err
	}
	if applied, err = c.holds(); err != nil || !applied {
		return nil, false, err
	}
	before := map[string]readRows{string(c.key): c.found}
	for _, s := range c.statements {
		if err := c.change(s, before); err != nil {
			return nil, false, err
		}
	}
	return st.mutations(), true, nil
}

// change adds the changes of a statement whose conditions are met. The changes get the timestamp of the Paxos ballot, even if the
// statement specifies another one.
//
// A batch deletes the partition or a range one microsecond earlier, so that it can replace those rows. The deletion of a single row wins
// over the batch's writes to that row. Source: org.apache.cassandra.db.partitions.PartitionUpdate.Builder.updateAllTimestamp.
func (c *casRequest) change(s casStatement, before map[string]readRows) error {
	st, p, t := c.st, s.plan, s.target
	st.env = s.env
	if t.none {
		return nil
	}
	st.params = writeParams{st: st, table: p.Table, now: st.env.Now, before: before}
	if err := st.params.times(p, st.env, st.timestamp); err != nil {
		return err
	}
	st.params.timestamp = st.timestamp
	st.transaction = c.table.Transactional() && p.Verb != planner.Delete // deletions follow the same rules in all tables
	if (t.all || len(t.slices) > 0) && c.batch {
		st.params.timestamp--
	}
	return st.change(p, c.key, t)
}

// This method reports whether the rows that were read meet all conditions.
func (c *casRequest) holds() (bool, error) {
	if c.static != nil {
		if ok, err := c.static.holds(c.found.static); err != nil || !ok {
			return false, err
		}
	}
	for _, r := range c.rows {
		if ok, err := r.holds(c.found.row(c.table, r.clustering)); err != nil || !ok {
			return false, err
		}
	}
	return true, nil
}

func (r *rowCondition) holds(found *row.Row) (bool, error) {
	switch r.existence {
	case rowExists:
		return found != nil, nil
	case rowMissing:
		return found == nil, nil
	}
	for i := range r.columns {
		if ok, err := r.columns[i].holds(found); err != nil || !ok {
			return false, err
		}
	}
	return true, nil
}
