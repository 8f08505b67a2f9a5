//go:build invariants

package bulk

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestPowerCutKeepsLoadedRows cuts the power at the moment at which a load ends. The node has its default settings, and slow syncs.
func TestPowerCutKeepsLoadedRows(t *testing.T) {
	const rows = 600
	for _, partitions := range []int{rows, 3} { // the rows of one partition are sent in batches
		t.Run(fmt.Sprint(partitions, " partitions"), func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				disk := vfs.NewMem()
				slow := &vfs.Faulty{FS: disk, Hook: func(op vfs.Op, name string) error {
					if op == vfs.OpSync && strings.Contains(name, "commitlog-") {
						time.Sleep(40 * time.Millisecond)
					}
					return nil
				}}
				b := newBedWith(t, 1, "", func(o *localring.Options) {
					o.Adjust = func(_ int, o *instance.Options) { o.Memory, o.FS = false, slow }
				})
				b.run("CREATE TABLE k.t (p int, c int, v text, PRIMARY KEY (p, c))")
				var file strings.Builder
				file.WriteString("p,c,v\n")
				for i := range rows {
					fmt.Fprintf(&file, "%d,%d,%0100d\n", i*partitions/rows, i, i)
				}
				b.write("a.csv", file.String())
				_, err := b.load("t", "a.csv").Run(harness.Context(t))
				b.must(err)
				left := disk.CrashClone(harness.Rand(1))
				b.must(b.Nodes[0].Kill())
				slow.FS = left
				b.must(b.Nodes[0].Start(harness.Context(t)))
				if got := len(b.Run(b.Login("cassandra"), "SELECT c FROM k.t").Rows); got != rows {
					t.Errorf("%d of %d rows are left", got, rows)
				}
			})
		})
	}
}
