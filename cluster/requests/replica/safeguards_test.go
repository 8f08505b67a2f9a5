package replica

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/paxos"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cluster/tables/tableevents"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/testutil/linearizable"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// withThree runs a scene on three replicas, whose roles depend on the seed.
func withThree(t *testing.T, scene func(r *testRing, a, b, c *node)) {
	withThreeOf(t, testTable(1, types.TInt), scene)
}

// withThreeOf is withThree with another table of registers. Running nodes read the table's options, so a scene must not change them.
func withThreeOf(t *testing.T, table *schema.Table, scene func(r *testRing, a, b, c *node)) {
	many(t, 3, func(t *testing.T, seed uint64) (got tally) {
		synctest.Test(t, func(t *testing.T) {
			r := newRingOf(t, seed, 3, 3, table)
			defer r.close()
			order := r.world.Rand().Perm(3)
			scene(r, r.nodes[order[0]], r.nodes[order[1]], r.nodes[order[2]])
			got.trace = r.world.Trace()
		})
		return got
	})
}

// claim sets an empty register by a conditional write, and reports whether the write was applied.
func (n *node) claim(key int) (applied bool) {
	n.step(linearizable.Step{Key: string(intBytes(key)), To: 1}, func(out linearizable.Result, err error) { applied = err == nil && out.Applied })
	n.ring.world.Run(5 * time.Second)
	return applied
}

// leaveBatch stores a logged batch that sets a register, as a coordinator does that then dies.
func (n *node) leaveBatch(key int) {
	n.must(n.replica.KeepBatch(n.NewID(), request.EncodeMutations(nil, []request.Mutation{n.ring.put(key, 1)})))
}

// expectEmpty checks that registers are empty, even after a round of Paxos has finished what earlier rounds left.
func (n *node) expectEmpty(keys ...int) {
	for _, key := range keys {
		if !n.claim(key) {
			n.ring.t.Errorf("register %d has come back", key)
		}
	}
}

// TestStoredWritesAfterTruncation leaves a hint, a logged batch and a Paxos commit that one replica has missed. None of them may bring its
// row back after a truncation and a crash.
func TestStoredWritesAfterTruncation(t *testing.T) {
	withThree(t, func(r *testRing, a, b, absent *node) {
		r.world.Partition(absent.host)
		a.coord.StartWrite(r.placement, []request.Mutation{r.put(0, 1)}, cql.Quorum, cql.WriteSimple, a.must)
		a.expectEmpty(1)
		r.world.Run(30 * time.Second) // the hints reach the disk
		b.leaveBatch(2)
		for _, n := range r.nodes {
			events := n.replica.events
			n.must(n.engine.Truncate(r.table.ID, func() error { return events.Note(tableevents.Truncated, events.Mark(), r.table.ID) }))
			n.crash()
		}
		r.recover()
		a.crash() // the next majority includes the replica that was absent
		absent.expectEmpty(0, 1, 2)
	})
}

// TestStoredWritesAfterPurge deletes a row and purges its tombstone. Neither a logged batch nor a Paxos commit may bring the row back.
func TestStoredWritesAfterPurge(t *testing.T) {
	table := testTable(1, types.TInt)
	table.Options.GCGraceSeconds = 60
	// A batch expires by its age alone after an hour, and Paxos state is kept longer than that.
	for _, wait := range []time.Duration{10 * time.Minute, tableevents.PaxosKept + time.Minute} {
		withThreeOf(t, table, func(r *testRing, a, b, absent *node) {
			r.hintless = true
			if r.world.Partition(absent.host); wait > tableevents.PaxosKept {
				a.expectEmpty(0)
			}
			b.leaveBatch(0)
			deletion := builderOf(r.table, 0)
			deletion.DeletePartition(row.Deletion{Timestamp: a.clock.Timestamp(), Local: a.Now().Unix()})
			m := deletion.Mutation()
			for _, n := range r.nodes {
				n.must(unsynced.Wait(n.replica.Apply([]request.Mutation{m})))
				n.crash()
			}
			r.world.Run(wait)
			r.fault(2, nil)
			for _, n := range r.nodes {
				n.must(n.engine.Flush(n.life, r.table.ID))
				n.must(n.engine.Compactions().Major(n.life, r.table.ID, false))
			}
			r.recover()
			a.crash()
			absent.expectEmpty(0)
		})
	}
}

// TestReplicaWithLostDisk gives a new disk to one of the two replicas that have a write. That replica must not form a majority with the
// third one, for a read or for a conditional write.
func TestReplicaWithLostDisk(t *testing.T) {
	withThree(t, func(r *testRing, knowing, emptied, absent *node) {
		r.hintless = true
		r.world.Partition(absent.host)
		knowing.expectEmpty(0)
		emptied.crash()
		emptied.host.Mount(vfs.NewMem())
		r.fault(2, nil)
		emptied.must(emptied.replica.gaps.LoseAll(refill.LostDisk, time.Time{}))
		emptied.crash()
		r.recover()
		knowing.crash()
		prepare := &paxos.Request{Table: r.table.ID, Key: intBytes(0), Ballot: paxos.Ballot{Time: emptied.clock.Timestamp()}}
		prepare.Electorate = paxos.ElectorateOf(r.table, ring.Elect(r.placement.Replicas(r.put(0, 1).Token), cql.Serial, emptied.self.DC).ID)
		if _, err := emptied.replica.Paxos(messaging.PaxosPrepare, prepare); !coordinator.IsLacking(err) {
			r.t.Errorf("a replica without its earlier votes answers a prepare with %v", err)
		}
		var got tally
		x := &register{key: intBytes(0), acked: 1, next: 2}
		for _, n := range []*node{emptied, absent} {
			if n.read(x, &got); n.claim(0) {
				r.t.Error("a register was claimed twice")
			}
		}
		r.recover()
		emptied.read(x, &got)
		if r.world.Run(time.Minute); got.reads != 1 || got.failed != 2 {
			r.t.Errorf("only the read with both whole replicas should succeed: %+v", got)
		}
	})
}
