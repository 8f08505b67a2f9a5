package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/clock"
	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/migrationbar"
	"github.com/helenusdb/helenus/cluster/internal/part/truncation"
	"github.com/helenusdb/helenus/cluster/internal/replica"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// MigrationPort gives a live migration what it needs from a node besides ordinary reads and writes: the metadata log, calls to peers, and
// reads that include tombstones.
type MigrationPort struct {
	life      *lifetime.Lifetime
	self      *ring.Node
	view      *ringview.View
	meta      *metadata.Service
	net       internode.Network
	peers     *internode.Peers
	uuids     *clock.UUIDs
	replica   *replica.Replica
	coord     *coordinator.Coordinator
	bar       *migrationbar.Bar
	truncator *truncation.Truncator
}

// MigrationPort returns the port of an open node.
func (n *Node) MigrationPort() *MigrationPort {
	return &MigrationPort{
		life: n.life, self: n.self, view: n.view, meta: n.meta, net: n.net, peers: n.peers,
		uuids: n.uuids, replica: n.replica, coord: n.coord, bar: n.bar, truncator: n.Truncator,
	}
}

// Self returns this node.
func (p *MigrationPort) Self() *ring.Node { return p.self }

// State returns the current metadata state, and a channel that is closed when a newer state replaces it.
func (p *MigrationPort) State() (*metadata.State, <-chan struct{}) {
	s := p.view.State()
	return s.Meta, s.Replaced
}

// Propose replaces the migration's record in the metadata log with the given record. It returns false if another change of the record came
// first. After an error the outcome is unknown.
func (p *MigrationPort) Propose(ctx context.Context, next metadata.Migration) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, ringview.ChangeTimeout)
	defer cancel()
	step, err := p.meta.StepTo(ctx, format.V6)
	if err != nil {
		return false, err
	}
	o, err := p.meta.Propose(ctx, &metadata.Command{ID: p.uuids.Next(), Migration: &metadata.MigrationChange{Next: next, Step: step}})
	if err != nil && !errors.Is(err, metadata.ErrNotApplied) {
		err = fmt.Errorf("no majority of the nodes that keep the cluster's metadata answered: %w", err)
	}
	return err == nil && o.Refused == "", err
}

// Serve registers f to answer the migration's calls from other nodes. Each call waits until this node's metadata are as new as the
// caller's.
func (p *MigrationPort) Serve(f func(ctx context.Context, body []byte) ([]byte, error)) {
	if p.peers == nil {
		return
	}
	p.peers.Late().Handle(messaging.Migration, func(r *messaging.Request, reply func([]byte, error)) {
		if reply == nil {
			return
		}
		body, deadline := r.Body, r.Deadline
		p.view.AwaitEpoch(r.Epoch, deadline, func() {
			p.life.Spawn(func() {
				ctx, cancel := context.WithDeadline(p.life, deadline)
				defer cancel()
				reply(f(ctx, body))
			})
		})
	})
}

// Call sends a request of the migration to another node, and waits for the answer.
func (p *MigrationPort) Call(to *ring.Node, body []byte, timeout time.Duration) (answer []byte, err error) {
	if !p.view.Alive(to) {
		return nil, errors.New("it is down")
	}
	return internode.Call(context.Background(), p.net, to, messaging.Message{Verb: messaging.Migration, Body: body, Timeout: timeout})
}

// Stored reads from all replicas and returns the merged partitions, including their tombstones.
func (p *MigrationPort) Stored(ctx context.Context, rd *request.Read) (row.Source, error) {
	placement, err := p.view.Placement(rd.Table)
	if err != nil {
		return nil, err
	}
	return p.coord.Stored(ctx, placement, rd, cql.All)
}

// Empty truncates a table on all nodes. Before the call, the migration must have listed the table in metadata.Migration.Emptying, and all
// nodes must have received that metadata change.
func (p *MigrationPort) Empty(t *schema.Table) error {
	before := p.view.Metadata()
	if err := p.truncator.TruncateAll(t, p.coord.Timeouts().Truncate); err != nil || !p.view.MovedSince(before) {
		return err
	}
	return errors.New("the ring has changed during a truncation")
}

// Leaves reports whether this node has left its cluster, or is leaving it and can no longer turn back.
func (p *MigrationPort) Leaves() bool { return p.life.Retiring() || p.life.Expelled() }

// CheckBatchLog returns an error if this node's batch log holds a batch that is older than the given age. The node may still replay such a
// batch.
func (p *MigrationPort) CheckBatchLog(age time.Duration) (found error) {
	err := p.replica.Batches(age, func(coordinator.KeptBatch) { found = errors.New("it has logged batches to complete") })
	return cmp.Or(err, found)
}

// Bar blocks new writes, imports and restores in the given keyspaces for the duration d. It waits for the running writes, and fails if an
// import or a restore is running in those keyspaces. Each call cancels the block that the previous call has set.
func (p *MigrationPort) Bar(ctx context.Context, keyspaces []string, d time.Duration) error {
	if err := p.bar.Bar(keyspaces, d); err != nil || len(keyspaces) == 0 {
		return err
	}
	return p.coord.Land(ctx)
}
