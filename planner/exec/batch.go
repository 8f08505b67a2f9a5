package exec

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/latency"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/row"
)

// BatchItem is a statement of a BATCH message, with its bound values. In the item's Env, the caller sets only the literals and the values.
// Modifier.Batch fills in the rest from the request.
type BatchItem struct {
	Plan *planner.Plan
	Env  *planner.Env
}

// batchStatement is one statement of a batch.
type batchStatement struct {
	plan *planner.ModificationPlan
	env  *planner.Env
}

// Batch executes the statements of a BATCH message together. env is the environment of the whole request. Batch accepts only INSERT,
// UPDATE and DELETE, in the combinations that Cassandra allows. Source: org.apache.cassandra.cql3.statements.BatchStatement.execute.
func (m *Modifier) Batch(
	ctx context.Context, kind cql.BatchKind, items []BatchItem, env *planner.Env, o *Options, sink Sink,
) (Result, error) {
	list := make([]batchStatement, len(items))
	for i, it := range items {
		p, ok := it.Plan.Body.(*planner.ModificationPlan)
		if !ok {
			return Result{}, cql.Invalidf("Invalid statement in batch: only UPDATE, INSERT and DELETE statements are allowed.")
		}
		it.Env.Now, it.Env.DeletedAt, it.Env.NowMillis, it.Env.Version = env.Now, env.DeletedAt, env.NowMillis, env.Version
		it.Env.Partitioner, it.Env.Functions, it.Env.Guard, it.Env.Memory = env.Partitioner, env.Functions, env.Guard, env.Memory
		it.Env.Cost = env.Cost
		it.Env.Calls, it.Env.Overdue = env.Calls, env.Overdue
		list[i] = batchStatement{p, it.Env}
	}
	return m.batch(ctx, kind, list, nil, env, o, sink)
}

// BatchText executes the plan of a BEGIN BATCH statement.
func (m *Modifier) BatchText(ctx context.Context, p *planner.BatchPlan, env *planner.Env, o *Options, sink Sink) (Result, error) {
	list := make([]batchStatement, len(p.Statements))
	envs := make([]planner.Env, len(p.Slots))
	for i, s := range p.Statements {
		list[i] = batchStatement{s, env}
		if p.Slots != nil {
			envs[i], list[i].env = *env, &envs[i]
			envs[i].Literals = env.Literals[p.Slots[i]:]
		}
	}
	return m.batch(ctx, p.Kind, list, p.Timestamp, env, o, sink)
}

// This method executes the statements of a batch. The parameter "timestamp" is the USING TIMESTAMP clause of the whole batch, or nil if
// there is none.
func (m *Modifier) batch(
	ctx context.Context, kind cql.BatchKind, list []batchStatement, timestamp planner.Term, env *planner.Env, o *Options,
	sink Sink,
) (Result, error) {
	if err := checkBatch(kind, list, timestamp != nil); err != nil || len(list) == 0 {
		return Result{}, err
	}
	if err := env.Guard.Levels(guardrail.WriteLevels, o.Consistency, o.Serial); err != nil {
		return Result{}, err
	}
	ts, err := timestampOf(timestamp, env, row.NoTimestamp)
	if err != nil {
		return Result{}, err
	}
	if slices.ContainsFunc(list, func(s batchStatement) bool { return s.plan.If.Any() }) {
		return m.conditionalBatch(ctx, list, env, o, sink)
	}
	if slices.ContainsFunc(list, func(s batchStatement) bool { return s.plan.Table.Transactional() }) {
		return m.batchTransaction(ctx, kind, list, timestamp, env, o)
	}
	st := m.states.Get().(*writeState)
	defer m.release(st)
	if st.beginPlain(ctx, env, o); ts != row.NoTimestamp {
		st.timestamp = ts
	}
	forget, given := false, o.HasTimestamp || ts != row.NoTimestamp
	for _, s := range list {
		if s.plan.Forgets {
			forget = true
			continue
		}
		if err := st.batched(s, given); err != nil {
			return Result{}, err
		}
		given = given && s.plan.Timestamp != nil // the guardrails see the default timestamp once
	}
	m.sizes[kind].Add(int64(len(st.parts)))
	res := Result{Warnings: append(st.warnings, graceWarning(kind, list)...), Forget: forget}
	warnings, err := m.checkSize(st, kind)
	res.Warnings = append(res.Warnings, warnings...)
	if err != nil {
		return res, err
	}
	ms := st.mutations()
	if len(ms) == 0 {
		return res, nil
	}
	t := writeType(ms[0].Table, len(ms))
	if kind == cql.LoggedBatch && len(ms) > 1 {
		t = cql.WriteBatch
	}
	return res, m.write(ctx, st, ms, t, o)
}

// BatchSizes returns a histogram of partitions per batch, for the non-conditional batches of the given kind. Source:
// org.apache.cassandra.metrics.BatchMetrics.
func (m *Modifier) BatchSizes(kind cql.BatchKind) latency.Distribution {
	return m.sizes[kind].Distribution()
}

// checkBatch returns an error if the statements cannot be combined in a batch of this kind. It also returns any error that a statement's
// plan has deferred until execution. The parameter "timestamp" is true if the batch has a USING TIMESTAMP clause.
func checkBatch(kind cql.BatchKind, list []batchStatement, timestamp bool) error {
	plans := make([]*planner.ModificationPlan, len(list))
	for i := range list {
		plans[i] = list[i].plan
	}
	if err := planner.CheckBatch(kind, plans, timestamp); err != nil {
		return err
	}
	for _, p := range plans {
		if p.Refusal != nil {
			return p.Refusal
		}
	}
	return nil
}

// batched adds the changes of one statement of a batch to st. The parameter "given" is passed to guardTimestamp.
func (st *writeState) batched(s batchStatement, given bool) (err error) {
	st.env = s.env
	if err := st.guardTimestamp(s.plan, given); err != nil {
		return err
	}
	if s.plan.JSON != nil {
		if st.env, err = s.plan.JSON.Bind(s.env); err != nil {
			return err
		}
	}
	return st.statement(s.plan)
}

// conditionalBatch executes a batch with conditions, which must all be in one partition.
func (m *Modifier) conditionalBatch(
	ctx context.Context, list []batchStatement, env *planner.Env, o *Options, sink Sink,
) (Result, error) {
	c := newCAS(m, env)
	c.batch = true
	for _, s := range list {
		if err := c.add(s.plan, s.env); err != nil {
			return Result{}, err
		}
	}
	return m.runCAS(ctx, c, o, sink)
}

// graceWarning returns a warning for a logged batch on tables with gc_grace_seconds = 0.
func graceWarning(kind cql.BatchKind, list []batchStatement) []string {
	if kind != cql.LoggedBatch {
		return nil
	}
	var tables []*schema.Table
	for _, s := range list {
		if t := s.plan.Table; t.Options.GCGraceSeconds == 0 && !hasTable(tables, t) {
			tables = append(tables, t)
		}
	}
	if len(tables) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("Executing a LOGGED BATCH on table%s %s, configured with a gc_grace_seconds of 0. The gc_grace_seconds "+
		"is used to TTL batchlog entries, so setting gc_grace_seconds too low on tables involved in an atomic batch might cause "+
		"batchlog entries to expire before being replayed.", plural(len(tables)), tableNames(tables))}
}

// hasTable reports whether the list contains the table t. It compares IDs, so another schema version of t also counts.
func hasTable(tables []*schema.Table, t *schema.Table) bool {
	return slices.ContainsFunc(tables, func(x *schema.Table) bool { return x.ID == t.ID })
}

func plural(n int) string {
	if n == 1 {
		return ""
	}
	return "s"
}

// tableNames prints tables in the iteration order of a Java HashSet, like Cassandra.
func tableNames(tables []*schema.Table) string {
	names := sliceutil.Map(tables, func(t *schema.Table) string { return t.Keyspace + "." + t.Name })
	return "[" + strings.Join(cql.HashSetOrder(names), ", ") + "]"
}
