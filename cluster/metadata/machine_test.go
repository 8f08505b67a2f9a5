package metadata

import (
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/storage/vfs"
)

var base = schema.NewSnapshot(system.Keyspaces()...)

func addr(i int) netip.AddrPort { return netip.MustParseAddrPort(fmt.Sprintf("127.0.0.%d:7000", i+1)) }

// testRing is a simulated cluster whose nodes have a log and nothing else.
type testRing struct {
	t     testing.TB
	world *simulator.World
	nodes []*node
	// states holds the state of each epoch, from the first node that reached it.
	states map[uint64]string
	limits Limits
	// disk, unless nil, is asked before each operation on the files of a node that has opened its log.
	disk func(n *node, op vfs.Op) error
}

type node struct {
	ring    *testRing
	host    *simulator.Host
	machine *Machine
	joined  bool
	err     error
	events  int
}

func newRing(t testing.TB, seed uint64, n int) *testRing {
	r := &testRing{t: t, world: simulator.New(seed), states: map[uint64]string{}}
	r.world.Faults = simulator.Faults{MinDelay: time.Millisecond, MaxDelay: 5 * time.Millisecond}
	if seed%2 == 1 {
		r.limits = Limits{Rewrite: 8 << 10, Message: 1 << 10, Sent: 4 << 10, Uncommitted: 16 << 10, Absence: 30 * time.Second}
	}
	for i := range n {
		r.nodes = append(r.nodes, &node{ring: r, host: r.world.AddHost(addr(i))})
	}
	return r
}

// options are those of node i, whose seeds are the first two nodes.
func (r *testRing) options(i int) Options {
	a := r.nodes[i].host.Addr()
	return Options{
		Path: "metadata.log", Limits: r.limits, Base: base, Seeds: []netip.AddrPort{r.nodes[0].host.Addr(), r.nodes[min(1, len(r.nodes)-1)].host.Addr()}, Log: slog.New(slog.DiscardHandler),
		Self: Register{
			Cluster: "c", Partitioner: "org.apache.cassandra.dht.Murmur3Partitioner", NumTokens: 4, Copies: 3,
			Node: NodeRecord{Internode: a, Native: netip.AddrPortFrom(a.Addr(), 9042), DC: "dc1", Rack: fmt.Sprint("r", i%3)},
		},
	}
}

// start starts or restarts the node.
func (n *node) start(o Options) {
	n.joined, n.err = false, nil
	o.FS = n.host.FS()
	opened := false
	if n.ring.disk != nil {
		o.FS = &vfs.Faulty{FS: o.FS, Hook: func(op vfs.Op, _ string) error {
			if !opened {
				return nil
			}
			return n.ring.disk(n, op)
		}}
	}
	o.Applied = n.applied
	m, err := New(n.host, o)
	if err != nil {
		n.ring.t.Fatalf("%v: %v", n.host.Addr(), err)
	}
	n.machine, opened = m, true
	m.Join(func(err error) { n.joined, n.err = err == nil, err })
}

// applied checks that all nodes have the same state at an epoch, and that epochs only go up.
func (n *node) applied(old, next *State, events []schema.Event) {
	n.events += len(events)
	if old != nil && next.Epoch <= old.Epoch {
		n.ring.t.Fatalf("%v: epoch %d after %d", n.host.Addr(), next.Epoch, old.Epoch)
	}
	made := slices.DeleteFunc(next.outcomes.all(), func(o Outcome) bool { return o.Refused != "" }) // rejected commands do not advance the epoch
	is := fmt.Sprint(next.Schema.Version, next.Schema.Epoch, len(next.Topology.Ranges()), made[len(made)-1])
	if first, ok := n.ring.states[next.Epoch]; !ok {
		n.ring.states[next.Epoch] = is
	} else if first != is {
		n.ring.t.Fatalf("epoch %d at %v: %s, elsewhere: %s", next.Epoch, n.host.Addr(), is, first)
	}
}

func (r *testRing) startAll() {
	for i, n := range r.nodes {
		n.start(r.options(i))
	}
}

// up returns the nodes that run.
func (r *testRing) up() []*node {
	return slices.DeleteFunc(slices.Clone(r.nodes), func(n *node) bool { return !n.host.Up() || n.machine == nil })
}

// leader returns the node that leads the newest term among those that run, or nil.
func (r *testRing) leader() *node {
	var first *node
	for _, n := range r.up() {
		if n.machine.leader == n.machine.id && (first == nil || n.machine.disk.hard.GetTerm() > first.machine.disk.hard.GetTerm()) {
			first = n
		}
	}
	return first
}

// governed reports whether all nodes are members, the number of voters is right, and no replaceable voter is down.
func (r *testRing) governed() bool {
	l := r.leader()
	if l == nil || l.machine.applied < l.machine.reshaped {
		return false
	}
	up, is := r.up(), l.machine.members
	want := 5
	switch {
	case len(r.nodes) < 3:
		want = 1
	case len(up) < 5:
		want = 3
	}
	down := 0
	for _, n := range r.nodes {
		if !n.host.Up() && l.machine.votes(n.machine.id) {
			down++
		}
	}
	return len(is.Voters) == want && len(is.Voters)+len(is.Learners) == len(r.nodes) && len(is.VotersOutgoing) == 0 && down == max(0, want-len(up))
}

// agreed reports whether all running nodes have joined, are at the same epoch, and know every node's current address.
func (r *testRing) agreed() bool {
	epoch := uint64(0)
	for _, n := range r.up() {
		if !n.joined || len(n.machine.State().Topology.Nodes()) != len(r.nodes) || n.machine.self().Internode != n.host.Addr() {
			return false
		}
		if e := n.machine.State().Epoch; epoch == 0 {
			epoch = e
		} else if e != epoch {
			return false
		}
	}
	return true
}

// keyspace is the change that makes a keyspace, as node n sees the schema.
func keyspace(n *node, name string) *Command {
	c := &schema.PutKeyspace{Name: name, DurableWrites: true, Replication: map[string]string{"class": "SimpleStrategy", "replication_factor": "3"}}
	return &Command{ID: randomUUID(n.host.Rand()), Schema: &SchemaChange{
		Base: n.machine.State().Schema.Epoch, Change: schema.AppendChange(nil, c),
		Events: []schema.Event{{Change: "CREATED", Target: "KEYSPACE", Keyspace: name}},
	}}
}

// TestOneCluster starts five nodes at once. They must form one cluster, first with three voters from three racks, then
// with five.
func TestOneCluster(t *testing.T) {
	r := newRing(t, 1, 5)
	r.startAll()
	if !r.world.RunUntil(20*time.Second, r.agreed) {
		for _, n := range r.nodes {
			t.Logf("%v: joined %t, %v, state %+v", n.host.Addr(), n.joined, n.err, n.machine.State())
		}
		t.Fatal("no cluster within 20 s")
	}
	t.Logf("agreed after %v", r.world.Now().Sub(simulator.Start))
	r.world.Run(2 * time.Second)
	if v := r.nodes[0].machine.members.Voters; len(v) != 5 {
		t.Errorf("%d voters", len(v))
	}
	tokens := map[string]bool{}
	for _, n := range r.nodes[3].machine.State().Topology.Nodes() {
		for _, tok := range n.Tokens {
			tokens[fmt.Sprint(tok)] = true
		}
	}
	if len(tokens) != 20 {
		t.Errorf("%d tokens", len(tokens))
	}
}

// TestSchemaChange checks that a change reaches all nodes, that one of two concurrent changes is stale, and that a
// duplicate command is applied once.
func TestSchemaChange(t *testing.T) {
	r := newRing(t, 2, 3)
	r.startAll()
	if !r.world.RunUntil(20*time.Second, r.agreed) {
		t.Fatal("no cluster")
	}
	a, b := r.nodes[1], r.nodes[2]
	var got []Outcome
	take := func(o Outcome) { got = append(got, o) }
	first := keyspace(a, "k1")
	a.machine.Propose(first, take)
	b.machine.Propose(keyspace(b, "k2"), take)
	if !r.world.RunUntil(10*time.Second, func() bool { return len(got) == 2 }) {
		t.Fatal("no outcome")
	}
	if (got[0].Epoch == 0) == (got[1].Epoch == 0) || got[0].Stale == got[1].Stale {
		t.Errorf("%+v", got)
	}
	epoch := a.machine.State().Epoch
	a.machine.Propose(first, take)
	r.world.Run(3 * time.Second)
	if len(got) != 3 || a.machine.State().Epoch != epoch || !r.agreed() {
		t.Errorf("%+v, epoch %d, was %d", got, a.machine.State().Epoch, epoch)
	}
	for _, n := range r.nodes {
		if n.events != 1 {
			t.Errorf("%v saw %d events", n.host.Addr(), n.events)
		}
	}
}

// TestRestart checks that a single node has all acknowledged changes right after a crash.
// TestOverdueLeaderPutsOffProposals checks that a leader whose tick waits behind slow writes adds no further write, and decides afterwards.
func TestOverdueLeaderPutsOffProposals(t *testing.T) {
	r := newRing(t, 2, 3)
	r.startAll()
	if !r.world.RunUntil(20*time.Second, func() bool { return r.agreed() && r.governed() }) {
		t.Fatal("no cluster")
	}
	n := r.leader()
	for i, late := range []time.Duration{time.Second, tick} {
		last, decided := n.machine.disk.last(), false
		n.machine.pace.due = n.host.Now().Add(-late)
		n.machine.Propose(keyspace(n, fmt.Sprint("k", i)), func(Outcome) { decided = true })
		if written := n.machine.disk.last() > last; written != (late == tick) {
			t.Errorf("with a tick that is late by %v, the proposal is written: %v", late, written)
		}
		if !r.world.RunUntil(2*time.Second, func() bool { return decided }) {
			t.Fatal("no outcome")
		}
	}
}

func TestRestart(t *testing.T) {
	r := newRing(t, 3, 1)
	o := r.options(0)
	o.Seeds = nil
	n := r.nodes[0]
	n.start(o)
	for i := range 20 {
		done := false
		n.machine.Propose(keyspace(n, fmt.Sprint("k", i)), func(o Outcome) { done = o.Epoch > 0 })
		if !done {
			t.Fatalf("change %d was not made at once", i)
		}
		if i%3 == 0 {
			n.host.Crash()
			n.host.Restart()
			n.start(o)
			if s := n.machine.State(); s == nil || s.Schema.Keyspaces.At(fmt.Sprint("k", i)) == nil || s.Epoch != uint64(i+2) {
				t.Fatalf("after crash %d: %+v", i, s)
			}
		}
	}
}

// TestRecover loses a majority and recovers the log on one of two survivors. Both must continue. If the lost nodes
// return, they must follow the new log.
func TestRecover(t *testing.T) {
	r := newRing(t, 3, 5)
	w := r.world
	r.startAll()
	if !w.RunUntil(20*time.Second, r.agreed) {
		t.Fatal("no cluster")
	}
	w.Run(2 * time.Second)
	propose := func(n *node, name string) bool {
		made := false
		n.define(createKeyspace(name), func(ok bool) { made = ok })
		return w.RunUntil(10*time.Second, func() bool { return made })
	}
	if !propose(r.nodes[0], "before") {
		t.Fatal("no change was made")
	}
	for _, n := range r.nodes[2:] {
		n.host.Crash()
	}
	if propose(r.nodes[1], "without_majority") {
		t.Fatal("two of five changed the schema")
	}
	first := r.nodes[0]
	first.host.Crash()
	first.host.Restart()
	l, err := OpenLog(first.host.FS(), "metadata.log", nil, base)
	if err != nil {
		t.Fatal(err)
	}
	if l.State.Schema.Keyspaces.At("before") == nil || l.Host != first.machine.HostID() {
		t.Errorf("the log of %v has keyspaces %v", l.Host, l.State.Schema.Keyspaces)
	}
	if err := errors.Join(l.Recover(), l.Close()); err != nil {
		t.Fatal(err)
	}
	first.start(r.options(0))
	if !propose(r.nodes[1], "after") || !propose(first, "after_too") {
		t.Fatal("the nodes that are left cannot change the schema")
	}
	for i, n := range r.nodes[2:] {
		n.host.Restart()
		n.start(r.options(i + 2))
	}
	if !w.RunUntil(time.Minute, r.agreed) {
		t.Fatal("who came back does not follow")
	}
	for _, n := range r.nodes {
		for _, name := range []string{"before", "after", "after_too"} {
			if n.machine.State().Schema.Keyspaces.At(name) == nil {
				t.Errorf("%v lacks keyspace %s", n.host.Addr(), name)
			}
		}
	}
}
