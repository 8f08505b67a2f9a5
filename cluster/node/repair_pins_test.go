package node

import (
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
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
			if from := n.retention.PurgeLimit(m.table).Earliest(); from > m.now().Add(-day).Unix() != purges {
				t.Fatalf("after %s, tombstones are kept since %v", after, time.Unix(from, 0))
			}
		}
		m.put(0, 10, 1, m.nodes...)
		m.repair(operations.RepairOptions{Full: true}, "successfully")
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
		m.repair(operations.RepairOptions{}, "successfully")
		expect("the next repair", true)
	})
}

// TestImportIsNotRepaired imports an SSTable that is marked as repaired, although only one replica gets it.
func TestImportIsNotRepaired(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		m := newMonths(t, 1)
		m.put(100, 110, 1, m.nodes...)
		m.repair(operations.RepairOptions{}, "successfully")
		m.compact(m.nodes...) // it writes the mark into the file
		b := m.backup()
		m.must(m.nodes[0].Truncator.Truncate(t.Context(), m.table))
		_, err := m.nodes[1].engine.Transfers().ImportFolder(t.Context(), m.table.ID, b.dir, transfer.ImportOptions{KeepRepaired: true})
		m.must(err)
		m.repair(operations.RepairOptions{}, "successfully")
		m.expect(100, 110, 1, m.nodes...)
	})
}

// deleteOn deletes a key on some nodes.
func (m *months) deleteOn(k int, nodes ...*Node) {
	var b request.Builder
	b.Reset(m.table, keyOf(k), token.Murmur3{}.Token(keyOf(k)))
	b.DeletePartition(row.Deletion{Timestamp: m.timestamp(), Local: m.now().Unix()})
	ms := []request.Mutation{b.Mutation()}
	for _, n := range nodes {
		m.must(unsynced.Wait(n.replica.Apply(ms)))
	}
}

// TestIncrementalAfterEarlyPurge deletes a repaired row on two replicas, which purge the tombstone before any repair.
func TestIncrementalAfterEarlyPurge(t *testing.T) {
	t.Parallel()
	for _, laterGrace := range []int32{0, 864000} {
		harness.Bubble(t, func(t *testing.T) {
			m := newMonths(t, 1)
			m.put(0, 1, 1, m.nodes...)
			m.repair(operations.RepairOptions{}, "successfully")
			m.setGrace(0)
			m.deleteOn(0, m.nodes[:2]...)
			m.jump(time.Hour)
			m.purgeRepaired(m.nodes[:2]...)
			m.setGrace(laterGrace)
			m.repair(operations.RepairOptions{}, "successfully")
			if a, b := m.values(m.nodes[0]), m.values(m.nodes[2]); !slices.Equal(a, b) {
				t.Errorf("with a grace of %d, the replicas differ after a repair: %v, %v", laterGrace, a, b)
			}
		})
	}
}

// purgeRepaired lets nodes purge their tombstones together with the repaired rows that those hide.
func (m *months) purgeRepaired(nodes ...*Node) {
	for _, n := range nodes {
		m.must(n.engine.Flush(m.t.Context(), m.table.ID))
		<-time.After(time.Second)
		m.must(n.engine.MarkRepaired(m.t.Context(), m.table.ID, n.retention.Shared(m.table), time.Now()))
	}
	m.compact(nodes...)
}

// lastTombstone writes the value 1 to a key and deletes it. All nodes but the third purge both. It returns the third node's SSTable with the
// tombstone.
func (m *months) lastTombstone(k int) string {
	m.put(k, k+1, 1, m.nodes...)
	rows := m.files(m.nodes[2])
	m.deleteOn(k, m.nodes...)
	file := slices.DeleteFunc(m.files(m.nodes[2]), func(f string) bool { return slices.Contains(rows, f) })[0]
	m.jump(11 * day)
	m.repair(operations.RepairOptions{Full: true}, "successfully")
	m.compact(m.nodes[:2]...)
	m.jump(day)
	return file
}

// TestLossBesideOlderValue loses the last copy of a tombstone, after the other replicas have got a value that is older than the deleted one.
func TestLossBesideOlderValue(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		m := newMonths(t, 1)
		n, tombstone := m.nodes[2], m.lastTombstone(0)
		for _, other := range m.nodes[:2] {
			m.must(unsynced.Wait(other.replica.Apply(m.cell(0, 7, -5))))
		}
		disk := m.stop(n)
		m.must(disk.Remove(tombstone + sstable.CompData))
		m.awaitWhole(m.resume(n, disk))
		m.expect(0, 1, 7, m.nodes...)
	})
}

// TestLossKeepsMissedUpdate checks that an update which only the damaged replica has is not taken for a deleted value.
func TestLossKeepsMissedUpdate(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		m := newMonths(t, 1)
		n, tombstone := m.nodes[2], m.lastTombstone(0)
		m.setGrace(0)
		for i, x := range m.nodes {
			m.must(unsynced.Wait(x.replica.Apply(m.cell(0, byte(7+i), m.timestamp()))))
		}
		m.files(n)
		m.jump(time.Hour)
		disk := m.stop(n)
		m.must(disk.Remove(tombstone + sstable.CompData))
		n = m.resume(n, disk)
		m.awaitWhole(n)
		m.expect(0, 1, 9, n)
	})
}
