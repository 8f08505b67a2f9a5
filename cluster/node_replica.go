package cluster

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/internal/feature"
	"github.com/helenusdb/helenus/cluster/internal/replica"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage"
)

// connect creates the node's replica on top of the given engine, and creates the node's coordinator.
func (n *Node) connect(engine *storage.Engine) (local *replica.Replica, err error) {
	o := replica.Options{KeepVotes: time.Minute, Standalone: n.opts.Peers == nil, FailWrites: n.opts.FailWrites}
	o.Timeouts = n.opts.Timeouts
	var hints coordinator.Hints = coordinator.NoHints{}
	if n.peers != nil {
		o.Batchlog, o.MaxMessage = coordinator.BatchlogStrategy(n.opts.Peers.Batchlog), n.opts.Peers.Limits.MaxMessage
		o.SyncConditionalWrites = n.opts.Tuning.On(tuning.SyncConditionalWrites) && engine.HasFiles()
		if hints, err = n.Hints.openHints(); err != nil {
			return nil, err
		}
	}
	cluster, env := &replicaCluster{n.core, n.Members}, &replicaEnv{node: n.core, transactions: n.transactions}
	local, n.coord = replica.Assemble(n.self, engine, n.clock, n.events, n.gaps, cluster, env, n.net, n.Health, hints, o)
	return local, nil
}

// replicaCluster implements replica.Cluster.
type replicaCluster struct {
	node    *core
	members *membership
}

func (c *replicaCluster) Table(id schema.UUID) *schema.Table        { return c.node.Schema().ByID.At(id) }
func (c *replicaCluster) Placement(t *schema.Table) *ring.Placement { return c.node.placementOf(t) }

func (c *replicaCluster) Epoch() uint64             { return c.node.state.Load().epoch }
func (c *replicaCluster) Fence() uint64             { return c.members.fence() }
func (c *replicaCluster) Owes(keyspace string) bool { return c.members.owes(keyspace) }
func (c *replicaCluster) HasPeers() bool            { return c.node.HasPeers() }
func (c *replicaCluster) HasTransactions() bool     { return c.node.hasTransactions() }

func (c *replicaCluster) PeersSupport(f *feature.Feature) bool {
	return feature.Supports(feature.Peer{NoClockReports: c.node.clock.PeerLacksClockReports()}, f)
}

func (c *replicaCluster) Nodes() []*ring.Node {
	s := c.node.metadata()
	return sliceutil.Filter(s.Topology.Nodes(), func(x *ring.Node) bool { return !s.IsLost(x.ID) })
}

func (c *replicaCluster) Remade(table schema.UUID, epoch uint64) bool {
	s := c.node.metadata()
	return s.Reused[table] != 0 && epoch < s.Epoch
}

func (c *replicaCluster) CountOn(ctx context.Context, x *ring.Node) (int64, error) {
	return c.node.countOn(ctx, x)
}

// replicaEnv implements replica.Env.
type replicaEnv struct {
	timers
	node         *core
	transactions *transactionHost
}

func (e *replicaEnv) Random(n int64) int64         { return rand.Int64N(n) }
func (e *replicaEnv) NewID() schema.UUID           { return e.node.uuids.Next() }
func (e *replicaEnv) Log() *slog.Logger            { return e.node.opts.Log }
func (e *replicaEnv) Land(table schema.UUID) error { return e.transactions.land(table) }
func (e *replicaEnv) Go(work func())               { go work() }

func (e *replicaEnv) Spawn(work func()) {
	// A timer can fire after the node has stopped and its engine is closed.
	if e.node.life.Err() == nil {
		e.node.workers.Go(work)
	}
}
