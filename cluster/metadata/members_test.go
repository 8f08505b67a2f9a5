package metadata

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/testutil/simulator"
)

// TestMembers joins several nodes at once while successive leaders die; a majority always survives. All live nodes must
// become members and agree on the schema. Dead nodes must lose their votes, so that another node can die. They must be
// able to return, at the same address or a new one.
func TestMembers(t *testing.T) {
	for seed := range simulator.Seeds(t, 50) {
		trace := members(t, seed)
		if seed%10 == 1 {
			if again := members(t, seed); again != trace {
				t.Fatalf("seed %d: trace %x, then %x", seed, trace, again)
			}
		}
	}
}

// members runs one seed and returns its trace.
func members(t *testing.T, seed uint64) uint64 {
	r := newRing(t, seed, 4+int(seed%6))
	w := r.world
	random := w.Rand()
	r.limits.Absence = 20 * time.Second
	r.limits.Rewrite = 8 << 10
	old := 3 + random.IntN(len(r.nodes)-2)
	all := r.nodes
	r.nodes = all[:old]
	r.startAll()
	whole := func() bool { return r.agreed() && r.waiting() == 0 && r.governed() }
	if !w.RunUntil(30*time.Second, whole) {
		t.Errorf("seed %d: no cluster", seed)
		return 0
	}
	w.Faults = simulator.Faults{Drop: random.Float64() * 0.05, MinDelay: time.Millisecond, MaxDelay: time.Duration(random.IntN(60)+2) * time.Millisecond}
	r.nodes = all
	for i, n := range all[old:] {
		n.machine = nil
		w.After(time.Duration(random.IntN(1500))*time.Millisecond, func() {
			o := r.options(old + i)
			o.JoinWithoutData = true // dead nodes cannot report whether they hold data
			for j := range old {
				o.Seeds = append(o.Seeds, addr(j))
			}
			n.start(o)
		})
	}
	for i := range 6 {
		w.After(time.Duration(random.IntN(3000))*time.Millisecond, func() {
			if up := r.up(); len(up) > 0 {
				if n := up[random.IntN(len(up))]; n.machine.State() != nil {
					n.define(createKeyspace(fmt.Sprint("k", i)), func(bool) {})
				}
			}
		})
	}
	dead := 0
	for at := time.Duration(0); at < 4*time.Second; at += 5 * time.Millisecond {
		w.After(at, func() { // prefer to kill a leader in the middle of a change
			if l := r.leader(); l != nil && dead < 2 && r.spares(l) {
				last, _ := l.machine.disk.storage.LastIndex()
				if last > l.machine.applied && random.IntN(10) == 0 || random.IntN(1000) == 0 {
					l.host.Crash()
					dead++
				}
			}
		})
	}
	w.Run(5 * time.Second)
	w.Faults.Drop = 0
	check := func(what string) {
		if !w.RunUntil(4*r.limits.Absence, whole) {
			t.Errorf("seed %d: no agreement %s", seed, what)
			r.describe()
		}
	}
	check("after leaders died")
	if t.Failed() {
		return 0
	}
	if len(r.up()) > 2 {
		r.leader().host.Crash()
		made := false
		r.up()[0].define(createKeyspace("after"), func(ok bool) { made = ok })
		if !w.RunUntil(20*time.Second, func() bool { return made }) {
			t.Errorf("seed %d: no change of the schema after one more node died", seed)
			r.describe()
		}
	}
	moved := random.IntN(2) == 0
	if !moved { // all start at once
		for _, n := range r.up() {
			n.host.Crash()
		}
	}
	for i, n := range r.nodes {
		if moved && !n.host.Up() {
			n.host.Move(addr(100 + i))
		}
	}
	for i, n := range r.nodes {
		if !n.host.Up() {
			n.host.Restart()
			n.start(r.options(i))
		}
	}
	check("after all came back")
	return w.Trace()
}

// spares reports whether a majority remains if the given leader dies. Three or five voters can always lose one, even
// during a membership change. For further losses, every node's own view of the voters must keep a majority: a node that
// has not applied the end of a change still needs the old voters.
func (r *testRing) spares(dead *node) bool {
	if !slices.ContainsFunc(r.nodes, func(n *node) bool { return !n.host.Up() }) {
		return true
	}
	if dead.machine.applied < dead.machine.reshaped {
		return false
	}
	left := map[uint64]bool{}
	for _, n := range r.up() {
		left[n.machine.id] = n != dead
	}
	for _, n := range r.up() {
		for _, voters := range [][]uint64{n.machine.members.GetVoters(), n.machine.members.GetVotersOutgoing()} {
			up := 0
			for _, v := range voters {
				if left[v] {
					up++
				}
			}
			if len(voters) > 0 && up <= len(voters)/2 {
				return false
			}
		}
	}
	return true
}

// describe logs the state of each node.
func (r *testRing) describe() {
	for _, n := range r.nodes {
		m := n.machine
		if m == nil || m.State() == nil {
			r.t.Logf("%v up %t, joined %t, %v: no state", n.host.Addr(), n.host.Up(), n.joined, n.err)
			continue
		}
		r.t.Logf("%v %x up %t, joined %t, %v: epoch %d, %d nodes, leader %x, applied %d, reshaped %d, waiting %d, broken %v, %v", n.host.Addr(), m.id, n.host.Up(),
			n.joined, n.err, m.State().Epoch, len(m.State().Topology.Nodes()), m.leader, m.applied, m.reshaped, len(m.waiting), m.broken, m.members)
		for _, x := range m.View().Topology.Nodes() {
			r.t.Logf("  finds %x at %v, the log says %v", raftID(x.ID), x.Internode, m.state.Node(x.ID).Internode)
		}
	}
}
