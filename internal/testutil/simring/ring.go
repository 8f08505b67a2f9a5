// Package simring runs a cluster in the deterministic simulator, for the tests of each distributed mechanism. Its nodes have the product's
// coordinator, replica, storage engine and hints. The members of a MovingRing also have the metadata log, the mover and streams.
//
// The package also has the faults and the workloads that the tests of several mechanisms share.
package simring

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/hint"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/replica"
	"github.com/helenusdb/helenus/cluster/requests/transaction"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/reading"
)

// Ring is a simulated cluster whose nodes have a coordinator, a replica and a storage engine.
type Ring struct {
	T         testing.TB
	World     *simulator.World
	Table     *schema.Table // of registers
	Counters  *schema.Table
	Viewed    *schema.Table // has a materialized view
	byID      map[schema.UUID]*schema.Table
	Placement *ring.Placement
	Nodes     []*Node
	Deletions *schema.Table // its rows come and go
	// Lists are transactional tables, or nil. With them the commit log is not synced unless a vote asks for it.
	Lists []*schema.Table
	// More are further tables of a test. configure, unless nil, changes the options of a node's engine.
	More       []*schema.Table
	Configure  func(*Node, *storage.Options)
	MaxMessage int // coordinator.Options.MaxMessage
	// Keep is transaction.Options.Keep.
	Keep       time.Duration
	Hintless   bool // nodes keep no hints
	Tombstones reading.TombstoneLimits
	// GetsSick says that the faults of this run include sick nodes. SyncVotes is Options.SyncConditionalWrites.
	GetsSick, SyncVotes bool
	// Sent, unless nil, is told of each request of a coordinator.
	Sent func(to netip.AddrPort, m messaging.Message)
	// Stops, unless nil, may keep a request of a coordinator from being sent. Calling send delivers it after all.
	Stops func(from *Node, to netip.AddrPort, m messaging.Message, send func()) bool
	// Refuses, unless nil, may fail a request of a coordinator.
	Refuses func(messaging.Verb) bool
}

// Node is a simulated node. It persists across restarts.
type Node struct {
	Ring    *Ring
	Host    *simulator.Host
	Self    *ring.Node
	Engine  *storage.Engine
	Coord   *coordinator.Coordinator
	Replica *replica.Replica
	Runner  *transaction.Runner
	Clock   *clock.Clock
	hints   *hint.Keeper
	// Member is nil in a ring that does not change.
	Member     *Member
	purgeLimit compaction.PurgeLimit
	// CompactedAt is the engine's clock, in Unix seconds. Its goroutines cannot ask the world's.
	CompactedAt atomic.Int64
	// CutOff says that the node and the others see each other as down.
	CutOff bool
	diedAt time.Time
	// Stale is an outdated placement that the node still uses, or nil.
	Stale *ring.Placement
	// Away says that clients do not know the node yet.
	Away bool
	// opinion decides which nodes the coordinator suspects. If it is nil, the coordinator suspects none.
	opinion opinion
	// Life is cancelled when the node stops.
	Life context.Context
	End  context.CancelFunc
}

// New returns a ring of some nodes with the given replication factor.
func New(t testing.TB, seed uint64, nodes, rf int) *Ring {
	return NewOf(t, seed, nodes, rf, NewTable(1, types.TInt))
}

// Empty returns a ring without nodes, whose main table is the given one.
func Empty(t testing.TB, seed uint64, table *schema.Table) *Ring {
	r := &Ring{T: t, World: simulator.New(seed), Table: table, Counters: NewTable(2, types.TCounter), Viewed: viewedTable(), Deletions: NewTable(5, types.TInt)}
	if os.Getenv("HELENUS_LOG") != "" {
		r.World.Log(func(s string) { t.Log(s) })
	}
	r.World.Faults = simulator.Faults{MinDelay: 100 * time.Microsecond, MaxDelay: 2 * time.Millisecond}
	return r
}

// NewOf is New with another table of registers.
func NewOf(t testing.TB, seed uint64, nodes, rf int, table *schema.Table) *Ring {
	return Empty(t, seed, table).WithNodes(nodes, 4, rf)
}

// WithNodes starts nodes with some tokens each.
func (r *Ring) WithNodes(nodes, tokens, rf int) *Ring {
	var members []*ring.Node
	for i := range nodes {
		h := r.World.AddHost(netip.MustParseAddrPort(fmt.Sprintf("127.0.0.%d:7000", i+1)))
		x := &ring.Node{ID: schema.UUID{byte(i + 1), 15: byte(i + 1)}, Internode: h.Addr(), DC: "dc1", Rack: "r1"}
		for range tokens {
			x.Tokens = append(x.Tokens, token.Murmur3{}.Random(h.Rand()))
		}
		members = append(members, x)
		r.Nodes = append(r.Nodes, &Node{Ring: r, Host: h, Self: x})
	}
	r.Placement = r.Place(ring.New(members), rf)
	for _, n := range r.Nodes {
		n.Start()
	}
	return r
}

// Place puts rf copies of each partition on nodes.
func (r *Ring) Place(nodes *ring.Topology, rf int) *ring.Placement {
	s, err := ring.ParseStrategy(map[string]string{"class": "SimpleStrategy", "replication_factor": fmt.Sprint(rf)})
	if err != nil {
		r.T.Fatal(err)
	}
	return ring.NewPlacement(nodes, s, nodes.Nodes()[0])
}

// Close stops all running nodes.
func (r *Ring) Close() {
	for _, n := range r.Nodes {
		if n.Host.Up() {
			n.halt()
		}
	}
}

// Start starts or restarts the node.
func (n *Node) Start() {
	n.CompactedAt.Store(n.Host.Now().Unix())
	sync := storage.SyncBatch
	if n.Ring.Lists != nil {
		sync = storage.SyncPeriodic
	}
	o := storage.Options{
		Tombstones: n.Ring.Tombstones, FS: n.Host.FS(), Sync: sync, SegmentSize: 1 << 16, InStep: true, MemtableSpace: 1 << 22, CacheSize: -1,
		Random: n.Host.Rand().Uint64,
		Compaction: storage.CompactionOptions{
			Now: func() time.Time { return time.Unix(n.CompactedAt.Load(), 0) }, PurgeLimit: n.purgeLimit, Paused: n.Member != nil || n.Ring.Lists != nil, Throughput: -1, Concurrent: 1,
			Obsolete: n.obsoleteVotes,
		},
	}
	if n.Ring.Configure != nil {
		n.Ring.Configure(n, &o)
	}
	e, err := storage.Open("data", o)
	if err == nil {
		_, err = e.Replay(n.Ring.schemaWith(n.Metadata()))
	}
	if err != nil {
		n.Ring.T.Fatal(err)
	}
	n.Engine = e
	n.Life, n.End = context.WithCancel(context.Background())
	n.assemble()
	n.Replica.Serve(replica.Peers{
		Net: n.Host, Spawn: func(f func()) { f() },
		Await: func(epoch uint64, deadline time.Time, then func()) {
			if n.Member != nil {
				n.Member.Await(epoch, deadline, then)
				return
			}
			n.Stale = nil // a request with a newer epoch makes the node catch up
			then()
		},
		Context: func(time.Time) (context.Context, context.CancelFunc) { return context.WithCancel(context.Background()) },
	})
	n.Coord.Serve(n.Host, func(f func()) { f() })
	n.startRunner()
	var replay func()
	replay = func() {
		if err := n.Coord.ReplayBatches(); err != nil {
			n.Ring.T.Error(err)
		}
		n.Host.AfterFunc(coordinator.ReplayEvery, replay)
	}
	n.Host.AfterFunc(coordinator.ReplayEvery, replay)
}

// KnownPlacement returns the placement that the node knows.
func (n *Node) KnownPlacement() *ring.Placement {
	if n.Stale != nil {
		return n.Stale
	}
	if n.Member != nil {
		return n.Member.placed.Load()
	}
	return n.Ring.Placement
}

// Crash ends the node without warning.
func (n *Node) Crash() {
	n.diedAt = n.Ring.World.Now()
	n.Host.Crash()
	n.halt()
}

// halt ends the node's goroutines.
func (n *Node) halt() {
	if n.End(); n.Member != nil {
		synctest.Wait()
	}
	if n.Engine != nil {
		_ = n.Engine.Close() // after a crash it writes to a disk that nobody reads
	}
}

// keeper is a hint.Keeper as the coordinator sees it.
type keeper struct {
	*hint.Keeper
	ring *Ring
}

func (k keeper) Keep(n *ring.Node, ms []byte, made time.Time) bool {
	return !k.ring.Hintless && k.KeepSince(n.ID, ms, made)
}

func (r *Ring) tables() map[schema.UUID]*schema.Table {
	all := map[schema.UUID]*schema.Table{}
	for _, t := range slices.Concat([]*schema.Table{r.Table, r.Deletions, r.Counters, r.Viewed, r.Viewed.Views[0], PaxosTable, batchTable, localTable}, r.Lists, r.More) {
		all[t.ID] = t
	}
	return all
}

func (r *Ring) tableOf(id schema.UUID) *schema.Table {
	if r.byID == nil {
		r.byID = r.tables()
	}
	return r.byID[id]
}

// Metadata returns the metadata of a member, or nil for a node without a metadata log.
func (n *Node) Metadata() *metadata.State {
	if n.Member == nil {
		return nil
	}
	return n.Member.state.Load()
}

// TableOf returns the table with an id as this node knows it, or nil.
func (n *Node) TableOf(id schema.UUID) *schema.Table {
	if id == AlteredTable {
		return n.Metadata().Schema.ByID.At(id)
	}
	return n.Ring.tableOf(id)
}

// schemaWith returns the schema for the engine of a node with the given metadata, which may be nil.
func (r *Ring) schemaWith(s *metadata.State) *schema.Snapshot {
	all := slices.Collect(maps.Values(r.tables()))
	if s != nil && s.Schema.ByID.Has(AlteredTable) {
		all = append(all, s.Schema.ByID.At(AlteredTable))
	}
	return schema.SnapshotOf(all...)
}

// Alive is a failure detector that takes a second to notice.
func (n *Node) Alive(x *ring.Node) bool {
	for _, other := range n.Ring.Nodes {
		if other.Self.ID == x.ID {
			return n.CutOff == other.CutOff && (other.Host.Up() || n.Ring.World.Now().Sub(other.diedAt) < time.Second)
		}
	}
	return false
}

// Call sends a message through the simulated network, unless the ring refuses its verb.
func (n *Node) Call(to netip.AddrPort, m messaging.Message, done func([]byte, error)) {
	if n.Ring.Sent != nil {
		n.Ring.Sent(to, m)
	}
	if n.Ring.Refuses != nil && n.Ring.Refuses(m.Verb) {
		if done != nil {
			n.Host.AfterFunc(time.Millisecond, func() { done(nil, messaging.ErrUnreachable) })
		}
		return
	}
	if n.Ring.Stops == nil || !n.Ring.Stops(n, to, m, func() { n.Host.Call(to, m, done) }) {
		n.Host.Call(to, m, done)
	}
}

// Await runs an operation to its end.
func (r *Ring) Await(start func(done func(error))) (err error) {
	r.T.Helper()
	ended := false
	start(func(result error) { ended, err = true, result })
	r.World.RunUntil(time.Minute, func() bool {
		synctest.Wait()
		return ended
	})
	if !ended {
		r.T.Fatal("an operation does not end")
	}
	return err
}

// Run advances the simulation by d and lets blocked goroutines run after each event.
func (r *Ring) Run(d time.Duration) {
	r.World.RunUntil(d, func() bool {
		synctest.Wait()
		return false
	})
}
