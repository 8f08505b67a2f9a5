package node

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/admin/report"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/checkup"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/vfs"
)

func inspectorOf(n *Node) *report.Inspector {
	n.Inspector.Open(report.Inspected{
		Guards: func(*checkup.Facts) {}, Spelling: func(_, value string) string { return value }, FirstPassword: func() (bool, error) { return false, nil },
		NoRole:   func(context.Context) (bool, error) { return false, nil },
		Recovery: func(context.Context) checkup.Recovery { return checkup.Recovery{Start: operations.Safe} }, BackupAge: func() *int64 { return nil },
	})
	return n.Inspector
}

// awaitCheck waits until a check has a verdict, and findings that hold a text.
func awaitCheck(t *testing.T, in *report.Inspector, name string, verdict operations.Verdict, text string) {
	t.Helper()
	harness.AwaitSuccess(t, func() error {
		check := sliceutil.Filter(in.Checkup(t.Context()).Checks, func(c operations.Check) bool { return c.Name == name })[0]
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
		awaitCheck(t, in, "clocks", operations.Unsafe, third+" says: This node's clock is 60.0 minutes ahead")
		for _, v := range in.Vitals(t.Context()).Nodes {
			if ahead := time.Duration(*v.ClockAheadMS) * time.Millisecond; (ahead.Round(time.Minute) == time.Hour) != (v.HostID == nodes[2].self.ID.String()) {
				t.Errorf("the clock of %s is %v ahead", v.HostID, ahead)
			}
		}

		awaitCheck(t, in, "disk", operations.Safe, "")
		disk.SetCapacity(1 << 20)
		awaitCheck(t, in, "disk", operations.Unsafe, third+" has 0 B of 1.0 MiB free in data")
		disk.SetCapacity(0)
	})
}

// TestCheckupOfSpaceForCompaction judges a node whose only table has 16 MiB in one SSTable or in many, on a disk without room for a copy of it.
func TestCheckupOfSpaceForCompaction(t *testing.T) {
	for _, merged := range []bool{false, true} {
		harness.Bubble(t, func(t *testing.T) {
			disk := vfs.NewMem()
			d := newAlone(t, func(o *Options) { o.Dir, o.FS = "data", disk })
			n, altered := d.nodes[0], *d.table
			altered.Options.Compaction = map[string]string{"class": "SizeTieredCompactionStrategy", "enabled": "false"}
			d.must(applyChange(t.Context(), n, &schema.PutTable{Table: &altered}))
			value, random := make([]byte, 1<<20), rand.NewChaCha8([32]byte{})
			for k := range 16 {
				_, _ = random.Read(value) // so that the value does not compress
				d.must(write(t.Context(), n, &altered, keyOf(k), value, cql.One), n.engine.Flush(t.Context(), altered.ID))
			}
			if merged {
				d.must(n.engine.Compactions().Major(t.Context(), altered.ID, false))
			}
			in := inspectorOf(n)
			awaitCheck(t, in, "disk", operations.Safe, "stores about 16 MiB of live data and 0 B that compaction can free")
			<-time.After(time.Minute) // the replaced SSTables are deleted
			disk.SetCapacity(1 << 40) // a volume without a limit counts no bytes
			free, total, err := disk.Space("data")
			d.must(err)
			if disk.SetCapacity(total - free + 14<<20); merged {
				awaitCheck(t, in, "disk", operations.Unsafe, "MiB to compact the SSTable data/")
			} else {
				awaitCheck(t, in, "disk", operations.Safe, "16 MiB of live data")
			}
		})
	}
}

func TestCheckupBesideSilentNodes(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		nodes := openRing(t, 3)
		in := inspectorOf(nodes[0])
		// The second node answers as an earlier version does to a new question. The third has no inspector yet.
		nodes[1].peers.Late().Handle(messaging.Inspect, func(_ *messaging.Request, reply func([]byte, error)) {
			reply(nil, &messaging.Failure{Text: "unknown question"})
		})
		awaitCheck(t, in, "nodes", operations.Unknown, nodes[1].self.Internode.String()+" runs an earlier version")
		awaitCheck(t, in, "nodes", operations.Unknown, nodes[2].self.Internode.String()+" is up, but has not answered")
		awaitCheck(t, in, "settings", operations.Unknown, "Not checked on ")
		awaitCheck(t, in, "roles", operations.Unsafe, "1 replica on a ring of 3 nodes")
	})
}
