package metadata

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
)

// formed returns a cluster of n nodes in which all voters are chosen.
func formed(t *testing.T, seed uint64, n int) *testRing {
	t.Helper()
	r := newRing(t, seed, n)
	r.startAll()
	// A single node elects itself only when it has a change to commit.
	r.await("a cluster", 30*time.Second, func() bool { return r.whole() || n == 1 && r.agreed() })
	return r
}

func (r *testRing) whole() bool { return r.agreed() && r.waiting() == 0 && r.governed() }

func (r *testRing) await(what string, limit time.Duration, holds func() bool) {
	r.t.Helper()
	if !r.world.RunUntil(limit, holds) {
		r.describe()
		r.t.Fatalf("not within %v: %s", limit, what)
	}
}

// create makes a keyspace through a node.
func (r *testRing) create(n *node, name string) {
	r.t.Helper()
	made := false
	n.define(createKeyspace(name), func(ok bool) { made = ok })
	r.await("keyspace "+name, 20*time.Second, func() bool { return made })
}

// restart starts node i again, whether it ran or not.
func (r *testRing) restart(i int, adjust ...func(*Options)) {
	n, o := r.nodes[i], r.options(i)
	if n.host.Up() {
		n.host.Crash()
	}
	for _, f := range adjust {
		f(&o)
	}
	n.host.Restart()
	n.start(o)
}

// located reports whether each running node knows where all running nodes are, and takes no other node for them.
func (r *testRing) located() bool {
	for _, n := range r.up() {
		for _, x := range r.nodes {
			at := n.machine.View().Node(x.machine.HostID()).Internode
			if slices.ContainsFunc(r.up(), func(y *node) bool { return (y.host.Addr() == at) != (y == x) }) {
				return false
			}
		}
	}
	return true
}

// TestAddresses gives any number of nodes new addresses or each other's, and starts any number of them, often no
// majority. They must find each other within seconds. When the rest have started, the log must have all addresses.
func TestAddresses(t *testing.T) {
	for seed := range simulator.Seeds(t, 40) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := formed(t, seed, 2+int(seed%6))
			random := r.world.Rand()
			for round := range 3 {
				moving := random.Perm(len(r.nodes))[:1+random.IntN(len(r.nodes))]
				var pool []netip.AddrPort
				for k, i := range moving {
					h := r.nodes[i].host
					if pool = append(pool, h.Addr()); random.IntN(2) == 0 {
						pool = append(pool, addr(20+10*round+k))
					}
					h.Crash()
					h.Move(addr(200 + k))
				}
				for k, p := range random.Perm(len(pool))[:len(moving)] {
					r.nodes[moving[k]].host.Move(pool[p])
				}
				seeds := func(o *Options) { // none if a node has stayed
					if o.Seeds = nil; len(moving) == len(r.nodes) {
						o.Seeds = []netip.AddrPort{{}, r.nodes[moving[0]].host.Addr()}
					}
				}
				early := 1 + random.IntN(len(moving))
				for _, i := range moving[:early] {
					r.restart(i, seeds)
				}
				r.await("the running nodes find each other", 3*time.Second, r.located)
				for _, i := range moving[early:] {
					r.restart(i, seeds)
				}
				r.await("all nodes find each other", 3*time.Second, r.located)
				if seed%2 == 1 { // before the log has the addresses
					for i := range r.nodes {
						r.restart(i, func(o *Options) { o.Seeds = nil })
					}
					r.await("they find each other after a blackout", 3*time.Second, r.located)
				}
				r.await("the log has the addresses", 20*time.Second, r.whole)
				r.create(r.nodes[moving[0]], fmt.Sprint("k", round))
				r.await("all have the keyspace", 5*time.Second, r.whole)
			}
		})
	}
}

// TestLastAddressOfDeadNodes lets two nodes move and die while there is no majority. The one node that saw it must tell
// the others, because an operator names a dead node by the address that any node shows.
func TestLastAddressOfDeadNodes(t *testing.T) {
	for name, to := range map[string][]netip.AddrPort{"new": {addr(50), addr(51)}, "swapped": {addr(2), addr(1)}} {
		t.Run(name, func(t *testing.T) {
			r := formed(t, 1, 5)
			for i, n := range r.nodes[1:] {
				n.host.Crash()
				if i < 2 {
					n.host.Move(addr(200 + i))
				}
			}
			for i, at := range to {
				r.nodes[1+i].host.Move(at)
				r.restart(1 + i)
				r.await("the node is found", time.Second, r.located)
				r.nodes[1+i].host.Crash()
			}
			r.restart(3)
			r.restart(4)
			r.await("all show the last addresses", 20*time.Second, func() bool {
				return !slices.ContainsFunc(r.up(), func(n *node) bool {
					at := func(i int) netip.AddrPort { return n.machine.View().Node(r.nodes[i].machine.HostID()).Internode }
					return at(1) != to[0] || at(2) != to[1]
				})
			})
		})
	}
}

// TestCopyOfLiveNode starts a copy of a running node's folder. It must be refused, whether it reaches that node itself
// or only its peers, and the cluster must not change.
func TestCopyOfLiveNode(t *testing.T) {
	for _, hidden := range []bool{false, true} {
		r := formed(t, 2, 3)
		original, epoch := r.nodes[2], r.nodes[0].machine.State().Epoch
		twin := &node{ring: r, host: r.world.AddHost(addr(9))}
		twin.host.Mount(original.host.FS().KillClone())
		if hidden {
			r.world.Partition(twin.host, original.host)
		}
		o := r.options(2)
		o.Self.Node.Internode = twin.host.Addr()
		twin.start(o)
		r.world.Run(10 * time.Second)
		if twin.err == nil || !strings.Contains(twin.err.Error(), "is running at "+original.host.Addr().String()) {
			t.Errorf("hidden %t: the copy starts: %v", hidden, twin.err)
		}
		if !r.whole() || !r.located() || original.machine.State().Epoch != epoch || original.machine.broken != nil || original.machine.Lost() {
			r.describe()
			t.Errorf("hidden %t: the copy has disturbed the cluster", hidden)
		}
	}
}

// TestCopyOfSingleNode starts a copy of a node that has no peers to notice it. Only the former address reveals the original.
func TestCopyOfSingleNode(t *testing.T) {
	r := formed(t, 2, 1)
	r.world.Run(time.Second)
	twin := &node{ring: r, host: r.world.AddHost(addr(9))}
	twin.host.Mount(r.nodes[0].host.FS().KillClone())
	o := r.options(0)
	o.Self.Node.Internode, o.Seeds = addr(9), nil
	twin.start(o)
	r.await("the copy is refused", 5*time.Second, func() bool { return strings.Contains(fmt.Sprint(twin.err), "is running at") })
}

// TestCopyAfterFastClock starts a copy just after its original. A fast clock has left their last beat in the future.
func TestCopyAfterFastClock(t *testing.T) {
	r := formed(t, 2, 3)
	original := r.nodes[2]
	original.machine.life.beat(original.host.Now().Add(time.Hour), r.world.Rand())
	original.machine.life.durable = nil
	if err := original.machine.life.save(); err != nil {
		t.Fatal(err)
	}
	twin := &node{ring: r, host: r.world.AddHost(addr(9))}
	twin.host.Mount(original.host.FS().KillClone())
	r.restart(2)
	r.world.Run(300 * time.Millisecond)
	o := r.options(2)
	o.Self.Node.Internode = twin.host.Addr()
	twin.start(o)
	r.world.Run(10 * time.Second)
	if twin.err == nil || !strings.Contains(twin.err.Error(), "is running at") || original.machine.broken != nil {
		t.Errorf("the copy ends with %v, the original with %v", twin.err, original.machine.broken)
	}
}

// TestVouchForPresent moves a node that does not get its address into the log, as an earlier version that was refused once.
func TestVouchForPresent(t *testing.T) {
	r := formed(t, 2, 3)
	r.nodes[2].host.Crash()
	r.nodes[2].host.Move(addr(9))
	r.restart(2)
	r.nodes[2].machine.telling = true
	r.await("the log has the address", 20*time.Second, func() bool {
		return r.nodes[0].machine.State().Node(r.nodes[2].machine.HostID()).Internode == addr(9)
	})
}

// TestOldNewsAfterSwap applies the entries of an earlier change of addresses after two nodes have swapped theirs. The other
// node may be dead by then, so where it last answered must not be forgotten.
func TestOldNewsAfterSwap(t *testing.T) {
	self, other := schema.UUID{1}, schema.UUID{2}
	at := func(last byte) netip.AddrPort {
		return netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, last}), 7000)
	}
	logged := func(own, others byte) *State {
		s := &State{}
		s.arrange([]*ring.Node{{ID: self, Internode: at(own)}, {ID: other, Internode: at(others)}})
		return s
	}
	m := &Machine{disk: &disk{host: self}}
	m.opts.Self.Node.Internode = at(4)
	r := newRoll(m)
	r.found[other] = place{Internode: at(3)}
	if r.follow(logged(1, 2), logged(3, 4)); r.found[other].Internode != at(3) {
		t.Errorf("the other node is at %v", r.found[other].Internode)
	}
}
