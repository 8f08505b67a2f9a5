package metadata

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/testutil/simulator"
)

// apart returns a ring without nodes in the same world, for a second cluster.
func (r *testRing) apart() *testRing {
	return &testRing{t: r.t, world: r.world, states: map[uint64]string{}}
}

// outsider starts a new node that names only itself as a seed. Its states are not compared with those of the ring.
func (r *testRing) outsider(at netip.AddrPort, adjust ...func(*Options)) *node {
	other := r.apart()
	other.nodes = []*node{{ring: other, host: r.world.AddHost(at)}}
	other.restart(0, append([]func(*Options){ownSeed}, adjust...)...)
	return other.nodes[0]
}

// TestNamesakeSeed gives a node four seeds. Only the one that runs a cluster of the same name is reported, and only while it is a seed.
func TestNamesakeSeed(t *testing.T) {
	for seed := range simulator.Seeds(t, 4) {
		r := formed(t, seed, 2+int(seed%2)) // an unused lone node would join the other cluster
		r.restart(0, func(o *Options) { o.Seeds = []netip.AddrPort{addr(1), addr(5), addr(6), {}} })
		r.world.Run(3 * time.Second)
		r.outsider(addr(5))
		r.outsider(addr(6), func(o *Options) { o.Self.Cluster = "other" })
		r.world.Run(2 * askAgain)
		m := r.nodes[0].machine
		if got := m.Namesakes(); !slices.Equal(got, []Namesake{{addr(5), true}}) {
			t.Fatalf("the node reports %v", got)
		}
		m.opts.Seeds = nil
		r.await("nothing is watched or reported", 2*askAgain, func() bool { return len(m.Namesakes())+len(m.namesakes.watched) == 0 })
	}
}

// TestNamesakeCaller checks that a caller which misses no member does not even stop an empty node, and is forgotten in the end.
func TestNamesakeCaller(t *testing.T) {
	r := formed(t, 2, 1)
	m, caller := r.nodes[0].machine, r.outsider(addr(5))
	r.await("the caller has a cluster", 5*time.Second, func() bool { return caller.joined })
	for i := range 100 {
		m.Knock(addr(5+i), true)
	}
	r.world.Run(callerMemory / 2)
	if got := m.Namesakes(); m.halted != nil || !slices.Equal(got, []Namesake{{Address: addr(5)}}) || len(m.namesakes.watched) > 2*maxCallers {
		t.Fatalf("the node ends with %v, reports %v, and watches %d addresses", m.halted, got, len(m.namesakes.watched))
	}
	r.await("nothing is watched or reported", callerMemory, func() bool { return len(m.Namesakes())+len(m.namesakes.watched) == 0 })
}
