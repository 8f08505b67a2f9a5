package metadata

import (
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestFailingDisks changes the schema while a third of all writes, syncs and renames fail, nodes crash, and one gets an
// older copy of its folder. Ten seconds after the faults all nodes must have every acknowledged change, and keep it
// through a power cut.
func TestFailingDisks(t *testing.T) {
	for seed := range simulator.Seeds(t, 10) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := newRing(t, seed, 2+int(seed%4))
			w, random, failing := r.world, r.world.Rand(), false
			r.disk = func(_ *node, op vfs.Op) error {
				if failing && slices.Contains([]vfs.Op{vfs.OpWrite, vfs.OpSync, vfs.OpSyncDir, vfs.OpRename, vfs.OpTruncate}, op) && random.IntN(3) == 0 {
					return syscall.EIO
				}
				return nil
			}
			r.startAll()
			r.await("the cluster is there", 30*time.Second, func() bool { return r.agreed() && r.governed() })
			copied := random.IntN(len(r.nodes))
			old := r.nodes[copied].host.FS().KillClone()
			w.Run(3 * beatEvery)

			failing = true
			var made []string
			for k := range 40 {
				i, name := random.IntN(len(r.nodes)), fmt.Sprint("k", k)
				switch {
				case k == 30 && len(r.nodes) > 2:
					r.putBack(copied, old)
				case k%8 == 7 && k < 30:
					r.restart(i)
				default:
					r.nodes[i].define(createKeyspace(name), func(ok bool) {
						if ok {
							made = append(made, name)
						}
					})
				}
				w.Run(time.Duration(random.IntN(3000)) * time.Millisecond)
			}
			failing = false
			r.await("all have all", 10*time.Second, func() bool { return r.waiting() == 0 && r.allHave(made...) })
			if len(made) == 0 {
				t.Fatal("no change was made")
			}
			for i := range r.nodes {
				r.restart(i)
			}
			r.await("all have all after a power cut", 20*time.Second, func() bool { return r.allHave(made...) })
		})
	}
}
