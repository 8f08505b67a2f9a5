package cluster

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/checkup"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/vfs"
)

func inspectorOf(n *Node) *Inspector {
	n.Inspector.Open(Inspected{
		Guards: func(*checkup.Facts) {}, Spelling: func(_, value string) string { return value }, FirstPassword: func() (bool, error) { return false, nil },
		Recovery: func(context.Context) checkup.Recovery { return checkup.Recovery{Start: admin.Safe} }, BackupAge: func() *int64 { return nil },
	})
	return n.Inspector
}

// awaitCheck waits until a check has a verdict, and findings that hold a text.
func awaitCheck(t *testing.T, in *Inspector, name string, verdict admin.Verdict, text string) {
	t.Helper()
	harness.AwaitSuccess(t, func() error {
		check := sliceutil.Filter(in.Checkup(t.Context()).Checks, func(c admin.Check) bool { return c.Name == name })[0]
		if check.Verdict != verdict || !strings.Contains(fmt.Sprint(check.Findings), text) {
			return fmt.Errorf("want %s with %q, got %v", verdict, text, check)
		}
		return nil
	})
}

func TestCheckupOfMachines(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		disk := vfs.NewMem()
		nodes := openRingWith(t, 3, func(i int, o *Options) {
			if o.Dir = "data"; i == 2 {
				o.FS, o.Wall = disk, func() time.Time { return time.Now().Add(time.Hour).Round(0) }
			}
		})
		in := sliceutil.Map(nodes, inspectorOf)[0]
		third := nodes[2].self.Internode.String()
		awaitCheck(t, in, "clocks", admin.Unsafe, third+" says: This node's clock is 60.0 minutes ahead")
		for _, v := range in.Vitals(t.Context()).Nodes {
			if ahead := time.Duration(*v.ClockAheadMS) * time.Millisecond; (ahead.Round(time.Minute) == time.Hour) != (v.HostID == nodes[2].self.ID.String()) {
				t.Errorf("the clock of %s is %v ahead", v.HostID, ahead)
			}
		}

		awaitCheck(t, in, "disk", admin.Safe, "")
		disk.SetCapacity(1 << 20)
		awaitCheck(t, in, "disk", admin.Unsafe, third+" has 0 B of 1.0 MiB free in data")
		disk.SetCapacity(0)
	})
}

// TestCheckupOfSpaceForCompaction judges a node whose only table has SSTables of equal size, with different amounts of free space.
func TestCheckupOfSpaceForCompaction(t *testing.T) {
	for _, c := range []struct {
		strategy          string
		sstables          int
		tooLittle, enough float64 // free space, as a share of the table's size
	}{
		{"SizeTiered", 8, 0.9, 1.1}, {"TimeWindow", 8, 0.9, 1.1}, {"Leveled", 8, 0.2, 0.3}, {"Unified", 8, 0.2, 0.3}, {"Unified", 2, 0.4, 0.6},
	} {
		t.Run(fmt.Sprint(c.strategy, c.sstables), func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				d := newAlone(t, func(o *Options) { o.Dir = "data" })
				n, altered := d.nodes[0], *d.table
				altered.Options.Compaction = map[string]string{"class": c.strategy + "CompactionStrategy", "enabled": "false"}
				d.must(applyChange(t.Context(), n, &schema.PutTable{Table: &altered}))
				value, random := make([]byte, 256<<10), rand.NewChaCha8([32]byte{})
				for k := range c.sstables {
					_, _ = random.Read(value) // so that the value does not compress
					d.must(write(t.Context(), n, &altered, keyOf(k), value, cql.One), n.engine.Flush(t.Context(), altered.ID))
				}
				facts, err := inspectorOf(n).OwnFacts(t.Context())
				d.must(err)
				for free, want := range map[float64]admin.Verdict{c.tooLittle: admin.Unsafe, c.enough: admin.Safe} {
					facts.Room = int64(free * float64(c.sstables*len(value)))
					checks := checkup.Judge(&checkup.Cluster{Nodes: []checkup.Node{{Facts: facts}}}).Checks
					if got := sliceutil.Filter(checks, func(c admin.Check) bool { return c.Name == "disk" })[0]; got.Verdict != want {
						t.Errorf("with %v of the table's size free: want %s, got %v", free, want, got)
					}
				}
			})
		})
	}
}

func TestCheckupBesideSilentNodes(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		nodes := openRing(t, 3)
		in := inspectorOf(nodes[0])
		// The second node answers as the messenger of an earlier version does. The third has no inspector yet.
		nodes[1].peers.Late().Handle(messaging.Inspect, func(_ *messaging.Request, reply func([]byte, error)) {
			reply(nil, &messaging.Failure{Text: "this node does not serve UNKNOWN"})
		})
		awaitCheck(t, in, "nodes", admin.Unknown, nodes[1].self.Internode.String()+" runs an earlier version")
		awaitCheck(t, in, "nodes", admin.Unknown, nodes[2].self.Internode.String()+" is up, but has not answered")
		awaitCheck(t, in, "settings", admin.Unknown, "Not checked on ")
		awaitCheck(t, in, "roles", admin.Unsafe, "1 replica on a ring of 3 nodes")
	})
}
