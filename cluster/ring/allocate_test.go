package ring

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/helenusdb/helenus/cql/token"
)

// TestAllocate grows rings of several shapes node by node and checks that no node owns much more than the others.
func TestAllocate(t *testing.T) {
	for _, v := range []struct {
		nodes, racks, tokens, rf int
		most                     float64 // the highest allowed ratio of a node's effective ownership to the mean
	}{
		{3, 1, 16, 3, 1.001}, {6, 1, 16, 3, 1.2}, {12, 3, 16, 3, 1.12}, {12, 1, 16, 1, 1.12}, {30, 3, 4, 3, 1.25}, {30, 3, 16, 3, 1.15}, {20, 2, 8, 3, 1.4},
	} {
		p := token.Murmur3{}
		topo := New(nil)
		for i := range v.nodes {
			rack := fmt.Sprint("r", i%v.racks)
			n := &Node{DC: "dc1", Rack: rack, Tokens: Allocate(topo, p, "dc1", rack, v.tokens, v.rf, rand.New(rand.NewPCG(uint64(i), 9)))}
			n.ID[0] = byte(i)
			if len(n.Tokens) != v.tokens {
				t.Fatalf("%d tokens", len(n.Tokens))
			}
			topo = New(append(slices.Clone(topo.Nodes()), n))
		}
		if len(topo.ring) != v.nodes*v.tokens {
			t.Fatalf("%+v: tokens clash", v)
		}
		s := &Strategy{Kind: NetworkTopology, PerDC: map[string]int{"dc1": v.rf}}
		held := map[*Node]float64{}
		place := NewPlacement(topo, s, topo.nodes[0])
		for _, r := range topo.Ranges() {
			for _, n := range place.Replicas(r.End) {
				held[n] += p.Share(r.Range)
			}
		}
		most := 0.0
		for _, h := range held {
			most = max(most, h*float64(v.nodes)/float64(v.rf))
		}
		t.Logf("%+v: %.3f", v, most)
		if most > v.most {
			t.Errorf("%+v: one node holds %.3f of the mean", v, most)
		}
	}
}
