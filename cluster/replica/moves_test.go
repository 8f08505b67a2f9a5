package replica

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/ring"
)

// stage is the metadata of one epoch. Stage i has epoch i+1.
type stage struct {
	placement *ring.Placement
	fence     uint64
	copies    bool // gained ranges must be copied before the next stage
}

// moves returns the stages of a join or a leave, as in cluster/metadata.
func moves(before, after *ring.Placement) []stage {
	stages := []stage{
		{placement: before.Beside(nil)},
		{placement: before.Beside(after)},
		{placement: before.Beside(after), fence: 2, copies: true},
		{placement: after.Beside(before), fence: 2},
		{placement: after.Beside(nil), fence: 4},
	}
	for i := range stages {
		stages[i].placement.Epoch = uint64(i + 1)
	}
	return stages
}

// settled is how long all nodes must know a stage before the next begins.
const settled = time.Second

// TestMoves adds and removes nodes, or raises the replication factor, with one to three replicas. Meanwhile clients run
// QUORUM reads and writes and conditional writes, and nodes crash, pause and lose messages. Acknowledged writes must
// survive, and conditional writes must be linearizable.
func TestMoves(t *testing.T) {
	many(t, 12, func(t *testing.T, seed uint64) (got tally) {
		synctest.Test(t, func(t *testing.T) { got = movesOf(t, seed) })
		return got
	})
}

func movesOf(t *testing.T, seed uint64) (got tally) {
	nodes, rf := 4+int(seed%3), 1+int(seed/3%3)
	r := newRing(t, seed, nodes, rf)
	w := r.world
	random := w.Rand()
	w.Faults.Drop = random.Float64() * 0.02
	mover := r.nodes[random.IntN(nodes)].self
	var others []*ring.Node
	for _, n := range r.nodes {
		x := n.self
		if x == mover {
			out := *x
			out.Tokens = nil
			x = &out
		}
		others = append(others, x)
	}
	out, in := r.place(ring.New(others), rf), r.placement
	switch random.IntN(3) {
	case 0:
		r.stages = moves(out, in)
	case 1:
		r.stages = moves(in, out)
	case 2:
		r.stages = moves(in, r.place(in.Topology, rf+1))
	}
	regs := make([]*register, 12)
	for i := range regs {
		regs[i] = &register{key: intBytes(100 + i), next: 1}
	}
	for at := time.Duration(0); at < competing; at += time.Duration(random.IntN(40)) * time.Millisecond {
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
	history := r.compete([][]byte{intBytes(0), intBytes(1), intBytes(2), intBytes(3), intBytes(4)}, &got)
	w.After(time.Duration(random.IntN(5000))*time.Millisecond, func() { r.move(0, w.Now()) })
	r.trouble(competing)
	r.run(competing)
	w.Heal()
	w.Faults.Drop = 0
	r.fault(2, nil)
	r.run(30 * time.Second)
	if last := len(r.stages) - 1; slices.ContainsFunc(r.nodes, func(n *node) bool { return n.stage != last }) {
		t.Errorf("seed %d: the move is stuck", seed)
	}
	r.close()
	synctest.Wait()
	got.trace = w.Trace()
	if err := history.Check(30 * time.Second); err != nil {
		t.Errorf("seed %d: %v", seed, err)
	}
	return got
}

// move advances to the next stage once all live nodes have known the current one long enough and have copied their new
// ranges.
func (r *testRing) move(at int, since time.Time) {
	w := r.world
	s := &r.stages[at]
	known := true
	for _, n := range r.nodes {
		if !n.host.Up() {
			continue
		}
		if n.stage < at {
			known = false
			if w.Rand().IntN(3) == 0 {
				n.stage = at
			}
		}
	}
	if !known {
		since = w.Now()
	}
	ready := known && w.Now().Sub(since) >= settled
	if ready && s.copies {
		for _, n := range r.nodes {
			if !n.copied && slices.ContainsFunc(s.placement.Gains(), func(g ring.Gain) bool { return g.Node.ID == n.self.ID }) {
				ready = false
				if n.host.Up() && !n.copying {
					n.copyGains(s.placement)
					break // one goroutine per event keeps the run deterministic
				}
			}
		}
	}
	if ready && at < len(r.stages)-1 {
		at++
		w.Note("stage %d", at)
	}
	w.After(100*time.Millisecond, func() { r.move(at, since) })
}

// copyGains copies what a node gains, as cluster.mover does.
func (n *node) copyGains(p *ring.Placement) {
	n.copying = true
	life := n.life
	go func() {
		ok := true
		for _, g := range p.Gains() {
			if ok && g.Node.ID == n.self.ID {
				err := n.coord.Fetch(life, n.ring.table, &g, false, func(int) {})
				ok = err == nil
			}
		}
		if life.Err() == nil {
			n.copying, n.copied = false, ok
			if ok {
				n.replica.Renew()
			}
			n.ring.world.Note("%v has copied: %t", n.host.Addr(), ok)
		}
	}()
}
