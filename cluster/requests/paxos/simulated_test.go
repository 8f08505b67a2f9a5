package paxos_test

import (
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/testutil/linearizable"
	"github.com/helenusdb/helenus/internal/testutil/simring"
)

// TestConditionalWrites lets clients compare and set registers from all nodes, and read them at SERIAL, while nodes
// crash, pause and lose messages: each history must be linearizable.
func TestConditionalWrites(t *testing.T) { simring.Many(t, 15, conditional) }

func conditional(t *testing.T, seed uint64) (got simring.Tally) {
	r := simring.NewSick(t, seed, 3+int(seed%3), 1+int(seed/3%3))
	defer r.Close()
	w := r.World
	for _, n := range r.Nodes {
		n.Host.Skew(time.Duration(w.Rand().IntN(2000)) * time.Millisecond)
	}
	w.Faults.Drop = w.Rand().Float64() * 0.05 // no duplicates: refusing the second copy would hide that the first was accepted
	history := r.Compete([][]byte{simring.IntBytes(0), simring.IntBytes(1), simring.IntBytes(2)}, &got)
	r.Trouble(simring.Competing)
	w.Run(simring.Competing + 20*time.Second)
	got.Trace = w.Trace()
	if err := history.Check(30 * time.Second); err != nil {
		t.Errorf("seed %d: %v", seed, err)
	}
	return got
}

// TestLoneProposals cuts proposers off in the middle of their rounds, so that changes stay behind on single replicas. Reads and
// conditions that fail must not let such a change return after they have denied it. Some commits are lost too.
func TestLoneProposals(t *testing.T) {
	simring.Many(t, 10, func(t *testing.T, seed uint64) (got simring.Tally) {
		r := simring.NewSick(t, seed, 3+int(seed%2), 3)
		defer r.Close()
		w, random := r.World, r.World.Rand()
		w.Faults.MinDelay, w.Faults.MaxDelay = time.Millisecond, 4*time.Millisecond
		for _, n := range r.Nodes {
			n.Coord.SetTimeouts(coordinator.Timeouts{Read: 30 * time.Millisecond, Write: 30 * time.Millisecond, CAS: 60 * time.Millisecond})
		}
		history := r.CompeteBy([][]byte{simring.IntBytes(0)}, &got, func(n *simring.Node, in linearizable.Step, done func(linearizable.Result, error)) {
			if in.Read && random.IntN(2) == 0 {
				in.Read, in.From = false, -1 // a condition that fails is a read too
			} else if !in.Read && random.IntN(4) > 0 {
				w.After(time.Duration(2+random.IntN(12))*time.Millisecond, func() { w.Partition(n.Host) })
				w.After(time.Duration(20+random.IntN(200))*time.Millisecond, w.Heal)
			}
			n.Step(in, done)
		})
		r.Sicken(simring.Competing)
		w.Run(simring.Competing + 20*time.Second)
		got.Trace = w.Trace()
		if err := history.Check(30 * time.Second); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
		return got
	})
}

// TestPlainWriteAtSerial leaves a plain write on each majority. A read at SERIAL through any node must find it.
func TestPlainWriteAtSerial(t *testing.T) {
	for absent := range 3 {
		r := simring.New(t, 1, 3, 3)
		r.Hintless = true
		r.World.Partition(r.Nodes[absent].Host)
		x := &simring.Register{Key: simring.IntBytes(0), Next: 7}
		r.Nodes[(absent+1)%3].WriteRegister(x, new(simring.Tally))
		r.World.Run(5 * time.Second)
		r.World.Heal()
		r.World.Partition(r.Nodes[(absent+1)%3].Host)
		for _, n := range []*simring.Node{r.Nodes[absent], r.Nodes[(absent+2)%3]} {
			var got linearizable.Result
			n.Step(linearizable.Step{Key: string(x.Key), Read: true}, func(out linearizable.Result, _ error) { got = out })
			if r.World.Run(5 * time.Second); x.Acked != 7 || got.Value != 7 {
				t.Errorf("%v reads %d after %d was written", n.Host.Addr(), got.Value, x.Acked)
			}
		}
		r.Close()
	}
}

// TestElectorate adds replicas while one node keeps the old placement for a while. That node must not decide anything
// with its outdated majority.
func TestElectorate(t *testing.T) { simring.Many(t, 8, electorate) }

func electorate(t *testing.T, seed uint64) (got simring.Tally) {
	r := simring.New(t, seed, 7, 5)
	defer r.Close()
	replicas := r.Placement.Replicas(token.Murmur3{}.Token(simring.IntBytes(0)))
	for _, n := range r.Nodes {
		if !slices.Contains(replicas, n.Self) { // a replica would learn of the change from the first request
			n.Stale = r.Place(r.Placement.Topology, 3)
			r.World.After(simring.Competing/2, func() { n.Stale = nil })
		}
	}
	history := r.Compete([][]byte{simring.IntBytes(0)}, &got)
	r.World.Run(simring.Competing + 20*time.Second)
	got.Trace = r.World.Trace()
	if err := history.Check(30 * time.Second); err != nil {
		t.Errorf("seed %d: %v", seed, err)
	}
	return got
}

// TestFirstNode runs conditional writes on a single node, then also through nodes that join. These must build on its
// decisions, whether their clocks are behind or ahead. Some of its requests still use the placement from before the join.
func TestFirstNode(t *testing.T) { simring.Many(t, 8, firstNode) }

func firstNode(t *testing.T, seed uint64) (got simring.Tally) {
	r := simring.New(t, seed, 3, 1)
	defer r.Close()
	w, first := r.World, r.Nodes[0]
	var registers [][]byte // those whose replica does not change
	for i := 0; len(registers) < 2; i++ {
		if r.Placement.Replicas(token.Murmur3{}.Token(simring.IntBytes(i)))[0] == first.Self {
			registers = append(registers, simring.IntBytes(i))
		}
	}
	for _, n := range r.Nodes[1:] {
		n.Host.Skew(time.Duration(w.Rand().IntN(6000)-3000) * time.Millisecond)
		n.Away = true
	}
	alone := r.Place(ring.New([]*ring.Node{first.Self}), 1)
	first.Stale = alone
	w.Faults.MaxDelay = 30 * time.Millisecond // so that rounds overlap with other requests
	w.After(simring.Competing/2, func() {
		for _, n := range r.Nodes[1:] {
			n.Away = false // the first node learns of the others from their first request
		}
	})
	history := r.CompeteBy(registers, &got, func(n *simring.Node, in linearizable.Step, done func(linearizable.Result, error)) {
		if n == first && (n.Stale != nil || w.Rand().IntN(2) == 0) {
			defer func(known *ring.Placement) { n.Stale = known }(n.Stale)
			n.Stale = alone
			if in.Read { // a single node reads without a round; a false condition does that here
				in.Read, in.From = false, -1
			}
		}
		n.Step(in, done)
	})
	w.Run(simring.Competing + 20*time.Second)
	got.Trace = w.Trace()
	if err := history.Check(30 * time.Second); err != nil {
		t.Errorf("seed %d: %v", seed, err)
	}
	return got
}

// TestRoundAfterLoneDecision lets a node whose clock is behind change what a single node has decided. Its ballot must pass that decision,
// which would otherwise count as a write from the future.
func TestRoundAfterLoneDecision(t *testing.T) {
	r := simring.New(t, 1, 3, 1)
	defer r.Close()
	first, key := r.Nodes[0], 0
	for r.Placement.Replicas(token.Murmur3{}.Token(simring.IntBytes(key)))[0] != first.Self {
		key++
	}
	step := func(n *simring.Node, from int) {
		var got linearizable.Result
		var err error
		n.Step(linearizable.Step{Key: string(simring.IntBytes(key)), From: from, To: from + 1}, func(out linearizable.Result, e error) { got, err = out, e })
		r.World.Run(5 * time.Second)
		if !got.Applied {
			t.Fatalf("the step from %d gives %+v, %v", from, got, err)
		}
	}
	first.Stale = r.Place(ring.New([]*ring.Node{first.Self}), 1)
	step(first, 0)
	first.Stale = nil
	r.Nodes[1].Host.Skew(-time.Minute)
	step(r.Nodes[1], 1)
}
