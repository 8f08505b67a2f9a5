package storage

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

func mustFlush(t testing.TB, e *Engine, tables ...schema.UUID) {
	t.Helper()
	if err := e.Flush(context.Background(), tables...); err != nil {
		t.Fatal(err)
	}
}

// TestFlush checks that flushed data is readable and survives a restart, with and without newer data in memory, and
// that the log is released.
func TestFlush(t *testing.T) {
	table, other := kvTable("a"), kvTable("b")
	fs := vfs.NewMem()
	opts := Options{FS: fs, SegmentSize: minSegment, Sync: SyncBatch}
	e, _ := mustOpen(t, "/d", opts, table, other)
	want := func(e *Engine, w string) {
		t.Helper()
		if got := values(t, e, table); got != w {
			t.Fatalf("holds %q, want %q", got, w)
		}
	}
	mustApply(t, e, kv(table, 1, 1, 10, 1), kv(table, 1, 2, 20, 1), kv(other, 5, 5, 5, 5))
	mustFlush(t, e)
	want(e, "1/1=10 1/2=20")
	mustApply(t, e, kv(table, 1, 2, 21, 2), kv(table, 1, 3, 30, 2))
	want(e, "1/1=10 1/2=21 1/3=30")
	mustFlush(t, e, table.ID)
	mustApply(t, e, kv(table, 1, 1, 9, 0), kv(table, 1, 4, 40, 2))
	want(e, "1/1=10 1/2=21 1/3=30 1/4=40")
	for range 3 {
		if err := e.Close(); err != nil {
			t.Fatal(err)
		}
		var stats Stats
		e, stats = mustOpen(t, "/d", opts, table, other)
		want(e, "1/1=10 1/2=21 1/3=30 1/4=40")
		if stats.Tables != 3 || stats.Mutations != 2 || len(stats.Taken) > 0 {
			t.Errorf("replay found %+v", stats)
		}
	}
	for i := range 200 {
		mustApply(t, e, kv(other, i, i, i, 1))
	}
	before := e.Stats().CommitLogBytes
	if err := e.Drain(context.Background()); err != nil {
		t.Fatal(err)
	}
	if after := e.Stats().CommitLogBytes; after >= before {
		t.Errorf("the log has %d bytes, had %d", after, before)
	}
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
	e, stats := mustOpen(t, "/d", opts, table, other)
	if want(e, "1/1=10 1/2=21 1/3=30 1/4=40"); stats.Mutations != 0 {
		t.Errorf("after a drain %+v", stats)
	}
	e.Close()
}

// TestPowerCutAfterKill kills an engine that has deleted a truncated SSTable but has not synced the folder. The engine starts again, and
// then loses its power. That may undo the deletion of the files, but must not bring their rows back.
func TestPowerCutAfterKill(t *testing.T) {
	table, mem := kvTable("a"), vfs.NewMem()
	var deleting atomic.Bool
	var killed atomic.Pointer[vfs.Mem]
	e, _ := mustOpen(t, "/d", Options{FS: &vfs.Faulty{FS: mem, Hook: func(op vfs.Op, name string) error {
		if deleting.Load() && op == vfs.OpSyncDir && name == folder.Dir("/d", table) {
			killed.CompareAndSwap(nil, mem.KillClone())
		}
		return nil
	}}}, table)
	defer e.Close()
	mustApply(t, e, kv(table, 1, 1, 1, 1))
	mustFlush(t, e)
	deleting.Store(true)
	if err := e.Truncate(table.ID, nil); err != nil {
		t.Fatal(err)
	}
	harness.Await(t, "the engine is killed", func() bool { return killed.Load() != nil })
	restarted, _ := mustOpen(t, "/d", Options{FS: killed.Load()}, table)
	defer restarted.Close()
	if err := restarted.manifest.Commit(nil); err != nil {
		t.Fatal(err)
	}
	r := rand.New(rand.NewPCG(1, 1))
	for range 100 {
		after, _ := mustOpen(t, "/d", Options{FS: killed.Load().CrashClone(r)}, table)
		got := values(t, after, table)
		if after.Close(); got != "" {
			t.Fatalf("truncated rows are back: %s", got)
		}
	}
}

// TestTruncateFlushed checks that truncating and dropping a table also removes its SSTables for good.
func TestTruncateFlushed(t *testing.T) {
	a, b := kvTable("a"), kvTable("b")
	fs := vfs.NewMem()
	opts := Options{FS: fs, SegmentSize: minSegment, Sync: SyncBatch}
	e, _ := mustOpen(t, "/d", opts, a, b)
	for round := range 3 {
		mustApply(t, e, kv(a, round, 1, 1, 1), kv(b, round, 1, 1, 1))
		mustFlush(t, e)
	}
	files := func(table *schema.Table) int {
		names, _ := fs.List(folder.Dir("/d", table))
		return len(names)
	}
	if files(a) == 0 {
		t.Fatal("no files")
	}
	mustApply(t, e, kv(a, 7, 7, 7, 7))
	if err := e.Truncate(a.ID, nil); err != nil {
		t.Fatal(err)
	}
	mustApply(t, e, kv(a, 8, 8, 8, 8))
	if got := values(t, e, a); got != "8/8=8" {
		t.Errorf("after a truncation %s", got)
	}
	harness.Await(t, "the files of a are removed", func() bool { return files(a) == 0 })
	e.SetSchema(snapshotOf(a))
	harness.Await(t, "the files of b are removed", func() bool { return files(b) == 0 })
	mustFlush(t, e)
	e.Close()
	e, _ = mustOpen(t, "/d", opts, a, b)
	if got := values(t, e, a) + values(t, e, b); got != "8/8=8" {
		t.Errorf("after a restart %s", got)
	}
	e.Close()
}

// TestFlushFailures makes each file operation of a flush fail in turn. The data must stay readable, the log must be
// kept, the retry must succeed, and a power cut at any moment must lose nothing.
func TestFlushFailures(t *testing.T) {
	boom := errors.New("boom")
	for _, op := range []vfs.Op{vfs.OpCreate, vfs.OpWrite, vfs.OpSync, vfs.OpSyncDir, vfs.OpRename, vfs.OpMkdir, vfs.OpOpen, vfs.OpRemove,
		vfs.OpRead, vfs.OpSize} {
		for n := 0; ; n++ {
			table := kvTable("a")
			mem := vfs.NewMem()
			var mu sync.Mutex
			armed, left := false, n
			var clones []*vfs.Mem
			r := rand.New(rand.NewPCG(uint64(n), 1))
			faulty := &vfs.Faulty{FS: mem, Hook: func(o vfs.Op, name string) error {
				mu.Lock()
				defer mu.Unlock()
				if !armed || o != op || strings.Contains(name, "/commitlog") {
					return nil
				}
				clones = append(clones, mem.CrashClone(r))
				if left--; left == -1 {
					return boom
				}
				return nil
			}}
			opts := Options{FS: faulty, SegmentSize: minSegment, Sync: SyncBatch}
			e, _ := mustOpen(t, "/d", opts, table)
			var want []string
			for i := range 30 {
				mustApply(t, e, kv(table, 1, i, i, 1))
				want = append(want, fmt.Sprintf("1/%d=%d", i, i))
			}
			all := strings.Join(want, " ")
			mu.Lock()
			armed = true
			mu.Unlock()
			err := e.Flush(context.Background())
			mu.Lock()
			hit := left < 0
			armed = false
			mu.Unlock()
			if got := values(t, e, table); got != all {
				t.Fatalf("%s %d: %s", op, n, got)
			}
			if err != nil && !errors.Is(err, boom) {
				t.Fatalf("%s %d: %v", op, n, err)
			}
			mustFlush(t, e)
			if got := values(t, e, table); got != all {
				t.Fatalf("%s %d: after the flush %s", op, n, got)
			}
			clones = append(clones, mem.CrashClone(r))
			e.Close()
			for i, c := range clones {
				opts := opts
				opts.FS = c
				e, stats := mustOpen(t, "/d", opts, table)
				if got := values(t, e, table); got != all {
					t.Fatalf("%s %d, crash %d: %+v %s", op, n, i, stats, got)
				}
				e.Close()
			}
			if !hit {
				break
			}
		}
	}
}

// TestDrain checks that a drained engine refuses writes, has nothing to replay and does not compact, and that an
// interrupted drain loses nothing.
func TestDrain(t *testing.T) {
	table := kvTable("t")
	fs := vfs.NewMem()
	opts := Options{FS: fs}
	e, _ := mustOpen(t, "/d", opts, table)
	var wg sync.WaitGroup
	var taken atomic.Int64
	for w := range 4 {
		wg.Go(func() {
			for i := 0; ; i++ {
				if _, err := e.Apply([]request.Mutation{kv(table, w, i, i, 1)}); err != nil {
					if !errors.Is(err, ErrDrained) {
						t.Error(err)
					}
					return
				}
				taken.Add(1)
			}
		})
	}
	harness.Await(t, "500 writes are taken", func() bool { return taken.Load() > 500 })
	if err := e.Drain(context.Background()); err != nil {
		t.Fatal(err)
	}
	wg.Wait()
	if e.dirty() {
		t.Error("a memtable holds something after a drain")
	}
	if n := int64(readAll(t, e, everythingOf(table))); n != taken.Load() {
		t.Errorf("%d rows are there after a drain, want %d", n, taken.Load())
	}
	if err := e.Compactions().Major(context.Background(), table.ID, false); err == nil {
		t.Error("a drained engine compacts")
	}
	if err := errors.Join(e.Drain(context.Background()), e.Close()); err != nil {
		t.Fatal(err)
	}
	e, stats := mustOpen(t, "/d", opts, table)
	if n := int64(readAll(t, e, everythingOf(table))); n != taken.Load() || stats.Mutations != 0 {
		t.Errorf("%d rows after the restart, want %d; %+v", n, taken.Load(), stats)
	}
	mustApply(t, e, kv(table, 9, 9, 9, 1))
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	if err := e.Drain(ended); !errors.Is(err, context.Canceled) {
		t.Errorf("a drain with an expired context: %v", err)
	}
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
	e, _ = mustOpen(t, "/d", opts, table)
	if n := int64(readAll(t, e, everythingOf(table))); n != taken.Load()+1 {
		t.Errorf("%d rows after a drain that was cut short, want %d", n, taken.Load()+1)
	}
	e.Close()
}

// TestFlushedColumns checks that an SSTable lists exactly the columns that were written, including deleted ones.
func TestFlushedColumns(t *testing.T) {
	table := kvTable("a")
	e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem()}, table)
	names := func() string {
		t.Helper()
		mustFlush(t, e)
		live, err := e.Live(table.ID)
		if err != nil {
			t.Fatal(err)
		}
		defer live.Release()
		out := ""
		for _, f := range live.Files {
			for _, c := range f.Reader().Statistics().Header.Regular {
				out += c.Name
			}
			out += "."
		}
		return out
	}
	mustApply(t, e, kv(table, 1, 1, 1, 3))
	if got := names(); got != "v." {
		t.Errorf("columns %s", got)
	}
	mustApply(t, e, put(table, int32Value(1), [][]byte{int32Value(1)}, row.Cell{Column: 4, Timestamp: 2, Local: 1000}))
	if got := names(); got != "v.w." {
		t.Errorf("columns %s", got)
	}
	mustApply(t, e, gone(table, 7, 1))
	if got := names(); got != "v.w.." {
		t.Errorf("columns %s", got)
	}
	if got := values(t, e, table); got != "1/1=1" {
		t.Error(got)
	}
	e.Close()
}

// TestDrainBesideFailingManifest checks that an engine can stop while a compaction waits for a disk whose syncs fail.
func TestDrainBesideFailingManifest(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		table := kvTable("a")
		var failing, failed atomic.Bool
		opts := Options{FS: &vfs.Faulty{FS: vfs.NewMem(), Hook: func(op vfs.Op, name string) error {
			if op == vfs.OpSync && strings.Contains(name, "manifest") && failing.Load() {
				failed.Store(true)
				return syscall.EIO
			}
			return nil
		}}}
		e, _ := mustOpen(t, "/d", opts, table)
		for i := range 2 {
			mustApply(t, e, kv(table, 1, i, i, 1))
			mustFlush(t, e)
		}
		failing.Store(true)
		go func() { _ = e.Compactions().Major(t.Context(), table.ID, false) }() // it ends with the engine
		harness.Await(t, "the compaction meets the fault", failed.Load)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		defer time.AfterFunc(time.Hour, func() { failing.Store(false) }).Stop()
		if err := e.Drain(ctx); !errors.Is(err, context.DeadlineExceeded) || !failing.Load() {
			t.Errorf("the drain has not ended at its deadline: %v", err)
		}
		_ = e.Close() // the manifest still fails
		failing.Store(false)
		e, _ = mustOpen(t, "/d", opts, table)
		defer e.Close()
		if got := values(t, e, table); got != "1/0=0 1/1=1" {
			t.Errorf("after a restart, the table holds %q", got)
		}
	})
}
