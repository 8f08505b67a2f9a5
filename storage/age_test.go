package storage

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// lapsing returns a write that has expired long ago.
func lapsing(t *schema.Table, p int, ts int64) request.Mutation {
	c := number(3, p, ts)
	c.TTL, c.Local = 10, 1000
	return put(t, int32Value(p), [][]byte{int32Value(1)}, c)
}

// TestIdleTableGivesSpaceBack leaves two overlapping SSTables alone, of which nearly all rows are deleted or expired.
func TestIdleTableGivesSpaceBack(t *testing.T) {
	live := func(a *schema.Table, p int, ts int64) request.Mutation { return kv(a, p, 1, p, ts) }
	type write = func(*schema.Table, int, int64) request.Mutation
	for _, class := range []string{"SizeTiered", "Unified", "TimeWindow"} {
		for fate, writes := range map[string][]write{"deleted": {live, gone}, "expired": {lapsing, lapsing}, "overwritten": {live, live}} {
			harness.Bubble(t, func(t *testing.T) {
				a := kvTable("a")
				a.Options.Compaction = map[string]string{"class": class + "CompactionStrategy"}
				e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem(), SyncPeriod: time.Hour}, a)
				defer e.Close()
				for i, w := range writes {
					mustFlush(t, e) // the second half stays in the memtable
					mustApply(t, e, live(a, -1-i, 1))
					for p := range 300 {
						mustApply(t, e, w(a, p, int64(2+i)))
					}
				}
				<-time.After(50 * time.Hour)
				want := map[bool]int64{false: 2, true: 602}[fate == "overwritten"]
				if got := e.tables.Get(a.ID).Current().Estimate().Partitions; got != want {
					t.Errorf("%s, %s: %d partitions are stored, want %d", class, fate, got, want)
				}
			})
		}
	}
}

// TestMemoryIsFreed checks that an in-memory engine drops expired rows, and keeps the writes that arrive while it does so.
func TestMemoryIsFreed(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		a := kvTable("a")
		e, _ := mustOpen(t, "", Options{}, a)
		defer e.Close()
		st := e.tables.Get(a.ID)
		for p := range 20_000 {
			mustApply(t, e, lapsing(a, p, 1))
		}
		mustApply(t, e, kv(a, -1, 1, 1, 1))
		<-time.After(2 * shrinkEvery)
		if got := st.Current().Mem.Partitions(); got != 1 {
			t.Fatalf("%d partitions are left, want 1", got)
		}
		mustApply(t, e, gone(a, 0, 1))
		err := e.tables.Shrink(st, func(*schema.Table) merge.Purger {
			p := e.memoryPurger(a)
			p.Overlap = func(token.Token, []byte) (int64, bool) { // the copy has reached the tombstone
				for p := range 100 {
					mustApply(t, e, kv(a, 1+p, 1, 1, 2))
				}
				return 0, false
			}
			return p
		})
		if got := st.Current().Mem.Partitions(); err != nil || got != 101 {
			t.Fatalf("%d partitions are left, want 101: %v", got, err)
		}
	})
}

// TestManifestForgetsDroppedTables drops many tables, with too few writes to fill a segment of the commit log.
func TestManifestForgetsDroppedTables(t *testing.T) {
	harness.Tier2(t)
	harness.Bubble(t, func(t *testing.T) {
		kept := kvTable("kept")
		e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem()}, kept)
		defer e.Close()
		mustApply(t, e, kv(kept, 1, 1, 1, 1))
		for i := range maxDropped + 2*forgetEvery {
			a := kvTable(fmt.Sprint("t", i))
			e.SetSchema(snapshotOf(kept, a))
			mustApply(t, e, kv(a, 1, 1, 1, 1))
			e.SetSchema(snapshotOf(kept))
			<-time.After(time.Millisecond)
		}
		if n := len(e.manifest.Tables()); n > 3*forgetEvery {
			t.Errorf("the manifest has %d tables", n)
		}
	})
}

// TestBackdatedWrite checks that one old write does not make the other new data look old, even after a flush and a compaction.
func TestBackdatedWrite(t *testing.T) {
	a := kvTable("a")
	e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem()}, a)
	defer e.Close()
	repairRound(t, e, a, time.Hour)
	now, old := time.Now().UnixMicro(), kv(a, 7, 2, 1, 5)
	for p := range 100 {
		mustApply(t, e, kv(a, p, 1, 1, now))
	}
	mustApply(t, e, old)
	mustFlush(t, e)
	err := e.Compactions().Major(t.Context(), a.ID, false)
	b, _ := e.Arrivals().Begin(t.Context(), a.ID, token.Range{}, schema.UUID{2}, time.Hour)
	if got := b.Arrived(); err != nil || b.Oldest != 5 || got.Timestamp != now || !slices.Equal(got.Backdated, []token.Token{old.Token}) {
		t.Errorf("oldest %d, %+v, %v", b.Oldest, got, err)
	}
}

// handledFS reports all files as an operator's copies.
type handledFS struct{ vfs.FS }

func (h handledFS) Stat(name string) (vfs.Info, error) {
	info, err := h.FS.Stat(name)
	info.Handled = true
	return info, err
}

// TestPossibleCopyIsSetAside kills an engine before it has deleted the input of a compaction.
func TestPossibleCopyIsSetAside(t *testing.T) {
	a, disk := kvTable("a"), vfs.NewMem()
	e, _ := mustOpen(t, "/d", Options{FS: disk}, a)
	defer e.Close()
	mustApply(t, e, kv(a, 1, 1, 1, 1))
	mustFlush(t, e)
	defer e.tables.Get(a.ID).Acquire().Release()
	if err := e.Compactions().Major(t.Context(), a.ID, false); err != nil {
		t.Fatal(err)
	}
	for want, fsys := range []vfs.FS{disk.KillClone(), handledFS{disk.KillClone()}} {
		again, stats := mustOpen(t, "/d", Options{FS: fsys}, a)
		kept, _ := sstable.List(fsys, again.tables.Get(a.ID).Dir+"/doubtful")
		if again.Close(); len(kept) != want || len(stats.Doubtful) != want || stats.Tables != 1 {
			t.Errorf("%d SSTables are set aside, want %d: %+v", len(kept), want, stats)
		}
	}
}
