package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/tableevents"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/backoff"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage"
)

// The steps around a TRUNCATE. The body of a TruncateStep is the step, the table's id and the coordinator's time.
// With the message's epoch that is a tableevents.Moment.
const (
	truncationBegins byte = iota
	truncationCompleted
	truncationFailed
	stepSize = 1 + len(schema.UUID{}) + 8
)

// truncator empties tables on all nodes, and on this one when another asks.
type truncator struct{ *core }

// Truncate implements exec.Writer. All nodes must be up, because one that missed it would bring the rows back. Source:
// StorageProxy.truncateBlocking.
func (tr *truncator) Truncate(ctx context.Context, t *schema.Table) error {
	before, timeout := tr.metadata(), tr.coord.Within(cql.Remaining(ctx)).Timeouts().Truncate
	if err := refuseWhileMigrating(before, t.Keyspace, "TRUNCATE"); err != nil {
		return err
	}
	if err := tr.truncateAll(t, timeout); err != nil || !tr.movedSince(before) {
		return tr.orUnknown(t, err)
	}
	// A node may have copied rows, after its own truncation, from one that had not truncated yet.
	return tr.orUnknown(t, tr.truncateAll(t, timeout))
}

// truncateAll first has all nodes finish their writes and stop copying rows between replicas. Then all truncate.
func (tr *truncator) truncateAll(t *schema.Table, timeout time.Duration) error {
	view := tr.state.Load()
	nodes := view.topology.Nodes()
	live := slices.DeleteFunc(slices.Clone(nodes), func(x *ring.Node) bool { return x.ID == tr.self.ID || !tr.alive(x) })
	if len(live)+1 < len(nodes) {
		return cql.UnavailableError(cql.All, "", len(nodes), len(live)+1)
	}
	all := func(v messaging.Verb, body []byte, here func() error) error {
		failed := make(chan error, len(live))
		for _, x := range live {
			tr.net.Call(x.Internode, messaging.Message{Verb: v, To: x.ID, Body: body, Timeout: timeout, Epoch: view.epoch}, func(_ []byte, err error) {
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
	at := max(tr.events.Mark(), tr.events.Records().Millis(tableevents.TruncationBegun, t.ID)+1)
	step := func(s byte) error {
		body := binary.BigEndian.AppendUint64(append([]byte{s}, t.ID[:]...), uint64(at))
		return all(messaging.TruncateStep, body, func() error { return tr.truncationStep(body, view.epoch) })
	}
	// An earlier version does not know the steps, and truncates without them.
	begun := step(truncationBegins)
	err := all(messaging.Truncate, t.ID[:], func() error { return tr.truncate(t.ID) })
	last := truncationCompleted
	if err != nil || begun != nil {
		last = truncationFailed
	}
	_ = step(last) // a node that misses it goes on after the timeout
	if err != nil {
		return &cql.Error{Code: cql.CodeTruncate, Message: "Error during truncate: " + err.Error()}
	}
	return nil
}

// sendViewUpdates implements replica.Options.Send. During a TRUNCATE the updates stay in the batch log, whose replay knows
// whether they are from before it.
func (tr *truncator) sendViewUpdates(to *ring.Node, view schema.UUID, record []byte, done func(error)) {
	flying := tr.coord.Depart()
	end := func(_ []byte, err error) {
		flying.Add(-1)
		done(err)
	}
	if tr.coord.Truncating(view) {
		end(nil, messaging.ErrUnreachable)
		return
	}
	tr.net.Call(to.Internode, messaging.Message{Verb: messaging.Write, To: to.ID, Body: record, Timeout: tr.coord.Timeouts().Write}, end)
}

func (tr *truncator) serveTruncationStep(q *messaging.Request, reply func([]byte, error)) {
	if reply != nil && len(q.Body) == stepSize {
		tr.workers.Go(func() { reply(nil, tr.truncationStep(q.Body, q.Epoch)) })
	}
}

func (tr *truncator) truncationStep(body []byte, epoch uint64) error {
	table, at := schema.UUID(body[1:]), int64(binary.BigEndian.Uint64(body[stepSize-8:]))
	moment := tableevents.Moment{Generation: uint32(tr.metadata().Generation), Epoch: epoch, Millis: at}
	if body[0] == truncationBegins {
		return errors.Join(tr.events.NoteMoment(tableevents.TruncationBegun, moment, table), tr.coord.BeginTruncation(tr.life, tr.withViews(table), at))
	}
	tr.coord.EndTruncation(tr.withViews(table), at)
	if body[0] == truncationCompleted {
		return tr.events.NoteMoment(tableevents.TruncationCompleted, moment, table)
	}
	return nil
}

// truncate removes this node's rows of a table and its materialized views. It records the time, so that older hints,
// batches and conditional writes cannot bring the rows back.
func (tr *truncator) truncate(table schema.UUID) error {
	t := tr.Schema().ByID.At(table)
	if t == nil {
		return storage.ErrUnknownTable
	}
	if err := refuseLateTruncation(tr.metadata(), t); err != nil {
		return err
	}
	ids := tr.withViews(table)
	defer tr.disks.lendReserve(ids...)()
	note := func() error { return tr.events.Note(tableevents.Truncated, tr.events.Mark(), ids...) }
	err := tr.engine.Truncate(table, func() error {
		defer tr.replica.AwaitReplays()
		return note()
	})
	if errors.Is(err, storage.ErrNotDurable) && tr.awaitDurableTruncation() {
		err = nil
	}
	if err != nil {
		return err
	}
	// The rows are gone, so nothing may fail the TRUNCATE now. The first record is durable, and the engine repeats a flush.
	if err = note(); err == nil && tr.HasPeers() && tr.engine.HasFiles() { // the time must outlive the commit log, as the truncation does
		err = tr.engine.Flush(tr.life, tr.events.Table.ID)
	} else if err == nil {
		err = tr.engine.Sync()
	}
	if err != nil {
		tr.opts.Log.Warn("The record of a truncation is not flushed yet", slog.Any("reason", err))
	}
	return nil
}

// rewriteEvery is how often a truncation that the disk has refused is written again.
const rewriteEvery = 100 * time.Millisecond

// awaitDurableTruncation reports whether a truncation that has happened in memory becomes durable within the timeout.
func (tr *truncator) awaitDurableTruncation() bool {
	ctx, cancel := context.WithTimeout(tr.life, tr.coord.Timeouts().Truncate)
	defer cancel()
	for tr.engine.Sync() != nil || tr.engine.SyncManifest() != nil {
		if tr.Healthy() != nil || backoff.Sleep(ctx, rewriteEvery) != nil {
			return false
		}
	}
	return true
}
