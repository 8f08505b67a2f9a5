package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/internal/transaction"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/request"
)

// transactionHost connects package transaction to the node.
type transactionHost struct {
	*core
	schemas *schemaService
	hints   *hintService
	ticking sync.Once
}

// assemble creates the node's transaction.Runner and transaction.Modes. Call it once the node has a replica and a coordinator.
func (h *transactionHost) assemble() {
	h.runner = transaction.NewRunner(h.replica.Voter())
	h.modes = &transaction.Modes{
		Voter: h.replica.Voter(), Coordinator: h.coord, Repair: h.repair, Log: h.opts.Log,
		Go: func(f func(context.Context)) { h.background.Go(func() { f(h.life) }) },
		Change: func(ctx context.Context, f func(*schema.Snapshot) (schema.Result, error)) error {
			_, err := h.schemas.propose(ctx, func(s *schema.Snapshot, _ *schema.Env) (schema.Result, error) { return f(s) })
			return err
		},
	}
}

// hasTransactions reports whether the cluster has ever had a transactional table.
func (n *core) hasTransactions() bool { return n.metadata().Format >= format.V8 }

// This method passes a new schema to transaction.Modes. It also starts the periodic search for unfinished transactions, unless that search
// is already running. The parameter "old" is the previous schema, or nil when the node starts.
func (h *transactionHost) follow(old *schema.Snapshot) {
	if !h.hasTransactions() || !h.loaded.Load() {
		return
	}
	h.modes.Follow(old, h.Schema())
	h.ticking.Do(func() { h.background.Go(h.tick) })
}

func (h *transactionHost) tick() {
	var told time.Time
	for backoff.Sleep(h.life, transaction.TickEvery) == nil && !h.drained.Load() {
		if err := h.runner.Tick(h.life, h.coord); err != nil && time.Since(told) > time.Minute {
			told = time.Now()
			h.opts.Log.Warn("Cannot look for unfinished transactions", slog.Any("reason", err))
		}
	}
}

// land implements transaction.Options.Land.
func (h *transactionHost) land(table schema.UUID) error {
	ctx, cancel := context.WithTimeout(h.life, h.coord.Timeouts().Misc)
	defer cancel()
	if err := h.coord.Land(ctx); err != nil || !h.HasPeers() {
		return err
	}
	kept := false
	err := h.replica.Batches(0, func(b coordinator.KeptBatch) {
		ms, _ := request.DecodeMutations(b.Record, h.Schema().ByID.At) // the error is ignored, because the batch log's replay drops a malformed batch
		kept = kept || slices.ContainsFunc(ms, func(m request.Mutation) bool { return m.Table != nil && m.Table.ID == table })
	})
	switch {
	case err != nil:
		return err
	case kept:
		return errors.New("a logged batch for the table is not replayed yet")
	case len(h.hints.pendingByHost()) > 0:
		h.hints.deliverHints()
		return errors.New("hints are not delivered yet")
	}
	return nil
}

// repair implements transaction.Modes.Repair.
func (h *transactionHost) repair(ctx context.Context, t *schema.Table) error {
	before, whole := h.metadata(), token.Union(h.opts.Partitioner, token.Range{})
	if len(before.Moves) > 0 {
		return metadata.ErrMoving
	}
	sweep := &coordinator.Sweep{Window: h.opts.sweepWindow()}
	for _, r := range whole {
		for _, x := range h.nodes() {
			if err := h.replica.FinishRounds(ctx, h.coord, x, t, r); err != nil {
				return fmt.Errorf("finish the conditional writes: %w", err)
			}
		}
		sweep.Parts = append(sweep.Parts, coordinator.Part{Table: t, Range: r})
	}
	if !h.HasPeers() {
		return nil
	}
	if err := h.coord.Sweep(ctx, sweep); err != nil {
		return err
	}
	if h.movedSince(before) {
		return metadata.ErrMoving
	}
	return nil
}
