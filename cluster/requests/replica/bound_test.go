package replica

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/paxos"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/testutil/linearizable"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// syncingRing starts three replicas that sync their votes, and nothing else. It counts the syncs of their commit logs.
func syncingRing(t *testing.T, seed uint64) (*testRing, *atomic.Int64) {
	r, syncs := emptyRing(t, seed, testTable(1, types.TInt)), new(atomic.Int64)
	r.syncVotes, r.hintless = true, true
	r.configure = func(_ *node, o *storage.Options) {
		o.Sync, o.SegmentSize = storage.SyncPeriodic, 1<<18
		o.FS = &vfs.Faulty{FS: o.FS, Hook: func(op vfs.Op, name string) error {
			if op == vfs.OpSync && strings.HasSuffix(name, ".log") {
				syncs.Add(1)
			}
			return nil
		}}
	}
	r.withNodes(3, 4, 3).run(time.Second)
	return r, syncs
}

func (n *node) reboot() {
	n.crash()
	n.host.Restart()
	n.start()
}

// drawTicket counts the rows of a partition, and adds the row with the next number. Unlike a register, it relies on every earlier write.
func (n *node) drawTicket(key int, won func(ticket int, ballot int64)) {
	rd := &request.Read{Table: n.ring.table, Keys: [][]byte{intBytes(key)}, Now: n.host.Now().Unix()}
	w := coordinator.Conditional{Placement: n.placement(), Read: rd, Serial: cql.Serial, Commit: cql.One}
	var ticket int
	var decided int64
	w.Decide = func(it row.Iterator, ballot int64) ([]request.Mutation, bool, error) {
		for ticket, decided = 0, ballot; it.NextPartition(); {
			for it.NextRow() != nil {
				ticket++
			}
		}
		b := builderOf(n.ring.table, key)
		b.Row([][]byte{intBytes(ticket)})
		b.Cell(row.Cell{Column: 3, Value: intBytes(ticket), Timestamp: ballot, Local: row.NoLocal})
		return []request.Mutation{b.Mutation()}, true, nil
	}
	n.coord.StartCAS(context.Background(), w, func(applied bool, err error) {
		if n.ring.world.Note("partition %d, ticket %d: %v", key, ticket, err); applied && err == nil {
			won(ticket, decided)
		}
	})
}

// TestTickets cuts the power in the middle of competing rounds, and brings the nodes back at once, often with another time.
func TestTickets(t *testing.T) {
	many(t, 5, func(t *testing.T, seed uint64) (got tally) {
		synctest.Test(t, func(t *testing.T) { got = tickets(t, seed) })
		return got
	})
}

func tickets(t *testing.T, seed uint64) (got tally) {
	r, _ := syncingRing(t, seed)
	defer r.close()
	w, random := r.world, r.world.Rand()
	w.Faults.Drop = random.Float64() * 0.2
	upTo := func(most time.Duration) time.Duration { return time.Duration(random.Int64N(int64(most))) }
	won, skew := map[[2]int]bool{}, []time.Duration{1, 200 * time.Millisecond, 3 * time.Second, time.Hour}[seed%4]
	draw := func(n *node, key int) {
		n.drawTicket(key, func(ticket int, _ int64) {
			if got.writes++; won[[2]int{key, ticket}] {
				t.Errorf("seed %d: ticket %d of partition %d was won twice", seed, ticket, key)
			}
			won[[2]int{key, ticket}] = true
		})
	}
	for key := range 20 {
		order := random.Perm(3)
		victim, a, b := r.nodes[order[0]], r.nodes[order[1]], r.nodes[order[2]]
		if random.IntN(2) == 0 { // all majorities then meet in the victim
			w.Cut(a.host, b.host)
			w.Cut(b.host, a.host)
		}
		draw(a, key)
		r.run(upTo(30 * time.Millisecond))
		if draw(a, key); random.IntN(2) == 0 {
			r.run(upTo(time.Millisecond))
			draw(b, key)
		}
		// The proposers pause, so that their rounds outlast the power cut.
		r.run(upTo(2*time.Millisecond) << random.IntN(3))
		a.host.Pause(upTo(10 * time.Millisecond))
		b.host.Pause(upTo(10 * time.Millisecond))
		r.run(upTo(4 * time.Millisecond))
		victim.host.Skew(-upTo(skew))
		victim.reboot()
		r.run(upTo(20 * time.Millisecond))
		w.Heal()
		r.run(time.Second)
		draw(b, key)
		r.run(time.Second)
	}
	if got.writes == 0 {
		t.Error("no ticket was won")
	}
	got.trace = w.Trace()
	return got
}

// TestSyncsOfVotes counts the syncs of conditional writes and serial reads on three replicas.
func TestSyncsOfVotes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, syncs := syncingRing(t, 1)
		defer r.close()
		expect := func(what string, each int64, s linearizable.Step) {
			t.Helper()
			before, done := syncs.Load(), false
			r.nodes[0].step(s, func(out linearizable.Result, err error) { done = err == nil && out.Applied != s.Read })
			if r.run(100 * time.Millisecond); !done || syncs.Load()-before != 3*each {
				t.Fatalf("%s: done: %v, with %d syncs on three replicas", what, done, syncs.Load()-before)
			}
		}
		restart := func(orderly bool) {
			for _, n := range r.nodes {
				if orderly {
					n.replica.SyncPromises(t.Context())
					n.must(n.engine.Sync())
				}
				n.reboot()
			}
			r.run(time.Second)
		}
		key, other := string(intBytes(1)), string(intBytes(2))
		expect("the first write after a rest", 2, linearizable.Step{Key: key, To: 1})
		for i := 1; i < 20; i++ {
			expect("a write", 1, linearizable.Step{Key: key, From: i, To: i + 1})
			expect("a read", 0, linearizable.Step{Key: key, Read: true})
		}
		restart(true)
		expect("a read after an orderly stop", 0, linearizable.Step{Key: other, Read: true})
		restart(false)
		restart(true)
		expect("the first read after a crash, which must end the forgotten rounds", 2, linearizable.Step{Key: other, Read: true})
		expect("the second read after a crash", 0, linearizable.Step{Key: other, Read: true})
	})
}

// TestBoundKeepsTimestamps checks that no write is dated into the future by a quick restart, another proposer's fast clock, or past clocks.
func TestBoundKeepsTimestamps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := syncingRing(t, 1)
		defer r.close()
		r.nodes[2].host.Skew(time.Hour)
		r.nodes[2].drawTicket(1, func(int, int64) {})
		r.run(20 * time.Millisecond)
		r.nodes[0].reboot()
		r.nodes[1].reboot()
		write := func(key int) {
			lead := time.Hour
			r.nodes[0].drawTicket(key, func(_ int, ballot int64) { lead = time.UnixMicro(ballot).Sub(r.world.Now()) })
			if r.run(time.Second); lead > 0 {
				t.Errorf("the write of partition %d has failed, or is %v ahead", key, lead)
			}
		}
		write(2)
		for _, skew := range []time.Duration{time.Hour, 0} {
			for _, n := range r.nodes {
				n.host.Skew(skew)
				n.reboot()
			}
			r.nodes[0].drawTicket(3, func(int, int64) {})
			r.run(roundTime + time.Second)
		}
		write(4)
	})
}

// TestReadBetweenSteps checks that a round syncs the last commit before an ordinary read, which a replica may answer after a power cut.
func TestReadBetweenSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, syncs := syncingRing(t, 1)
		defer r.close()
		n := r.nodes[0]
		n.drawTicket(1, func(int, int64) {})
		r.run(100 * time.Millisecond)
		b := builderOf(r.table, 1) // this row makes the voters disagree
		b.Row([][]byte{intBytes(1)})
		b.Cell(row.Cell{Column: 3, Value: intBytes(1), Timestamp: 1, Local: row.NoLocal})
		n.must(unsynced.Wait(n.replica.Apply([]request.Mutation{b.Mutation()})))
		before := syncs.Load()
		n.drawTicket(1, func(int, int64) {})
		if r.run(100 * time.Millisecond); syncs.Load()-before < 2+3 {
			t.Errorf("%d syncs are too few for the commit on a majority, and the proposal on all", syncs.Load()-before)
		}
	})
}

// TestFinishKeepsLastCommit starts from what a power cut can leave: one replica alone has the last commit, and the next proposal. The round
// that finishes this proposal must bring the commit to a majority too, although it reads other rows.
func TestFinishKeepsLastCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := syncingRing(t, 1)
		defer r.close()
		holder, n := r.nodes[0], r.nodes[1]
		for ticket, verb := range []messaging.Verb{messaging.PaxosCommit, messaging.PaxosPropose} {
			b, ballot := builderOf(r.table, 1), paxos.Ballot{Time: holder.clock.Timestamp()}
			b.Row([][]byte{intBytes(ticket)})
			b.Cell(row.Cell{Column: 3, Value: intBytes(ticket), Timestamp: ballot.Time, Local: row.NoLocal})
			change := request.EncodeMutations(nil, []request.Mutation{b.Mutation()})
			_, err := holder.replica.acceptor.step(verb, &paxos.Request{Table: r.table.ID, Key: intBytes(1), Ballot: ballot, Change: change}, ownSync)
			n.must(err)
		}
		r.world.Partition(r.nodes[2].host)
		other := row.Bound{Values: [][]byte{intBytes(9)}, Inclusive: true}
		rd := &request.Read{Table: r.table, Keys: [][]byte{intBytes(1)}, Slices: []row.Slice{{Start: other, End: other}}, Now: n.host.Now().Unix()}
		n.coord.StartCAS(t.Context(), coordinator.Conditional{
			Placement: n.placement(), Read: rd, Serial: cql.Serial, Commit: cql.One,
			Decide: func(row.Iterator, int64) ([]request.Mutation, bool, error) { return nil, false, nil },
		}, func(_ bool, err error) { n.must(err) })
		r.run(time.Second)
		r.world.Heal()
		r.world.Partition(holder.host)
		next := -1
		n.drawTicket(1, func(ticket int, _ int64) { next = ticket })
		if r.run(5 * time.Second); next != 2 {
			t.Errorf("ticket %d follows the tickets 0 and 1", next)
		}
	})
}

// TestForgottenPromisesMove checks that a node which takes over from a crashed one keeps the promises that the crash may have erased.
func TestForgottenPromisesMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := syncingRing(t, 1)
		defer r.close()
		source, heir := r.nodes[0], r.nodes[2]
		r.world.Partition(heir.host)
		source.drawTicket(1, func(int, int64) {})
		r.run(100 * time.Millisecond)
		promised := r.world.Now().UnixMicro()
		if heir.replica.events.InheritForgotten(source.replica.events.Records()); heir.replica.acceptor.bound.forgotten() != 0 {
			t.Error("a node that has forgotten nothing has passed on a bound")
		}
		source.reboot()
		heir.replica.events.InheritForgotten(source.replica.events.Records())
		heir.must(heir.engine.Sync())
		if heir.reboot(); heir.replica.acceptor.bound.forgotten() < promised {
			t.Error("the heir would accept a ballot that the source may have promised to refuse")
		}
	})
}
