package replica

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/hint"
	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/paxos"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cluster/tables/tableevents"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// assemble gives a simulated node its replica and its coordinator. The clock, the records of table events and of lost rows, and the hints
// are those of the product. The node itself is the Cluster and the Env.
func (n *node) assemble() {
	// A skew also moves the monotonic clock, so the node trusts its wrong time. That is the worst case for the protocols.
	n.clock = clock.New(clock.Options{Now: n.host.Now})
	n.clock.Pass(max(n.engine.MaxTimestamp(paxosTable.ID), n.engine.MaxTimestamp(batchTable.ID)))
	events := &tableevents.Log{
		Engine: n.engine, Table: localTable, Partitioner: token.Murmur3{}, Clock: n.clock, ByTime: n.purgeLimit == nil,
		Exists: func(id schema.UUID) bool { return n.Table(id) != nil },
	}
	n.must(events.Load(n.life))
	gaps, err := refill.Open(n.host.FS(), "data", token.Murmur3{})
	n.must(err)
	env := HintEnv{Env: n.host, Count: n.clock.Count, Node: func() (*Replica, *coordinator.Coordinator) { return n.replica, n.coord }}
	n.hints, err = hint.New(env, hint.Options{
		FS: n.host.FS(), Dir: "hints", Log: n.Log(), Find: func(id schema.UUID) (netip.AddrPort, bool, bool) {
			x := sliceutil.Find(n.ring.nodes, func(x *node) bool { return x.self.ID == id })
			return x.host.Addr(), n.Alive(x.self), true
		},
	})
	n.must(err)
	n.replica, n.coord = Assemble(n.self, n.engine, n.clock, events, gaps, n, n, n, n, keeper{n.hints, n.ring}, Options{
		Options: coordinator.Options{MaxMessage: n.ring.maxMessage, SyncConditionalWrites: n.ring.syncVotes}, KeepVotes: n.ring.keep,
	})
	n.hints.Start()
}

func (n *node) must(err error) {
	if n.ring.t.Helper(); err != nil {
		n.ring.t.Fatal(err)
	}
}

func (n *node) Table(id schema.UUID) *schema.Table      { return n.tableOf(id) }
func (n *node) Placement(*schema.Table) *ring.Placement { return n.placement() }
func (n *node) HasPeers() bool                          { return len(n.ring.nodes) > 1 }
func (n *node) HasTransactions() bool                   { return n.ring.lists != nil }
func (n *node) DurableWrites(string) bool               { return true }

func (n *node) Fence() uint64 {
	if n.member == nil {
		return 0
	}
	return n.member.mover.Fence(n.member.machine.State())
}

func (n *node) Epoch() uint64 {
	if n.member == nil {
		return 0
	}
	return n.member.machine.State().Epoch
}

func (n *node) Nodes() []*ring.Node {
	return sliceutil.Filter(n.placement().Topology.Nodes(), func(x *ring.Node) bool {
		return n.member == nil || !n.member.machine.State().IsLost(x.ID)
	})
}

func (n *node) Owes(keyspace string) bool {
	return n.member != nil && len(n.metadata().Held(n.self.ID, keyspace, metadata.Owed)) > 0
}

func (n *node) Remade(table schema.UUID, epoch uint64) bool {
	return n.member != nil && n.metadata().Reused[table] != 0 && epoch < n.Epoch()
}

// CountOn reads the other node's counter directly, because its callers run outside the world's goroutine.
func (n *node) CountOn(_ context.Context, x *ring.Node) (int64, error) {
	return sliceutil.Find(n.ring.nodes, func(other *node) bool { return other.self.ID == x.ID }).clock.Count(), nil
}

func (n *node) Now() time.Time                             { return n.host.Now() }
func (n *node) AfterFunc(d time.Duration, f func()) func() { return n.host.AfterFunc(d, f) }
func (n *node) Random(below int64) int64                   { return n.host.Rand().Int64N(below) }
func (n *node) Log() *slog.Logger                          { return slog.New(slog.DiscardHandler) }
func (n *node) Go(work func())                             { n.Spawn(work) }

// Spawn delays the work by a random time, because goroutines overtake each other.
func (n *node) Spawn(work func()) {
	n.AfterFunc(time.Duration(n.Random(1+int64(n.ring.world.Faults.MaxDelay)/8)), work)
}

func (n *node) NewID() schema.UUID {
	return schema.UUID(uuidOf(paxos.Ballot{Time: n.clock.Count(), Node: [8]byte(n.self.ID[8:])}))
}

// Land fails where the product would wait, because the world's goroutine must not block.
func (n *node) Land(schema.UUID) error {
	ended, cancel := context.WithCancel(n.life)
	cancel()
	stored := len(n.hints.Pending()) > 0
	n.must(n.replica.Batches(0, func(coordinator.KeptBatch) { stored = true }))
	if stored {
		return errors.New("hints or batches are not delivered yet")
	}
	return n.coord.Land(ended)
}
