package storage

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// gone returns a mutation that deletes a partition, with a local deletion time far in the past.
func gone(t *schema.Table, p int, ts int64) request.Mutation {
	var b request.Builder
	key := int32Value(p)
	b.Reset(t, key, token.Murmur3{}.Token(key))
	b.DeletePartition(row.Deletion{Timestamp: ts, Local: 1000})
	return b.Mutation()
}

// compacted returns a table with the given compaction options.
func compacted(name string, options map[string]string) *schema.Table {
	t := kvTable(name)
	t.Options.Compaction = options
	return t
}

// fillForCompaction writes and flushes rows and deletions, and leaves some rows that a flushed deletion hides in the
// memtable.
func fillForCompaction(t testing.TB, e *Engine, table *schema.Table) {
	for i := range 4 {
		for p := range 40 {
			mustApply(t, e, kv(table, p, i, p, int64(10+i)), kv(table, p, 9, i, int64(10+i)))
		}
		mustFlush(t, e)
	}
	for p := range 10 {
		mustApply(t, e, gone(table, p, 100))
	}
	mustFlush(t, e)
	mustApply(t, e, kv(table, 5, 1, 1, 50), kv(table, 6, 1, 1, 150))
}

// TestCompactionCrashes cuts the power before each file operation of a compaction. The data must be the same after the
// restart, after another compaction and after a second restart.
func TestCompactionCrashes(t *testing.T) {
	harness.Tier2(t)
	ctx := context.Background()
	for _, options := range []map[string]string{
		nil, {"class": "LeveledCompactionStrategy", "sstable_size_in_mb": "1"},
		{"class": "UnifiedCompactionStrategy", "min_sstable_size": "0B", "target_sstable_size": "1MiB"},
	} {
		table := compacted("a", options)
		mem := vfs.NewMem()
		var mu sync.Mutex
		armed := false
		var clones []*vfs.Mem
		r := rand.New(rand.NewPCG(1, 2))
		faulty := &vfs.Faulty{FS: mem, Hook: func(op vfs.Op, _ string) error {
			mu.Lock()
			defer mu.Unlock()
			if armed && op != vfs.OpRead {
				clones = append(clones, mem.CrashClone(r))
			}
			return nil
		}}
		opts := Options{FS: faulty, SegmentSize: minSegment, Sync: SyncBatch, Compaction: CompactionOptions{Paused: true, Throughput: -1}}
		e, _ := mustOpen(t, "/d", opts, table)
		fillForCompaction(t, e, table)
		all := values(t, e, table)
		if !strings.Contains(" "+all+" ", " 6/1=1 ") || strings.Contains(" "+all, " 5/1=") {
			t.Fatal(all)
		}
		mu.Lock()
		armed = true
		mu.Unlock()
		if err := e.Compactions().Major(ctx, table.ID, false); err != nil {
			t.Fatal(err)
		}
		mu.Lock()
		armed = false
		clones = append(clones, mem.CrashClone(r))
		mu.Unlock()
		if got := values(t, e, table); got != all {
			t.Fatalf("%v: compacted to %s, was %s", options, got, all)
		}
		e.Close()
		if len(clones) < 20 {
			t.Errorf("%v: only %d cuts", options, len(clones))
		}
		for i, c := range clones {
			opts.FS = c
			for round := range 2 {
				e, _ := mustOpen(t, "/d", opts, table)
				if got := values(t, e, table); got != all {
					t.Fatalf("%v: cut %d, start %d: %s, was %s", options, i, round, got, all)
				}
				if err := e.Compactions().Major(ctx, table.ID, false); err != nil {
					t.Fatalf("%v: cut %d: %v", options, i, err)
				}
				if got := values(t, e, table); got != all {
					t.Fatalf("%v: cut %d, compacted after start %d: %s, was %s", options, i, round, got, all)
				}
				e.Close()
			}
		}
	}
}

// TestPurgedStaysGone checks that deleted and purged data does not return from a log segment that another table keeps
// alive.
func TestPurgedStaysGone(t *testing.T) {
	table, other := kvTable("a"), kvTable("b")
	fs := vfs.NewMem()
	opts := Options{FS: fs, SegmentSize: 1 << 20, Sync: SyncBatch, Compaction: CompactionOptions{Paused: true}}
	e, _ := mustOpen(t, "/d", opts, table, other)
	mustApply(t, e, kv(other, 1, 1, 1, 1), kv(table, 1, 1, 1, 1))
	mustFlush(t, e, table.ID)
	mustApply(t, e, gone(table, 1, 100))
	mustFlush(t, e, table.ID)
	if err := e.Compactions().Major(context.Background(), table.ID, false); err != nil {
		t.Fatal(err)
	}
	live, err := e.Live(table.ID)
	if err != nil || len(live.Files) != 0 {
		t.Fatalf("%d tables are left, %v", len(live.Files), err)
	}
	live.Release()
	opts.FS = fs.CrashClone(rand.New(rand.NewPCG(1, 1)))
	e.Close()
	e, stats := mustOpen(t, "/d", opts, table, other)
	defer e.Close()
	if got := values(t, e, table) + values(t, e, other); got != "1/1=1" || stats.Truncated == 0 {
		t.Errorf("after the crash %s, %+v", got, stats)
	}
}

// TestReadsDuringCompaction reads a table repeatedly while it is compacted in every way. No row may ever be missing.
func TestReadsDuringCompaction(t *testing.T) {
	ctx := context.Background()
	// A compaction that begins before the last write of the fill may purge the old deletion that hides that write.
	table := compacted("a", map[string]string{"class": "SizeTieredCompactionStrategy", "enabled": "false"})
	opts := Options{FS: vfs.NewMem(), Sync: SyncBatch, Compaction: CompactionOptions{Throughput: -1}}
	e, _ := mustOpen(t, "/d", opts, table)
	defer e.Close()
	fillForCompaction(t, e, table)
	all := values(t, e, table)
	var readers sync.WaitGroup
	done := make(chan struct{})
	for range 2 {
		readers.Go(func() {
			for {
				if got := values(t, e, table); got != all {
					t.Errorf("read %s, want %s", got, all)
					return
				}
				select {
				case <-done:
					return
				default:
				}
			}
		})
	}
	m := e.Compactions()
	for i := range 12 {
		var err error
		switch i % 4 {
		case 0:
			err = m.Major(ctx, table.ID, false)
		case 1:
			err = m.GarbageCollect(ctx, table.ID, compaction.ProvideCell, 0)
		case 2:
			err = m.Rewrite(ctx, table.ID, 0, func(*compaction.Table) bool { return true })
		case 3:
			mustFlush(t, e)
			mustApply(t, e, gone(table, 50+i, 2), kv(table, 50+i, 1, 1, 1))
		}
		if err != nil {
			t.Error(err)
		}
	}
	close(done)
	readers.Wait()
}

// TestDropDuringCompaction drops and truncates tables during slow compactions.
func TestDropDuringCompaction(t *testing.T) {
	for _, drop := range []bool{true, false} {
		table, other := kvTable("a"), kvTable("b")
		fs := vfs.NewMem()
		opts := Options{FS: fs, Sync: SyncBatch, Compaction: CompactionOptions{Throughput: 1000}}
		e, _ := mustOpen(t, "/d", opts, table, other)
		fillForCompaction(t, e, table)
		harness.Await(t, "a compaction runs", func() bool { return len(e.Compactions().Running()) > 0 })
		if drop {
			e.SetSchema(snapshotOf(other))
		} else if err := e.Truncate(table.ID, nil); err != nil {
			t.Fatal(err)
		}
		e.Compactions().SetThroughput(0)
		harness.Await(t, "the compaction ends", func() bool { return len(e.Compactions().Running()) == 0 })
		harness.Await(t, "its files are removed", func() bool {
			names, _ := fs.List(folder.Dir("/d", table))
			return len(names) == 0
		})
		if !drop && values(t, e, table) != "" {
			t.Error("truncated data is back")
		}
		if err := e.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestCompactionStress calls everything concurrently for a while. Nothing may hang, and all data that was written and
// not deleted must be there.
func TestCompactionStress(t *testing.T) {
	harness.Tier2(t)
	for seed := range harness.Seeds(t, 1) {
		ctx := context.Background()
		def := compacted("a", map[string]string{"class": "LeveledCompactionStrategy", "sstable_size_in_mb": "1"})
		sized := compacted("a", map[string]string{"class": "SizeTieredCompactionStrategy", "min_threshold": "2"})
		other := kvTable("b")
		fs := vfs.NewMem()
		opts := Options{FS: fs, Sync: SyncBatch, Compaction: CompactionOptions{Throughput: -1}}
		e, _ := mustOpen(t, "/d", opts, def, other)
		m := e.Compactions()
		end := time.Now().Add(1500 * time.Millisecond)
		var all sync.WaitGroup
		r := harness.Rand(seed)
		again := func(f func(r *rand.Rand) error) {
			all.Go(func() {
				for time.Now().Before(end) {
					err := f(r)
					for _, fine := range []error{compaction.ErrStopped, compaction.ErrGone, compaction.ErrUnknownStore, ErrUnknownTable, table.ErrNotLive} {
						if errors.Is(err, fine) {
							err = nil
						}
					}
					if err != nil {
						t.Error(err)
						return
					}
				}
			})
		}
		var writes atomic.Int64
		again(func(r *rand.Rand) error {
			n := int(writes.Load())
			mustApply(t, e, kv(def, n, 1, n, 10), kv(def, n%50, 2, n, int64(n+1)))
			writes.Add(1)
			return nil
		})
		again(func(r *rand.Rand) error { return e.Flush(ctx, def.ID) })
		again(func(r *rand.Rand) error { return m.Major(ctx, def.ID, r.IntN(2) == 0) })
		again(func(r *rand.Rand) error {
			switch r.IntN(4) {
			case 0:
				return m.GarbageCollect(ctx, def.ID, compaction.ProvideCell, r.IntN(3))
			case 1:
				return m.Rewrite(ctx, def.ID, r.IntN(3), func(*compaction.Table) bool { return true })
			case 2:
				_, err := m.Scrub(ctx, def.ID, 0)
				return err
			}
			short, cancel := context.WithTimeout(ctx, time.Duration(r.IntN(2000))*time.Microsecond)
			defer cancel()
			if err := m.Major(short, def.ID, false); err != nil && short.Err() == nil {
				return err
			}
			return nil
		})
		again(func(r *rand.Rand) error {
			m.SetAuto(def.ID, r.IntN(3) > 0)
			m.SetConcurrent(1 + r.IntN(3))
			m.SetThroughput(int64(r.IntN(2)) * 1 << 20)
			m.Stop(compaction.Kind(r.IntN(5)))
			m.Pending(def.ID)
			m.Running()
			m.History()
			time.Sleep(time.Millisecond)
			return nil
		})
		again(func(r *rand.Rand) error {
			tables := [][]*schema.Table{{def, other}, {sized, other}, {sized}}[r.IntN(3)]
			e.SetSchema(snapshotOf(tables...))
			mustFlush(t, e)
			if len(tables) == 2 && r.IntN(2) == 0 {
				mustApply(t, e, kv(other, 1, 1, 1, 1))
				return e.Truncate(other.ID, nil)
			}
			return nil
		})
		all.Wait()
		check := func() {
			t.Helper()
			got := map[string]bool{}
			for v := range strings.FieldsSeq(values(t, e, def)) {
				got[v] = true
			}
			for n := range int(writes.Load()) {
				if want := fmt.Sprintf("%d/1=%d", n, n); !got[want] {
					t.Fatalf("%s of %d is missing", want, writes.Load())
				}
			}
		}
		check()
		if err := e.Close(); err != nil {
			t.Fatal(err)
		}
		e, _ = mustOpen(t, "/d", opts, def, other)
		check()
		if err := e.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
