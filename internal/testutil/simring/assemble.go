package simring

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/hint"
	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/paxos"
	"github.com/helenusdb/helenus/cluster/requests/replica"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// assemble gives a simulated node its replica and its coordinator. The clock, the records of table events and of lost rows, and the hints
// are those of the product. The node itself is the Cluster and the Env.
func (n *Node) assemble() {
	// A skew also moves the monotonic clock, so the node trusts its wrong time. That is the worst case for the protocols.
	n.Clock = clock.New(clock.Options{Now: n.Host.Now})
	n.Clock.Pass(max(n.Engine.MaxTimestamp(PaxosTable.ID), n.Engine.MaxTimestamp(batchTable.ID)))
	events := &tableevents.Log{
		Engine: n.Engine, Table: localTable, Partitioner: token.Murmur3{}, Clock: n.Clock, ByTime: n.purgeLimit == nil,
		Exists: func(id schema.UUID) bool { return n.Table(id) != nil },
	}
	n.Must(events.Load(n.Life))
	gaps, err := refill.Open(n.Host.FS(), "data", token.Murmur3{})
	n.Must(err)
	env := replica.HintEnv{Env: n.Host, Count: n.Clock.Count, Node: func() (*replica.Replica, *coordinator.Coordinator) { return n.Replica, n.Coord }}
	n.hints, err = hint.New(env, hint.Options{
		FS: n.Host.FS(), Dir: "hints", Log: n.Log(), Find: func(id schema.UUID) (netip.AddrPort, bool, bool) {
			x := sliceutil.Find(n.Ring.Nodes, func(x *Node) bool { return x.Self.ID == id })
			return x.Host.Addr(), n.Alive(x.Self), true
		},
	})
	n.Must(err)
	n.Replica, n.Coord = replica.Assemble(n.Self, n.Engine, n.Clock, events, gaps, n, n, n, n, keeper{n.hints, n.Ring}, replica.Options{
		Options: coordinator.Options{MaxMessage: n.Ring.MaxMessage, SyncConditionalWrites: n.Ring.SyncVotes}, KeepVotes: n.Ring.Keep,
	})
	n.hints.Start()
}

// Must ends the test if there is an error.
func (n *Node) Must(err error) {
	if n.Ring.T.Helper(); err != nil {
		n.Ring.T.Fatal(err)
	}
}

// Table returns the table with an id, or nil.
func (n *Node) Table(id schema.UUID) *schema.Table { return n.TableOf(id) }

// Placement returns the replicas as this node knows them, which are the same for all tables.
func (n *Node) Placement(*schema.Table) *ring.Placement { return n.KnownPlacement() }

// HasPeers reports whether the ring has another node.
func (n *Node) HasPeers() bool { return len(n.Ring.Nodes) > 1 }

// HasTransactions reports whether the ring has the transactional tables of a ListLoad.
func (n *Node) HasTransactions() bool { return n.Ring.Lists != nil }

// DurableWrites is true for each keyspace.
func (n *Node) DurableWrites(string) bool { return true }

// Fence returns the fence of the node's mover, or 0 in a ring without a metadata log.
func (n *Node) Fence() uint64 {
	if n.Member == nil {
		return 0
	}
	return n.Member.mover.Fence(n.Member.Machine.State())
}

// Epoch returns the epoch of the node's metadata, or 0 in a ring without a metadata log.
func (n *Node) Epoch() uint64 {
	if n.Member == nil {
		return 0
	}
	return n.Member.Machine.State().Epoch
}

// Nodes returns the members that this node knows, without the lost ones.
func (n *Node) Nodes() []*ring.Node {
	return sliceutil.Filter(n.KnownPlacement().Topology.Nodes(), func(x *ring.Node) bool {
		return n.Member == nil || !n.Member.Machine.State().IsLost(x.ID)
	})
}

// Owes reports whether the node has rows of a keyspace that it must still hand over.
func (n *Node) Owes(keyspace string) bool {
	return n.Member != nil && len(n.Metadata().Held(n.Self.ID, keyspace, metadata.Owed)) > 0
}

// Remade reports whether a table with a reused id may have been created after the given epoch.
func (n *Node) Remade(table schema.UUID, epoch uint64) bool {
	return n.Member != nil && n.Metadata().Reused[table] != 0 && epoch < n.Epoch()
}

// CountOn reads the other node's counter directly, because its callers run outside the world's goroutine.
func (n *Node) CountOn(_ context.Context, x *ring.Node) (int64, error) {
	return sliceutil.Find(n.Ring.Nodes, func(other *Node) bool { return other.Self.ID == x.ID }).Clock.Count(), nil
}

// Now returns the time of the node's simulated host.
func (n *Node) Now() time.Time { return n.Host.Now() }

// AfterFunc calls f after a simulated time, and returns a function that cancels the call.
func (n *Node) AfterFunc(d time.Duration, f func()) func() { return n.Host.AfterFunc(d, f) }

// Random draws a number from the run's seed.
func (n *Node) Random(below int64) int64 { return n.Host.Rand().Int64N(below) }

// Log returns a logger that drops all records.
func (n *Node) Log() *slog.Logger { return slog.New(slog.DiscardHandler) }

// Go runs work as Spawn does.
func (n *Node) Go(work func()) { n.Spawn(work) }

// Spawn delays the work by a random time, because goroutines overtake each other.
func (n *Node) Spawn(work func()) {
	n.AfterFunc(time.Duration(n.Random(1+int64(n.Ring.World.Faults.MaxDelay)/8)), work)
}

// NewID returns a time UUID from the node's counter.
func (n *Node) NewID() schema.UUID {
	return schema.UUID(paxos.Ballot{Time: n.Clock.Count(), Node: [8]byte(n.Self.ID[8:])}.UUID())
}

// Land fails where the product would wait, because the world's goroutine must not block.
func (n *Node) Land(schema.UUID) error {
	ended, cancel := context.WithCancel(n.Life)
	cancel()
	stored := len(n.hints.Pending()) > 0
	n.Must(n.Replica.Batches(0, func(coordinator.KeptBatch) { stored = true }))
	if stored {
		return errors.New("hints or batches are not delivered yet")
	}
	return n.Coord.Land(ended)
}
