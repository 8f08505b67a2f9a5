package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/internal/refill"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// without runs a function while some nodes are down.
func (m *months) without(nodes []*Node, f func()) {
	nodes = slices.Clone(nodes)
	disks := sliceutil.Map(nodes, m.stop)
	for _, n := range nodes {
		m.awaitDown(n)
	}
	f()
	for i, n := range nodes {
		m.resume(n, disks[i])
	}
	m.awaitUp()
	m.awaitClocks()
}

// ignoreWrites makes nodes seem up, but leave the writes of other nodes unanswered.
func ignoreWrites(nodes ...*Node) {
	for _, n := range nodes {
		n.net.Handle(messaging.Write, func(*messaging.Request, func([]byte, error)) {})
	}
}

// writeThrough has a coordinator set a key to 7, and waits until the write has ended on all replicas.
func (m *months) writeThrough(n *Node, k int, at int64, cl cql.Consistency) {
	m.must(n.Proxy.Write(m.t.Context(), m.cell(k, 7, at), cql.WriteSimple, cl))
	<-time.After(n.coord.Timeouts().Write + 2*reportPause)
}

// purgeOn writes a key on all nodes, and deletes and purges it on some.
func (m *months) purgeOn(k int, nodes ...*Node) {
	for _, n := range m.nodes {
		m.must(n.replica.Apply(m.cell(k, 1, m.timestamp())))
	}
	m.deleteOn(k, nodes...)
	m.jump(11 * day)
	m.compact(nodes...)
}

// loseTombstones tells some nodes at the same moment that they may have lost tombstones of any age.
func (m *months) loseTombstones(nodes ...*Node) []*Node {
	nodes = slices.Clone(nodes)
	for i, disk := range sliceutil.Map(nodes, m.stop) {
		if nodes[i].opts.PurgeByTime { // the times of files do not follow the clock's jumps, so the node would seem to have been down
			m.must(disk.Remove("data/" + heartbeatName))
		}
		m.lose(disk, refill.LostDisk)
		nodes[i] = m.resume(nodes[i], disk)
	}
	m.awaitUp()
	return nodes
}

func (m *months) expectKept(n *Node, kept, deleted int) {
	m.t.Helper()
	if m.awaitWhole(n); m.values(n)[kept] != 7 || m.values(n)[deleted] > 0 {
		m.t.Errorf("the values are %v, want 7 for key %d and none for key %d", m.values(n), kept, deleted)
	}
}

// newByAge returns a ring without hints that has tombstone_gc: timeout, or else a table without a grace.
func newByAge(t *testing.T, seed uint64, timeout bool) *months {
	m := newMonthsWith(t, seed, func(o *Options) { o.PurgeByTime, o.Peers.Hints.Disabled = timeout, true })
	if !timeout {
		m.setGrace(0)
	}
	return m
}

// expectMissedKept is expectKept for a reported write. The node must ask about it, unless the table has no grace.
func (m *months) expectMissedKept(n *Node, kept, deleted int) {
	m.t.Helper()
	if asked := m.answer(true, n); asked != n.opts.PurgeByTime {
		m.t.Errorf("the node has asked: %t", asked)
	}
	m.expectKept(n, kept, deleted)
}

// eachPurgeByAge runs a test for both ways in which a table purges tombstones without a repair.
func eachPurgeByAge(t *testing.T, test func(*months)) {
	for name, timeout := range map[string]bool{"no grace": false, "timeout": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.Bubble(t, func(t *testing.T) {
				test(newByAge(t, 1, timeout))
			})
		})
	}
}

// TestLossKeepsMissedWrite checks that a row which the other replicas never got is told from one that they have purged.
func TestLossKeepsMissedWrite(t *testing.T) {
	t.Parallel()
	for name, write := range map[string]func(*months, *Node){
		"down": func(m *months, n *Node) {
			m.without(m.nodes[:2], func() { m.writeThrough(n, 0, m.timestamp(), cql.One) })
		},
		"silent": func(m *months, n *Node) {
			ignoreWrites(m.nodes[:2]...)
			m.writeThrough(n, 0, 1000, cql.One)
		},
		"import":     func(m *months, n *Node) { backdaters["import"](m, n)() },
		"commit log": func(m *months, n *Node) { backdaters["commit log"](m, n)() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			eachPurgeByAge(t, func(m *months) {
				n := m.nodes[2]
				write(m, n)
				if name == "down" || name == "silent" { // after a restore, deleted rows may return until the next repair
					m.purgeOn(backdatedKeys, sliceutil.Filter(m.nodes, func(x *Node) bool { return x != n })...)
				}
				m.jump(11 * day)
				m.expectMissedKept(m.loseTombstones(n)[0], 0, backdatedKeys)
			})
		})
	}
}

// TestTwoLossesKeepQuorumWrite damages both replicas that have acknowledged a write.
func TestTwoLossesKeepQuorumWrite(t *testing.T) {
	t.Parallel()
	eachPurgeByAge(t, func(m *months) {
		ignoreWrites(m.nodes[0])
		m.writeThrough(m.nodes[1], 0, m.timestamp(), cql.Quorum)
		if got := m.nodes[2].events.Records().Missed(m.table.ID); len(got) != 1 || got[0].Copies != 2 {
			m.t.Errorf("the replica that has not coordinated the write knows of %v", got)
		}
		m.jump(11 * day)
		damaged := m.loseTombstones(m.nodes[1:]...)
		if m.answer(true, damaged...) && !damaged[0].opts.PurgeByTime {
			m.t.Error("a node asks about a reported write to a table without a grace")
		}
		for _, n := range damaged {
			m.expectKept(n, 0, 1)
		}
	})
}

// TestMissedWriteStaysDeleted checks that a report protects no row which an intact replica is known to have had.
func TestMissedWriteStaysDeleted(t *testing.T) {
	t.Parallel()
	eachPurgeByAge(t, func(m *months) {
		n := m.nodes[2]
		m.without(m.nodes[:2], func() { m.writeThrough(n, 0, m.timestamp(), cql.One) })
		m.jump(day)
		m.repair(admin.RepairOptions{Full: true}, "successfully")
		for k := range 2 {
			others := sliceutil.Filter(m.nodes, func(x *Node) bool { return x != n })
			if k == 1 {
				ignoreWrites(others[0])
				m.writeThrough(n, k, m.timestamp(), cql.Quorum)
			}
			m.deleteOn(k, others...)
			m.jump(11 * day)
			m.compact(others...)
			n = m.loseTombstones(n)[0]
			if m.awaitWhole(n); m.values(n)[k] == 7 {
				m.t.Errorf("the deleted key %d is back", k)
			}
		}
	})
}

// handOver moves the rows of a node to other nodes, waits out the grace, and returns a node that has the key 0.
func (m *months) handOver(n *Node) *Node {
	m.add()
	m.awaitUp()
	m.must(errorOf(n.Members.Decommission(m.t.Context(), false)))
	m.kill(n)
	m.jump(11 * day)
	return sliceutil.Find(m.nodes, func(x *Node) bool { return m.values(x)[0] == 7 })
}

// TestMissedWriteMoves checks that the report about a write follows the row to a new replica.
func TestMissedWriteMoves(t *testing.T) {
	t.Parallel()
	eachPurgeByAge(t, func(m *months) {
		n := m.nodes[2]
		m.without(m.nodes[:2], func() { m.writeThrough(n, 0, m.timestamp(), cql.One) })
		m.expectMissedKept(m.loseTombstones(m.handOver(n))[0], 0, 1)
	})
}

// TestMissedWriteOutlivesLog empties the commit log of the only replica of a row, which it has flushed before the report came. The
// replica must keep the row without a question.
func TestMissedWriteOutlivesLog(t *testing.T) {
	t.Parallel()
	eachPurgeByAge(t, func(m *months) {
		n := m.nodes[2]
		ignoreWrites(m.nodes[:2]...)
		m.must(n.Proxy.Write(m.t.Context(), m.cell(0, 7, m.timestamp()), cql.WriteSimple, cql.One))
		m.files(n)
		<-time.After(n.coord.Timeouts().Write + 2*reportPause)
		m.expectKept(m.loseLog(n), 0, 1)
	})
}

func (m *months) loseLog(n *Node) *Node { return m.resume(n, m.stopWithoutLog(n)) }

func (m *months) stopWithoutLog(n *Node) *vfs.Mem {
	disk := m.stop(n)
	m.must(vfs.RemoveAll(disk, "data/commitlog"), disk.MkdirAll("data/commitlog"))
	m.lose(disk, refill.LostLog)
	return disk
}

// TestLossKeepsTimeless gives one replica a row whose timestamp is too large to be a time.
func TestLossKeepsTimeless(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		m := newMonths(t, 1)
		n, tombstone := m.nodes[2], m.lastTombstone(1)
		m.must(n.replica.Apply(m.cell(0, 7, row.Timeless+1)))
		disk := m.stop(n)
		m.must(disk.Remove(tombstone + sstable.CompData))
		m.expectKept(m.resume(n, disk), 0, 1)
	})
}
