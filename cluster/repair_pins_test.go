package cluster

import (
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/transfer"
)

// TestLossIsNotRepaired checks that a replica which has lost a file purges nothing until the next repair, even after a restart.
func TestLossIsNotRepaired(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		m := newMonths(t, 1)
		n := m.nodes[2]
		expect := func(after string, purges bool) {
			t.Helper()
			if from, _ := n.Repairs.purgeLimit(m.table); from > m.now().Add(-day).Unix() != purges {
				t.Fatalf("after %s, tombstones are kept since %v", after, time.Unix(from, 0))
			}
		}
		m.put(0, 10, 1, m.nodes...)
		m.repair(admin.RepairOptions{Full: true}, "successfully")
		expect("a repair", true)
		lost := m.files(n)[0] + sstable.CompData
		disk := m.stop(n)
		m.must(disk.Remove(lost))
		n = m.resume(n, disk)
		m.awaitWhole(n)
		m.expect(0, 10, 1, n)
		expect("a loss", false)
		n = m.resume(n, m.stop(n))
		m.awaitUp()
		expect("a restart", false)
		m.repair(admin.RepairOptions{}, "successfully")
		expect("the next repair", true)
	})
}

// TestImportIsNotRepaired imports an SSTable that is marked as repaired, although only one replica gets it.
func TestImportIsNotRepaired(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		m := newMonths(t, 1)
		m.put(100, 110, 1, m.nodes...)
		m.repair(admin.RepairOptions{}, "successfully")
		m.compact(m.nodes...) // it writes the mark into the file
		b := m.backup()
		m.must(m.nodes[0].Truncator.Truncate(t.Context(), m.table))
		_, err := m.nodes[1].engine.Transfers().ImportFolder(t.Context(), m.table.ID, b.dir, transfer.ImportOptions{KeepRepaired: true})
		m.must(err)
		m.repair(admin.RepairOptions{}, "successfully")
		m.expect(100, 110, 1, m.nodes...)
	})
}
