package cluster

import (
	"math"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// backdatedKeys leaves one key of the table for a deleted row.
const backdatedKeys = monthKeys - 1

// backdaters prepare a way to give a node alone the value 7 for each key below backdatedKeys, with a timestamp from before all repairs.
var backdaters = map[string]func(m *months, n *Node) (deliver func()){
	"write": func(m *months, n *Node) func() { return func() { m.writeBackdated(n) } },
	"import": func(m *months, n *Node) func() {
		m.writeBackdated(n)
		m.copyFiles(n, "backup")
		m.must(n.Truncator.Truncate(m.t.Context(), m.table))
		return func() { m.load(monthBackup{dir: "backup"}, n) }
	},
	"commit log": func(m *months, n *Node) func() {
		disk := m.machines[n.self.Internode].fs
		m.writeBackdated(n)
		m.must(n.engine.Sync())
		segment, err := vfs.ReadFile(disk, path.Join(n.opts.Dir, "commitlog", "commitlog-0000000000000001.log"), 1<<20)
		m.must(err, vfs.WriteFile(disk, "archived.log", segment), n.Truncator.Truncate(m.t.Context(), m.table))
		return func() {
			_, err := n.Tables.RestoreLog(m.t.Context(), math.MaxInt64, func(yield func(string, error) bool) { yield("archived.log", nil) })
			m.must(err)
		}
	},
}

func (m *months) writeBackdated(n *Node) {
	for k := range backdatedKeys {
		m.must(n.replica.Apply(m.cell(k, 7, 1000)))
	}
}

// eachBackdater runs a test for each way in which the third node can get old rows.
func eachBackdater(t *testing.T, test func(m *months, n *Node, deliver func())) {
	for name, prepare := range backdaters {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.Bubble(t, func(t *testing.T) {
				m := newMonths(t, 1)
				test(m, m.nodes[2], prepare(m, m.nodes[2]))
			})
		})
	}
}

// TestLossKeepsBackdated loses the last copy of a tombstone. The deleted row must go, and older rows that have arrived since must stay.
func TestLossKeepsBackdated(t *testing.T) {
	t.Parallel()
	eachBackdater(t, func(m *months, n *Node, deliver func()) {
		for _, x := range m.nodes { // for this key, the backdated write is an update
			m.must(x.replica.Apply(m.cell(0, 5, 999)))
		}
		tombstone := m.lastTombstone(backdatedKeys)
		deliver()
		m.must(n.engine.Sync())
		disk := m.stop(n)
		m.must(disk.Remove(tombstone + sstable.CompData))
		n = m.resume(n, disk)
		// A restore counts as missed writes of all timestamps, so it alone casts doubt on the deleted row.
		if asked := m.answer(false, n); asked != strings.HasSuffix(m.t.Name(), "commit_log") {
			m.t.Errorf("the node has asked: %t", asked)
		}
		if got := m.values(n); !slices.Equal(got[:backdatedKeys], slices.Repeat([]int64{7}, backdatedKeys)) || got[backdatedKeys] == 1 {
			m.t.Errorf("the values are %v, want 7 for each key but the deleted last one", got)
		}
	})
}

// TestOldCopyWithBackdated starts a node from a copy that still awaits the repair of some rows. One of them was deleted and purged since.
func TestOldCopyWithBackdated(t *testing.T) {
	t.Parallel()
	eachBackdater(t, func(m *months, n *Node, deliver func()) {
		m.lastTombstone(backdatedKeys)
		deliver()
		n = m.putBackAfter(n, func() {
			m.deleteOn(0, m.nodes...)
			for range 2 {
				m.jump(11 * day)
				m.repair(admin.RepairOptions{Full: true}, "successfully")
			}
			m.compact(m.nodes...)
		})
		if m.expect(1, backdatedKeys, 7, n); m.values(n)[0] == 7 {
			m.t.Error("the deleted row is back")
		}
	})
}

// TestMoveSpreadsBackdated checks that old rows do not stay on one replica when the node that knows of their arrival leaves.
func TestMoveSpreadsBackdated(t *testing.T) {
	t.Parallel()
	eachBackdater(t, func(m *months, n *Node, deliver func()) {
		m.lastTombstone(backdatedKeys)
		deliver()
		m.next = m.ahead
		m.add()
		m.awaitUp()
		m.must(errorOf(n.Members.Decommission(m.t.Context(), false)))
		m.expect(0, backdatedKeys, 7, m.nodes[:2]...)
	})
}

// TestMoveSpreadsUnrepaired checks that a move also spreads the imported rows of a table that has had no repair.
func TestMoveSpreadsUnrepaired(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		m := newMonths(t, 1)
		backdaters["import"](m, m.nodes[2])()
		m.handOver(m.nodes[2])
		m.expect(0, backdatedKeys, 7, m.nodes[:2]...)
	})
}

// awaitDoubt waits until a node asks the operator about rows that may be deleted. The node must not serve them meanwhile.
func (m *months) awaitDoubt(n *Node, deleted int) {
	harness.Await(m.t, "the node asks for a scrub", func() bool { return asks(n) })
	if v, err := m.read(n, deleted, cql.Quorum); v > 0 || err != nil || !n.gaps.HasKey(m.table, keyOf(deleted)) {
		m.t.Errorf("the deleted key has the value %d, or its range is open: %v", v, err)
	}
}

func asks(n *Node) bool {
	return strings.Contains(strings.Join(n.Refills.filler.Waits(), " "), "--keep-doubtful")
}

// answer waits until some nodes are whole. Those that ask are told to keep or to remove the doubtful rows.
func (m *months) answer(keep bool, nodes ...*Node) (asked bool) {
	harness.Await(m.t, "the nodes have their rows back", func() bool {
		for _, n := range sliceutil.Filter(nodes, asks) {
			asked = true
			m.must(n.Tables.Rewrite(m.t.Context(), admin.Rewrite{Kind: "scrub", NoSnapshot: true, KeepDoubtful: keep}, []*schema.Table{m.table}))
			<-time.After(2 * time.Second)
		}
		return all(nodes, func(n *Node) bool { return !n.gaps.Any() })
	})
	return asked
}

func (m *months) scrub(n *Node) {
	m.must(n.Tables.Rewrite(m.t.Context(), admin.Rewrite{Kind: "scrub"}, []*schema.Table{m.table}))
}

// TestLostRecordOfBackdated loses both a tombstone and the record of some backdated writes. The node may not guess.
func TestLostRecordOfBackdated(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		m := newMonths(t, 1)
		n, tombstone := m.nodes[2], m.lastTombstone(backdatedKeys)
		m.writeBackdated(n)
		record := m.flushed(n, n.Refills.backdated.Table, sstable.CompData)
		disk := m.stop(n)
		m.must(disk.Remove(tombstone+sstable.CompData), disk.Remove(record))
		n = m.resume(n, disk)
		m.awaitDoubt(n, backdatedKeys)
		m.expect(0, backdatedKeys, 7, n)
		m.writeBackdated(n)
		m.scrub(n)
		m.expectKept(n, 0, backdatedKeys)
	})
}

// TestTwoLossesKeepBackdated damages two replicas at once, of which only one knows when some old rows have arrived.
func TestTwoLossesKeepBackdated(t *testing.T) {
	t.Parallel()
	eachBackdater(t, func(m *months, _ *Node, deliver func()) {
		m.lastTombstone(backdatedKeys)
		deliver()
		damaged := m.loseTombstones(m.nodes[1:]...)
		<-time.After(time.Minute)
		for _, n := range damaged {
			m.awaitWhole(n)
			m.expect(0, backdatedKeys, 7, n)
		}
	})
}
