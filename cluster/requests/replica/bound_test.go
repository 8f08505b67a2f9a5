package replica_test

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
	"github.com/helenusdb/helenus/cluster/requests/replica"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/testutil/linearizable"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// syncingRing starts three replicas that sync their votes, and nothing else. It counts the syncs of their commit logs.
func syncingRing(t *testing.T, seed uint64) (*simring.Ring, *atomic.Int64) {
	r, syncs := simring.Empty(t, seed, simring.NewTable(1, types.TInt)), new(atomic.Int64)
	r.SyncVotes, r.Hintless = true, true
	r.Configure = func(_ *simring.Node, o *storage.Options) {
		o.Sync, o.SegmentSize = storage.SyncPeriodic, 1<<18
		o.FS = &vfs.Faulty{FS: o.FS, Hook: func(op vfs.Op, name string) error {
			if op == vfs.OpSync && strings.HasSuffix(name, ".log") {
				syncs.Add(1)
			}
			return nil
		}}
	}
	r.WithNodes(3, 4, 3).Run(time.Second)
	return r, syncs
}

// drawTicket counts the rows of a partition, and adds the row with the next number. Unlike a register, it relies on every earlier write.
func drawTicket(n *simring.Node, key int, won func(ticket int, ballot int64)) {
	rd := &request.Read{Table: n.Ring.Table, Keys: [][]byte{simring.IntBytes(key)}, Now: n.Host.Now().Unix()}
	w := coordinator.Conditional{Placement: n.KnownPlacement(), Read: rd, Serial: cql.Serial, Commit: cql.One}
	var ticket int
	var decided int64
	w.Decide = func(it row.Iterator, ballot int64) ([]request.Mutation, bool, error) {
		for ticket, decided = 0, ballot; it.NextPartition(); {
			for it.NextRow() != nil {
				ticket++
			}
		}
		b := simring.BuilderOf(n.Ring.Table, key)
		b.Row([][]byte{simring.IntBytes(ticket)})
		b.Cell(row.Cell{Column: 3, Value: simring.IntBytes(ticket), Timestamp: ballot, Local: row.NoLocal})
		return []request.Mutation{b.Mutation()}, true, nil
	}
	n.Coord.StartCAS(context.Background(), w, func(applied bool, err error) {
		if n.Ring.World.Note("partition %d, ticket %d: %v", key, ticket, err); applied && err == nil {
			won(ticket, decided)
		}
	})
}

// TestTickets cuts the power in the middle of competing rounds, and brings the nodes back at once, often with another time.
func TestTickets(t *testing.T) {
	simring.Many(t, 5, func(t *testing.T, seed uint64) (got simring.Tally) {
		synctest.Test(t, func(t *testing.T) { got = tickets(t, seed) })
		return got
	})
}

func tickets(t *testing.T, seed uint64) (got simring.Tally) {
	r, _ := syncingRing(t, seed)
	defer r.Close()
	w, random := r.World, r.World.Rand()
	w.Faults.Drop = random.Float64() * 0.2
	upTo := func(most time.Duration) time.Duration { return time.Duration(random.Int64N(int64(most))) }
	won, skew := map[[2]int]bool{}, []time.Duration{1, 200 * time.Millisecond, 3 * time.Second, time.Hour}[seed%4]
	draw := func(n *simring.Node, key int) {
		drawTicket(n, key, func(ticket int, _ int64) {
			if got.Writes++; won[[2]int{key, ticket}] {
				t.Errorf("seed %d: ticket %d of partition %d was won twice", seed, ticket, key)
			}
			won[[2]int{key, ticket}] = true
		})
	}
	for key := range 20 {
		order := random.Perm(3)
		victim, a, b := r.Nodes[order[0]], r.Nodes[order[1]], r.Nodes[order[2]]
		if random.IntN(2) == 0 { // all majorities then meet in the victim
			w.Cut(a.Host, b.Host)
			w.Cut(b.Host, a.Host)
		}
		draw(a, key)
		r.Run(upTo(30 * time.Millisecond))
		if draw(a, key); random.IntN(2) == 0 {
			r.Run(upTo(time.Millisecond))
			draw(b, key)
		}
		// The proposers pause, so that their rounds outlast the power cut.
		r.Run(upTo(2*time.Millisecond) << random.IntN(3))
		a.Host.Pause(upTo(10 * time.Millisecond))
		b.Host.Pause(upTo(10 * time.Millisecond))
		r.Run(upTo(4 * time.Millisecond))
		victim.Host.Skew(-upTo(skew))
		victim.Reboot()
		r.Run(upTo(20 * time.Millisecond))
		w.Heal()
		r.Run(time.Second)
		draw(b, key)
		r.Run(time.Second)
	}
	if got.Writes == 0 {
		t.Error("no ticket was won")
	}
	got.Trace = w.Trace()
	return got
}

// TestSyncsOfVotes counts the syncs of conditional writes and serial reads on three replicas.
func TestSyncsOfVotes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, syncs := syncingRing(t, 1)
		defer r.Close()
		expect := func(what string, each int64, s linearizable.Step) {
			t.Helper()
			before, done := syncs.Load(), false
			r.Nodes[0].Step(s, func(out linearizable.Result, err error) { done = err == nil && out.Applied != s.Read })
			if r.Run(100 * time.Millisecond); !done || syncs.Load()-before != 3*each {
				t.Fatalf("%s: done: %v, with %d syncs on three replicas", what, done, syncs.Load()-before)
			}
		}
		restart := func(orderly bool) {
			for _, n := range r.Nodes {
				if orderly {
					n.Replica.SyncPromises(t.Context())
					n.Must(n.Engine.Sync())
				}
				n.Reboot()
			}
			r.Run(time.Second)
		}
		key, other := string(simring.IntBytes(1)), string(simring.IntBytes(2))
		expect("the first write after a rest", 2, linearizable.Step{Key: key, To: 1})
		for i := 1; i < 20; i++ {
			expect("a write", 1, linearizable.Step{Key: key, From: i, To: i + 1})
			expect("a read", 0, linearizable.Step{Key: key, Read: true})
		}
		restart(true)
		expect("a read after an orderly stop", 0, linearizable.Step{Key: other, Read: true})
		expect("the first write after a restart", 2, linearizable.Step{Key: key, From: 20, To: 21})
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
		defer r.Close()
		r.Nodes[2].Host.Skew(time.Hour)
		drawTicket(r.Nodes[2], 1, func(int, int64) {})
		r.Run(20 * time.Millisecond)
		r.Nodes[0].Reboot()
		r.Nodes[1].Reboot()
		write := func(key int) {
			lead := time.Hour
			drawTicket(r.Nodes[0], key, func(_ int, ballot int64) { lead = time.UnixMicro(ballot).Sub(r.World.Now()) })
			if r.Run(time.Second); lead > 0 {
				t.Errorf("the write of partition %d has failed, or is %v ahead", key, lead)
			}
		}
		write(2)
		for _, skew := range []time.Duration{time.Hour, 0} {
			for _, n := range r.Nodes {
				n.Host.Skew(skew)
				n.Reboot()
			}
			drawTicket(r.Nodes[0], 3, func(int, int64) {})
			r.Run(replica.RoundTime + time.Second)
		}
		write(4)
	})
}

// TestReadBetweenSteps checks that a round syncs the last commit before an ordinary read, which a replica may answer after a power cut.
func TestReadBetweenSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, syncs := syncingRing(t, 1)
		defer r.Close()
		n := r.Nodes[0]
		drawTicket(n, 1, func(int, int64) {})
		r.Run(100 * time.Millisecond)
		b := simring.BuilderOf(r.Table, 1) // this row makes the voters disagree
		b.Row([][]byte{simring.IntBytes(1)})
		b.Cell(row.Cell{Column: 3, Value: simring.IntBytes(1), Timestamp: 1, Local: row.NoLocal})
		n.Must(unsynced.Wait(n.Replica.Apply([]request.Mutation{b.Mutation()})))
		before := syncs.Load()
		drawTicket(n, 1, func(int, int64) {})
		if r.Run(100 * time.Millisecond); syncs.Load()-before < 2+3 {
			t.Errorf("%d syncs are too few for the commit on a majority, and the proposal on all", syncs.Load()-before)
		}
	})
}

// TestFinishKeepsLastCommit starts from what a power cut can leave: one replica alone has the last commit, and the next proposal. The round
// that finishes this proposal must bring the commit to a majority too, although it reads other rows.
func TestFinishKeepsLastCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := syncingRing(t, 1)
		defer r.Close()
		holder, n := r.Nodes[0], r.Nodes[1]
		for ticket, verb := range []messaging.Verb{messaging.PaxosCommit, messaging.PaxosPropose} {
			b, ballot := simring.BuilderOf(r.Table, 1), paxos.Ballot{Time: holder.Clock.Timestamp()}
			b.Row([][]byte{simring.IntBytes(ticket)})
			b.Cell(row.Cell{Column: 3, Value: simring.IntBytes(ticket), Timestamp: ballot.Time, Local: row.NoLocal})
			change := request.EncodeMutations(nil, []request.Mutation{b.Mutation()})
			_, err := holder.Replica.SyncedStep(verb, &paxos.Request{Table: r.Table.ID, Key: simring.IntBytes(1), Ballot: ballot, Change: change})
			n.Must(err)
		}
		r.World.Partition(r.Nodes[2].Host)
		other := row.Bound{Values: [][]byte{simring.IntBytes(9)}, Inclusive: true}
		rd := &request.Read{Table: r.Table, Keys: [][]byte{simring.IntBytes(1)}, Slices: []row.Slice{{Start: other, End: other}}, Now: n.Host.Now().Unix()}
		n.Coord.StartCAS(t.Context(), coordinator.Conditional{
			Placement: n.KnownPlacement(), Read: rd, Serial: cql.Serial, Commit: cql.One,
			Decide: func(row.Iterator, int64) ([]request.Mutation, bool, error) { return nil, false, nil },
		}, func(_ bool, err error) { n.Must(err) })
		r.Run(time.Second)
		r.World.Heal()
		r.World.Partition(holder.Host)
		next := -1
		drawTicket(n, 1, func(ticket int, _ int64) { next = ticket })
		if r.Run(5 * time.Second); next != 2 {
			t.Errorf("ticket %d follows the tickets 0 and 1", next)
		}
	})
}

// TestForgottenPromisesMove checks that a node which takes over from a crashed one keeps the promises that the crash may have erased.
func TestForgottenPromisesMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := syncingRing(t, 1)
		defer r.Close()
		source, heir := r.Nodes[0], r.Nodes[2]
		r.World.Partition(heir.Host)
		drawTicket(source, 1, func(int, int64) {})
		r.Run(100 * time.Millisecond)
		promised := r.World.Now().UnixMicro()
		heir.Replica.Events().InheritForgotten(source.Replica.Events().Records())
		if heir.Replica.ForgottenBallots() != 0 {
			t.Error("a node that has forgotten nothing has passed on a bound")
		}
		source.Reboot()
		heir.Replica.Events().InheritForgotten(source.Replica.Events().Records())
		heir.Must(heir.Engine.Sync())
		heir.Reboot()
		if heir.Replica.ForgottenBallots() < promised {
			t.Error("the heir would accept a ballot that the source may have promised to refuse")
		}
	})
}
