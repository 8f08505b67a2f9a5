// Package migrationpart connects package migration to a node.
package migrationpart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/migrationbar"
	"github.com/helenusdb/helenus/cluster/requests/replica"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cluster/tables/truncation"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Options name what a Port needs.
type Options struct {
	Life        *lifetime.Lifetime
	Self        *ring.Node
	Cluster     *ringview.View
	Meta        *metadata.Service
	Net         internode.Network
	Peers       *internode.Peers `nil:"on a standalone node"`
	UUIDs       *clock.UUIDs
	Replica     *replica.Replica
	Coordinator *coordinator.Coordinator
	Bar         *migrationbar.Bar
	Truncator   *truncation.Truncator
}

// Port gives a live migration what it needs from a node besides ordinary reads and writes: the metadata log, calls to peers, and reads
// that include tombstones.
type Port struct{ opts Options }

// New returns the port of an open node.
func New(o Options) *Port { return &Port{needs.All(o)} }

// Self returns this node.
func (p *Port) Self() *ring.Node { return p.opts.Self }

// State returns the current metadata state, and a channel that is closed when a newer state replaces it.
func (p *Port) State() (*metadata.State, <-chan struct{}) {
	s := p.opts.Cluster.State()
	return s.Meta, s.Replaced
}

// Propose replaces the migration's record in the metadata log with the given record. It returns false if another change of the record came
// first. After an error the outcome is unknown.
func (p *Port) Propose(ctx context.Context, next metadata.Migration) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, ringview.ChangeTimeout)
	defer cancel()
	step, err := p.opts.Meta.StepTo(ctx, format.V6)
	if err != nil {
		return false, err
	}
	o, err := p.opts.Meta.Propose(ctx, &metadata.Command{ID: p.opts.UUIDs.Next(), Migration: &metadata.MigrationChange{Next: next, Step: step}})
	if err != nil && !errors.Is(err, metadata.ErrNotApplied) {
		err = fmt.Errorf("no majority of the nodes that keep the cluster's metadata answered: %w", err)
	}
	return err == nil && o.Refused == "", err
}

// Serve registers f to answer the migration's calls from other nodes. Each call waits until this node's metadata are as new as the
// caller's.
func (p *Port) Serve(f func(ctx context.Context, body []byte) ([]byte, error)) {
	if p.opts.Peers == nil {
		return
	}
	p.opts.Peers.Late().Handle(messaging.Migration, func(r *messaging.Request, reply func([]byte, error)) {
		if reply == nil {
			return
		}
		body, deadline := r.Body, r.Deadline
		p.opts.Cluster.AwaitEpoch(r.Epoch, deadline, func() {
			p.opts.Life.Spawn(func() {
				ctx, cancel := context.WithDeadline(p.opts.Life, deadline)
				defer cancel()
				reply(f(ctx, body))
			})
		})
	})
}

// Call sends a request of the migration to another node, and waits for the answer.
func (p *Port) Call(to *ring.Node, body []byte, timeout time.Duration) (answer []byte, err error) {
	if !p.opts.Cluster.Alive(to) {
		return nil, errors.New("it is down")
	}
	return internode.Call(context.Background(), p.opts.Net, to, messaging.Message{Verb: messaging.Migration, Body: body, Timeout: timeout})
}

// Stored reads from all replicas and returns the merged partitions, including their tombstones.
func (p *Port) Stored(ctx context.Context, rd *request.Read) (row.Source, error) {
	placement, err := p.opts.Cluster.Placement(rd.Table)
	if err != nil {
		return nil, err
	}
	return p.opts.Coordinator.Stored(ctx, placement, rd, cql.All)
}

// Empty truncates a table on all nodes. Before the call, the migration must have listed the table in metadata.Migration.Emptying, and all
// nodes must have received that metadata change.
func (p *Port) Empty(t *schema.Table) error {
	before := p.opts.Cluster.Metadata()
	if err := p.opts.Truncator.TruncateAll(t, p.opts.Coordinator.Timeouts().Truncate); err != nil || !p.opts.Cluster.MovedSince(before) {
		return err
	}
	return errors.New("the ring has changed during a truncation")
}

// Leaves reports whether this node has left its cluster, or is leaving it and can no longer turn back.
func (p *Port) Leaves() bool { return p.opts.Life.Retiring() || p.opts.Life.Expelled() }

// CheckBatchLog returns an error if this node's batch log holds a batch that is older than the given age. The node may still replay such a
// batch.
func (p *Port) CheckBatchLog(age time.Duration) (found error) {
	err := p.opts.Replica.Batches(age, func(coordinator.KeptBatch) { found = errors.New("it has logged batches to complete") })
	return cmp.Or(err, found)
}

// Bar blocks new writes, imports and restores in the given keyspaces for the duration d. It waits for the running writes, and fails if an
// import or a restore is running in those keyspaces. Each call cancels the block that the previous call has set.
func (p *Port) Bar(ctx context.Context, keyspaces []string, d time.Duration) error {
	if err := p.opts.Bar.Bar(keyspaces, d); err != nil || len(keyspaces) == 0 {
		return err
	}
	return p.opts.Coordinator.Land(ctx)
}
