package storage

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/arrivals"
	"github.com/helenusdb/helenus/storage/transfer"
	"github.com/helenusdb/helenus/storage/vfs"
)

// unknown is the result of repairRound for a table without a baseline.
const unknown = -1

// repairRound records a round of repair of the whole ring, and returns the lowest timestamp that has arrived since the last.
func repairRound(t *testing.T, e *Engine, table *schema.Table, stale time.Duration) int64 {
	round := schema.UUID{1}
	last, ok := e.Arrivals().Begin(t.Context(), table.ID, token.Range{}, round, stale)
	if e.Arrivals().Finish(table.ID, round, time.Now()); !ok {
		return unknown
	}
	return last.Oldest
}

// TestArrivals checks what counts as arrived, and what as lost.
func TestArrivals(t *testing.T) {
	a := kvTable("a")
	e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem(), Compaction: CompactionOptions{Paused: true, Throughput: -1}}, a)
	defer e.Close()
	expect := func(after string, want int64) {
		t.Helper()
		if got := repairRound(t, e, a, time.Hour); got != want {
			t.Fatalf("%s: %d, want %d", after, got, want)
		}
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	mustApply(t, e, kv(a, 1, 1, 1, 10))
	mustFlush(t, e)
	expect("the first round", unknown)
	mustApply(t, e, kv(a, 2, 1, 1, 30))
	expect("a row in the memtable", 30)
	mustApply(t, e, kv(a, 3, 1, 1, 20))
	mustFlush(t, e)
	must(e.Compactions().Major(t.Context(), a.ID, false))
	expect("a flush and a compaction", 20)
	expect("nothing", arrivals.Nothing)

	source := "/elsewhere"
	must(e.opts.FS.MkdirAll(source))
	st := e.tables.Get(a.ID)
	names, err := e.opts.FS.List(st.Dir)
	must(err)
	for _, name := range names {
		if live := st.Current().SSTables[0].Descriptor().String() + "-"; len(name) > len(live) && name[:len(live)] == live {
			must(copyWhole(e.opts.FS, st.Dir+"/"+name, source+"/"+name))
		}
	}
	_, err = e.Transfers().ImportFolder(t.Context(), a.ID, source, transfer.ImportOptions{})
	must(err)
	expect("an import", 10)

	must(e.exchange(a.ID, []string{st.Current().SSTables[0].Descriptor().String()}, nil))
	expect("an SSTable is gone", unknown)
	_, err = e.Compactions().Scrub(t.Context(), a.ID, 0)
	must(err)
	expect("a scrub", unknown)
	mustApply(t, e, gone(a, 2, 40))
	expect("a tombstone that can be purged before its repair", unknown)
	mustFlush(t, e)
	must(e.Compactions().Major(t.Context(), a.ID, false))
	patient := *a
	patient.Options.GCGraceSeconds = math.MaxInt32
	e.SetSchema(snapshotOf(&patient))
	expect("a tombstone that was purged before the grace was raised", unknown)
	must(e.Truncate(a.ID, nil))
	expect("a truncation", unknown)
	expect("nothing", arrivals.Nothing)
}

// TestIdleMemtableIsFlushed checks that a memtable does not make every round read the SSTables that overlap it in time.
func TestIdleMemtableIsFlushed(t *testing.T) {
	a := kvTable("a")
	e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem()}, a)
	defer e.Close()
	for p := range 60_000 {
		mustApply(t, e, kv(a, p, p*7919, p*104729, 20))
	}
	mustFlush(t, e)
	mustApply(t, e, kv(a, 1, 1, 1, 10))
	repairRound(t, e, a, time.Hour)
	for i, want := range []int64{10, arrivals.Nothing} {
		if got := repairRound(t, e, a, 0); got != want {
			t.Errorf("round %d: %d, want %d", i, got, want)
		}
	}
}

// TestSavedBaselines checks that baselines outlive a stop only while they are true.
func TestSavedBaselines(t *testing.T) {
	a := kvTable("a")
	for name, c := range map[string]struct {
		between func(fs *vfs.Mem) *vfs.Mem
		want    int64
	}{
		"nothing": {func(fs *vfs.Mem) *vfs.Mem { return fs }, arrivals.Nothing},
		"damage": {func(fs *vfs.Mem) *vfs.Mem {
			f, _ := fs.Open("/d/arrivals.json")
			f.WriteAt([]byte("7"), 60)
			f.WriteAt([]byte("3"), 61)
			f.WriteAt([]byte("1"), 62)
			f.Close()
			return fs
		}, unknown},
		"a run that leaves a write in the log": {func(fs *vfs.Mem) *vfs.Mem {
			e, _ := mustOpen(t, "/d", Options{FS: fs}, a)
			mustApply(t, e, kv(a, 2, 1, 1, 5))
			e.Close()
			return fs
		}, 5},
		"a run that flushes and crashes": {func(fs *vfs.Mem) *vfs.Mem {
			e, _ := mustOpen(t, "/d", Options{FS: fs}, a)
			defer e.Close()
			mustApply(t, e, kv(a, 2, 1, 1, 5))
			mustFlush(t, e)
			return fs.CrashClone(rand.New(rand.NewPCG(1, 1)))
		}, unknown},
	} {
		fs := vfs.NewMem()
		e, _ := mustOpen(t, "/d", Options{FS: fs}, a)
		mustApply(t, e, kv(a, 1, 1, 1, 10))
		mustFlush(t, e)
		repairRound(t, e, a, time.Hour)
		e.Close()
		e, _ = mustOpen(t, "/d", Options{FS: c.between(fs)}, a)
		if got := repairRound(t, e, a, time.Hour); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
		e.Close()
	}
}
