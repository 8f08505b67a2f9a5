package node

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// counting is a ring with a counter table, in which all counters have the same total.
type counting struct {
	*diverging
	counters *schema.Table
	total    int64
}

const counterKeys = 60

func newCounting(t *testing.T) *counting {
	c := &counting{diverging: newDiverging(t, nil)}
	tb := &schema.Table{Keyspace: "k", Name: "c", ID: schema.UUID{2}, Options: schema.DefaultOptions(), NextColumn: 3, Counter: true}
	tb.PartitionKey = []*schema.Column{{Keyspace: "k", Table: "c", Name: "k", ID: 1, Kind: schema.PartitionKey, Type: types.TInt, DroppedAt: -1 << 63}}
	tb.Regular = []*schema.Column{{Keyspace: "k", Table: "c", Name: "n", ID: 2, Kind: schema.Regular, Position: -1, Type: types.TCounter, DroppedAt: -1 << 63}}
	tb.Finish()
	c.must(errorOf(c.nodes[0].Schemas.ApplySchema(t.Context(), func(*schema.Snapshot, *schema.Env) (schema.Result, error) {
		return schema.Result{Change: &schema.PutTable{Table: tb}}, nil
	})))
	c.counters = c.nodes[0].Schema().Table("k", "c")
	return c
}

// count increments each counter through each of the given nodes.
func (c *counting) count(nodes ...*Node) {
	c.t.Helper()
	for _, n := range nodes {
		for k := range counterKeys {
			var b request.Builder
			b.Reset(c.counters, keyOf(k), token.Murmur3{}.Token(keyOf(k)))
			b.Row(nil)
			b.CounterDelta(2, 1, n.clock.Timestamp())
			c.must(unsynced.Wait(n.coord.WriteCounter(n.view.PlacementOf(c.counters), []request.Mutation{b.Mutation()}, cql.Quorum)))
		}
		c.total++
	}
}

// check compares the counters with their total, and returns the highest number of shards in one of them.
func (c *counting) check() (most int) {
	c.t.Helper()
	for k := range counterKeys {
		it, err := c.nodes[0].Proxy.Read(c.t.Context(), &request.Read{Table: c.counters, Keys: [][]byte{keyOf(k)}, Now: time.Now().Unix()}, cql.All)
		c.must(err)
		total, shards := int64(0), 0
		if it.NextPartition() {
			row.EachShard(it.NextRow().Cells[0].Value, func(_ schema.UUID, _, count int64) { total, shards = total+count, shards+1 })
		}
		if it.Close(); total != c.total {
			c.t.Fatalf("counter %d is %d, want %d", k, total, c.total)
		}
		most = max(most, shards)
	}
	return most
}

// settle waits until the moves and the cleanups have ended.
func (c *counting) settle() {
	harness.Await(c.t, "the ring is at rest", func() bool {
		return all(c.nodes, func(n *Node) bool {
			s := n.view.Metadata()
			return s.AtRest() && len(s.Unclean)+len(s.Debts) == 0
		})
	})
}

// killProcess ends a node as a kill does, and returns its disk.
func (c *counting) killProcess(n *Node) *vfs.Mem {
	c.must(n.engine.FlushLog())
	disk := c.machines[n.self.Internode].fs.KillClone()
	c.kill(n)
	return disk
}

// highest is a source of chance that makes a power cut lose all unsynced writes.
type highest struct{}

func (highest) Uint64() uint64 { return math.MaxUint64 }

// cutCleanly cuts the power of a node, and returns its disk. No torn record reveals the loss.
func (c *counting) cutCleanly(n *Node) *vfs.Mem {
	return c.killProcess(n).CrashClone(rand.New(highest{}))
}

// TestCounterIDs takes shards from a leader, or only seems to, and lets all nodes count on. No count may be lost, and the counters may get
// no more shards than the event needs.
func TestCounterIDs(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	for name, x := range map[string]struct {
		shards int
		event  func(c *counting, n *Node)
	}{
		"a kill":            {3, func(c *counting, n *Node) { c.resume(n, c.killProcess(n)) }},
		"an orderly reboot": {3, func(c *counting, n *Node) { c.resume(n, c.shutDown(n).CrashClone(c.random)) }},
		"a power cut":       {4, func(c *counting, n *Node) { c.resume(n, c.kill(n)) }},
		"a clean power cut": {4, func(c *counting, n *Node) { c.resume(n, c.cutCleanly(n)) }},
		"a power cut, a kill and a power cut": {4, func(c *counting, n *Node) {
			n = c.resume(n, c.cutCleanly(n))
			n = c.resume(n, c.killProcess(n))
			c.resume(n, c.cutCleanly(n))
		}},
		"an older copy": {4, func(c *counting, n *Node) {
			disk := c.shutDown(n)
			old := disk.KillClone()
			n = c.resume(n, disk)
			c.awaitUp()
			c.count(n)
			time.Sleep(5 * time.Second)
			c.shutDown(n)
			n = c.resume(n, old)
			c.awaitUp()
			c.awaitWhole(n)
		}},
		"a damaged SSTable": {4, func(c *counting, n *Node) {
			c.spoil(n.opts.FS, c.flushed(n, c.counters, sstable.CompData))
			_ = n.Tables.VerifyTables(c.t.Context(), operations.Verify{}, []*schema.Table{c.counters})
			c.awaitWhole(n)
		}},
		"ranges that return with a copy": {3, func(c *counting, _ *Node) {
			joiner := c.add()
			c.settle()
			c.must(errorOf(joiner.Members.Decommission(c.t.Context(), false)))
			c.shutDown(joiner)
			c.settle()
		}},
		"a lower and a higher replication": {3, func(c *counting, n *Node) {
			for _, copies := range []int{1, 3} {
				c.must(replicate(c.t, n, copies))
				time.Sleep(time.Second)
				c.settle()
			}
		}},
		"ranges that return without a copy": {6, func(c *counting, n *Node) {
			joiner := c.add()
			c.settle()
			c.kill(joiner)
			c.awaitDown(joiner)
			c.must(errorOf(n.Members.Assassinate(c.t.Context(), joiner.self.Internode.String())))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.Bubble(t, func(t *testing.T) {
				c := newCounting(t)
				n := c.nodes[2]
				c.count(c.nodes...)
				c.must(n.engine.Sync())
				c.count(n)
				x.event(c, n)
				c.awaitUp()
				c.count(c.nodes...)
				c.settle()
				if got := c.check(); got != x.shards {
					t.Errorf("a counter has %d shards, want %d", got, x.shards)
				}
			})
		})
	}
}
