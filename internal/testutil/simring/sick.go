package simring

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
)

// NewSick returns a ring whose nodes get sick in the runs of some seeds.
func NewSick(t testing.TB, seed uint64, nodes, rf int) *Ring {
	return Empty(t, seed, NewTable(1, types.TInt)).WithSickness(seed).WithNodes(nodes, 4, rf)
}

// WithSickness lets the seed decide whether sicken has an effect, and whether votes are synced. Call it before the nodes start.
func (r *Ring) WithSickness(seed uint64) *Ring {
	if r.GetsSick = simulator.SickSeed(seed); r.GetsSick {
		r.SyncVotes = r.World.Rand().IntN(2) == 0
	}
	return r
}

// Sicken makes one node after the other sick for the given time. Meanwhile the coordinators have opinions of each node's health.
func (r *Ring) Sicken(length time.Duration) {
	if !r.GetsSick {
		return
	}
	w, random := r.World, r.World.Rand()
	w.SickenHosts(length)
	for at := time.Duration(0); at < length; at += time.Duration(random.IntN(1000)) * time.Millisecond {
		w.After(at, func() {
			n := r.Nodes[random.IntN(len(r.Nodes))]
			n.opinion = drawOpinion(random, r.Nodes)
		})
	}
	w.After(length, func() {
		for _, n := range r.Nodes {
			n.opinion = nil
		}
	})
}

// opinion tells whether a coordinator takes a node for sick, given the truth. No opinion may ever cause a wrong answer.
type opinion func(of *Node, sick bool) bool

func drawOpinion(r *rand.Rand, nodes []*Node) opinion {
	switch r.IntN(8) {
	case 0:
		return nil
	case 1:
		return func(_ *Node, sick bool) bool { return !sick }
	case 2:
		blamed := nodes[r.IntN(len(nodes))]
		return func(of *Node, _ bool) bool { return of == blamed }
	case 3, 4:
		// A real node's opinion is changed by another goroutine, so it can differ between any two calls.
		coin := rand.New(rand.NewPCG(r.Uint64(), 0))
		return func(*Node, bool) bool { return coin.IntN(2) == 0 }
	}
	return func(_ *Node, sick bool) bool { return sick }
}

// Suspect implements coordinator.Health.
func (n *Node) Suspect(x *ring.Node) bool {
	if n.opinion == nil {
		return false
	}
	other := sliceutil.Find(n.Ring.Nodes, func(other *Node) bool { return other.Self.ID == x.ID })
	return other != nil && n.opinion(other, other.Host.Sickness() != simulator.Sickness{})
}

// DiskDoubted implements coordinator.Health.
func (n *Node) DiskDoubted() bool {
	return n.opinion != nil && n.opinion(n, n.Host.Sickness().Disk != simulator.DiskFault{})
}
