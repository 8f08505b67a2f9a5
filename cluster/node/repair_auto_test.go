package node

import (
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// grace gives a table another gc_grace_seconds.
func grace(t *testing.T, n *Node, table *schema.Table, seconds int32) {
	t.Helper()
	x := *table
	x.Options.GCGraceSeconds = seconds
	_, err := n.Schemas.ApplySchema(t.Context(), func(*schema.Snapshot, *schema.Env) (schema.Result, error) {
		return schema.Result{Change: &schema.PutTable{Table: &x}}, nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// scheduled returns the schedules of nodes.
func scheduled(t *testing.T, nodes []*Node) (parts []operations.ScheduledRepair) {
	t.Helper()
	for _, n := range nodes {
		s, err := n.Repairs.RepairSchedule(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		parts = append(parts, s.Parts...)
	}
	return parts
}

// TestSchedule checks that scheduled repairs deliver a missed write without any read, and that exactly one node repairs
// each range.
func TestSchedule(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		nodes := openRingWith(t, 3, func(_ int, o *Options) { o.NumTokens = 2 })
		table := testKeyspace(t, nodes[0], 3)
		key := keyOf(1)
		var m request.Builder
		m.Reset(table, key, token.Murmur3{}.Token(key))
		m.Row(nil)
		m.Cell(row.Cell{Column: 2, Value: []byte{7: 9}, Timestamp: time.Now().UnixMicro(), Local: row.NoLocal})
		for _, n := range nodes[:2] { // the third has missed it
			if _, err := n.engine.Apply([]request.Mutation{m.Mutation()}); err != nil {
				t.Fatal(err)
			}
		}
		grace(t, nodes[0], table, 20)
		harness.Await(t, "the ring is repaired", func() bool {
			parts := scheduled(t, nodes)
			done := 0
			for _, p := range parts {
				if p.Last > 0 {
					done++
				}
			}
			return len(parts) == 6 && done == 6
		})
		if got := localValue(t, nodes[2], table, key); got != 9 {
			t.Errorf("the third replica has %d", got)
		}
		seen := map[string]bool{}
		for _, p := range scheduled(t, nodes) {
			if r := fmt.Sprint(p.Keyspace, p.Start, p.End); seen[r] {
				t.Errorf("two nodes repair %s", r)
			} else {
				seen[r] = true
			}
		}
	})
}

// TestScheduleAfterRestart checks that the repair times and the pause survive a restart.
func TestScheduleAfterRestart(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		g := newGrowing(t, nil)
		for range 2 {
			g.add()
		}
		n := g.nodes[0]
		harness.Await(t, "the nodes see each other", func() bool { return all(g.nodes, func(x *Node) bool { return len(x.view.LivePeers()) == 1 }) })
		table := testKeyspace(t, n, 2)
		if err := write(t.Context(), n, table, keyOf(1), []byte{1}, cql.All); err != nil {
			t.Fatal(err)
		}
		grace(t, n, table, 200) // the next round is far away
		var before []operations.ScheduledRepair
		harness.Await(t, "ranges are repaired", func() bool {
			before = nil
			for _, p := range scheduled(t, g.nodes[:1]) {
				if p.Last > 0 {
					before = append(before, p)
				}
			}
			return len(before) > 0
		})
		if err := n.Repairs.PauseRepairs(true); err != nil {
			t.Fatal(err)
		}
		again, err := g.start(t.Context(), n.self.Internode, g.shutDown(n))
		if err != nil {
			t.Fatal(err)
		}
		var after operations.RepairSchedule
		harness.Await(t, "the schedule is there again", func() bool {
			after, err = again.Repairs.RepairSchedule(t.Context())
			return err == nil && len(after.Parts) > 0
		})
		if after.State != "paused" {
			t.Errorf("the schedule is %s", after.State)
		}
		for _, b := range before {
			found := false
			for _, a := range after.Parts {
				found = found || a.Start == b.Start && a.Last >= b.Last
			}
			if !found {
				t.Errorf("%+v is not known any more: %+v", b, after.Parts)
			}
		}
		if err := again.Repairs.PauseRepairs(false); err != nil {
			t.Fatal(err)
		}
		harness.Await(t, "it goes on", func() bool {
			after, err = again.Repairs.RepairSchedule(t.Context())
			return err == nil && after.State == "running"
		})
	})
}

// TestNoSchedule checks that there is no schedule on a single node or with auto_repair off.
func TestNoSchedule(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		at := netip.MustParseAddrPort("127.0.0.1:7000") // where nobody listens
		alone, err := Open(t.Context(), Options{
			FS: vfs.NewMem(), ClusterName: "c", DC: "dc", Rack: "r", NumTokens: 1, Partitioner: token.Murmur3{}, Internode: at, Native: at, Log: slog.New(slog.DiscardHandler),
		})
		if err != nil {
			t.Fatal(err)
		}
		defer func() {
			if err := alone.Close(); err != nil {
				t.Error(err)
			}
		}()
		told := openRingWith(t, 2, func(_ int, o *Options) { o.Peers.NoSchedule = true })
		for _, n := range []*Node{alone, told[0]} {
			s, err := n.Repairs.RepairSchedule(t.Context())
			if err != nil || s.State != "off" || len(s.Parts) > 0 {
				t.Errorf("%+v, %v", s, err)
			}
			if err := n.Repairs.PauseRepairs(true); err == nil || !strings.Contains(err.Error(), "no schedule") {
				t.Errorf("pausing it: %v", err)
			}
		}
	})
}

// TestScheduledGivesWay checks that an operator's repair cancels an overlapping scheduled one.
func TestScheduledGivesWay(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		nodes := openRingWith(t, 2, func(_ int, o *Options) { o.NumTokens = 1 })
		table := testKeyspace(t, nodes[0], 2)
		n := nodes[0]
		for i := range 3000 {
			if err := write(t.Context(), n, table, keyOf(i), make([]byte, 100), cql.One); err != nil {
				t.Fatal(err)
			}
		}
		ended := make(chan error, 1)
		var parts int
		for p := range n.Repairs.OwnedRepairRanges() {
			parts++
			go func() { ended <- n.Repairs.RepairPart(t.Context(), p, false) }()
			break
		}
		if parts == 0 {
			t.Fatal("it is nobody's turn")
		}
		harness.Await(t, "it has begun", func() bool { return len(n.Repairs.Repairs()) == 1 })
		if text, err := repaired(t, n, operations.RepairOptions{Names: operations.Names{Keyspace: "k"}}); err != "" {
			t.Errorf("%s\n%s", text, err)
		}
		select {
		case err := <-ended:
			if err == nil || !strings.Contains(err.Error(), "cancelled") {
				t.Errorf("the scheduled repair: %v", err)
			}
		case <-time.After(10 * time.Second):
			t.Error("the scheduled repair goes on")
		}
	})
}
