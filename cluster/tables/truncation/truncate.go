// Package truncation truncates a table on all nodes. It records truncations and drops, so that delayed writes cannot bring rows back.
package truncation

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/migrationbar"
	"github.com/helenusdb/helenus/cluster/requests/replica"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage"
)

// Options name what a Truncator needs.
type Options struct {
	Life        *lifetime.Lifetime
	Self        *ring.Node
	Cluster     *ringview.View
	Net         internode.Network
	Engine      *storage.Engine
	Store       *localdata.Store
	Replica     *replica.Replica
	Coordinator *coordinator.Coordinator
	Events      *tableevents.Log

	// Healthy returns an error if only a restart can make the node work again.
	Healthy func() error
	// LendReserve lets the node's own records and the given tables use the reserve of disk space, until "end" is called.
	LendReserve func(tables ...schema.UUID) (end func())

	Log *slog.Logger
}

// New returns a node's Truncator.
func New(o Options) *Truncator {
	return &Truncator{opts: needs.All(o)}
}

// These are the steps that a coordinator sends before and after the truncation itself. The body of a TruncateStep message holds the step,
// the table's id, and the coordinator's time. Together with the message's epoch, that time identifies the truncation (see
// tableevents.Moment).
const (
	truncationBegins byte = iota
	truncationCompleted
	truncationFailed
	stepSize = 1 + len(schema.UUID{}) + 8
)

// Truncator coordinates a TRUNCATE on all nodes, and truncates this node's data when another node coordinates one.
type Truncator struct {
	opts Options
}

// Truncate implements exec.Writer. All nodes must be up, because a node that missed the truncation would bring the rows back. Source:
// StorageProxy.truncateBlocking.
func (tr *Truncator) Truncate(ctx context.Context, t *schema.Table) error {
	before, timeout := tr.opts.Cluster.Metadata(), tr.opts.Coordinator.Within(cql.Remaining(ctx)).Timeouts().Truncate
	if err := migrationbar.RefuseWhileMigrating(before, t.Keyspace, "TRUNCATE"); err != nil {
		return err
	}
	if err := tr.TruncateAll(t, timeout); err != nil || !tr.opts.Cluster.MovedSince(before) {
		return tr.opts.Store.OrUnknown(t, err)
	}
	// Data have moved between nodes during the truncation, so it must be repeated. A node may have truncated the table, and then received
	// rows from a node that had not truncated it yet.
	return tr.opts.Store.OrUnknown(t, tr.TruncateAll(t, timeout))
}

// TruncateAll truncates a table on all nodes, in three steps. First, all nodes finish their running writes and stop copying the table's
// rows between replicas. Then all nodes truncate the table, which is safe because no row is in flight. Finally, all nodes resume their
// writes.
func (tr *Truncator) TruncateAll(t *schema.Table, timeout time.Duration) error {
	view := tr.opts.Cluster.State()
	// A new node that waits for its turn has no rows, and serves no clients.
	absent := sliceutil.Filter(view.Meta.Queued(), func(x *ring.Node) bool { return view.Meta.Enters(x) && !tr.opts.Cluster.Alive(x) })
	nodes := sliceutil.Filter(view.Topology.Nodes(), func(x *ring.Node) bool { return x.ID == tr.opts.Self.ID || !ring.Has(absent, x.ID) })
	live := slices.DeleteFunc(slices.Clone(nodes), func(x *ring.Node) bool { return x.ID == tr.opts.Self.ID || !tr.opts.Cluster.Alive(x) })
	if len(live)+1 < len(nodes) {
		return cql.UnavailableError(cql.All, "", len(nodes), len(live)+1)
	}
	all := func(v messaging.Verb, body []byte, here func() error) error {
		failed := make(chan error, len(live))
		for _, x := range live {
			tr.opts.Net.Call(x.Internode, messaging.Message{Verb: v, To: x.ID, Body: body, Timeout: timeout, Epoch: view.Epoch},
				func(_ []byte, err error) {
					if err != nil {
						err = fmt.Errorf("/%v: %w", x.Internode, err)
					}
					failed <- err
				})
		}
		err := here()
		for range live {
			err = errors.Join(err, <-failed)
		}
		return err
	}
	at := max(tr.opts.Events.Mark(), tr.opts.Events.Records().Millis(tableevents.TruncationBegun, t.ID)+1)
	landing, cancel := context.WithTimeout(tr.opts.Life, timeout)
	defer cancel()
	step := func(s byte) error {
		body := binary.BigEndian.AppendUint64(append([]byte{s}, t.ID[:]...), uint64(at))
		return all(messaging.TruncateStep, body, func() error { return tr.truncationStep(landing, body, view.Epoch) })
	}
	begun := step(truncationBegins)
	err := errors.New("earlier writes got no answer in time")
	if !errors.Is(begun, context.DeadlineExceeded) {
		err = all(messaging.Truncate, t.ID[:], func() error { return tr.TruncateHere(t.ID) })
	}
	last := truncationCompleted
	if err != nil || begun != nil {
		last = truncationFailed
	}
	// The error is ignored, because a node that misses this step resumes its writes after a timeout.
	_ = step(last)
	if err != nil {
		return &cql.Error{Code: cql.CodeTruncate, Message: "Error during truncate: " + err.Error()}
	}
	return nil
}

// ServeTruncationStep handles messaging.TruncateStep.
func (tr *Truncator) ServeTruncationStep(q *messaging.Request, reply func([]byte, error)) {
	if reply != nil && len(q.Body) == stepSize {
		tr.opts.Life.Spawn(func() { reply(nil, tr.truncationStep(tr.opts.Life, q.Body, q.Epoch)) })
	}
}

func (tr *Truncator) truncationStep(ctx context.Context, body []byte, epoch uint64) error {
	table, at := schema.UUID(body[1:]), int64(binary.BigEndian.Uint64(body[stepSize-8:]))
	moment := tableevents.Moment{Generation: uint32(tr.opts.Cluster.Metadata().Generation), Epoch: epoch, Millis: at}
	if body[0] == truncationBegins {
		return errors.Join(tr.opts.Events.NoteMoment(tableevents.TruncationBegun, moment, table),
			tr.opts.Coordinator.BeginTruncation(ctx, tr.opts.Cluster.WithViews(table), at))
	}
	tr.opts.Coordinator.EndTruncation(tr.opts.Cluster.WithViews(table), at)
	if body[0] == truncationCompleted {
		return tr.opts.Events.NoteMoment(tableevents.TruncationCompleted, moment, table)
	}
	return nil
}

// TruncateHere removes this node's rows of a table and its materialized views. It records the time, so that older hints,
// batches and conditional writes cannot bring the rows back.
func (tr *Truncator) TruncateHere(table schema.UUID) error {
	t := tr.opts.Cluster.Schema().ByID.At(table)
	if t == nil {
		return storage.ErrUnknownTable
	}
	if err := migrationbar.RefuseLateTruncation(tr.opts.Cluster.Metadata(), t); err != nil {
		return err
	}
	ids := tr.opts.Cluster.WithViews(table)
	defer tr.opts.LendReserve(ids...)()
	records := tr.opts.Events.Records()
	// A node that has missed the first step must not take the time of an earlier truncation.
	if begun := records.Millis(tableevents.TruncationBegun, table); begun > records.Millis(tableevents.TruncationCompleted, table) {
		defer tr.opts.Engine.Snapshots().Agree(ids, begun)()
	}
	note := func() error { return tr.opts.Events.Note(tableevents.Truncated, tr.opts.Events.Mark(), ids...) }
	err := tr.opts.Engine.Truncate(table, func() error {
		defer tr.opts.Replica.AwaitReplays()
		return note()
	})
	if errors.Is(err, storage.ErrNotDurable) && tr.awaitDurableTruncation() {
		err = nil
	}
	if err != nil {
		return err
	}
	// The truncation is recorded a second time here. The record is flushed to an SSTable, because it must survive a loss of the commit
	// log, as the truncation itself does.
	//
	// An error does not fail the TRUNCATE, because the rows are already gone. That is safe: engine.Truncate has stored the first record
	// durably, and the engine retries a failed flush.
	if err = note(); err == nil && tr.opts.Cluster.HasPeers() && tr.opts.Engine.HasFiles() {
		err = tr.opts.Engine.Flush(tr.opts.Life, tr.opts.Events.Table.ID)
	} else if err == nil {
		err = tr.opts.Engine.Sync()
	}
	if err != nil {
		tr.opts.Log.Warn("The record of a truncation is not flushed yet", slog.Any("reason", err))
	}
	return nil
}

// rewriteEvery is the interval at which the node tries again to write a truncation to disk, after a write has failed.
const rewriteEvery = 100 * time.Millisecond

// awaitDurableTruncation is called when a truncation has taken effect but could not yet be written to disk. It waits until the truncation
// is on disk, and reports whether that succeeded within the timeout.
func (tr *Truncator) awaitDurableTruncation() bool {
	ctx, cancel := context.WithTimeout(tr.opts.Life, tr.opts.Coordinator.Timeouts().Truncate)
	defer cancel()
	for tr.opts.Engine.Sync() != nil || tr.opts.Engine.SyncManifest() != nil {
		if tr.opts.Healthy() != nil || backoff.Sleep(ctx, rewriteEvery) != nil {
			return false
		}
	}
	return true
}
