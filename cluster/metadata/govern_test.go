package metadata

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/helenusdb/helenus/cluster/ring"
)

// TestWantedVoters checks the voters of random clusters. Their number is odd, they are up, they cover as many data
// centers as possible, and they include the leader. A change of leader does not change them.
func TestWantedVoters(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 5000 {
		var nodes []*ring.Node
		missed, dcs := map[uint64]bool{}, map[string]bool{}
		for range 1 + random.IntN(12) {
			n := &ring.Node{ID: randomUUID(random), DC: fmt.Sprint("dc", random.IntN(3)), Rack: fmt.Sprint("r", random.IntN(3))}
			nodes = append(nodes, n)
			missed[raftID(n.ID)] = random.IntN(5) == 0
		}
		slices.SortFunc(nodes, func(a, b *ring.Node) int { return slices.Compare(a.ID[:], b.ID[:]) })
		leader := raftID(nodes[random.IntN(len(nodes))].ID)
		missed[leader] = false
		present := 0
		for _, n := range nodes {
			if !missed[raftID(n.ID)] {
				present++
				dcs[n.DC] = true
			}
		}
		voters := []uint64{leader}
		choose := func() []uint64 {
			return wantedVoters(nodes, leader, func(id uint64) bool { return slices.Contains(voters, id) },
				func(id uint64) bool { return missed[id] }, func(id uint64) bool { return !missed[id] })
		}
		voters = choose()
		want := 1
		if present >= 3 {
			want = 3
		}
		if present >= 5 {
			want = 5
		}
		in := map[string]bool{}
		for _, n := range nodes {
			if slices.Contains(voters, raftID(n.ID)) {
				in[n.DC] = true
				if missed[raftID(n.ID)] {
					t.Fatal("a node that is missed was given a vote")
				}
			}
		}
		if len(voters) != want || !slices.Contains(voters, leader) || len(in) != min(want, len(dcs)) {
			t.Fatalf("%d voters of %d nodes that are there, from %d of %d data centers", len(voters), present, len(in), len(dcs))
		}
		slices.Sort(voters)
		for _, leader = range voters {
			next := choose()
			if slices.Sort(next); !slices.Equal(next, voters) {
				t.Fatalf("the voters %x became %x when %x led", voters, next, leader)
			}
		}
	}
}
