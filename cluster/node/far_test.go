package node

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/linearizable"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

var farRows = flag.Int("far-rows", 20_000, "the rows of TestFarRepair, TestFarJoin and BenchmarkFarSchedule")

// farCluster is a cluster of the data centers dc0 and dc1 with a farLink between them, and the keyspace k.
type farCluster struct {
	farLink
	*growing
	tables []*schema.Table
	// started counts all nodes that were ever added.
	started byte
	// tune, unless nil, changes the options of each new node.
	tune func(*Options)
}

// openFar opens nodes in some data centers. The keyspace has some copies in each of the two.
func openFar(t testing.TB, sides []byte, copies, tables int) *farCluster {
	c := newFar(t)
	for _, side := range sides {
		c.add(side)
	}
	c.define(map[string]string{"class": "NetworkTopologyStrategy", "dc0": fmt.Sprint(copies), "dc1": fmt.Sprint(copies)}, tables)
	return c
}

// newFar returns a cluster without nodes.
func newFar(t testing.TB) *farCluster {
	c := &farCluster{}
	c.growing = newGrowing(t, func(o *Options) {
		o.DC, o.Peers.NoSchedule = fmt.Sprint("dc", sideOf(o.Internode)), true
		if c.tune != nil {
			c.tune(o)
		}
	})
	c.network = &c.farLink
	return c
}

// define creates the keyspace and its tables.
func (c *farCluster) define(replication map[string]string, tables int) {
	c.alter(&schema.PutKeyspace{Name: "k", DurableWrites: true, Replication: replication})
	for i := range tables {
		x := &schema.Table{Keyspace: "k", Name: fmt.Sprint("t", i), ID: schema.UUID{1, byte(i)}, Options: schema.DefaultOptions(), NextColumn: 3}
		x.PartitionKey = []*schema.Column{{Keyspace: "k", Table: x.Name, Name: "k", ID: 1, Kind: schema.PartitionKey, Type: types.TInt, DroppedAt: -1 << 63}}
		x.Regular = []*schema.Column{{Keyspace: "k", Table: x.Name, Name: "v", ID: 2, Kind: schema.Regular, Position: -1, Type: types.TBlob, DroppedAt: -1 << 63}}
		x.Finish()
		c.alter(&schema.PutTable{Table: x})
		c.tables = append(c.tables, c.nodes[0].Schema().ByID.At(x.ID))
	}
	time.Sleep(2 * time.Second)
}

// add starts a node, and returns when it is in the ring.
func (c *farCluster) add(side byte) *Node {
	c.started++
	addr := netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, side, c.started}), 7000)
	n, err := c.start(c.t.Context(), addr, vfs.NewMem())
	c.must(err)
	return n
}

func (c *farCluster) alter(change schema.Change) {
	_, err := c.nodes[0].Schemas.ApplySchema(context.Background(), func(*schema.Snapshot, *schema.Env) (schema.Result, error) { return schema.Result{Change: change}, nil })
	c.must(err)
}

// fill puts rows of 100 bytes into the engines of some nodes, as far as those are their replicas.
func (c *farCluster) fill(nodes []*Node, rows int) {
	random, value := rand.NewChaCha8([32]byte{}), make([]byte, 100)
	for k := range rows {
		random.Read(value)
		var b request.Builder
		t, at := c.tables[k%len(c.tables)], token.Murmur3{}.Token(keyOf(k))
		for _, n := range nodes {
			if ring.Has(n.view.PlacementOf(t).Replicas(at), n.self.ID) {
				b.Reset(n.Schema().ByID.At(t.ID), keyOf(k), at)
				b.Row(nil)
				b.Cell(row.Cell{Column: 2, Value: value, Timestamp: 1, Local: row.NoLocal})
				_, err := n.engine.Apply([]request.Mutation{b.Borrow()})
				c.must(err)
			}
		}
	}
}

// expect checks that a node has those of the first rows whose replica it is, and no others.
func (c *farCluster) expect(n *Node, rows int) {
	c.t.Helper()
	got, want, open := 0, 0, request.KeyBound{Open: true}
	for k := range rows {
		if ring.Has(n.view.PlacementOf(c.tables[0]).Replicas(token.Murmur3{}.Token(keyOf(k))), n.self.ID) {
			want++
		}
	}
	for _, t := range c.tables {
		it, err := n.engine.Read(c.t.Context(), &request.Read{Table: n.Schema().ByID.At(t.ID), Range: request.KeyRange{Start: open, End: open}})
		c.must(err)
		for it.NextPartition() {
			got++
		}
		it.Close()
	}
	if got != want || want == 0 {
		c.t.Errorf("%v has %d rows, want %d", n.self.Internode, got, want)
	}
}

// within checks the round trips of an operation, beyond the time for its bytes, and returns the bytes that have crossed.
func (c *farCluster) within(what string, most int, byteTime time.Duration, operation func()) (crossed [2]int) {
	c.t.Helper()
	trips, crossed := c.measure(byteTime, operation)
	if c.t.Logf("%s: %d round trips, %v bytes", what, trips, crossed); trips > most {
		c.t.Errorf("%s may take %d", what, most)
	}
	return crossed
}

// TestFarWrite checks on real nodes that a write or a commit of Paxos crosses the link once, and takes one round trip at most.
func TestFarWrite(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		c := openFar(t, []byte{0, 1, 1, 1}, 3, 1)
		const writes, size = 10, 10_000
		put := func(cl cql.Consistency) func() {
			return func() {
				for k := range writes {
					c.must(write(t.Context(), c.nodes[0], c.tables[0], keyOf(k), make([]byte, size), cl))
				}
			}
		}
		c.alter(&schema.PutKeyspace{Name: "k", DurableWrites: true, Replication: map[string]string{"class": "NetworkTopologyStrategy", "dc0": "1", "dc1": "3"}})
		c.must(c.nodes[0].view.AwaitReplication(t.Context(), "k"))
		put(cql.All)() // opens the connections
		for _, cl := range []cql.Consistency{cql.Quorum, cql.EachQuorum, cql.All} {
			if crossed := c.within(cl.String(), writes, 0, put(cl)); crossed[0] > writes*size*5/4 {
				t.Errorf("%v: %d bytes have crossed", cl, crossed[0])
			}
		}
		commit := func() {
			for k := writes; k < 2*writes; k++ {
				step := largeStep{newRegisterStep(c.tables[0], linearizable.Step{Key: string(keyOf(k))}), size}
				_, err := c.nodes[0].Proxy.CAS(t.Context(), step, cql.LocalSerial, cql.All)
				c.must(err)
			}
		}
		if crossed := c.within("commits of Paxos", writes, 0, commit); crossed[0] > writes*size*5/4 || crossed[1] > writes*size/4 {
			t.Errorf("commits of Paxos: %v bytes have crossed", crossed)
		}
		for _, n := range c.nodes {
			c.expect(n, 2*writes)
		}
	})
}

// largeStep is a conditional write of a value of some size, whose condition always holds.
type largeStep struct {
	*registerStep
	size int
}

func (s largeStep) Decide(_ row.Iterator, timestamp int64) ([]request.Mutation, bool, error) {
	var b request.Builder
	b.Reset(s.read.Table, []byte(s.Key), token.Murmur3{}.Token([]byte(s.Key)))
	b.Row(nil)
	b.Cell(row.Cell{Column: 2, Value: make([]byte, s.size), Timestamp: timestamp, Local: row.NoLocal})
	return []request.Mutation{b.Mutation()}, true, nil
}

// TestFarRepair counts the round trips of repairs of 20 tables, and of a rebuild.
func TestFarRepair(t *testing.T) {
	harness.Tier2(t)
	harness.Bubble(t, func(t *testing.T) {
		c := openFar(t, []byte{0, 0, 1, 1, 1}, 2, 20)
		n, late := c.nodes[0], c.nodes[1]
		repair := func(full bool) func() {
			return func() {
				if _, err := repaired(t, n, operations.RepairOptions{Names: operations.Names{Keyspace: "k"}, Full: full}); err != "" {
					t.Error(err)
				}
			}
		}
		c.within("a repair of empty tables, with new connections", 15, 0, repair(false))
		c.fill(slices.Delete(slices.Clone(c.nodes), 1, 2), *farRows)
		crossed := c.within("a rebuild at 10 MB/s", 30, 100*time.Nanosecond, func() { c.must(late.Members.Rebuild(t.Context(), operations.RebuildOptions{DataCenter: "dc1"})) })
		if c.expect(late, *farRows); crossed[1] > *farRows*200 {
			t.Errorf("the rebuild has fetched %d bytes", crossed[1])
		}
		c.within("a full repair of equal replicas", 15, 0, repair(true))
		c.within("an incremental repair of equal replicas", 15, 0, repair(false))
		for part := range n.Repairs.OwnedRepairRanges() {
			if part.Keyspace == "k" {
				c.within("a scheduled repair of a range", 8, 0, func() { c.must(n.Repairs.RepairPart(t.Context(), part, false)) })
				break
			}
		}
		c.fill(c.nodes[:1], *farRows+1000)
		c.within("a repair of 1,000 rows", 35+*farRows/50_000, 0, repair(true))
		for _, x := range c.nodes {
			c.expect(x, *farRows+1000)
		}
	})
}

// TestFarJoin counts the round trips of a join whose data are all in the other data center.
func TestFarJoin(t *testing.T) {
	harness.Tier2(t)
	harness.Bubble(t, func(t *testing.T) {
		c := openFar(t, []byte{0, 0}, 2, 10)
		for i := range 3 { // so each table has several files
			c.fill(c.nodes, *farRows*(i+1)/3)
			for _, n := range c.nodes {
				c.must(n.engine.Flush(t.Context()))
			}
		}
		c.within("a join at 10 MB/s", 90, 100*time.Nanosecond, func() { c.add(1) })
		c.expect(c.nodes[2], *farRows)
	})
}
