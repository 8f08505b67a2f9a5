package session

import (
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/exec"
)

// serveBatch handles BATCH. Source: BatchMessage.execute.
func (k *call) serveBatch() {
	p := &k.batch.QueryParams
	if err := k.batch.Decode(k.r.Body, k.r.Version); err != nil {
		k.finish(err)
		return
	}
	if k.traced {
		k.begun("Execute batch of CQL3 queries", p, map[string]string{})
	}
	items, waits, err := k.batchItems()
	if err != nil {
		k.finish(err)
		return
	}
	k.options(p)
	k.countBatch()
	for _, st := range k.parts {
		k.takeTimestamp(st)
	}
	if k.interception != nil && k.intercepted(conditionalBatch) {
		return
	}
	k.h.o.Scheduler.NoteShort(k.r.Arrived)
	k.h.counters.regular.Add(1)
	k.out.st, k.out.skip = conditionalBatch, false
	answer := func() error {
		k.running = conditionalBatch.plan
		for _, it := range items {
			if err := k.allowed(k.r.Context(), it.Plan); err != nil {
				return err
			}
			if it.Plan.CallsUsers && k.env.Calls == nil {
				k.allowCalls(k.r.Context())
			}
		}
		if k.h.waits(conditionalBatch) && slices.ContainsFunc(k.parts, (*statement).serial) {
			defer k.enterRounds()()
		}
		ctx := k.r.Context()
		if !k.deadline.IsZero() {
			ctx = cql.WithDeadline(ctx, k.deadline, k.h.late(k.running, p.Consistency).Late())
		}
		return k.result(k.write(ctx, nil))
	}
	if waits {
		k.move(k.h.late(conditionalBatch.plan, p.Consistency), func() { k.finish(answer()) })
		return
	}
	if slices.ContainsFunc(k.parts, (*statement).readsData) {
		k.r.MayStall()
	}
	k.finish(answer())
}

// conditionalBatch is a placeholder statement for sending the result rows of a conditional batch. Other batches return no rows. The column
// metadata is always sent with these rows.
var conditionalBatch = &statement{plan: &planner.Plan{Body: &planner.BatchPlan{}}}

// batchItems returns the plans and bound values of a batch's statements. The result "waits" is true if one of the statements may block.
func (k *call) batchItems() (items []exec.BatchItem, waits bool, err error) {
	ks, err := k.keyspace(&k.batch.QueryParams)
	if err != nil {
		return nil, false, err
	}
	if err := k.tab.Take(2 * boundBytes * len(k.batch.Items)); err != nil {
		return nil, false, err
	}
	n := len(k.batch.Items)
	k.items, k.envs, k.values = slices.Grow(k.items[:0], n)[:n], slices.Grow(k.envs[:0], n)[:n], k.values[:0]
	for i := range k.batch.Items {
		it := &k.batch.Items[i]
		var st *statement
		env := &k.envs[i]
		*env = planner.Env{Partitioner: k.env.Partitioner}
		if it.Prepared {
			if st, err = k.byID(it.ID); err == nil {
				env.Literals = st.literals
			}
		} else if st, err = k.h.statementOf(ks, string(it.Text), k); err == nil {
			env.Literals = append([]string(nil), k.env.Literals...)
		}
		if err == nil {
			err = st.plan.CheckInBatch()
		}
		if err != nil {
			return nil, false, err
		}
		if k.traced {
			k.namesMasked(st.text + string(it.Text))
		}
		if len(it.Values) != len(st.plan.Markers) {
			return nil, false, cql.Invalidf("There were %d markers(?) in CQL but %d bound variables", len(st.plan.Markers), len(it.Values))
		}
		if err := k.tab.Take(boundBytes / 2 * len(it.Values)); err != nil {
			return nil, false, err
		}
		k.parts = append(k.parts, st)
		k.values = appendValues(k.values, it.Values)
		env.Values = slices.Clip(k.values[len(k.values)-len(it.Values):])
		k.items[i] = exec.BatchItem{Plan: st.plan, Env: env}
		waits = waits || k.h.heavy(st) || k.h.waits(st) || k.h.cold(st) || st.updatesViews()
	}
	return k.items, waits, nil
}
