package cluster

import (
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/internal/refill"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// origins extends backdaters with the other ways in which a node alone gets the value 7 for the key 0.
func origins() map[string]func(*months, *Node) func() {
	all := maps.Clone(backdaters)
	// Unlike in backdaters, these writes have a coordinator. The last repair is a day old.
	for name, age := range map[string]time.Duration{"write": year, "write just before the repair": day + 20*time.Minute, "new write": 0} {
		all[name] = func(m *months, n *Node) func() {
			return func() {
				m.without(m.nodes[:2], func() { m.writeThrough(n, 0, m.timestamp()-age.Microseconds(), cql.One) })
			}
		}
	}
	all["older coordinator"] = func(m *months, n *Node) func() { return func() { m.writeAsOlder(m.nodes[0], n) } }
	all["hint"] = func(m *months, n *Node) func() {
		m.setGrace(864000) // a table without a grace takes no hints
		return func() { m.hint(n, 0, 1000) }
	}
	all["upgrade"] = func(m *months, n *Node) func() {
		return func() {
			_, err := n.engine.ApplyDecided(m.cell(0, 7, 1000))
			m.must(err, n.engine.Flush(m.t.Context()))
			disk := m.stop(n)
			m.asOlderVersion(disk)
			m.resume(n, disk)
		}
	}
	return all
}

// ordeals are the events that could part a row from the record of its arrival. None of them takes the row itself.
var ordeals = map[string]func(m *months, n *Node){
	"restart":   func(m *months, n *Node) { m.resume(n, m.stop(n)) },
	"full disk": func(m *months, n *Node) { m.resume(n, m.runWithoutRoom(n, m.stop(n))) },
	"lost log": func(m *months, n *Node) {
		m.files(n)
		m.loseLog(n)
	},
	"lost tombstones":    func(m *months, n *Node) { m.loseTombstones(n) },
	"damaged events":     func(m *months, n *Node) { m.loseRecords(n, n.events.Table, false) },
	"damaged arrivals":   func(m *months, n *Node) { m.loseRecords(n, n.Refills.backdated.Table, false) },
	"disk with events":   func(m *months, n *Node) { m.loseRecords(n, n.events.Table, true) },
	"disk with arrivals": func(m *months, n *Node) { m.loseRecords(n, n.Refills.backdated.Table, true) },
	"move": func(m *months, n *Node) {
		m.next = m.ahead
		m.handOver(n)
	},
	"old copy": func(m *months, n *Node) {
		disk := m.stop(n)
		m.lose(disk, refill.OldCopy)
		m.resume(n, disk)
	},
	"two replicas":   func(m *months, _ *Node) { m.setReplicas("2") },
	"three replicas": func(m *months, _ *Node) { m.setReplicas("3") },
	"join": func(m *months, _ *Node) {
		m.next = m.ahead
		m.add()
	},
	"flush": func(m *months, n *Node) { m.files(n) },
	"weeks": func(m *months, _ *Node) {
		m.jump(20 * day)
		for _, n := range m.nodes {
			m.must(n.Refills.backdated.Sweep(m.t.Context(), func(schema.UUID) int64 { return n.events.SpreadBefore(m.table, n.Repairs.shared(m.table)) }))
		}
	},
	"no grace":    func(m *months, _ *Node) { m.setGrace(0) },
	"short grace": func(m *months, _ *Node) { m.setGrace(60) },
	"other tombstone_gc": func(m *months, n *Node) {
		adjust := m.adjust
		m.adjust = func(o *Options) {
			adjust(o)
			o.PurgeByTime = !n.opts.PurgeByTime
		}
		m.without(m.nodes, func() {})
	},
	"long grace": func(m *months, _ *Node) { m.setGrace(864000) },
}

// setReplicas changes the replication factor, and returns when the rows have moved.
func (m *months) setReplicas(factor string) {
	replication := map[string]string{"class": "SimpleStrategy", "replication_factor": factor}
	m.must(applyChange(m.t.Context(), m.nodes[0], &schema.PutKeyspace{Name: "k", DurableWrites: true, Replication: replication}))
	harness.Await(m.t, "the move has ended", func() bool { return all(m.nodes, func(n *Node) bool { return n.metadata().AtRest() }) })
}

// holds reports whether a node is a replica of the key 0, and has the value 7 for it.
func (m *months) holds(n *Node) bool {
	return ring.Has(n.placementOf(m.table).Replicas(n.opts.Partitioner.Token(keyOf(0))), n.self.ID) && m.values(n)[0] == 7
}

// loseRecords restarts a node without the newest Data.db of a local table. If withDisk is set, a lost disk takes the whole SSTable.
func (m *months) loseRecords(n *Node, t *schema.Table, withDisk bool) {
	file, disk := m.flushed(n, t, sstable.CompData), m.stop(n)
	names, _ := disk.List(path.Dir(file)) // the table may have no SSTable
	for _, name := range names {
		name = path.Join(path.Dir(file), name)
		if name == file || withDisk && file != "" && strings.HasPrefix(name, strings.TrimSuffix(file, sstable.CompData)) {
			m.must(disk.Remove(name))
		}
	}
	_, err := m.startWith(n, disk, func(o *Options) { o.Storage.DiskLost = withDisk })
	m.must(err)
}

// TestEvidenceSurvives gives one replica a row, and draws what happens to the nodes before a repair. The row must never count as deleted.
func TestEvidenceSurvives(t *testing.T) {
	t.Parallel()
	origins := origins()
	for seed := range harness.Seeds(t, harness.ByTier(2, 16, 200)) {
		harness.Bubble(t, func(t *testing.T) {
			r := harness.Rand(seed)
			pick := func(names []string) string { return names[r.IntN(len(names))] }
			story := []string{pick([]string{"default", "timeout", "no grace"}), pick(slices.Sorted(maps.Keys(origins)))}
			defer func() {
				if t.Failed() {
					t.Logf("seed %d: %q", seed, story)
				}
			}()
			m := newMonthsWith(t, seed, func(o *Options) {
				o.PurgeByTime, o.Peers.Hints.Disabled = story[0] == "timeout", true
				_ = o.FS.Remove("data/" + heartbeatName) // its time does not follow the jumps of the clock, and a new node has none
			})
			if story[0] == "no grace" {
				m.setGrace(0)
			}
			holder := func() *Node {
				n := sliceutil.Find(m.nodes, m.holds)
				if n == nil {
					t.Fatal("no node has the row")
				}
				return n
			}
			undergo := func(name string, n *Node) {
				if story = append(story, name); n != holder() {
					story = append(story, "(on another node)")
				}
				ordeals[name](m, n)
				m.awaitUp()
				m.answer(true, m.nodes...)
				<-time.After(10 * time.Second) // a restart may have caused an election
			}
			deliver := origins[story[1]](m, m.nodes[2])
			m.put(backdatedKeys, backdatedKeys+r.IntN(2), 1, m.nodes...) // an import into an empty table keeps no snapshot
			if r.IntN(4) > 0 {
				m.repair(admin.RepairOptions{Full: true}, "successfully")
			} else {
				story = append(story, "(never repaired)")
			}
			m.jump(day)
			deliver()
			m.awaitUp()
			for range 1 + r.IntN(6) {
				n := holder()
				if r.IntN(4) == 0 {
					n = m.nodes[r.IntN(3)]
				}
				undergo(pick(append(slices.Sorted(maps.Keys(ordeals)), "lost log", "lost log", "move")), n)
			}
			m.jump(11 * day)
			for _, n := range slices.Clone(m.nodes) {
				if m.holds(n) {
					undergo("lost tombstones", n)
				}
			}
			holder()
		})
	}
}

// TestBackdatedOutlivesLog checks that a node still knows each of its backdated rows after the loss of its commit log.
func TestBackdatedOutlivesLog(t *testing.T) {
	t.Parallel()
	eachBackdater(t, func(m *months, n *Node, deliver func()) {
		m.lastTombstone(backdatedKeys)
		deliver()
		ordeals["lost log"](m, n)
		n = m.loseTombstones(m.current(n))[0]
		m.answer(false, n)
		m.expectKept(n, 0, backdatedKeys)
	})
}

// TestCrashInRestore cuts the power as soon as a restore of the commit log has flushed its rows.
func TestCrashInRestore(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		var disk, crashed *vfs.Mem
		m := newMonthsWith(t, 1, func(o *Options) {
			o.FS = &vfs.Faulty{FS: o.FS, Hook: func(op vfs.Op, name string) error {
				if op == vfs.OpCreate && strings.Contains(name, "restored.journal") {
					crashed = disk.CrashClone(harness.Rand(1))
				}
				return nil
			}}
		})
		m.setGrace(0)
		n := m.nodes[2]
		disk = m.machines[n.self.Internode].fs
		backdaters["commit log"](m, n)()
		m.kill(n)
		n = m.loseLog(m.resume(n, crashed))
		m.answer(true, n)
		m.expectKept(n, 0, backdatedKeys)
	})
}

// TestMovedRecordOutlivesLog streams a missed write to a new replica, which then loses its commit log without any flush.
func TestMovedRecordOutlivesLog(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		m := newByAge(t, 1, false)
		n := m.nodes[2]
		origins()["new write"](m, n)()
		m.files(n)
		n = m.handOver(n)
		disk := m.stopWithoutLog(n)
		m.without(m.nodes, func() { // the other nodes could give the record back
			if n = m.resume(n, disk); len(n.events.Records().Missed(m.table.ID)) == 0 {
				t.Error("the record is lost")
			}
		})
		m.answer(true, n)
		m.expectKept(n, 0, 1)
	})
}
