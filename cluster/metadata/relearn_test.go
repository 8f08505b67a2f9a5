package metadata

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// putBack gives node i an earlier copy of its disk, and starts it.
func (r *testRing) putBack(i int, disk *vfs.Mem) {
	if h := r.nodes[i].host; h.Up() {
		h.Crash()
	}
	r.nodes[i].host.Mount(disk.KillClone())
	r.restart(i)
}

func (r *testRing) allHave(names ...string) bool {
	for _, n := range r.up() {
		for _, name := range names {
			if n.machine.State().Schema.Keyspaces.At(name) == nil {
				return false
			}
		}
	}
	return r.whole()
}

// TestOlderCopy puts back copies of any age, on leaders, followers, learners and the only voter of two nodes. Each must
// notice, and no change may be lost. Ordinary crashes must never look like an older copy.
func TestOlderCopy(t *testing.T) {
	for seed := range simulator.Seeds(t, 40) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := formed(t, seed, 2+int(seed%6))
			w, random := r.world, r.world.Rand()
			var names []string
			for round := range 3 {
				i := random.IntN(len(r.nodes))
				old := r.nodes[i].host.FS().KillClone()
				for k := range random.IntN(4) {
					names = append(names, fmt.Sprintf("k%d_%d", round, k))
					r.create(r.nodes[random.IntN(len(r.nodes))], names[len(names)-1])
					r.restart(random.IntN(len(r.nodes)))
					r.await("the cluster is whole", 20*time.Second, r.whole)
				}
				w.Run(2*beatEvery + time.Duration(random.IntN(5000))*time.Millisecond)
				for _, n := range r.nodes {
					if n.machine.Lost() {
						t.Fatalf("%v takes a crash for an older copy", n.host.Addr())
					}
				}
				r.putBack(i, old)
				r.await("the start", 2*time.Second, func() bool { return r.nodes[i].joined })
				if !r.nodes[i].machine.Lost() {
					t.Fatal("the node has started and does not know that it lacks rows")
				}
				if random.IntN(2) == 0 {
					r.restart(i) // it must not forget
				}
				r.await("it has caught up", 20*time.Second, func() bool { return r.allHave(names...) })
				if m := r.nodes[i].machine; !m.Lost() || m.Recouped() != nil {
					t.Fatal("the node has forgotten that it lacks rows")
				}
				names = append(names, fmt.Sprint("after", round))
				r.create(r.nodes[i], names[len(names)-1])
				r.await("all have all", 20*time.Second, func() bool { return r.allHave(names...) })
			}
		})
	}
}

// TestOlderCopyOfSoleVoter puts the copy back while the only node that could tell is down, so the log forks. The nodes
// must agree again, on the side with more changes.
func TestOlderCopyOfSoleVoter(t *testing.T) {
	for seed := range uint64(16) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := formed(t, seed, 2)
			voter := slices.Index(r.nodes, r.leader())
			create := func(prefix string, count uint64) (names []string) {
				for i := range count {
					names = append(names, fmt.Sprint(prefix, i))
					r.create(r.nodes[voter], names[i])
				}
				r.world.Run(2 * beatEvery)
				return names
			}
			old := r.nodes[voter].host.FS().KillClone()
			kept := create("before", seed%4)
			r.nodes[1-voter].host.Crash()
			clear(r.states) // epochs are used again
			r.putBack(voter, old)
			r.world.Run(5 * time.Second)
			if after := create("after", seed/4); len(after) > len(kept) {
				kept = after
			}
			clear(r.states)
			r.restart(1 - voter)
			r.await("the nodes agree", 20*time.Second, func() bool { return r.allHave(kept...) })
			kept = append(kept, create("last", 1)...)
			r.await("both follow the log", 20*time.Second, func() bool { return r.allHave(kept...) })
		})
	}
}

// TestOlderCopyDoesNotVote loses a change on one of the two voters that have it, while the other is down. The third
// voter must not be elected with the help of the copy.
func TestOlderCopyDoesNotVote(t *testing.T) {
	r := formed(t, 2, 3)
	var others []int
	leader := 0
	for i, n := range r.nodes {
		if n == r.leader() {
			leader = i
		} else {
			others = append(others, i)
		}
	}
	copied, behind := r.nodes[others[0]], r.nodes[others[1]]
	old := copied.host.FS().KillClone()
	r.world.Run(2 * beatEvery)
	r.world.Partition(r.nodes[leader].host, behind.host)
	r.create(r.nodes[leader], "precious")
	r.nodes[leader].host.Crash()
	r.world.Heal()
	r.putBack(others[0], old)
	r.world.Run(time.Minute)
	if l := r.leader(); l != nil {
		t.Fatalf("%v leads without the committed change", l.host.Addr())
	}
	up := func(n *ring.Node) bool { return n.ID != r.nodes[leader].machine.HostID() }
	if w := copied.machine.Outvoted(up); !strings.Contains(w, "metadata recover") || !strings.Contains(w, addr(leader).String()) {
		t.Errorf("the wait is told as %q", w)
	}
	r.restart(leader)
	r.await("all have the change", 20*time.Second, func() bool { return r.allHave("precious") })
}

// TestCopyOfAMomentAgo puts back a copy that is too young for a beat to show it, but lacks an acknowledged entry.
func TestCopyOfAMomentAgo(t *testing.T) {
	r := formed(t, 2, 3)
	i := 0
	if r.nodes[0] == r.leader() {
		i = 1
	}
	beat := r.nodes[i].machine.life.Beat
	r.await("a beat", 2*beatEvery, func() bool { return r.nodes[i].machine.life.Beat > beat })
	old := r.nodes[i].host.FS().KillClone()
	r.create(r.nodes[i], "k")
	r.putBack(i, old)
	r.await("it has caught up", 5*time.Second, func() bool { return r.allHave("k") && r.nodes[i].machine.Lost() })
}

// allPutBack starts three nodes from copies that were taken one after the other, as whole folders or as states without
// a log.
func allPutBack(t *testing.T, stateOnly bool) *testRing {
	r := formed(t, 4, 3)
	var copies []*vfs.Mem
	for i, n := range r.nodes {
		r.create(n, fmt.Sprint("k", i))
		r.world.Run(2 * beatEvery)
		copies = append(copies, copyOfNode(t, n, stateOnly))
	}
	r.startAllFrom(t, copies)
	return r
}

func copyOfNode(t *testing.T, n *node, stateOnly bool) *vfs.Mem {
	disk := n.host.FS().KillClone()
	if stateOnly {
		state, _ := n.machine.State().encode()
		d, err := openDisk(disk, "metadata.log", nil, nil)
		if err != nil || d.forget(state) != nil || disk.Remove(smallfile.Life.Name) != nil {
			t.Fatal(err)
		}
	}
	return disk
}

func (r *testRing) startAllFrom(t *testing.T, copies []*vfs.Mem) {
	for _, n := range r.nodes {
		n.host.Crash()
	}
	for i := range r.nodes {
		r.nodes[i].host.Mount(copies[i])
		r.nodes[i].host.Restart()
		o := r.options(i)
		o.FS = copies[i]
		m, err := New(r.nodes[i].host, o) // without Applied: a new generation repeats an epoch
		if err != nil {
			t.Fatal(err)
		}
		r.nodes[i].machine = m
		m.Join(func(error) {})
	}
}

// TestRestoreOfTwoGenerations restores all nodes from snapshots that were taken when only one had begun the log anew.
func TestRestoreOfTwoGenerations(t *testing.T) {
	r := allPutBack(t, true)
	for r.nodes[2].machine.members == nil {
		r.world.Run(100 * time.Microsecond)
	}
	var copies []*vfs.Mem
	for _, n := range r.nodes {
		copies = append(copies, copyOfNode(t, n, true))
	}
	r.startAllFrom(t, copies)
	r.await("all vote", 20*time.Second, func() bool { return !slices.ContainsFunc(r.nodes, func(n *node) bool { return n.machine.silent() }) })
	r.await("all have all", 20*time.Second, func() bool { return r.allHave("k0", "k1", "k2") })
	r.create(r.nodes[0], "after")
}

// TestLossAfterRestoreOfAll loses a node in the moment in which another has begun the log anew. The third may restart.
func TestLossAfterRestoreOfAll(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		r := allPutBack(t, true)
		for r.nodes[2].machine.members == nil {
			r.world.Run(100 * time.Microsecond)
		}
		if r.nodes[1].machine.members != nil {
			t.Fatal("the moment is over")
		}
		if r.nodes[0].host.Crash(); restarts {
			clear(r.states) // a new generation repeats an epoch
			r.restart(1)
		}
		r.await("the other votes", 20*time.Second, func() bool { return !r.nodes[1].machine.silent() })
		r.create(r.nodes[1], "after")
	}
}

// TestAllCopiesAreOlder checks that the cluster goes on from the newest copy.
func TestAllCopiesAreOlder(t *testing.T) {
	for _, stateOnly := range []bool{false, true} {
		r := allPutBack(t, stateOnly)
		r.await("all have a log", 20*time.Second, func() bool {
			return !slices.ContainsFunc(r.nodes, func(n *node) bool { return n.machine.members == nil })
		})
		for _, n := range r.nodes {
			if voters := n.machine.members.GetVoters(); len(voters) != 3 {
				t.Errorf("%d vote, so the loss of one node could freeze the log", len(voters))
			}
		}
		r.await("all have all", 20*time.Second, func() bool { return r.allHave("k0", "k1", "k2") })
		r.create(r.nodes[0], "after")
	}
}

// TestSecondNode restarts a node at each moment of the join of its first peer. It must have its whole schema at once,
// because the storage engine opens with it.
func TestSecondNode(t *testing.T) {
	for delay := time.Duration(0); delay < time.Second; delay += 3 * time.Millisecond {
		r := newRing(t, 2, 2)
		alone := func(o *Options) { o.Seeds = o.Seeds[:1] }
		r.restart(0, alone)
		r.create(r.nodes[0], "k")
		r.restart(1, alone)
		r.world.Run(delay)
		r.restart(0, alone)
		if r.nodes[0].machine.State().Schema.Keyspaces.At("k") == nil {
			t.Fatalf("restarted after %v, the node lacks its keyspace", delay)
		}
	}
}

// TestLogCutShort cuts off the end of the founder's log at many places, and leaves its other files alone. In the first records the founder is
// the only voter, so it could commit entries of its own at places where the other nodes have committed theirs.
func TestLogCutShort(t *testing.T) {
	const cuts = 24
	for cut := range int64(cuts) {
		t.Run(fmt.Sprint(cut), func(t *testing.T) {
			r := formed(t, uint64(2+cut%2), 3)
			i := slices.IndexFunc(r.nodes, func(n *node) bool { return n.machine.founded })
			r.create(r.nodes[i], "k")
			r.world.Run(2 * beatEvery)
			disk := r.nodes[i].host.FS().KillClone()
			whole, err := vfs.ReadFile(disk, "metadata.log", 1<<20)
			if err != nil || vfs.WriteFile(disk, "metadata.log", whole[:int64(len(whole))*(cut+8)/(cuts+8)]) != nil {
				t.Fatal(err)
			}
			r.putBack(i, disk)
			r.await("it has caught up", 20*time.Second, func() bool { return r.nodes[i].joined && r.allHave("k") })
			r.create(r.nodes[i], "after")
			r.await("all follow the log", 20*time.Second, func() bool { return r.allHave("k", "after") })
		})
	}
}
