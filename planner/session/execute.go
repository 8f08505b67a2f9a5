package session

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/exec"
)

// heavy reports whether st may run so long that it would delay later requests on its connection. The heavy statements are scans,
// conditional writes, transactions, schema changes, and writes that call user functions. A read that calls them starts as a small one,
// because it can start again if a call turns out to be long.
func (h *Handler) heavy(st *statement) bool {
	if (st.plan.CallsUsers && !st.onlyReads()) || st.plan.Timeout != nil {
		return true
	}
	switch body := st.plan.Body.(type) {
	case *planner.SelectPlan:
		w := body.Where
		return w.KeyRange || w.KeyIN() || w.Index != nil || len(body.Aggregates) > 0 || body.Nearest.ByWords()
	case *planner.ModificationPlan:
		return body.Serial()
	case *planner.UsePlan:
		return false
	case *planner.DescribePlan:
		return body.Def.Kind != cql.DescribeTable
	}
	return true
}

// waits reports whether st has to wait for other nodes, or for a storage engine that is behind.
func (h *Handler) waits(st *statement) bool {
	if h.o.Waits == nil {
		return false
	}
	switch st.plan.Body.(type) {
	case *planner.SelectPlan, *planner.DescribePlan:
		return h.o.Waits(false)
	}
	return h.o.Waits(true)
}

// updatesViews reports whether s writes to a table with materialized views. Such a write may read its whole partition, or wait for the lock
// of another write that does.
func (s *statement) updatesViews() bool {
	p, writes := s.plan.Body.(*planner.ModificationPlan)
	return writes && len(p.Table.Views) > 0
}

// readsData reports whether the statement may have to wait for SSTables. That is true of a SELECT, and also of a counter update, which
// reads the counter first.
func (s *statement) readsData() bool {
	switch body := s.plan.Body.(type) {
	case *planner.SelectPlan:
		return true
	case *planner.ModificationPlan:
		return body.Table.Counter
	}
	return false
}

// readsSynced reports whether the statement returns only rows that are synced, so that it may have to wait for the commit log.
func (s *statement) readsSynced(level cql.Consistency) bool {
	return level.IsSerial() || s.plan.Table != nil && s.plan.Table.Transactional()
}

// cold reports whether st is likely to wait for the disk.
func (h *Handler) cold(st *statement) bool { return h.o.Cold != nil && st.readsData() && h.o.Cold() }

// seeks reports whether s is a read that looks up keys instead of scanning, and calls no user function.
func (s *statement) seeks() bool {
	p, reads := s.plan.Body.(*planner.SelectPlan)
	return reads && p.Where != nil && !p.Where.Scans() && !s.plan.CallsUsers
}

// conditional reports whether the statement is a conditional write. The result columns of such a write depend on its outcome.
func (s *statement) conditional() bool {
	switch body := s.plan.Body.(type) {
	case *planner.ModificationPlan:
		return body.If.Any()
	case *planner.BatchPlan:
		return true
	}
	return false
}

// answer executes st and writes the result.
func (k *call) answer(ctx context.Context, st *statement, prepared bool, p *wire.QueryParams) error {
	k.out.st, k.out.skip, k.out.told = st, p.Has(wire.FlagSkipMetadata), prepared
	if prepared && k.r.Version >= cql.V5 {
		k.out.have = k.execute.ResultMetadataID
		if k.out.have == nil {
			k.out.have = []byte{}
		}
	}
	if k.trace != nil {
		ctx = k.trace.Context(ctx)
	}
	if err := k.allowed(ctx, st.plan); err != nil {
		return err
	}
	if _, selects := st.plan.Body.(*planner.SelectPlan); selects && !k.moved && k.trace == nil {
		k.brief.steps.Store(smallSteps)
		if k.opts.IfLong != nil {
			k.brief.steps.Store(searchSteps)
		}
		ctx = &k.brief
	}
	if !k.deadline.IsZero() {
		ctx = cql.WithDeadline(ctx, k.deadline, k.h.late(st.plan, p.Consistency).Late())
	}
	if k.running = st.plan; st.plan.CallsUsers {
		k.allowCalls(ctx)
	}
	switch body := st.plan.Body.(type) {
	case *planner.SelectPlan:
		if st.plan.Table == schema.StatementsTable {
			var err error
			if ctx, err = k.withViewer(ctx); err != nil {
				return err
			}
		}
		res, err := exec.Select(ctx, k.h.readerOf(st.plan), st.plan, &k.env, &k.opts, &k.out)
		tooLong := errors.Is(err, errTooLong)
		st.large.put(k.c, tooLong || k.out.rows.Count() > smallRows || !k.out.small && (k.out.rows.Size() > smallBytes || !k.opts.Task.Light()))
		if tooLong {
			return err
		}
		if err == nil && !k.out.small {
			st.memory.Store(int64(k.r.Account().Peak()))
		}
		if k.h.o.SlowQuery > 0 {
			k.logIfSlow(body, err)
		}
		return k.result(res, err)
	case *planner.ModificationPlan, *planner.BatchPlan:
		return k.result(k.write(ctx, body))
	case *planner.TransactionPlan:
		return k.result(k.transact(ctx, body))
	case *planner.SchemaPlan:
		return k.schemaChange(ctx, body)
	case *planner.UsePlan:
		return k.use(body.Keyspace)
	case *planner.TruncatePlan:
		if body.Refusal != nil {
			return body.Refusal
		}
		if body.Forgets {
			return k.result(exec.Result{Forget: true}, nil)
		}
		if err := k.h.o.Backend.Truncate(ctx, body.Table); err != nil {
			return err
		}
		name := body.Table.Keyspace + "." + body.Table.Name
		k.noteChange(name, "The table "+name+" was truncated")
		k.void()
		return nil
	case *planner.AccessPlan:
		return k.runAccess(ctx, body)
	case *planner.DescribePlan:
		return k.result(k.describe(body))
	case *planner.FeedPlan:
		return k.result(k.changeFeed(ctx, body))
	}
	return cql.Serverf("cannot execute a plan of type %T", st.plan.Body)
}

// result sends the answer of an executed statement, with its warnings and any rows.
func (k *call) result(res exec.Result, err error) error {
	k.sendViolations()
	for _, w := range res.Warnings {
		k.r.AddWarning(w)
	}
	if err == nil && k.out.file != nil {
		err = k.out.moveRows()
	}
	if err != nil {
		return err
	}
	if res.Forget {
		k.h.o.Access.Forget()
	}
	k.endTrace()
	switch {
	case k.unsynced.Sync != nil:
		k.acknowledge()
	case k.out.begun:
		k.reply(k.out.rows.Finish(res.PagingState))
	default:
		k.void()
	}
	return nil
}

// use executes USE. Source: UseStatement.
func (k *call) use(keyspace string) error {
	if k.h.o.NoUse {
		return cql.Invalidf("USE statements prohibited. (see use_statements_enabled in cassandra.yaml)")
	}
	if k.h.o.Backend.Schema().Keyspaces.At(keyspace) == nil {
		return cql.Invalidf("Keyspace '%s' does not exist", keyspace)
	}
	k.c.use(keyspace)
	k.c.c.SetKeyspace(keyspace)
	k.reply(wire.AppendSetKeyspace(k.r.Begin(), keyspace))
	return nil
}

// useWarning returns Cassandra's warning about prepared statements that depend on USE. The parameter "used" is the connection's keyspace.
// Source: ClientState.warnAboutUseWithPreparedStatements.
func useWarning(used string, st *statement) string {
	null := func(s string) string {
		return cmp.Or(s, "null")
	}
	return "`USE <keyspace>` with prepared statements is considered to be an anti-pattern due to ambiguity in non-qualified table names. " +
		"Please consider removing instances of `Session#setKeyspace(<keyspace>)`, `Session#execute(\"USE <keyspace>\")` and " +
		"`cluster.newSession(<keyspace>)` from your code, and always use fully qualified table names (e.g. <keyspace>.<table>). Keyspace used: " +
		null(used) + ", statement keyspace: " + null(st.keyspace) + ", statement id: " + hex.EncodeToString(st.id[:])
}
