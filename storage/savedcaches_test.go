package storage

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/savedcache"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestSavedCaches checks that the key cache and the row cache are filled again after a restart, within the configured
// limits, with correct data, and that damaged files do no harm.
func TestSavedCaches(t *testing.T) {
	table := cachingTable("ALL")
	fs := vfs.NewMem()
	opts := Options{FS: fs, CacheSize: 8 << 20, RowCacheSize: 4 << 20, Compaction: CompactionOptions{Paused: true},
		SavedCaches: savedcache.Options{KeyPeriod: time.Hour, RowPeriod: time.Hour}, Tuning: tuning.NewStore(tuning.Values{tuning.RowsToSave: 200})}
	e, _ := mustOpen(t, "/d", opts, table)
	const partitions = 1000
	for p := range partitions {
		mustApply(t, e, kv(table, p, 1, p, 1))
	}
	mustFlush(t, e)
	read := func(from, to int) {
		t.Helper()
		for p := from; p < to; p++ {
			r := everythingOf(table)
			r.Keys = [][]byte{int32Value(p)}
			if n := readAll(t, e, r); n != 1 {
				t.Fatalf("%d rows of partition %d", n, p)
			}
		}
	}
	read(0, partitions)
	reopen := func() {
		t.Helper()
		if err := e.Drain(context.Background()); err != nil {
			t.Fatal(err)
		}
		if err := e.Close(); err != nil {
			t.Fatal(err)
		}
		e, _ = mustOpen(t, "/d", opts, table)
	}
	reopen()
	harness.Await(t, "the caches are loaded", func() bool { s := e.Stats(); return s.Cache.Keys == partitions && s.RowCache.Entries == 200 })
	before := e.Stats().Cache
	e.ClearRows()
	read(0, partitions)
	if s := e.Stats().Cache; s.KeyHits-before.KeyHits != partitions || s.KeyMisses != before.KeyMisses {
		t.Errorf("%d of %d keys were found in the cache, %d not", s.KeyHits-before.KeyHits, partitions, s.KeyMisses-before.KeyMisses)
	}
	// A compaction replaces the SSTable that the saved keys refer to.
	if err := e.Compactions().Major(context.Background(), table.ID, false); err != nil {
		t.Fatal(err)
	}
	reopen()
	read(0, partitions)
	for _, name := range []string{"keys.cache", "rows.cache"} {
		f, err := fs.Open("/d/saved_caches/" + name)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := f.WriteAt([]byte("damage"), 100); err != nil {
			t.Fatal(err)
		}
	}
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
	e, _ = mustOpen(t, "/d", opts, table)
	read(0, partitions)
	e.Close()
}

// TestKeysNotCached checks that nothing is cached with caching = {'keys': 'NONE'}.
func TestKeysNotCached(t *testing.T) {
	table := cachingTable("NONE")
	table.Options.Caching["keys"] = "NONE"
	e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem()}, table)
	mustApply(t, e, kv(table, 1, 1, 1, 1))
	mustFlush(t, e)
	r := everythingOf(table)
	r.Keys = [][]byte{int32Value(1)}
	if n := readAll(t, e, r); n != 1 || e.Stats().Cache.Keys != 0 {
		t.Errorf("%d rows, %d keys in the cache", n, e.Stats().Cache.Keys)
	}
	e.Close()
}

// FuzzSavedCaches loads arbitrary bytes as saved caches. Reads must still be right.
func FuzzSavedCaches(f *testing.F) {
	table := cachingTable("ALL")
	fs := vfs.NewMem()
	opts := Options{FS: fs, RowCacheSize: 1 << 20, SavedCaches: savedcache.Options{KeyPeriod: time.Hour, RowPeriod: time.Hour}}
	e, _ := mustOpen(f, "/d", opts, table)
	for p := range 10 {
		mustApply(f, e, kv(table, p, 1, p, 1))
	}
	mustFlush(f, e)
	want := values(f, e, table)
	for p := range 10 {
		r := everythingOf(table)
		r.Keys = [][]byte{int32Value(p)}
		valuesOf(f, e, r)
	}
	if err := e.Drain(context.Background()); err != nil {
		f.Fatal(err)
	}
	for _, name := range []string{"keys.cache", "rows.cache"} {
		b, err := vfs.ReadFile(fs, "/d/saved_caches/"+name, 1<<20)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
		f.Add(b[:len(b)/2])
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, name := range []string{"keys.cache", "rows.cache"} {
			x, err := fs.Create("/d/saved_caches/" + name)
			if err == nil {
				_, err = x.WriteAt(b, 0)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		e.saver.Load()
		for p := range 10 {
			r := everythingOf(table)
			r.Keys = [][]byte{int32Value(p)}
			if got := valuesOf(t, e, r); !strings.Contains(" "+want+" ", " "+got+" ") || got == "" {
				t.Errorf("partition %d is %q", p, got)
			}
		}
	})
}
