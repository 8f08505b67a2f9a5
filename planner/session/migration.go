package session

import (
	"context"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/exec"
)

// Migration serves the keyspaces that are being migrated from another cluster.
type Migration interface {
	exec.Reader
	// Active reports whether any keyspace is being migrated. Moves reports whether the given keyspace is being migrated.
	Active() bool
	Moves(keyspace string) bool
	// Mirror waits while the migration holds back writes, and then calls the callback "write". The phase of the migration does not change
	// until that callback returns.
	Mirror(ctx context.Context, write func(exec.Mirror) error) error
}

func (h *Handler) migrating() bool { return h.o.Migration != nil && h.o.Migration.Active() }

// readerOf returns the reader for a SELECT: the migration if the table's keyspace is being migrated, and otherwise the backend.
func (h *Handler) readerOf(p *planner.Plan) exec.Reader {
	if h.migrating() && h.o.Migration.Moves(p.Table.Keyspace) {
		return h.o.Migration
	}
	return h.o.Backend
}

// modify executes the parameter "body" if that is the plan of a modification or a batch. If "body" is anything else, such as nil, modify
// executes the statements of a BATCH message, which are in k.items.
func (k *call) modify(ctx context.Context, body planner.Body) (exec.Result, error) {
	switch body := body.(type) {
	case *planner.ModificationPlan:
		return k.h.modifier.Modify(ctx, body, &k.env, &k.opts, &k.out)
	case *planner.BatchPlan:
		return k.h.modifier.BatchText(ctx, body, &k.env, &k.opts, &k.out)
	}
	return k.h.modifier.Batch(ctx, cql.BatchKind(k.batch.Type), k.items, &k.env, &k.opts, &k.out)
}

// write executes a modification or a batch by calling modify. If the tables are being migrated, the write goes to both clusters.
func (k *call) write(ctx context.Context, body planner.Body) (exec.Result, error) {
	if !k.h.migrating() {
		return k.modify(ctx, body)
	}
	plans := appendModifications(nil, body)
	for i := 0; body == nil && i < len(k.items); i++ {
		plans = appendModifications(plans, k.items[i].Plan.Body)
	}
	moving := sliceutil.Count(plans, func(p *planner.ModificationPlan) bool { return k.h.o.Migration.Moves(p.Table.Keyspace) })
	if moving == 0 {
		return k.modify(ctx, body)
	}
	if moving < len(plans) {
		return exec.Result{}, cql.Invalidf("A batch cannot mix keyspaces that are being migrated with others")
	}
	var res exec.Result
	err := k.h.o.Migration.Mirror(ctx, func(m exec.Mirror) (err error) {
		k.opts.Mirror = m
		res, err = k.modify(ctx, body)
		k.opts.Mirror = nil
		return err
	})
	return res, err
}

func appendModifications(dst []*planner.ModificationPlan, body planner.Body) []*planner.ModificationPlan {
	switch body := body.(type) {
	case *planner.ModificationPlan:
		return append(dst, body)
	case *planner.BatchPlan:
		return append(dst, body.Statements...)
	}
	return dst
}
