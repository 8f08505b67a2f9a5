package membership

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cluster/topology/handover"
	"github.com/helenusdb/helenus/cluster/topology/mover"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
)

// syncTimeout limits the wait for another node to sync its commit log.
const syncTimeout = time.Minute

// newDebtKeeper creates the handover.Keeper, which delivers the rows that this node owes to their owners.
func (mb *Service) newDebtKeeper() *handover.Keeper {
	return handover.New(handover.Options{
		Cluster: mb.DebtCluster(), Self: mb.opts.Self, Partitioner: mb.opts.Partitioner, Engine: mb.opts.Engine, Coordinator: mb.opts.Coordinator,
		Window: mb.opts.SweepWindow, Now: mb.opts.Clock.Latest, Log: mb.opts.Log,
		Clean: func(ctx context.Context, tables []*schema.Table) error { return mb.Data.Clean(ctx, tables, 0) },
	})
}

// SettleDebts runs the handover.Keeper until the node is drained or stops.
func (mb *Service) SettleDebts() {
	ctx, cancel := context.WithCancel(mb.opts.Life)
	defer cancel()
	defer context.AfterFunc(mb.opts.Life.Undrained(), cancel)()
	mb.Debts.Run(ctx)
}

// Owed describes the rows that nodes keep because their owners may lack them.
func (mb *Service) Owed() []operations.Debt { return mb.Debts.Describe() }

// snapshotForGood implements mover.Data.Snapshot.
func (mb *Service) snapshotForGood(ctx context.Context, prefix string, tables []*schema.Table) (tag string, err error) {
	return mb.opts.Store.KeepSnapshot(ctx, prefix+"-", "", 0, tables...)
}

// DebtCluster returns the cluster as a handover.Keeper sees it.
func (mb *Service) DebtCluster() handover.Cluster { return debtCluster{mb} }

// debtCluster implements handover.Cluster.
type debtCluster struct{ mb *Service }

func (c debtCluster) State() (*metadata.State, <-chan struct{}) {
	s := c.mb.opts.Cluster.State()
	return s.Meta, s.Replaced
}

func (c debtCluster) Alive(x *ring.Node) bool { return c.mb.opts.Cluster.Alive(x) }

func (c debtCluster) CatchUp(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, ringview.CatchUpTimeout)
	defer cancel()
	return c.mb.opts.Meta.CatchUp(ctx, c.mb.opts.Cluster.Others())
}

// Drain does not wait for a node that is late. The fence refuses the requests of that node until it has caught up.
func (c debtCluster) Drain(ctx context.Context, epoch uint64) error {
	c.mb.opts.Meta.Await(epoch, c.mb.opts.Cluster.LivePeers(), moveTimeout, func(a netip.AddrPort) bool {
		return ctx.Err() == nil && slices.Contains(c.mb.opts.Cluster.LivePeers(), a)
	})
	return backoff.Sleep(ctx, mover.Drain)
}

func (c debtCluster) Report(ctx context.Context, r *metadata.DebtReport) error {
	ctx, cancel := context.WithTimeout(ctx, moveTimeout)
	defer cancel()
	return c.mb.opts.Meta.ReportDebts(ctx, c.mb.opts.UUIDs.Next(), r)
}

// Sync uses the message that ends a repair, which older versions know too. It also makes a node that has joined without data fetch the
// Paxos ballots of its ranges.
func (c debtCluster) Sync(ctx context.Context, x *ring.Node) error {
	if x.ID == c.mb.opts.Self.ID {
		return c.mb.opts.Engine.Sync()
	}
	return c.mb.opts.AskToSync(ctx, x, syncTimeout)
}
