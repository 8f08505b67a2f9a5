package tableevents

import (
	"encoding/json"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/repair/autorepair"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/immutable"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	day   = 24 * time.Hour
	grace = 10 * day
	slack = time.Hour // upkeep.Slack of that grace
)

var (
	table = &schema.Table{ID: schema.UUID{1}, Options: schema.DefaultOptions()}
	today = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	// lower has the token inside, and not the token outside.
	lower           = token.Ranges{{Start: token.FromInt64(0), End: token.FromInt64(100)}}
	inside, outside = token.FromInt64(50), token.FromInt64(150)
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// start loads the log of a node whose clock stands at now. The clock remembers nothing of earlier runs.
func start(t *testing.T, disk *vfs.Mem, now time.Time) *Log {
	t.Helper()
	keyspaces := system.Keyspaces()
	local := keyspaces[slices.IndexFunc(keyspaces, func(k *schema.Keyspace) bool { return k.Name == "system" })].Tables.At("local")
	e, err := storage.Open("data", storage.Options{FS: disk, Sync: storage.SyncBatch, SegmentSize: 1 << 20, Essential: local.ID})
	must(t, err)
	t.Cleanup(func() { must(t, e.Close()) })
	_, err = e.Replay(schema.SnapshotOf(local))
	must(t, err)
	g := &Log{Engine: e, Table: local, Partitioner: token.Murmur3{}, Clock: clock.New(clock.Options{Now: func() time.Time { return now }})}
	g.Exists = func(schema.UUID) bool { return false }
	must(t, g.Load(t.Context()))
	return g
}

// restart kills a node whose log is synced, and starts a copy of it.
func restart(t *testing.T, g *Log, disk *vfs.Mem, now time.Time) *Log {
	t.Helper()
	must(t, g.Engine.Sync())
	return start(t, disk.KillClone(), now)
}

// withRepair returns the records of another node that has repaired the ranges lower.
func withRepair(t *testing.T, at time.Time) Records {
	b, err := json.Marshal([]autorepair.Repaired{{Ranges: lower, At: at}})
	must(t, err)
	return Records{repaired: immutable.Map[schema.UUID, string]{}.With(table.ID, string(b))}
}

// TestEventsOutlastRestart kills a node and starts it with a clock that is a year behind.
func TestEventsOutlastRestart(t *testing.T) {
	disk, dropped := vfs.NewMem(), Drop{Table: schema.UUID{2}, Epoch: 7, Exact: true}
	g := start(t, disk, today)
	truncatedAt, droppedAt := g.Mark(), g.Mark()
	must(t, errors.Join(g.Note(Truncated, truncatedAt, table.ID), g.Note(Truncated, truncatedAt-1, table.ID), g.NoteDrop(dropped, droppedAt)))
	g = restart(t, g, disk, today.AddDate(-1, 0, 0))
	if a, b := g.EmptiedAt(table.ID), g.EmptiedAt(dropped.Table); a != truncatedAt || b != droppedAt || g.Records().Drop(dropped.Table) != dropped {
		t.Errorf("emptied at %d and %d by %+v, want %d and %d by %+v", a, b, g.Records().Drop(dropped.Table), truncatedAt, droppedAt, dropped)
	}
	if mark := g.Mark(); mark <= droppedAt {
		t.Errorf("the mark %d is not after the drop at %d, so new writes would count as deleted", mark, droppedAt)
	}
}

func TestOnlyOldDropsAreForgotten(t *testing.T) {
	disk := vfs.NewMem()
	g := start(t, disk, today)
	id := func(i int) schema.UUID { return schema.UUID{byte(i >> 8), byte(i), 1} }
	for i := range dropsKept + 2 {
		must(t, g.NoteDrop(Drop{Table: id(i)}, g.Mark()))
	}
	if restart(t, g, disk, today.Add(dropKept-day)).EmptiedAt(id(0)) == 0 {
		t.Error("a young drop is forgotten")
	}
	if g = restart(t, g, disk, today.Add(dropKept+day)); g.EmptiedAt(id(1)) != 0 || g.EmptiedAt(id(2)) == 0 {
		t.Errorf("exactly the newest %d old drops must stay", dropsKept)
	}
}

func TestPurged(t *testing.T) {
	disk, repairedAt := vfs.NewMem(), today.Add(-20*day)
	g := start(t, disk, today)
	must(t, g.NoteRepairs(table.ID, autorepair.Repaired{Ranges: lower, At: repairedAt}))
	g = restart(t, g, disk, today)
	expect := func(what string, got int64, want time.Time) {
		t.Helper()
		if got != want.Unix() {
			t.Errorf("%s: purged before %v, want %v", what, time.Unix(got, 0).UTC(), want)
		}
	}
	never, graceless := time.Unix(0, 0), &schema.Table{ID: schema.UUID{3}}
	expect("a repaired token", g.Purged(table, inside, true), repairedAt.Add(-slack))
	expect("a token that was never repaired", g.Purged(table, outside, true), never)
	expect("a token with one replica", g.Purged(table, outside, false), today.Add(-grace))
	expect("a table without grace", g.Purged(graceless, outside, true), today.Add(-PaxosKept))
	expect("anywhere", g.PurgedAnywhere(table), repairedAt.Add(-slack))

	must(t, g.Learn(withRepair(t, repairedAt.Add(day))))
	expect("anywhere, after another node's repair", g.PurgedAnywhere(table), repairedAt.Add(day-slack))
	expect("here, after another node's repair", g.Purged(table, inside, true), repairedAt.Add(-slack))

	must(t, g.Inherit(withRepair(t, today), table.ID, token.Ranges{{Start: inside, End: outside}}))
	expect("an inherited repair within the grace", g.Purged(table, token.FromInt64(75), true), today.Add(-grace))
	expect("a token whose data were not inherited", g.Purged(table, inside, true), repairedAt.Add(-slack))

	must(t, g.NoteDrop(Drop{Table: table.ID}, g.Mark()))
	expect("a table that was made again", g.Purged(table, inside, true), never)
	g.ByTime = true
	expect("tombstones that go by time", g.Purged(table, outside, true), today.Add(-grace))
}

// TestMarkAfterFullDisk checks that a full disk stops no purge, and that the next purge saves the mark that has waited in memory.
func TestMarkAfterFullDisk(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		disk := vfs.NewMem()
		g := start(t, disk, today)
		disk.SetCapacity(1)
		for i := int64(0); g.Note(Imported, i, table.ID) == nil && g.Engine.Sync() == nil; {
			i++
		}
		must(t, g.NotePurge(t.Context(), table.ID, 7))
		disk.SetCapacity(0)
		must(t, g.NotePurge(t.Context(), table.ID, 5))
		if got := start(t, disk.CrashClone(harness.Rand(1)), today).Records().PurgeMark(table.ID); got != 7 {
			t.Errorf("the mark is %d", got)
		}
	})
}
