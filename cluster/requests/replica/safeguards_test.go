package replica_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/paxos"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/testutil/linearizable"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// withThree runs a scene on three replicas, whose roles depend on the seed.
func withThree(t *testing.T, scene func(r *simring.Ring, a, b, c *simring.Node)) {
	withThreeOf(t, simring.NewTable(1, types.TInt), scene)
}

// withThreeOf is withThree with another table of registers. Running nodes read the table's options, so a scene must not change them.
func withThreeOf(t *testing.T, table *schema.Table, scene func(r *simring.Ring, a, b, c *simring.Node)) {
	simring.Many(t, 3, func(t *testing.T, seed uint64) (got simring.Tally) {
		synctest.Test(t, func(t *testing.T) {
			r := simring.NewOf(t, seed, 3, 3, table)
			defer r.Close()
			order := r.World.Rand().Perm(3)
			scene(r, r.Nodes[order[0]], r.Nodes[order[1]], r.Nodes[order[2]])
			got.Trace = r.World.Trace()
		})
		return got
	})
}

// claim sets an empty register by a conditional write, and reports whether the write was applied.
func claim(n *simring.Node, key int) (applied bool) {
	n.Step(linearizable.Step{Key: string(simring.IntBytes(key)), To: 1}, func(out linearizable.Result, err error) { applied = err == nil && out.Applied })
	n.Ring.World.Run(5 * time.Second)
	return applied
}

// leaveBatch stores a logged batch that sets a register, as a coordinator does that then dies.
func leaveBatch(n *simring.Node, key int) {
	n.Must(n.Replica.KeepBatch(n.NewID(), request.EncodeMutations(nil, []request.Mutation{n.Ring.Put(key, 1)})))
}

// expectEmpty checks that registers are empty, even after a round of Paxos has finished what earlier rounds left.
func expectEmpty(n *simring.Node, keys ...int) {
	for _, key := range keys {
		if !claim(n, key) {
			n.Ring.T.Errorf("register %d has come back", key)
		}
	}
}

// TestStoredWritesAfterTruncation leaves a hint, a logged batch and a Paxos commit that one replica has missed. None of them may bring its
// row back after a truncation and a crash.
func TestStoredWritesAfterTruncation(t *testing.T) {
	withThree(t, func(r *simring.Ring, a, b, absent *simring.Node) {
		r.World.Partition(absent.Host)
		a.Coord.StartWrite(r.Placement, []request.Mutation{r.Put(0, 1)}, cql.Quorum, cql.WriteSimple, a.Must)
		expectEmpty(a, 1)
		r.World.Run(30 * time.Second) // the hints reach the disk
		leaveBatch(b, 2)
		for _, n := range r.Nodes {
			events := n.Replica.Events()
			n.Must(n.Engine.Truncate(r.Table.ID, func() error { return events.Note(tableevents.Truncated, events.Mark(), r.Table.ID) }))
			n.Crash()
		}
		r.Recover()
		a.Crash() // the next majority includes the replica that was absent
		expectEmpty(absent, 0, 1, 2)
	})
}

// TestStoredWritesAfterPurge deletes a row and purges its tombstone. Neither a logged batch nor a Paxos commit may bring the row back.
func TestStoredWritesAfterPurge(t *testing.T) {
	table := simring.NewTable(1, types.TInt)
	table.Options.GCGraceSeconds = 60
	// A batch expires by its age alone after an hour, and Paxos state is kept longer than that.
	for _, wait := range []time.Duration{10 * time.Minute, tableevents.PaxosKept + time.Minute} {
		withThreeOf(t, table, func(r *simring.Ring, a, b, absent *simring.Node) {
			r.Hintless = true
			if r.World.Partition(absent.Host); wait > tableevents.PaxosKept {
				expectEmpty(a, 0)
			}
			leaveBatch(b, 0)
			deletion := simring.BuilderOf(r.Table, 0)
			deletion.DeletePartition(row.Deletion{Timestamp: a.Clock.Timestamp(), Local: a.Now().Unix()})
			m := deletion.Mutation()
			for _, n := range r.Nodes {
				n.Must(unsynced.Wait(n.Replica.Apply([]request.Mutation{m})))
				n.Crash()
			}
			r.World.Run(wait)
			r.Fault(2, nil)
			for _, n := range r.Nodes {
				n.Must(n.Engine.Flush(n.Life, r.Table.ID))
				n.Must(n.Engine.Compactions().Major(n.Life, r.Table.ID, false))
			}
			r.Recover()
			a.Crash()
			expectEmpty(absent, 0)
		})
	}
}

// TestReplicaWithLostDisk gives a new disk to one of the two replicas that have a write. That replica must not form a majority with the
// third one, for a read or for a conditional write.
func TestReplicaWithLostDisk(t *testing.T) {
	withThree(t, func(r *simring.Ring, knowing, emptied, absent *simring.Node) {
		r.Hintless = true
		r.World.Partition(absent.Host)
		expectEmpty(knowing, 0)
		emptied.Crash()
		emptied.Host.Mount(vfs.NewMem())
		r.Fault(2, nil)
		emptied.Must(emptied.Replica.Gaps().LoseAll(refill.LostDisk, time.Time{}))
		emptied.Crash()
		r.Recover()
		knowing.Crash()
		prepare := &paxos.Request{Table: r.Table.ID, Key: simring.IntBytes(0), Ballot: paxos.Ballot{Time: emptied.Clock.Timestamp()}}
		prepare.Electorate = paxos.ElectorateOf(r.Table, ring.Elect(r.Placement.Replicas(r.Put(0, 1).Token), cql.Serial, emptied.Self.DC).ID)
		if _, err := emptied.Replica.Paxos(messaging.PaxosPrepare, prepare); !coordinator.IsLacking(err) {
			r.T.Errorf("a replica without its earlier votes answers a prepare with %v", err)
		}
		var got simring.Tally
		x := &simring.Register{Key: simring.IntBytes(0), Acked: 1, Next: 2}
		for _, n := range []*simring.Node{emptied, absent} {
			n.ReadRegister(x, &got)
			if claim(n, 0) {
				r.T.Error("a register was claimed twice")
			}
		}
		r.Recover()
		emptied.ReadRegister(x, &got)
		if r.World.Run(time.Minute); got.Reads != 1 || got.Failed != 2 {
			r.T.Errorf("only the read with both whole replicas should succeed: %+v", got)
		}
	})
}
