package node

import (
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/repair/repairpart"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/requests/paxos"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// diverging is three nodes with a table of three copies. The test writes to single replicas.
type diverging struct {
	*growing
	t     *testing.T
	table *schema.Table
}

func newDiverging(t *testing.T, adjust func(*Options)) *diverging {
	d := &diverging{growing: newGrowing(t, adjust), t: t}
	for range 3 {
		d.add()
	}
	d.awaitUp()
	d.table = testKeyspace(t, d.nodes[0], 3)
	return d
}

// mutation sets a key to v. For 0 it is a deletion that is a month old.
func (d *diverging) mutation(k int, v byte) []request.Mutation {
	var b request.Builder
	b.Reset(d.table, keyOf(k), token.Murmur3{}.Token(keyOf(k)))
	if b.Row(nil); v == 0 {
		b.DeleteRow(row.Deletion{Timestamp: 1000, Local: time.Now().AddDate(0, -1, 0).Unix()})
	} else {
		b.Cell(row.Cell{Column: 2, Value: []byte{7: v}, Timestamp: int64(v), Local: row.NoLocal})
	}
	return []request.Mutation{b.Mutation()}
}

func (d *diverging) put(from, to int, v byte, nodes ...*Node) {
	for _, n := range nodes {
		for k := from; k < to; k++ {
			d.must(unsynced.Wait(n.replica.Apply(d.mutation(k, v))))
		}
	}
}

func (d *diverging) expect(from, to int, v int64, nodes ...*Node) {
	d.t.Helper()
	for i, n := range nodes {
		for k := from; k < to; k++ {
			if got := localValue(d.t, n, d.table, keyOf(k)); got != v {
				d.t.Fatalf("key %d is %d on node %d, want %d", k, got, i, v)
			}
		}
	}
}

func (d *diverging) repair(o operations.RepairOptions, want string) {
	d.t.Helper()
	o.Keyspace = "k"
	if text, err := repaired(d.t, d.nodes[0], o); !strings.Contains(text, want) {
		d.t.Fatalf("%+v: want %q: %s %s", o, want, text, err)
	}
}

// compacted checks how many repaired and unrepaired SSTables a major compaction leaves.
func (d *diverging) compacted(n *Node, repaired, unrepaired int) {
	d.t.Helper()
	got := map[bool]int{}
	d.must(n.engine.Flush(d.t.Context()), n.engine.Compactions().Major(d.t.Context(), d.table.ID, false),
		n.store.EachLive(d.table, func(f *table.File) { got[f.RepairedAt() != 0]++ }))
	if got[true] != repaired || got[false] != unrepaired {
		d.t.Errorf("%d repaired and %d unrepaired SSTables, want %d and %d", got[true], got[false], repaired, unrepaired)
	}
}

func TestIncrementalRepair(t *testing.T) {
	harness.Tier2(t)
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, nil)
		a, b, c := d.nodes[0], d.nodes[1], d.nodes[2]
		d.put(0, 20_000, 1, a, b)
		d.repair(operations.RepairOptions{PrimaryRange: true}, "successfully")
		d.compacted(b, 1, 1)
		d.repair(operations.RepairOptions{}, "successfully")
		d.compacted(b, 1, 0)
		d.expect(0, 20_000, 1, c)
		// c has unrepaired rows that the others have as repaired. That is no difference.
		d.repair(operations.RepairOptions{Preview: true}, "was in sync")
		d.repair(operations.RepairOptions{}, "successfully")
		d.put(5, 9, 2, c)
		d.repair(operations.RepairOptions{Validate: true}, "Repaired data is in sync")
		d.repair(operations.RepairOptions{}, "successfully")
		d.expect(5, 9, 2, a, b)
		d.repair(operations.RepairOptions{}, "successfully")

		d.must(c.engine.Truncate(d.table.ID, nil)) // a lost disk
		d.repair(operations.RepairOptions{Preview: true}, "was in sync")
		r := a.view.State().Topology.Ranges()[1]
		d.repair(operations.RepairOptions{Validate: true, Start: token.Murmur3{}.Format(r.Start), End: token.Murmur3{}.Format(r.End)}, "inconsistent")
		d.repair(operations.RepairOptions{Full: true}, "successfully")
		d.expect(9, 20_000, 1, c)
	})
}

// TestPurgeAfterRepair lets a replica miss deletions for longer than gc_grace_seconds. There are more of them than a
// client may read.
func TestPurgeAfterRepair(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, func(o *Options) { o.Storage.Tombstones.Fail = 3 })
		a, b, c := d.nodes[0], d.nodes[1], d.nodes[2]
		d.put(0, 1000, 1, a, b, c)
		d.put(0, 1000, 0, a, b)
		d.compacted(b, 0, 1)
		if v := valueAt(t, c, d.table, keyOf(1), cql.Quorum); v != 0 {
			t.Errorf("a deleted row is back: %d", v)
		}
		d.repair(operations.RepairOptions{Full: true, Hosts: []string{a.self.Internode.String(), b.self.Internode.String()}}, "successfully")
		d.repair(operations.RepairOptions{Full: true, PrimaryRange: true}, "successfully")
		d.compacted(b, 0, 1)
		d.repair(operations.RepairOptions{Full: true}, "successfully")
		d.must(b.engine.Sync())
		_, err := d.start(t.Context(), b.self.Internode, d.kill(b))
		d.must(err)
		for _, n := range d.nodes {
			d.compacted(n, 0, 0)
		}
	})
}

// aged is a disk whose heartbeat is a month old.
type aged struct{ vfs.FS }

func (a aged) Stat(name string) (vfs.Info, error) {
	info, err := a.FS.Stat(name)
	if strings.HasSuffix(name, repairpart.HeartbeatName) {
		info.ModTime = time.Now().AddDate(0, -1, 0)
	}
	return info, err
}

// TestPurgeByTime checks tombstone_gc: timeout. Tombstones go without a repair, so a long absence is refused.
func TestPurgeByTime(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, func(o *Options) {
			o.Tuning, o.FS = o.Tuning.With(tuning.TombstoneGC, tuning.TombstoneGC.Index("timeout")), aged{o.FS}
		})
		n := d.nodes[2]
		d.put(0, 10, 0, n)
		d.compacted(n, 0, 0)
		disk := d.kill(n)
		if _, err := d.start(t.Context(), n.self.Internode, disk); err == nil || !strings.Contains(err.Error(), "longer than gc_grace_seconds of k.t") {
			t.Fatal(err)
		}
		d.must(disk.Remove("data/" + repairpart.HeartbeatName))
		_, err := d.start(t.Context(), n.self.Internode, disk)
		d.must(err)
	})
}

// TestPaxosRepair leaves a change accepted by one replica. The repair must commit it.
func TestPaxosRepair(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, nil)
		_, err := d.nodes[2].replica.Paxos(messaging.PaxosPropose, &paxos.Request{
			Table: d.table.ID, Key: keyOf(1), Ballot: paxos.Ballot{Time: time.Now().UnixMicro()}, Change: request.EncodeMutations(nil, d.mutation(1, 7)),
			Electorate: ring.Elect(d.nodes[2].view.Nodes(), cql.Serial, "").ID,
		})
		d.must(err)
		d.put(2, 3, 1, d.nodes[0])
		d.repair(operations.RepairOptions{PaxosOnly: true}, "successfully")
		d.expect(1, 2, 7, d.nodes...)
		d.expect(2, 3, 0, d.nodes[1:]...)
	})
}

func TestRebuild(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, nil)
		a, b, c := d.nodes[0], d.nodes[1], d.nodes[2]
		d.put(0, 100, 1, a)
		d.put(100, 200, 1, b)
		d.must(c.Members.Rebuild(t.Context(), operations.RebuildOptions{Keyspace: "k", Tokens: "(5,-5], (-5,5]", Sources: []string{a.self.Internode.String()}}))
		d.expect(0, 100, 1, c)
		d.expect(100, 200, 0, c)
		d.must(c.Members.Rebuild(t.Context(), operations.RebuildOptions{DataCenter: "datacenter1"}))
		d.expect(100, 200, 1, c)
		d.expect(100, 200, 0, a)
		for want, o := range map[string]operations.RebuildOptions{
			"not a valid datacenter": {DataCenter: "x"}, "sufficient sources": {ExcludeLocalDC: true}, "Unexpected string": {Keyspace: "k", Tokens: "1,2"},
		} {
			if err := c.Members.Rebuild(t.Context(), o); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%+v: %v", o, err)
			}
		}
	})
}

// TestJoinLater lets a node in memory wait outside of the ring, and then join. It gets rows instead of files.
func TestJoinLater(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, nil)
		d.put(0, 300, 1, d.nodes...)
		d.adjust = func(o *Options) { o.Dir, o.Peers.StayOutside = "", true }
		n := d.add()
		if d.awaitUp(); n.Members.Mode() != "STARTING" || valueAt(t, n, d.table, keyOf(1), cql.One) != 1 {
			t.Errorf("mode %s", n.Members.Mode())
		}
		d.must(n.Members.Join(t.Context()))
		for k := range 300 {
			if ring.Has(n.view.State().Placements.Of("k").Replicas(token.Murmur3{}.Token(keyOf(k))), n.self.ID) {
				d.expect(k, k+1, 1, n)
			}
		}
		if err := n.Members.Join(t.Context()); err == nil || n.Members.Mode() != "NORMAL" {
			t.Errorf("a second join: %v, mode %s", err, n.Members.Mode())
		}
	})
}
