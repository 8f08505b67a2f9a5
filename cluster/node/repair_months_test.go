package node

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/repair/repairpart"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/transfer"
	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	day       = 24 * time.Hour
	monthKeys = 12
)

// months takes three replicas through a random history with jumps of the clock. Each value equals its own timestamp.
type months struct {
	*skewed
	random *rand.Rand
	ahead  time.Duration
	stamp  int64
	steps  []string
	model  fates
	// lastDeleted holds the timestamp of each key's newest deletion, whatever was restored since.
	lastDeleted [monthKeys]int64
	backups     []monthBackup
	// imported holds the values that may be in the backups which nodes have imported since the last repair.
	imported []int64
}

// fates is the model of a table.
type fates struct {
	// keyOf holds the key of each value that was written.
	keyOf map[int64]int
	// deleted holds the values that must not be seen after a repair. The entry is true once a repair has spread the deletion.
	deleted map[int64]bool
}

func (f fates) clone() fates { return fates{maps.Clone(f.keyOf), maps.Clone(f.deleted)} }

// monthBackup is a copy of each node's SSTables, in a folder on that node's disk.
type monthBackup struct {
	dir   string
	model fates
	// shown holds the values that some replica returned.
	shown []int64
}

// TestRepairedIsTrue checks that each successful repair leaves the replicas equal, keeps all writes, and brings back no deleted row. The
// exceptions are rows that an operator has restored, and deletions that gc_grace_seconds = 0 has purged before their repair.
func TestRepairedIsTrue(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	for seed := range harness.Seeds(t, harness.ByTier(1, 4, 100)) {
		harness.Bubble(t, func(t *testing.T) {
			m := newMonths(t, seed)
			defer func() {
				if t.Failed() {
					t.Log(strings.Join(m.steps, "\n"))
				}
			}()
			steps := []func(){
				m.insert, m.insert, m.backdate, m.backdate, m.remove, m.remove, m.flush, m.purge, m.pass, m.pass, m.round, m.round, m.round,
				m.backUp, m.restore, m.importOne, m.changeGrace, m.loseFile, m.switchOff, m.deliverLate,
			}
			m.insert()
			for range 30 {
				steps[m.random.IntN(len(steps))]()
			}
			m.round()
			m.expectPurge()
		})
	}
}

func newMonths(t *testing.T, seed uint64) *months { return newMonthsWith(t, seed, func(*Options) {}) }

func newMonthsWith(t *testing.T, seed uint64, adjust func(*Options)) *months {
	m := &months{random: harness.Rand(seed), model: fates{map[int64]int{}, map[int64]bool{}}}
	m.skewed = newSkewed(t, func(o *Options) {
		o.NumTokens, o.Storage.Compaction.Paused, o.Tuning = 1, true, o.Tuning.With(tuning.FullRepairInterval, int64(100*year))
		o.Storage.Handles, o.Storage.SegmentSize = vfs.NewHandles(1), 64<<10
		adjust(o)
	}, 3, 0, 0, 0)
	return m
}

func (m *months) note(format string, args ...any) {
	m.steps = append(m.steps, fmt.Sprintf(format, args...))
}

func (m *months) now() time.Time { return time.Now().Add(m.ahead) }

func (m *months) timestamp() int64 {
	m.stamp = max(m.stamp+1, m.now().UnixMicro())
	return m.stamp
}

// some returns a number of random nodes.
func (m *months) some(count int) []*Node {
	chosen := sliceutil.Map(m.random.Perm(3)[:count], func(i int) *Node { return m.nodes[i] })
	m.note("  on %v", sliceutil.Map(chosen, func(n *Node) uint16 { return n.self.Internode.Port() }))
	return chosen
}

// maybe runs each step with a chance of one half.
func (m *months) maybe(steps ...func()) {
	for _, step := range steps {
		if m.random.IntN(2) == 0 {
			step()
		}
	}
}

func (m *months) insertAt(k int, at int64) { m.insertOn(k, at, m.some(2+m.random.IntN(2))...) }

func (m *months) insertOn(k int, at int64, nodes ...*Node) {
	ms := m.value(k, at)
	for _, n := range nodes {
		m.must(unsynced.Wait(n.replica.Apply(ms)))
	}
}

// value returns a write, which the model then expects to find.
func (m *months) value(k int, at int64) []request.Mutation {
	m.note("write %d at %d", k, at)
	var b request.Builder
	b.Reset(m.table, keyOf(k), token.Murmur3{}.Token(keyOf(k)))
	b.Row(nil)
	b.Cell(row.Cell{Column: 2, Value: binary.BigEndian.AppendUint64(nil, uint64(at)), Timestamp: at, Local: row.NoLocal})
	m.model.keyOf[at] = k
	return []request.Mutation{b.Mutation()}
}

func (m *months) insert() {
	for range 6 {
		m.insertAt(m.random.IntN(monthKeys), m.timestamp())
	}
}

func (m *months) backdate() {
	for range 3 {
		m.insertAt(m.random.IntN(monthKeys), m.timestamp()-m.random.Int64N((m.ahead+year).Microseconds()))
	}
}

// deletion makes a deletion now, and returns a function that delivers it to a quorum.
func (m *months) deletion() (deliver func()) {
	k, d := m.random.IntN(monthKeys), row.Deletion{Timestamp: m.timestamp(), Local: m.now().Unix()}
	return func() {
		m.note("delete %d at %d", k, d.Timestamp)
		var b request.Builder
		b.Reset(m.table, keyOf(k), token.Murmur3{}.Token(keyOf(k)))
		b.DeletePartition(d)
		ms := []request.Mutation{b.Mutation()}
		for _, n := range m.some(2) {
			_, err := n.engine.ApplyDecided(ms)
			m.must(err)
		}
		m.lastDeleted[k] = d.Timestamp
		for value, key := range m.model.keyOf {
			if key == k && !m.model.deleted[value] {
				m.model.deleted[value] = false
			}
		}
		m.excuse()
	}
}

func (m *months) remove() {
	for range 3 {
		m.deletion()()
	}
}

// deliverLate delivers a deletion after a repair, as the hint of a write at ANY does.
func (m *months) deliverLate() {
	deliver := m.deletion()
	m.jump(3 * time.Hour)
	m.round()
	deliver()
	m.maybe(m.pass, m.switchOff, m.purge)
}

// excuse allows rows to return if the table purges tombstones before their repair.
func (m *months) excuse() {
	if m.table.Options.GCGraceSeconds == 0 {
		maps.DeleteFunc(m.model.deleted, func(_ int64, spread bool) bool { return !spread })
	}
}

func (m *months) changeGrace() {
	seconds := []int32{0, 86400, 864000}[m.random.IntN(3)]
	m.setGrace(seconds)
	if seconds == 0 {
		m.maybe(m.remove, m.pass, m.purge, func() { m.setGrace(864000) })
	}
}

func (m *months) setGrace(seconds int32) {
	m.note("grace %d", seconds)
	grace(m.t, m.nodes[0], m.table, seconds)
	m.table = m.nodes[0].Schema().ByID.At(m.table.ID)
	m.excuse()
}

func (m *months) flush() {
	m.note("flush")
	for _, n := range m.some(1 + m.random.IntN(3)) {
		m.must(n.engine.Flush(m.t.Context(), m.table.ID))
	}
}

func (m *months) purge() {
	m.note("compact")
	m.compact(m.some(2 + m.random.IntN(2))...)
}

func (m *months) pass() { m.jump(time.Duration(1+m.random.IntN(30)) * day) }

func (m *months) jump(by time.Duration) {
	m.note("jump by %v", by)
	m.ahead += by
	m.set(m.ahead, m.nodes...)
	for _, n := range m.nodes {
		n.Clocks.AcceptClock()
	}
	m.awaitClocks()
}

func (m *months) awaitClocks() {
	harness.Await(m.t, "the nodes agree on the time", func() bool {
		for _, n := range m.nodes {
			for _, peer := range n.view.Others() {
				n.Clocks.AskClock(peer)
			}
		}
		return all(m.nodes, func(n *Node) bool {
			lowest, _ := n.clock.Lowest()
			return m.now().Sub(lowest) < time.Second
		})
	})
}

func (m *months) switchOff() { m.switchOffWith(0) }

// switchOffWith is switchOff, after which the first node runs alone for some time.
func (m *months) switchOffWith(alone time.Duration) {
	m.note("switch off")
	nodes := slices.Clone(m.nodes)
	disks := sliceutil.Map(nodes, func(n *Node) *vfs.Mem {
		if m.random.IntN(4) == 0 {
			return m.stop(n)
		}
		m.must(n.engine.Flush(m.t.Context(), m.table.ID))
		return m.shutDown(n)
	})
	m.ahead += time.Duration(30+m.random.IntN(100)) * day
	m.set(m.ahead, nodes...)
	for i, n := range nodes {
		if m.resume(n, disks[i]); i == 0 && alone > 0 {
			<-time.After(alone)
		}
	}
	m.awaitUp()
	m.awaitClocks()
}

// files returns the paths of a node's SSTables, each without the name of a component.
func (m *months) files(n *Node) (prefixes []string) {
	m.must(n.engine.Flush(m.t.Context(), m.table.ID), n.store.EachLive(m.table, func(f *table.File) {
		prefixes = append(prefixes, path.Join(f.Dir(), f.Descriptor().File("")))
	}))
	return prefixes
}

// copyFiles links a node's SSTables into a new folder on its disk.
func (m *months) copyFiles(n *Node, dir string) {
	disk := m.machines[n.self.Internode].fs
	m.must(disk.MkdirAll(dir))
	for _, prefix := range m.files(n) {
		names, err := disk.List(path.Dir(prefix))
		for _, name := range names {
			if strings.HasPrefix(name, path.Base(prefix)) {
				err = errors.Join(err, disk.Link(path.Join(path.Dir(prefix), name), path.Join(dir, name)))
			}
		}
		m.must(err)
	}
	m.must(disk.SyncDir(dir))
}

func (m *months) backUp() {
	m.maybe(m.remove)
	b := monthBackup{dir: fmt.Sprint("backup", len(m.backups)), model: m.model.clone()}
	m.note("make %s", b.dir)
	for _, n := range m.nodes {
		m.copyFiles(n, b.dir)
		b.shown = append(b.shown, m.values(n)...)
	}
	m.backups = append(m.backups, b)
}

func (m *months) backup() monthBackup {
	if len(m.backups) == 0 {
		m.backUp()
	}
	return m.backups[m.random.IntN(len(m.backups))]
}

func (m *months) load(b monthBackup, nodes ...*Node) {
	m.note("import %s", b.dir)
	m.imported = slices.AppendSeq(m.imported, maps.Keys(b.model.keyOf))
	for _, n := range nodes {
		o := transfer.ImportOptions{Copy: true, KeepRepaired: m.random.IntN(2) == 0}
		if _, err := n.engine.Transfers().ImportFolder(m.t.Context(), m.table.ID, b.dir, o); err != nil {
			m.t.Error(err)
		}
	}
}

// importOne imports a backup on one node, which may bring back all rows in that backup.
func (m *months) importOne() {
	b := m.backup()
	m.load(b, m.some(1)...)
	for _, value := range b.shown {
		delete(m.model.deleted, value)
	}
	m.maybe(m.loseFile, m.loseFile)
}

// restore truncates the table, and imports each node's backup after a repair or at the end of one.
func (m *months) restore() {
	b := m.backup()
	m.note("truncate")
	m.must(m.nodes[0].Truncator.Truncate(m.t.Context(), m.table))
	m.pass()
	load, n := sync.OnceFunc(func() { m.load(b, m.nodes...) }), m.nodes[0]
	m.maybe(func() {
		n.net.Handle(messaging.RepairNote, func(q *messaging.Request, reply func([]byte, error)) {
			go func() {
				if note := new(repairpart.Note); json.Unmarshal(q.Body, note) == nil && note.State == repairpart.Syncing {
					load()
				}
				n.Repairs.ServeRepairNote(q, reply)
			}()
		})
	})
	m.repair(operations.RepairOptions{Full: true}, "successfully")
	load()
	m.model = b.model.clone()
	m.excuse()
	m.maybe(m.loseFile, m.loseFile, m.loseFile, m.switchOff, m.purge, m.round)
}

// loseFile deletes a data file of a running node. No repair may succeed until the node has replaced that SSTable.
func (m *months) loseFile() {
	n := m.some(1)[0]
	files := m.files(n)
	if len(files) == 0 {
		return
	}
	lost := files[m.random.IntN(len(files))]
	m.note("lose %s", lost)
	// An operator has restored these values, and the file may have the last copy of their tombstones.
	maps.DeleteFunc(m.model.deleted, func(value int64, spread bool) bool { return spread && slices.Contains(m.imported, value) })
	n.engine.Cache().Clear()
	m.must(m.machines[n.self.Internode].fs.Remove(lost + sstable.CompData))
	if m.random.IntN(2) == 0 {
		_ = n.engine.CheckFiles(m.table.ID) // it finds the loss
	} else if m.scheduled(m.nodes[0]) == nil && slices.Contains(m.files(n), lost) {
		m.t.Fatalf("a repair has succeeded without %s", lost)
	}
	m.awaitWhole(n)
}

// scheduled runs the scheduled repairs of a node.
func (m *months) scheduled(n *Node) (err error) {
	harness.Await(m.t, "the ring is at rest", func() bool { return len(n.Repairs.OwnedRepairRanges()) > 0 })
	for p := range n.Repairs.OwnedRepairRanges() {
		if p.Keyspace == "k" {
			err = errors.Join(err, n.Repairs.RepairPart(m.t.Context(), p, true))
		}
	}
	return err
}

func (m *months) values(n *Node) (values []int64) {
	for k := range monthKeys {
		it, err := n.engine.Read(m.t.Context(), &request.Read{Table: m.table, Keys: [][]byte{keyOf(k)}})
		m.must(err)
		values = append(values, firstValue(m.t, row.LiveFilter(it, m.table, 0)))
	}
	return values
}

// round repairs all ranges, and compares the replicas with each other and with the model.
func (m *months) round() {
	if kind := m.random.IntN(8); kind < 2 {
		full := kind == 0
		m.note("repair, full: %t", full)
		m.repair(operations.RepairOptions{Full: full}, "successfully")
	} else {
		m.note("scheduled repair")
		for _, n := range m.nodes {
			m.must(m.scheduled(n))
			if kind == 2 {
				m.purge()
			}
		}
	}
	m.imported = nil
	got := m.values(m.nodes[0])
	for _, n := range m.nodes[1:] {
		if other := m.values(n); !slices.Equal(got, other) {
			m.t.Fatalf("the replicas differ after a repair:\n%v\n%v", got, other)
		}
	}
	for value, k := range m.model.keyOf {
		if _, deleted := m.model.deleted[value]; deleted {
			if m.model.deleted[value] = true; got[k] == value {
				m.t.Fatalf("the deleted value %d of key %d is back", value, k)
			}
		} else if value > m.lastDeleted[k] && got[k] < value {
			m.t.Fatalf("the value %d of key %d is lost", value, k)
		}
	}
}

// expectPurge checks that no tombstone is kept forever.
func (m *months) expectPurge() {
	for range 2 {
		m.jump(11 * day)
		m.round()
	}
	for _, n := range m.nodes {
		if from := n.retention.PurgeLimit(m.table).Earliest(); from < m.now().Add(-day).Unix() {
			m.t.Errorf("after two repairs a node still keeps the tombstones since %v", time.Unix(from, 0))
		}
	}
}

// TestTimeOffCounts checks that a ring which was switched off knows that its repairs are overdue.
func TestTimeOffCounts(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		m := newMonths(t, 1)
		m.repair(operations.RepairOptions{Full: true}, "successfully")
		unscheduled := m.adjust
		m.adjust = func(o *Options) {
			unscheduled(o)
			o.Peers.NoSchedule = false
			m.must(vfs.WriteFile(o.FS, path.Join(o.Dir, repairpart.PausedMark), nil))
		}
		m.switchOffWith(2 * time.Minute) // that node schedules its ranges before its peers tell it how long it was off
		var parts []operations.ScheduledRepair
		harness.Await(t, "all ranges are scheduled", func() bool {
			parts = sliceutil.Filter(scheduled(t, m.nodes), func(p operations.ScheduledRepair) bool { return p.Keyspace == "k" })
			return len(parts) == 3
		})
		for _, p := range parts {
			if age := time.Since(time.UnixMilli(p.Last)); (age - m.ahead).Abs() > time.Hour {
				t.Errorf("after %v of being off, the last repair is %v old", m.ahead, age)
			}
		}
	})
}

// TestOldCopyOfIdleNode copies the folder of a node that saves no beats. A single write must be enough to tell the copy from the original.
func TestOldCopyOfIdleNode(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		m := newMonths(t, 1)
		n := m.nodes[2]
		<-time.After(time.Minute)
		old := m.machines[n.self.Internode].fs.KillClone()
		m.put(0, 1, 7, m.nodes...)
		<-time.After(2100 * time.Millisecond)
		m.kill(n)
		n = m.resume(n, old)
		m.awaitUp()
		m.awaitWhole(n)
		m.expect(0, 1, 7, n)
	})
}
