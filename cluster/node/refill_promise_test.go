package node

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"math"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/antientropy/refill/refillpart"
	"github.com/helenusdb/helenus/cluster/antientropy/repair/repairpart"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cluster/topology/mover"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// These are the keys of a lossStory, named by what happens to them before the loss.
const (
	// These four are deleted on all replicas. Only the damaged replica has not purged them.
	deletedPartition = iota
	deletedRow
	deletedCell
	expiredCell
	// unpurged is deleted too, but the other replicas still have its tombstone, although they could purge it.
	unpurged
	// onAll and onTwo are old rows that all replicas have, or the damaged one and one more.
	onAll
	onTwo
	// loneOld and loneNew are only on the damaged replica. They are older and newer than all deletions.
	loneOld
	loneNew
)

// stampUnits turn a time in microseconds into the timestamp that a client might choose.
var stampUnits = map[string]func(int64) int64{
	"microseconds": func(t int64) int64 { return t },
	"milliseconds": func(t int64) int64 { return t / 1000 },
	"nanoseconds":  func(t int64) int64 { return t * 1000 },
	"negative":     func(t int64) int64 { return t - 1<<60 },
}

// interludes happen between the purge and the loss. None of them may change what the refill promises.
var interludes = map[string]func(*lossStory){
	"nothing":    func(*lossStory) {},
	"power cut":  func(s *lossStory) { s.restart(s.kill, nil, s.witnesses()...) },
	"long grace": func(s *lossStory) { s.setGrace(100 * 86400) },
	"earlier refill": func(s *lossStory) {
		s.restart(s.stop, func(disk *vfs.Mem) { s.lose(disk, refill.LostLog) }, s.witnesses()[0])
	},
	"repaired restore": func(s *lossStory) {
		s.restoreEmpty(s.witnesses()[0])
		s.repair(operations.RepairOptions{Full: true}, "successfully")
	},
	"new witnesses": func(s *lossStory) {
		for _, n := range s.witnesses() {
			s.next = s.ahead
			s.add()
			s.awaitUp()
			s.must(errorOf(n.Members.Decommission(s.t.Context(), false)))
			s.kill(n)
		}
		harness.Await(s.t, "the cleanup ends", func() bool { return len(s.victim().view.Metadata().Unclean) == 0 })
	},
	"upgrade": func(s *lossStory) {
		s.forgetMarks()
		s.restart(s.stop, func(disk *vfs.Mem) {
			b, err := json.Marshal(clock.Past{Own: s.now().UnixMicro(), Count: s.now().UnixMicro()})
			s.must(err, vfs.ReplaceFile(disk, "data/"+smallfile.Clock.Name, vfs.Seal(b)))
		}, s.nodes...)
	},
	"witnesses without marks": (*lossStory).unmarkWitnesses,
	// The victim's folder records that it has run beside a version without marks.
	"rolling upgrade": func(s *lossStory) {
		s.forgetMarks()
		s.must(s.victim().events.Note("older peer", 1, schema.UUID{}))
		s.restart(s.stop, nil, s.victim())
	},
	"backup of all": func(s *lossStory) {
		b := s.backUpFiles()
		s.must(s.victim().Truncator.Truncate(s.t.Context(), s.table))
		s.forgetMarks()
		s.load(b, s.nodes...)
	},
}

// lossStory is a history at whose end one replica, the victim, loses tombstones that the other replicas have purged.
type lossStory struct {
	*months
	unit, grace, interlude, loss, doubt string
	imports                             bool
	victimID                            schema.UUID
	// oldCopy is the victim's disk from before the deletions.
	oldCopy *vfs.Mem
}

// TestRefillKeepsPromise checks the promise of docs/recovery.md. With one damaged replica, no deleted row returns, no write of two replicas
// is lost, and the rest can be imported. In doubt, nothing is removed.
func TestRefillKeepsPromise(t *testing.T) {
	t.Parallel()
	for seed := range harness.Seeds(t, harness.ByTier(2, 20, 100)) {
		r := harness.Rand(seed)
		oneOf := func(list ...string) string { return list[r.IntN(len(list))] }
		s := lossStory{
			unit: oneOf(slices.Sorted(maps.Keys(stampUnits))...), grace: oneOf("repair", "timeout", "none"), imports: r.IntN(2) == 0,
			interlude: slices.Sorted(maps.Keys(interludes))[seed%uint64(len(interludes))], loss: oneOf("missing file", "bad block", "old copy"),
			doubt: oneOf("", "", "", "", "", "second loss", "restored witness", "dead witness", "import"),
		}
		harness.Bubble(t, func(t *testing.T) {
			defer func() {
				if t.Failed() {
					t.Logf("%+v", s)
				}
			}()
			s.months = newMonthsWith(t, seed, func(o *Options) {
				if o.Peers.Hints.Disabled = true; s.grace == "timeout" {
					o.Tuning = o.Tuning.With(tuning.TombstoneGC, tuning.TombstoneGC.Index("timeout"))
				}
			})
			s.victimID = s.nodes[2].self.ID
			old := s.deleteAndPurge()
			interludes[s.interlude](&s)
			s.writeLate(old)
			s.damage()
			s.judge()
		})
	}
}

func (s *lossStory) victim() *Node {
	return sliceutil.Find(s.nodes, func(n *Node) bool { return n.self.ID == s.victimID })
}

func (s *lossStory) witnesses() []*Node {
	return sliceutil.Filter(s.nodes, func(n *Node) bool { return n.self.ID != s.victimID })
}

func (s *lossStory) nextStamp() int64 {
	time.Sleep(2 * time.Millisecond)
	return stampUnits[s.unit](s.timestamp())
}

func (s *lossStory) apply(ms []request.Mutation, nodes ...*Node) {
	for _, n := range nodes {
		s.must(unsynced.Wait(n.replica.Apply(ms)))
	}
}

// erase deletes a key on all nodes, in the way that the key's name says.
func (s *lossStory) erase(k int) {
	var b request.Builder
	b.Reset(s.table, keyOf(k), token.Murmur3{}.Token(keyOf(k)))
	switch d := (row.Deletion{Timestamp: s.nextStamp(), Local: s.now().Unix()}); k {
	case deletedRow:
		b.Row(nil)
		b.DeleteRow(d)
	case deletedCell:
		b.Row(nil)
		b.Cell(row.Cell{Column: 2, Timestamp: d.Timestamp, Local: d.Local})
	case expiredCell:
		b.Row(nil)
		b.Cell(row.Cell{Column: 2, Value: []byte{7: 1}, Timestamp: d.Timestamp, TTL: 60, Local: d.Local + 60})
	default:
		b.DeletePartition(d)
	}
	s.apply([]request.Mutation{b.Mutation()}, s.nodes...)
}

// deleteAndPurge returns a timestamp from before all deletions.
func (s *lossStory) deleteAndPurge() (old int64) {
	if old = s.nextStamp(); s.grace == "none" {
		s.setGrace(0)
	}
	s.apply(s.cell(loneOld, 7, old), s.victim())
	s.copyFiles(s.victim(), "lone")
	s.must(s.victim().Truncator.Truncate(s.t.Context(), s.table))
	s.apply(s.cell(onAll, 7, old), s.nodes...)
	outlive := func() {
		s.jump(11 * day)
		s.repair(operations.RepairOptions{Full: true}, "successfully")
	}
	for _, k := range s.random.Perm(unpurged)[:1+s.random.IntN(unpurged)] {
		s.apply(s.cell(k, 1, s.nextStamp()), s.nodes...)
		s.files(s.victim())
		s.must(s.victim().engine.Sync())
		s.oldCopy = s.machines[s.victim().self.Internode].fs.KillClone()
		s.erase(k)
		s.files(s.victim())
	}
	outlive()
	s.compact(s.witnesses()...)
	if s.random.IntN(2) == 0 {
		s.apply(s.cell(unpurged, 1, s.nextStamp()), s.nodes...)
		s.files(s.victim())
		s.erase(unpurged)
		s.files(s.victim())
		outlive()
	}
	return old
}

// writeLate writes the rows that no repair has spread.
func (s *lossStory) writeLate(old int64) {
	n := s.victim()
	if s.files(n); s.imports {
		s.load(monthBackup{dir: "lone"}, n)
	} else {
		s.apply(s.cell(loneOld, 7, old), n)
	}
	s.apply(s.cell(onTwo, 7, old), n, s.witnesses()[0])
	s.apply(s.cell(loneNew, 7, s.nextStamp()), n)
}

// restart ends some nodes together, lets a callback change their disks, and waits until all nodes are whole.
func (s *lossStory) restart(end func(*Node) *vfs.Mem, change func(*vfs.Mem), nodes ...*Node) {
	nodes = slices.Clone(nodes)
	for i, disk := range sliceutil.Map(nodes, end) {
		if change != nil {
			change(disk)
		}
		s.revive(nodes[i], disk)
	}
	s.awaitAll()
}

func (s *lossStory) revive(n *Node, disk *vfs.Mem) *Node {
	_ = disk.Remove("data/" + repairpart.HeartbeatName) // the times of files do not follow the clock's jumps, so the node would seem to have been down
	return s.resume(n, disk)
}

func (s *lossStory) awaitAll() {
	s.awaitUp()
	for _, n := range s.nodes {
		s.awaitWhole(n)
	}
}

// forgetMarks leaves the nodes as if an older version, or another cluster, had purged the tombstones.
func (s *lossStory) forgetMarks() {
	for _, n := range s.nodes {
		n.events.Forget(s.table.ID)
	}
}

// unmarkWitnesses makes the other replicas answer as nodes without files do, until their next start.
func (s *lossStory) unmarkWitnesses() {
	s.forgetMarks()
	for _, n := range s.witnesses() {
		n.net.Handle(messaging.KeepsMarks, func(_ *messaging.Request, reply func([]byte, error)) { reply([]byte("false"), nil) })
	}
}

func (s *lossStory) backUpFiles() monthBackup {
	for _, n := range s.nodes {
		s.copyFiles(n, "backup")
	}
	return monthBackup{dir: "backup"}
}

// restoreEmpty puts a node's table back to a time when it had no files.
func (s *lossStory) restoreEmpty(n *Node) {
	dir := path.Dir(s.files(n)[0])
	s.restart(s.stop, func(disk *vfs.Mem) {
		s.must(vfs.RemoveAll(disk, dir), disk.MkdirAll(dir), vfs.WriteFile(disk, path.Join(dir, folder.RestoredMark), nil))
	}, n)
}

// harm stops a node, and returns its disk with damage to each SSTable that the callback selects.
func (s *lossStory) harm(n *Node, selected func(*table.File) bool) *vfs.Mem {
	var names []string
	s.must(n.engine.Flush(s.t.Context(), s.table.ID), n.store.EachLive(s.table, func(f *table.File) {
		if selected(f) {
			names = append(names, path.Join(f.Dir(), f.Descriptor().File(sstable.CompData)))
		}
	}))
	disk := s.stop(n)
	for _, name := range names {
		if s.loss == "bad block" {
			s.spoil(disk, name)
		} else {
			s.must(disk.Remove(name))
		}
	}
	return disk
}

// damage takes the victim's tombstones, and waits for the end of the refill. The witness that has the key onTwo may be down meanwhile.
func (s *lossStory) damage() {
	if s.loss == "old copy" && (s.doubt != "" || slices.Contains([]string{"new witnesses", "backup of all", "rolling upgrade"}, s.interlude)) {
		s.loss = "missing file" // the copy has no rows that a doubt could save, and knows nothing of new or older nodes
	}
	n, second := s.victim(), s.witnesses()[0]
	var secondDisk *vfs.Mem
	switch s.doubt {
	case "restored witness":
		s.restoreEmpty(second)
	case "second loss":
		secondDisk = s.harm(second, func(*table.File) bool { return true })
	case "dead witness", "import":
		secondDisk = s.stop(second)
	}
	disk := s.harm(n, func(f *table.File) bool { return f.Reader().Statistics().Stats.MaxLocal != row.NoLocal })
	if s.loss == "old copy" {
		disk = s.oldCopy
		s.lose(disk, refill.OldCopy)
	}
	n = s.revive(n, disk)
	harness.Await(s.t, "the files are replaced", func() bool {
		return n.Tables.VerifyTables(s.t.Context(), operations.Verify{}, []*schema.Table{s.table}) == nil && len(n.engine.Damaged()) == 0
	})
	switch s.doubt {
	case "dead witness":
		s.awaitDown(second)
		s.must(errorOf(n.Members.RemoveNode(s.t.Context(), second.self.ID.String(), false)))
	case "import":
		s.load(monthBackup{dir: "lone"}, n)
		s.revive(second, secondDisk)
	case "second loss":
		s.revive(second, secondDisk)
	}
	s.awaitAll()
}

// has reports whether the victim has a value for a key. A row marker without a value counts only where the whole row was deleted.
func (s *lossStory) has(k int) bool {
	it, err := s.victim().engine.Read(s.t.Context(), &request.Read{Table: s.table, Keys: [][]byte{keyOf(k)}})
	s.must(err)
	it = row.LiveFilter(it, s.table, s.now().Unix())
	defer it.Close()
	if !it.NextPartition() {
		s.must(it.Err())
		return false
	}
	r := it.NextRow()
	return r != nil && (len(r.Cells) > 0 || k <= deletedRow)
}

func (s *lossStory) want(has bool, keys ...int) {
	s.t.Helper()
	for _, k := range keys {
		if s.has(k) != has {
			s.t.Errorf("the damaged replica has the key %d: %t", k, !has)
		}
	}
}

func (s *lossStory) judge() {
	n := s.victim()
	snapshots := n.Refills.Facts().Snapshots
	if s.want(true, onAll, onTwo); s.doubt != "" {
		if s.want(true, loneOld, loneNew); len(snapshots) > 0 {
			s.t.Errorf("the node has removed rows into %v", snapshots)
		}
		return
	}
	if s.want(false, deletedPartition, deletedRow, deletedCell, expiredCell, unpurged); s.loss == "old copy" {
		return
	}
	if s.interlude != "witnesses without marks" && !strings.HasSuffix(s.interlude, "upgrade") { // without exact marks, a new row may be set aside too
		s.want(true, loneNew)
	}
	for _, x := range snapshots {
		s.must(errorOf(n.Tables.Import(s.t.Context(), operations.Import{Directories: []string{x.Dir}}, s.table)))
	}
	s.want(true, loneOld, loneNew)
}

// TestLossBesideEmptyReplica damages the only node with rows, whose second replica has got the range without a copy.
func TestLossBesideEmptyReplica(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := newSkewed(t, nil, 2, 0, 0, 0)
		n, other, dead := s.nodes[0], s.nodes[1], s.nodes[2]
		for k := range fewKeys {
			s.must(write(t.Context(), n, s.table, keyOf(k), []byte{7: 1}, cql.All))
		}
		s.must(refillpart.NotePurge(n.life, n.events, s.table, math.MaxInt64))
		time.Sleep(5 * time.Second)
		s.kill(dead)
		s.awaitDown(dead)
		s.must(errorOf(n.Members.Assassinate(t.Context(), dead.self.Internode.String())))
		s.must(n.view.AwaitMetadata(t.Context(), (*metadata.State).AtRest), n.gaps.LoseAll(refill.LostDisk, time.Time{}))
		time.Sleep(time.Minute)
		s.expect(0, fewKeys, 1, n, other)
	})
}

// TestTimestampsCostNothing checks that no unit of timestamps makes a node send or log more, and that a flush writes no other table.
func TestTimestampsCostNothing(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		m := newMonths(t, 1)
		m.repair(operations.RepairOptions{Full: true}, "successfully")
		time.Sleep(time.Minute)
		n := m.nodes[1]
		sstables := func() (count int) {
			for _, x := range n.engine.Tables() {
				m.must(n.store.EachLive(x, func(*table.File) { count++ }))
			}
			return count
		}
		sent := func() (all messaging.Tally) {
			for _, x := range m.nodes {
				for _, p := range x.peers.Peers() {
					for _, lane := range []messaging.Lane{messaging.Small, messaging.Large} {
						all.Count, all.Bytes = all.Count+p.Outbound[lane].Sent.Count, all.Bytes+p.Outbound[lane].Sent.Bytes
					}
				}
			}
			return all
		}
		var first messaging.Tally
		for name, unit := range stampUnits {
			writes, files, before := n.engine.Writes(), sstables(), sent()
			for k := range 100 {
				m.must(m.nodes[0].Proxy.Write(t.Context(), m.cell(k, 7, unit(m.timestamp())), cql.WriteSimple, cql.One))
			}
			time.Sleep(10 * time.Second)
			cost := messaging.Tally{Count: sent().Count - before.Count, Bytes: sent().Bytes - before.Bytes}
			if first = cmp.Or(first, cost); cost != first || cost.Count != 200 {
				t.Errorf("%s: 100 writes send %+v, and with the first unit %+v", name, cost, first)
			}
			writes = n.engine.Writes() - writes
			if m.files(n); writes != 100 || sstables() != files+1 {
				t.Errorf("%s: 100 writes make %d records and %d SSTables", name, writes, sstables()-files)
			}
		}
	})
}

// purgingLearner calls a function each time that a move has asked a source for its records.
type purgingLearner struct {
	mover.Learner
	purge func() error
}

func (l purgingLearner) Learn(ctx context.Context, from *ring.Node, keyspace string, ranges token.Ranges) error {
	return errors.Join(l.Learner.Learn(ctx, from, keyspace, ranges), l.purge())
}

// TestPurgeDuringMove lets a node purge while it hands its rows over. Its mark must not leave the cluster with it.
func TestPurgeDuringMove(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := newSkewed(t, nil, 1, 0, 0)
		n, leaver := s.nodes[0], s.nodes[1]
		var mark atomic.Int64
		learner := n.Members.Data.Learner
		n.Members.Data.Learner = func() mover.Learner {
			return purgingLearner{learner(), func() error { return refillpart.NotePurge(leaver.life, leaver.events, s.table, mark.Add(1)) }}
		}
		s.must(errorOf(leaver.Members.Decommission(t.Context(), true)))
		if got := n.events.Records().PurgeMark(s.table.ID); got != mark.Load() {
			t.Errorf("the mark is %d, want %d", got, mark.Load())
		}
	})
}
