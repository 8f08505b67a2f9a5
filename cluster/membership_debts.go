package cluster

import (
	"context"
	"encoding/json"
	"net/netip"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/handover"
	"github.com/helenusdb/helenus/cluster/internal/mover"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
)

// syncTimeout limits the wait for another node to sync its commit log.
const syncTimeout = time.Minute

// newDebtKeeper creates the handover.Keeper, which delivers the rows that this node owes to their owners.
func (mb *membership) newDebtKeeper() *handover.Keeper {
	return handover.New(handover.Options{
		Cluster: debtCluster{mb.core}, Self: mb.self, Partitioner: mb.opts.Partitioner, Engine: mb.engine, Coordinator: mb.coord,
		Window: mb.opts.sweepWindow(), Now: mb.clock.Latest, Log: mb.opts.Log,
		Clean: func(ctx context.Context, tables []*schema.Table) error { return mb.data.Clean(ctx, tables, 0) },
	})
}

// settleDebts runs the handover.Keeper until the node is drained or stops.
func (mb *membership) settleDebts() {
	ctx, cancel := context.WithCancel(mb.life)
	defer cancel()
	defer context.AfterFunc(mb.undrained, cancel)()
	mb.debts.Run(ctx)
}

// owes reports whether this node has yet to deliver rows of a keyspace.
func (mb *membership) owes(keyspace string) bool {
	return len(mb.metadata().Held(mb.self.ID, keyspace, metadata.Owed)) > 0
}

// snapshotForGood implements mover.Data.Snapshot.
func (mb *membership) snapshotForGood(ctx context.Context, prefix string, tables []*schema.Table) (tag string, err error) {
	return mb.keepSnapshot(ctx, prefix+"-", "", 0, tables...)
}

// debtCluster implements handover.Cluster.
type debtCluster struct{ n *core }

func (c debtCluster) State() (*metadata.State, <-chan struct{}) {
	s := c.n.state.Load()
	return s.meta, s.replaced
}

func (c debtCluster) Alive(x *ring.Node) bool { return c.n.alive(x) }

func (c debtCluster) CatchUp(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	return c.n.meta.CatchUp(ctx, c.n.others())
}

// Drain does not wait for a node that is late. The fence refuses the requests of that node until it has caught up.
func (c debtCluster) Drain(ctx context.Context, epoch uint64) error {
	c.n.meta.Await(epoch, c.n.livePeers(), moveTimeout, func(a netip.AddrPort) bool { return ctx.Err() == nil && slices.Contains(c.n.livePeers(), a) })
	return backoff.Sleep(ctx, mover.Drain)
}

func (c debtCluster) Report(ctx context.Context, r *metadata.DebtReport) error {
	ctx, cancel := context.WithTimeout(ctx, moveTimeout)
	defer cancel()
	return c.n.meta.ReportDebts(ctx, c.n.TimeUUID(), r)
}

// Sync uses the message that ends a repair, which older versions know too. It also makes a node that has joined without data fetch the
// Paxos ballots of its ranges.
func (c debtCluster) Sync(ctx context.Context, x *ring.Node) error {
	if x.ID == c.n.self.ID {
		return c.n.engine.Sync()
	}
	body, _ := json.Marshal(&repairNote{State: syncing, Participants: []netip.AddrPort{c.n.self.Internode}}) // it has nothing that could fail
	_, err := callPeer(ctx, c.n.net, x, messaging.Message{Verb: messaging.RepairNote, Body: body, Timeout: syncTimeout})
	return err
}
