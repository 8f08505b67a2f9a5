package replica

import (
	"context"
	"encoding/binary"
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/testutil/linearizable"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// valueOf returns the register's value in a partition, 0 for none.
func valueOf(it row.Iterator) int {
	if it.NextPartition() {
		if r := it.NextRow(); r != nil {
			return int(binary.BigEndian.Uint32(r.Cells[0].Value))
		}
	}
	return 0
}

// TestConditionalWrites lets clients compare and set registers from all nodes, and read them at SERIAL, while nodes
// crash, pause and lose messages: each history must be linearizable.
func TestConditionalWrites(t *testing.T) { many(t, 15, conditional) }

func conditional(t *testing.T, seed uint64) (got tally) {
	r := newSickRing(t, seed, 3+int(seed%3), 1+int(seed/3%3))
	defer r.close()
	w := r.world
	for _, n := range r.nodes {
		n.host.Skew(time.Duration(w.Rand().IntN(2000)) * time.Millisecond)
	}
	w.Faults.Drop = w.Rand().Float64() * 0.05 // no duplicates: refusing the second copy would hide that the first was accepted
	history := r.compete([][]byte{intBytes(0), intBytes(1), intBytes(2)}, &got)
	r.trouble(competing)
	w.Run(competing + 20*time.Second)
	got.trace = w.Trace()
	if err := history.Check(30 * time.Second); err != nil {
		t.Errorf("seed %d: %v", seed, err)
	}
	return got
}

// TestLoneProposals cuts proposers off in the middle of their rounds, so that changes stay behind on single replicas. Reads and
// conditions that fail must not let such a change return after they have denied it. Some commits are lost too.
func TestLoneProposals(t *testing.T) {
	many(t, 10, func(t *testing.T, seed uint64) (got tally) {
		r := newSickRing(t, seed, 3+int(seed%2), 3)
		defer r.close()
		w, random := r.world, r.world.Rand()
		w.Faults.MinDelay, w.Faults.MaxDelay = time.Millisecond, 4*time.Millisecond
		for _, n := range r.nodes {
			n.coord.SetTimeouts(coordinator.Timeouts{Read: 30 * time.Millisecond, Write: 30 * time.Millisecond, CAS: 60 * time.Millisecond})
		}
		history := r.competeBy([][]byte{intBytes(0)}, &got, func(n *node, in linearizable.Step, done func(linearizable.Result, error)) {
			if in.Read && random.IntN(2) == 0 {
				in.Read, in.From = false, -1 // a condition that fails is a read too
			} else if !in.Read && random.IntN(4) > 0 {
				w.After(time.Duration(2+random.IntN(12))*time.Millisecond, func() { w.Partition(n.host) })
				w.After(time.Duration(20+random.IntN(200))*time.Millisecond, w.Heal)
			}
			n.step(in, done)
		})
		r.sicken(competing)
		w.Run(competing + 20*time.Second)
		got.trace = w.Trace()
		if err := history.Check(30 * time.Second); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
		return got
	})
}

// TestPlainWriteAtSerial leaves a plain write on each majority. A read at SERIAL through any node must find it.
func TestPlainWriteAtSerial(t *testing.T) {
	for absent := range 3 {
		r := newRing(t, 1, 3, 3)
		r.hintless = true
		r.world.Partition(r.nodes[absent].host)
		x := &register{key: intBytes(0), next: 7}
		r.nodes[(absent+1)%3].write(x, new(tally))
		r.world.Run(5 * time.Second)
		r.world.Heal()
		r.world.Partition(r.nodes[(absent+1)%3].host)
		for _, n := range []*node{r.nodes[absent], r.nodes[(absent+2)%3]} {
			var got linearizable.Result
			n.step(linearizable.Step{Key: string(x.key), Read: true}, func(out linearizable.Result, _ error) { got = out })
			if r.world.Run(5 * time.Second); x.acked != 7 || got.Value != 7 {
				t.Errorf("%v reads %d after %d was written", n.host.Addr(), got.Value, x.acked)
			}
		}
		r.close()
	}
}

// TestElectorate adds replicas while one node keeps the old placement for a while. That node must not decide anything
// with its outdated majority.
func TestElectorate(t *testing.T) { many(t, 8, electorate) }

func electorate(t *testing.T, seed uint64) (got tally) {
	r := newRing(t, seed, 7, 5)
	defer r.close()
	replicas := r.placement.Replicas(token.Murmur3{}.Token(intBytes(0)))
	for _, n := range r.nodes {
		if !slices.Contains(replicas, n.self) { // a replica would learn of the change from the first request
			n.stale = r.place(r.placement.Topology, 3)
			r.world.After(competing/2, func() { n.stale = nil })
		}
	}
	history := r.compete([][]byte{intBytes(0)}, &got)
	r.world.Run(competing + 20*time.Second)
	got.trace = r.world.Trace()
	if err := history.Check(30 * time.Second); err != nil {
		t.Errorf("seed %d: %v", seed, err)
	}
	return got
}

// TestFirstNode runs conditional writes on a single node, then also through nodes that join. These must build on its
// decisions, whether their clocks are behind or ahead. Some of its requests still use the placement from before the join.
func TestFirstNode(t *testing.T) { many(t, 8, firstNode) }

func firstNode(t *testing.T, seed uint64) (got tally) {
	r := newRing(t, seed, 3, 1)
	defer r.close()
	w, first := r.world, r.nodes[0]
	var registers [][]byte // those whose replica does not change
	for i := 0; len(registers) < 2; i++ {
		if r.placement.Replicas(token.Murmur3{}.Token(intBytes(i)))[0] == first.self {
			registers = append(registers, intBytes(i))
		}
	}
	for _, n := range r.nodes[1:] {
		n.host.Skew(time.Duration(w.Rand().IntN(6000)-3000) * time.Millisecond)
		n.away = true
	}
	alone := r.place(ring.New([]*ring.Node{first.self}), 1)
	first.stale = alone
	w.Faults.MaxDelay = 30 * time.Millisecond // so that rounds overlap with other requests
	w.After(competing/2, func() {
		for _, n := range r.nodes[1:] {
			n.away = false // the first node learns of the others from their first request
		}
	})
	history := r.competeBy(registers, &got, func(n *node, in linearizable.Step, done func(linearizable.Result, error)) {
		if n == first && (n.stale != nil || w.Rand().IntN(2) == 0) {
			defer func(known *ring.Placement) { n.stale = known }(n.stale)
			n.stale = alone
			if in.Read { // a single node reads without a round; a false condition does that here
				in.Read, in.From = false, -1
			}
		}
		n.step(in, done)
	})
	w.Run(competing + 20*time.Second)
	got.trace = w.Trace()
	if err := history.Check(30 * time.Second); err != nil {
		t.Errorf("seed %d: %v", seed, err)
	}
	return got
}

// competing is how long compete runs its clients.
const competing = 20 * time.Second

// compete lets clients of all nodes change and read some registers, and returns what they see.
func (r *testRing) compete(registers [][]byte, got *tally) *linearizable.History {
	return r.competeBy(registers, got, (*node).step)
}

// competeBy is compete with another way to run an operation.
func (r *testRing) competeBy(registers [][]byte, got *tally, step func(*node, linearizable.Step, func(linearizable.Result, error))) *linearizable.History {
	w := r.world
	random := w.Rand()
	history := new(linearizable.History)
	last := map[string]int{} // a value that is likely to be there
	next := 0
	for at := time.Duration(0); at < competing; at += time.Duration(random.IntN(100)) * time.Millisecond {
		w.After(at, func() {
			n := r.nodes[random.IntN(len(r.nodes))]
			if !n.host.Up() || n.away {
				return
			}
			next++
			in := linearizable.Step{Key: string(registers[random.IntN(len(registers))]), Read: random.IntN(3) == 0, To: next}
			in.From = last[in.Key]
			end := history.Begin(in, w.Now().UnixNano())
			step(n, in, func(out linearizable.Result, err error) {
				w.Note("%+v: %+v, %v", in, out, err)
				if err != nil {
					got.failed++
					end(linearizable.Failed, w.Now().UnixNano())
					return
				}
				end(out, w.Now().UnixNano())
				if last[in.Key] = out.Value; out.Applied {
					last[in.Key] = in.To
				}
				if in.Read {
					got.reads++
				} else if out.Applied {
					got.writes++
				}
			})
		})
	}
	return history
}

// step carries out an operation on a register.
func (n *node) step(in linearizable.Step, done func(linearizable.Result, error)) {
	n.orderedStep(in, request.Ordering{}, done)
}

// orderedStep is step for a client that may send timestamps.
func (n *node) orderedStep(in linearizable.Step, order request.Ordering, done func(linearizable.Result, error)) {
	key := []byte(in.Key)
	rd := &request.Read{Table: n.ring.table, Keys: [][]byte{key}, Now: n.host.Now().Unix()}
	if in.Read {
		n.coord.StartRead(context.Background(), n.placement(), rd, cql.Serial, func(a *answer.Answer, err error) {
			out := linearizable.Result{}
			if err == nil && len(a.Partitions) > 0 && len(a.Partitions[0].Items) > 0 {
				out.Value = int(binary.BigEndian.Uint32(a.Partitions[0].Items[0].Row.Cells[0].Value))
			}
			done(out, err)
		})
		return
	}
	found := 0
	w := coordinator.Conditional{Placement: n.placement(), Read: rd, Serial: cql.Serial, Commit: cql.Quorum, Ordering: order}
	w.Decide = func(it row.Iterator, ballot int64) ([]request.Mutation, bool, error) {
		if found = valueOf(row.LiveFilter(it, rd.Table, rd.Now)); found != in.From {
			return nil, false, nil
		}
		var b request.Builder
		b.Reset(n.ring.table, key, token.Murmur3{}.Token(key))
		b.Row([][]byte{intBytes(1)})
		b.Cell(row.Cell{Column: 3, Value: intBytes(in.To), Timestamp: ballot, Local: row.NoLocal})
		return []request.Mutation{b.Mutation()}, true, nil
	}
	n.coord.StartCAS(context.Background(), w, func(applied bool, err error) { done(linearizable.Result{Applied: applied, Value: found}, err) })
}
