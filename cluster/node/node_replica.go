package node

import (
	"cmp"
	"context"
	"log/slog"
	"math/rand/v2"
	"net"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/hint/hintpart"
	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/peers/health/healthpart"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/replica"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/alarm"
	"github.com/helenusdb/helenus/internal/pulse"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// connect creates the node's replica on top of its engine, and creates the node's coordinator.
func (n *Node) connect() (err error) {
	sender := func() (*replica.Replica, *coordinator.Coordinator) {
		if !n.stage.reached(stageLoaded) {
			return nil, nil
		}
		return n.replica, n.coord
	}
	hintOptions := n.opts.peers().Hints
	hintOptions.Space, hintOptions.Owed = n.engine.Space, n.engine.MemoryBytes
	n.Hints = hintpart.New(hintpart.Options{
		Self: n.self, Cluster: n.view, Net: n.net, Peers: n.peers, Clock: n.clock, Settings: n.settings,
		Folder: n.folder, LastRan: n.lastRan, Sender: sender, FS: n.opts.FS, HintsDir: n.opts.hintsDir(),
		Keeper: hintOptions, Log: n.opts.Log, NoHintsFor: n.opts.peers().NoHintsFor,
	})
	n.suspects = healthpart.NewSuspects(healthpart.SuspectsOptions{
		Self: n.self, Cluster: n.view, Monitor: n.monitor, Stalls: n.disks.stalls,
	})
	o := replica.Options{KeepVotes: time.Minute, Standalone: n.opts.Peers == nil, FailWrites: n.opts.FailWrites}
	o.Timeouts = n.opts.Timeouts
	var hints coordinator.Hints = coordinator.NoHints{}
	if n.peers != nil {
		o.Batchlog, o.MaxMessage = coordinator.BatchlogStrategy(n.opts.Tuning.Word(tuning.BatchlogStrategy)), n.opts.Peers.Limits.MaxMessage
		o.SyncConditionalWrites = n.opts.Tuning.On(tuning.SyncConditionalWrites) && n.engine.HasFiles()
		if hints, err = n.Hints.OpenHints(); err != nil {
			return err
		}
	}
	cluster, env := &replicaCluster{n, n.view}, &replicaEnv{node: n}
	if usesRealSockets(n.opts.Peers) {
		n.life.Go(func() { env.alarm.Run(n.life) })
	}
	n.replica, n.coord = replica.Assemble(n.self, n.engine, n.clock, n.events, n.gaps, cluster, env, n.net, n.suspects, hints, o)
	return nil
}

// usesRealSockets reports whether peers reach a node through a socket of the system. Such a node does not run in virtual time.
func usesRealSockets(o *PeerOptions) bool {
	if o == nil {
		return false
	}
	_, tcp := o.Listener.(*net.TCPListener)
	return tcp
}

// replicaCluster implements replica.Cluster. It holds the Node, as replicaEnv does, because the replica calls parts that are created after
// the replica. No request arrives before those parts exist.
type replicaCluster struct {
	node *Node
	view *ringview.View
}

func (c *replicaCluster) Table(id schema.UUID) *schema.Table        { return c.view.Schema().ByID.At(id) }
func (c *replicaCluster) Placement(t *schema.Table) *ring.Placement { return c.view.PlacementOf(t) }

func (c *replicaCluster) Epoch() uint64             { return c.view.State().Epoch }
func (c *replicaCluster) Fence() uint64             { return c.node.Members.Fence() }
func (c *replicaCluster) Owes(keyspace string) bool { return c.view.Owes(keyspace) }
func (c *replicaCluster) HasPeers() bool            { return c.view.HasPeers() }
func (c *replicaCluster) HasTransactions() bool     { return c.view.HasTransactions() }

func (c *replicaCluster) DurableWrites(keyspace string) bool {
	k := c.view.Schema().Keyspaces.At(keyspace)
	return k == nil || k.DurableWrites
}

func (c *replicaCluster) Nodes() []*ring.Node {
	s := c.view.Metadata()
	return sliceutil.Filter(s.Topology.Nodes(), func(x *ring.Node) bool { return !s.IsLost(x.ID) })
}

func (c *replicaCluster) Remade(table schema.UUID, epoch uint64) bool {
	s := c.view.Metadata()
	return s.Reused[table] != 0 && epoch < s.Epoch
}

func (c *replicaCluster) CountOn(ctx context.Context, x *ring.Node) (int64, error) {
	return c.node.countOn(ctx, x)
}

// replicaEnv implements replica.Env.
type replicaEnv struct {
	node  *Node
	alarm alarm.Alarm
}

func (e *replicaEnv) Random(n int64) int64         { return rand.Int64N(n) }
func (e *replicaEnv) NewID() schema.UUID           { return e.node.uuids.Next() }
func (e *replicaEnv) Log() *slog.Logger            { return e.node.opts.Log }
func (e *replicaEnv) Land(table schema.UUID) error { return e.node.transactions.Land(table) }
func (e *replicaEnv) Go(work func())               { go work() }

func (e *replicaEnv) Spawn(work func()) {
	// A timer can fire after the node has stopped and its engine is closed.
	if e.node.life.Err() == nil {
		e.node.life.Spawn(work)
	}
}

func (e *replicaEnv) Now() time.Time { return time.Now() }

// AfterFunc prefers the alarm for a short wait, such as that for a speculative retry. A longer wait wakes no thread, because other timers
// are due before it.
func (e *replicaEnv) AfterFunc(d time.Duration, f func()) (stop func()) {
	if d < pulse.Light {
		if stop := e.alarm.Set(d, f); stop != nil {
			return stop
		}
	}
	t := time.AfterFunc(d, f)
	return func() { t.Stop() }
}

// countOn implements replica.Cluster.CountOn.
func (n *Node) countOn(ctx context.Context, x *ring.Node) (int64, error) {
	if x.ID == n.self.ID {
		return n.clock.Count(), nil
	}
	answer, err := internode.Call(ctx, n.net, x, messaging.Message{Verb: messaging.ReadClock, Timeout: n.coord.Timeouts().Misc})
	if err != nil {
		return 0, cmp.Or[error](ctx.Err(), &coordinator.ReplicaError{Node: x, Err: err})
	}
	count, _ := clock.CountIn(answer)
	return count, nil
}
