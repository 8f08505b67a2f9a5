package replica

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/netip"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/admin/system"
	"github.com/helenusdb/helenus/cluster/antientropy/hint"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/transaction"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/reading"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// testRing is a simulated cluster whose nodes have a coordinator, a replica and a storage engine.
type testRing struct {
	t         testing.TB
	world     *simulator.World
	table     *schema.Table // of registers
	counters  *schema.Table
	viewed    *schema.Table // has a materialized view
	byID      map[schema.UUID]*schema.Table
	placement *ring.Placement
	nodes     []*node
	deletions *schema.Table // its rows come and go
	// lists are transactional tables, or nil. With them the commit log is not synced unless a vote asks for it.
	lists []*schema.Table
	// more are further tables of a test. configure, unless nil, changes the options of a node's engine.
	more       []*schema.Table
	configure  func(*node, *storage.Options)
	maxMessage int // coordinator.Options.MaxMessage
	// keep is transaction.Options.Keep.
	keep       time.Duration
	hintless   bool // nodes keep no hints
	tombstones reading.TombstoneLimits
	// getsSick says that the faults of this run include sick nodes. syncVotes is Options.SyncConditionalWrites.
	getsSick, syncVotes bool
	// sent, unless nil, is told of each request of a coordinator.
	sent func(to netip.AddrPort, m messaging.Message)
	// stops, unless nil, may keep a request of a coordinator from being sent. Calling send delivers it after all.
	stops func(from *node, to netip.AddrPort, m messaging.Message, send func()) bool
	// refuses, unless nil, may fail a request of a coordinator.
	refuses func(messaging.Verb) bool
}

// node is a simulated node. It persists across restarts.
type node struct {
	ring    *testRing
	host    *simulator.Host
	self    *ring.Node
	engine  *storage.Engine
	coord   *coordinator.Coordinator
	replica *Replica
	runner  *transaction.Runner
	clock   *clock.Clock
	hints   *hint.Keeper
	// member is nil in a ring that does not change.
	member     *member
	purgeLimit compaction.PurgeLimit
	// compactedAt is the engine's clock, in Unix seconds. Its goroutines cannot ask the world's.
	compactedAt atomic.Int64
	// cutOff says that the node and the others see each other as down.
	cutOff bool
	diedAt time.Time
	// stale is an outdated placement that the node still uses, or nil.
	stale *ring.Placement
	// away says that clients do not know the node yet.
	away bool
	// opinion decides which nodes the coordinator suspects. If it is nil, the coordinator suspects none.
	opinion opinion
	// life is cancelled when the node stops.
	life context.Context
	end  context.CancelFunc
}

// testTable returns a table of an int key, an int clustering column and a value.
func testTable(id byte, value *types.Type) *schema.Table {
	name := string('s' + id)
	t := &schema.Table{Keyspace: "ks", Name: name, ID: schema.UUID{id}, ByName: map[string]*schema.Column{}, ByID: map[schema.ColumnID]*schema.Column{}}
	add := func(name string, kind schema.ColumnKind, typ *types.Type) *schema.Column {
		c := &schema.Column{Keyspace: "ks", Table: t.Name, Name: name, ID: schema.ColumnID(len(t.ByID) + 1), Kind: kind, Type: typ, DroppedAt: math.MinInt64}
		t.ByID[c.ID], t.ByName[name] = c, c
		return c
	}
	t.PartitionKey = []*schema.Column{add("k", schema.PartitionKey, types.TInt)}
	t.Clustering = []*schema.Column{add("c", schema.Clustering, types.TInt)}
	t.Regular = []*schema.Column{add("v", schema.Regular, value)}
	t.Counter = value == types.TCounter
	t.Options.GCGraceSeconds = 864000
	return t
}

// addColumn gives a test table one more regular or static column.
func addColumn(t *schema.Table, name string, kind schema.ColumnKind, typ *types.Type) {
	c := &schema.Column{Keyspace: t.Keyspace, Table: t.Name, Name: name, ID: schema.ColumnID(len(t.ByID) + 1), Kind: kind, Type: typ, DroppedAt: math.MinInt64}
	if t.ByID[c.ID], t.ByName[name], t.NextColumn = c, c, c.ID+1; kind == schema.Static {
		t.Static = append(t.Static, c)
	} else {
		t.Regular = append(t.Regular, c)
	}
}

func newRing(t testing.TB, seed uint64, nodes, rf int) *testRing {
	return newRingOf(t, seed, nodes, rf, testTable(1, types.TInt))
}

func emptyRing(t testing.TB, seed uint64, table *schema.Table) *testRing {
	r := &testRing{t: t, world: simulator.New(seed), table: table, counters: testTable(2, types.TCounter), viewed: viewedTable(), deletions: testTable(5, types.TInt)}
	if os.Getenv("HELENUS_LOG") != "" {
		r.world.Log(func(s string) { t.Log(s) })
	}
	r.world.Faults = simulator.Faults{MinDelay: 100 * time.Microsecond, MaxDelay: 2 * time.Millisecond}
	return r
}

// newRingOf is newRing with another table of registers.
func newRingOf(t testing.TB, seed uint64, nodes, rf int, table *schema.Table) *testRing {
	return emptyRing(t, seed, table).withNodes(nodes, 4, rf)
}

// withNodes starts nodes with some tokens each.
func (r *testRing) withNodes(nodes, tokens, rf int) *testRing {
	var members []*ring.Node
	for i := range nodes {
		h := r.world.AddHost(netip.MustParseAddrPort(fmt.Sprintf("127.0.0.%d:7000", i+1)))
		x := &ring.Node{ID: schema.UUID{byte(i + 1), 15: byte(i + 1)}, Internode: h.Addr(), DC: "dc1", Rack: "r1"}
		for range tokens {
			x.Tokens = append(x.Tokens, token.Murmur3{}.Random(h.Rand()))
		}
		members = append(members, x)
		r.nodes = append(r.nodes, &node{ring: r, host: h, self: x})
	}
	r.placement = r.place(ring.New(members), rf)
	for _, n := range r.nodes {
		n.start()
	}
	return r
}

// place puts rf copies of each partition on nodes.
func (r *testRing) place(nodes *ring.Topology, rf int) *ring.Placement {
	s, err := ring.ParseStrategy(map[string]string{"class": "SimpleStrategy", "replication_factor": fmt.Sprint(rf)})
	if err != nil {
		r.t.Fatal(err)
	}
	return ring.NewPlacement(nodes, s, nodes.Nodes()[0])
}

// close stops all running nodes.
func (r *testRing) close() {
	for _, n := range r.nodes {
		if n.host.Up() {
			n.halt()
		}
	}
}

// start starts or restarts the node.
func (n *node) start() {
	n.compactedAt.Store(n.host.Now().Unix())
	sync := storage.SyncBatch
	if n.ring.lists != nil {
		sync = storage.SyncPeriodic
	}
	o := storage.Options{
		Tombstones: n.ring.tombstones, FS: n.host.FS(), Sync: sync, SegmentSize: 1 << 16, InStep: true, MemtableSpace: 1 << 22, CacheSize: -1,
		Random: n.host.Rand().Uint64,
		Compaction: storage.CompactionOptions{
			Now: func() time.Time { return time.Unix(n.compactedAt.Load(), 0) }, PurgeLimit: n.purgeLimit, Paused: n.member != nil || n.ring.lists != nil, Throughput: -1, Concurrent: 1,
			Obsolete: n.obsoleteVotes,
		},
	}
	if n.ring.configure != nil {
		n.ring.configure(n, &o)
	}
	e, err := storage.Open("data", o)
	if err == nil {
		_, err = e.Replay(n.ring.schemaWith(n.metadata()))
	}
	if err != nil {
		n.ring.t.Fatal(err)
	}
	n.engine = e
	n.life, n.end = context.WithCancel(context.Background())
	n.assemble()
	n.replica.Serve(Peers{
		Net: n.host, Spawn: func(f func()) { f() },
		Await: func(epoch uint64, deadline time.Time, then func()) {
			if n.member != nil {
				n.member.await(epoch, deadline, then)
				return
			}
			n.stale = nil // a request with a newer epoch makes the node catch up
			then()
		},
		Context: func(time.Time) (context.Context, context.CancelFunc) { return context.WithCancel(context.Background()) },
	})
	n.coord.Serve(n.host, func(f func()) { f() })
	n.startRunner()
	var replay func()
	replay = func() {
		if err := n.coord.ReplayBatches(); err != nil {
			n.ring.t.Error(err)
		}
		n.host.AfterFunc(coordinator.ReplayEvery, replay)
	}
	n.host.AfterFunc(coordinator.ReplayEvery, replay)
}

// placement returns the placement that the node knows.
func (n *node) placement() *ring.Placement {
	if n.stale != nil {
		return n.stale
	}
	if n.member != nil {
		return n.member.placed.Load()
	}
	return n.ring.placement
}

func (n *node) crash() {
	n.diedAt = n.ring.world.Now()
	n.host.Crash()
	n.halt()
}

// halt ends the node's goroutines.
func (n *node) halt() {
	if n.end(); n.member != nil {
		synctest.Wait()
	}
	if n.engine != nil {
		_ = n.engine.Close() // after a crash it writes to a disk that nobody reads
	}
}

// keeper is a hint.Keeper as the coordinator sees it.
type keeper struct {
	*hint.Keeper
	ring *testRing
}

func (k keeper) Keep(n *ring.Node, ms []byte, made time.Time) bool {
	return !k.ring.hintless && k.KeepSince(n.ID, ms, made)
}

// The tables of the keyspace system that replicas write.
var (
	paxosTable = schema.NewSnapshot(system.Keyspaces()...).Table("system", "paxos")
	localTable = schema.NewSnapshot(system.Keyspaces()...).Table("system", "local")
	batchTable = schema.NewSnapshot(system.Keyspaces()...).Table("system", "batches")
)

func (r *testRing) tables() map[schema.UUID]*schema.Table {
	all := map[schema.UUID]*schema.Table{}
	for _, t := range slices.Concat([]*schema.Table{r.table, r.deletions, r.counters, r.viewed, r.viewed.Views[0], paxosTable, batchTable, localTable}, r.lists, r.more) {
		all[t.ID] = t
	}
	return all
}

func (r *testRing) tableOf(id schema.UUID) *schema.Table {
	if r.byID == nil {
		r.byID = r.tables()
	}
	return r.byID[id]
}

// alteredTable is the id of the only table whose definition each node takes from its own metadata.
var alteredTable = schema.UUID{0xa1}

// metadata returns the metadata of a member, or nil for a node without a metadata log.
func (n *node) metadata() *metadata.State {
	if n.member == nil {
		return nil
	}
	return n.member.state.Load()
}

func (n *node) tableOf(id schema.UUID) *schema.Table {
	if id == alteredTable {
		return n.metadata().Schema.ByID.At(id)
	}
	return n.ring.tableOf(id)
}

// schemaWith returns the schema for the engine of a node with the given metadata, which may be nil.
func (r *testRing) schemaWith(s *metadata.State) *schema.Snapshot {
	all := slices.Collect(maps.Values(r.tables()))
	if s != nil && s.Schema.ByID.Has(alteredTable) {
		all = append(all, s.Schema.ByID.At(alteredTable))
	}
	return schema.SnapshotOf(all...)
}

// Alive is a failure detector that takes a second to notice.
func (n *node) Alive(x *ring.Node) bool {
	for _, other := range n.ring.nodes {
		if other.self.ID == x.ID {
			return n.cutOff == other.cutOff && (other.host.Up() || n.ring.world.Now().Sub(other.diedAt) < time.Second)
		}
	}
	return false
}

// register is a cell that one client writes with ever greater values, and others read.
type register struct {
	key     []byte
	next    int // the value of the next write
	acked   int // the greatest value that was acknowledged
	seen    int // the greatest value that a finished read returned
	writing bool
}

func intBytes(v int) []byte { return binary.BigEndian.AppendUint32(nil, uint32(v)) }

// TestRegisters lets clients write and read at QUORUM while nodes crash, pause and lose messages. A read must return a
// written value that is no older than any acknowledged write or finished read before it.
func TestRegisters(t *testing.T) { many(t, 15, registers) }

// many runs a test for each seed. Every fifth seed runs twice and must give the same trace.
func many(t *testing.T, n int, run func(t *testing.T, seed uint64) tally) {
	var total tally
	for seed := range simulator.Seeds(t, n) {
		got := run(t, seed)
		if seed%5 == 1 {
			if again := run(t, seed); again != got {
				t.Fatalf("seed %d: %+v, then %+v", seed, got, again)
			}
		}
		total.writes, total.reads, total.failed = total.writes+got.writes, total.reads+got.reads, total.failed+got.failed
	}
	t.Logf("%d writes and %d reads succeeded, %d failed", total.writes, total.reads, total.failed)
}

// tally counts the outcomes of a run.
type tally struct {
	writes, reads, failed int
	trace                 uint64
}

func registers(t *testing.T, seed uint64) (got tally) {
	r := newSickRing(t, seed, 3+int(seed%3), 1+int(seed/3%3))
	defer r.close()
	w := r.world
	random := w.Rand()
	w.Faults.Drop, w.Faults.Duplicate = random.Float64()*0.05, random.Float64()*0.05
	regs := make([]*register, 4)
	for i := range regs {
		regs[i] = &register{key: intBytes(i), next: 1}
	}
	const length = 30 * time.Second
	for at := time.Duration(0); at < length; at += time.Duration(random.IntN(40)) * time.Millisecond {
		w.After(at, func() {
			n, x := r.nodes[random.IntN(len(r.nodes))], regs[random.IntN(len(regs))]
			switch {
			case !n.host.Up():
			case random.IntN(2) == 0 && !x.writing:
				n.write(x, &got)
			default:
				n.read(x, &got)
			}
		})
	}
	r.trouble(length)
	w.Run(length + 20*time.Second)
	got.trace = w.Trace()
	return got
}

// trouble injects faults for the given time.
func (r *testRing) trouble(length time.Duration) {
	r.sicken(length)
	random := r.world.Rand()
	for at := time.Duration(0); at < length; at += time.Duration(random.IntN(3000)) * time.Millisecond {
		r.world.After(at, func() { r.fault(random.IntN(6), r.nodes[random.IntN(len(r.nodes))]) })
	}
}

// recover ends all faults and gives the nodes a minute to get over them.
func (r *testRing) recover() {
	r.world.Run(10 * time.Millisecond) // the last crash may be yet to come
	r.world.Heal()
	r.world.Faults.Drop = 0
	r.fault(2, nil)
	r.world.Run(time.Minute)
}

func (r *testRing) fault(kind int, n *node) {
	w := r.world
	switch kind {
	case 0, 1:
		down := 0
		for _, x := range r.nodes {
			if !x.host.Up() {
				down++
			}
		}
		if n.host.Up() && down == 0 {
			n.crash()
		}
	case 2:
		for _, x := range r.nodes {
			if !x.host.Up() {
				x.host.Restart()
				x.start()
			}
		}
	case 3:
		n.host.Pause(time.Duration(w.Rand().IntN(3000)) * time.Millisecond)
	case 4:
		if w.Rand().IntN(3) > 0 {
			w.Partition(n.host)
			return
		}
		for _, x := range r.nodes { // a one-way partition: it receives but cannot send
			w.Cut(n.host, x.host)
		}
	case 5:
		w.Heal()
	}
}

// write writes the next value of a register. Its timestamp is the value, so that a later write wins.
func (n *node) write(x *register, got *tally) {
	v := x.next
	x.next++
	x.writing = true
	var b request.Builder
	b.Reset(n.ring.table, x.key, token.Murmur3{}.Token(x.key))
	b.Row([][]byte{intBytes(1)})
	b.Cell(row.Cell{Column: 3, Value: intBytes(v), Timestamp: int64(v), Local: row.NoLocal})
	n.coord.StartWrite(n.placement(), []request.Mutation{b.Mutation()}, cql.Quorum, cql.WriteSimple, func(err error) {
		x.writing = false
		n.ring.world.Note("write %x=%d: %v", x.key, v, err)
		if err != nil {
			got.failed++
			return
		}
		got.writes++
		x.acked = max(x.acked, v)
	})
}

func (n *node) read(x *register, got *tally) {
	least, written := max(x.acked, x.seen), x.next
	rd := &request.Read{Table: n.ring.table, Keys: [][]byte{x.key}, Now: n.host.Now().Unix()}
	n.coord.StartRead(context.Background(), n.placement(), rd, cql.Quorum, func(a *answer.Answer, err error) {
		n.ring.world.Note("read %x: %v", x.key, err)
		if err != nil {
			if _, ok := errors.AsType[*cql.Error](err); !ok {
				n.ring.t.Errorf("read: %v", err)
			}
			got.failed++
			return
		}
		got.reads++
		v := 0
		if len(a.Partitions) > 0 && len(a.Partitions[0].Items) > 0 {
			c := a.Partitions[0].Items[0].Row.Cells[0]
			v = int(binary.BigEndian.Uint32(c.Value))
		}
		if v < least || v >= x.next {
			n.ring.t.Errorf("%v read %d of register %x, which had %d when the read began and was written up to %d", n.host.Addr(), v, x.key, least, written)
		}
		x.seen = max(x.seen, v)
	})
}

func (n *node) Call(to netip.AddrPort, m messaging.Message, done func([]byte, error)) {
	if n.ring.sent != nil {
		n.ring.sent(to, m)
	}
	if n.ring.refuses != nil && n.ring.refuses(m.Verb) {
		if done != nil {
			n.host.AfterFunc(time.Millisecond, func() { done(nil, messaging.ErrUnreachable) })
		}
		return
	}
	if n.ring.stops == nil || !n.ring.stops(n, to, m, func() { n.host.Call(to, m, done) }) {
		n.host.Call(to, m, done)
	}
}
