// Package transactionpart connects package transaction to a node. It changes the modes of tables, and looks for unfinished transactions.
package transactionpart

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/hint/hintpart"
	"github.com/helenusdb/helenus/cluster/antientropy/repair"
	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations/metrics"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/replica"
	"github.com/helenusdb/helenus/cluster/requests/transaction"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/storage/request"
)

// Options name what a Host needs.
type Options struct {
	Life        *lifetime.Lifetime
	Cluster     *ringview.View
	Replica     *replica.Replica
	Coordinator *coordinator.Coordinator
	Runner      *transaction.Runner

	Hints *hintpart.Service
	// Change implements transaction.Modes.Change.
	Change func(context.Context, func(*schema.Snapshot) (schema.Result, error)) error

	// These values come from node.Options, which describes them.
	Log         *slog.Logger
	Partitioner token.Partitioner
	SweepWindow int64
}

// New returns a Host that does nothing until Follow is called.
func New(o Options) *Host {
	h := &Host{opts: needs.All(o)}
	h.Modes = &transaction.Modes{
		Voter: o.Replica.Voter(), Coordinator: o.Coordinator, Repair: h.repair, Change: o.Change, Go: h.inBackground, Log: o.Log,
	}
	return h
}

// Host connects package transaction to the node.
type Host struct {
	opts Options
	// Modes carries out the changes of transactional_mode.
	Modes   *transaction.Modes
	ticking sync.Once
}

// Follow passes a new schema to transaction.Modes. It also starts the periodic search for unfinished transactions, unless that search
// is already running. The parameter "old" is the previous schema, or nil when the node starts.
func (h *Host) Follow(old *schema.Snapshot) {
	if !h.opts.Cluster.HasTransactions() {
		return
	}
	h.Modes.Follow(old, h.opts.Cluster.Schema())
	h.ticking.Do(func() { h.opts.Life.Go(h.tick) })
}

func (h *Host) tick() {
	var told time.Time
	for backoff.Sleep(h.opts.Life, transaction.TickEvery) == nil && !h.opts.Life.Drained() {
		if err := h.opts.Runner.Tick(h.opts.Life, h.opts.Coordinator); err != nil && time.Since(told) > time.Minute {
			told = time.Now()
			h.opts.Log.Warn("Cannot look for unfinished transactions", slog.Any("reason", err))
		}
	}
}

// Land implements transaction.Options.Land.
func (h *Host) Land(table schema.UUID) error {
	ctx, cancel := context.WithTimeout(h.opts.Life, h.opts.Coordinator.Timeouts().Misc)
	defer cancel()
	if err := h.opts.Coordinator.Land(ctx); err != nil || !h.opts.Cluster.HasPeers() {
		return err
	}
	kept := false
	err := h.opts.Replica.Batches(0, func(b coordinator.KeptBatch) {
		ms, _ := request.DecodeMutations(b.Record, h.opts.Cluster.Schema().ByID.At) // the error is ignored, because the batch log's replay drops a malformed batch
		kept = kept || slices.ContainsFunc(ms, func(m request.Mutation) bool { return m.Table != nil && m.Table.ID == table })
	})
	switch {
	case err != nil:
		return err
	case kept:
		return errors.New("a logged batch for the table is not replayed yet")
	case len(h.opts.Hints.PendingByHost()) > 0:
		h.opts.Hints.DeliverHints()
		return errors.New("hints are not delivered yet")
	}
	return nil
}

// repair implements transaction.Modes.Repair.
func (h *Host) repair(ctx context.Context, t *schema.Table) error {
	before, whole := h.opts.Cluster.Metadata(), token.Union(h.opts.Partitioner, token.Range{})
	if len(before.Moves) > 0 {
		return metadata.ErrMoving
	}
	sweep := &repair.Sweep{Window: h.opts.SweepWindow}
	for _, r := range whole {
		for _, x := range h.opts.Cluster.Nodes() {
			if err := h.opts.Replica.FinishRounds(ctx, h.opts.Coordinator, x, t, r); err != nil {
				return fmt.Errorf("finish the conditional writes: %w", err)
			}
		}
		sweep.Parts = append(sweep.Parts, repair.Part{Table: t, Range: r})
	}
	if !h.opts.Cluster.HasPeers() {
		return nil
	}
	if err := sweep.Run(ctx, h.opts.Coordinator); err != nil {
		return err
	}
	if h.opts.Cluster.MovedSince(before) {
		return metadata.ErrMoving
	}
	return nil
}

// inBackground implements transaction.Modes.Go.
func (h *Host) inBackground(f func(context.Context)) { h.opts.Life.Go(func() { f(h.opts.Life) }) }

// AddMetrics implements report.Metered.
func (h *Host) AddMetrics(m *metrics.Node) {
	counts := &h.opts.Runner.Counts
	m.Own("transactions_committed_total", "Transactions that have committed, reads included.", counts.Committed.Load())
	m.Own("transactions_failed_total", "Transactions that had no effect, because of an error.", counts.Failed.Load())
	m.Own("transactions_unknown_total", "Transactions whose clients were not told the result.", counts.Unknown.Load())
	m.Own("transaction_retries_total", "Further ballots that transactions have needed.", counts.Retries.Load())
	m.Own("transactions_rescued_total", "Transactions that a later ballot than their own has committed.", counts.Rescued.Load())
	m.Own("transaction_marks", "Partitions in which this node has voted for a transaction that is not over.", int64(h.opts.Replica.Voter().Intents()))
}
