package metadata

import (
	"fmt"
	"testing"
	"time"

	"github.com/helenusdb/helenus/storage/vfs"
)

// pods returns a cluster of three nodes with stable names, all of them seeds, and what gives a node these options.
func pods(t *testing.T) (r *testRing, pod func(i int) func(*Options)) {
	r = newRing(t, 2, 3)
	pod = func(i int) func(*Options) {
		return func(o *Options) {
			o.StableName, o.Listen, o.Seeds = fmt.Sprint("pod-", i), listen, nil
			for _, n := range r.nodes {
				o.Seeds = append(o.Seeds, n.host.Addr())
			}
		}
	}
	for i, n := range r.nodes {
		o := r.options(i)
		pod(i)(&o)
		n.start(o)
	}
	r.await("one cluster", 30*time.Second, func() bool { return r.whole() && r.governed() })
	r.world.Run(5 * time.Second) // until all nodes know that they vote
	return r, pod
}

// TestLostFolderOfStableName loses a folder at the old address and at a new one, and loses it again during the replacement.
func TestLostFolderOfStableName(t *testing.T) {
	for _, at := range []int{0, 9} {
		r, pod := pods(t)
		dead := r.nodes[0].machine.HostID()
		r.nodes[2].host.Crash() // a member that is merely down keeps its place
		r.restart(2, pod(2))
		r.nodes[0].host.Crash()
		r.nodes[0].host.Move(addr(at))
		for attempt := range 2 {
			n := r.wipe(0, pod(0))
			if n.err != nil {
				t.Fatalf("at %v, attempt %d: %v", addr(at), attempt, n.err)
			}
			s := n.machine.State()
			if len(s.Lost) != 1 || s.Lost[0] != (Lost{Node: dead, Successor: n.machine.HostID()}) || len(s.Topology.Nodes()) != 4 {
				t.Fatalf("at %v, attempt %d: %d nodes, lost %v", addr(at), attempt, len(s.Topology.Nodes()), s.Lost)
			}
		}
	}
}

// TestStableNameOfLiveNode starts a second node with a member's name. It must wait until that member has stopped.
func TestStableNameOfLiveNode(t *testing.T) {
	r, pod := pods(t)
	first, second := r.nodes[2].machine.HostID(), &node{ring: r, host: r.world.AddHost(addr(8))}
	o := r.options(2)
	pod(2)(&o)
	o.Self.Node.Internode, o.Self.Node.Native = addr(8), addr(8)
	second.start(o)
	if r.world.Run(time.Minute); second.joined || second.err != nil {
		t.Fatalf("beside the live node: joined %t, %v", second.joined, second.err)
	}
	r.nodes[2].host.Crash()
	r.await("the start ends", 30*time.Second, func() bool { return second.joined || second.err != nil })
	if second.err != nil || !second.machine.State().IsLost(first) {
		t.Fatal("the dead node is not replaced: ", second.err)
	}
}

// TestStableNameBeginsNoRival loses the first seed's folder while all other nodes are down.
func TestStableNameBeginsNoRival(t *testing.T) {
	r, pod := pods(t)
	cluster, n := r.nodes[1].machine.State().Cluster.ID, r.nodes[0]
	for _, x := range r.nodes {
		x.host.Crash()
	}
	n.host.Mount(vfs.NewMem())
	r.restart(0, pod(0))
	if r.world.Run(10 * time.Minute); n.joined || n.err != nil {
		t.Fatalf("alone: joined %t, %v", n.joined, n.err)
	}
	r.restart(1, pod(1))
	r.restart(2, pod(2))
	r.await("the start ends", time.Minute, func() bool { return n.joined || n.err != nil })
	if n.err != nil || n.machine.State().Cluster.ID != cluster {
		t.Fatal("it is not in the old cluster: ", n.err)
	}
}
