package storage

import (
	"context"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/vfs"
)

// cachingTable returns kvTable with rows_per_partition set.
func cachingTable(rows string) *schema.Table {
	t := kvTable("a")
	t.Options.Caching = map[string]string{"keys": "ALL", "rows_per_partition": rows}
	return t
}

// TestRowCache checks that partitions are read from the row cache, that later writes, flushes and deletions are
// visible, and that a purged tombstone leaves the cache. TestModel checks the answers of all kinds of reads.
func TestRowCache(t *testing.T) {
	for _, rows := range []string{"ALL", "3"} {
		table := cachingTable(rows)
		table.Options.GCGraceSeconds = 0
		opts := Options{FS: vfs.NewMem(), RowCacheSize: 1 << 20, Compaction: CompactionOptions{Paused: true}}
		e, _ := mustOpen(t, "/d", opts, table)
		read := func(p int) string {
			t.Helper()
			r := everythingOf(table)
			r.Keys = [][]byte{int32Value(p)}
			return valuesOf(t, e, r)
		}
		hits := func() int64 { return e.Stats().RowCache.Hits }
		for c := range 5 {
			mustApply(t, e, kv(table, 1, c, c, 10), kv(table, 2, c, c, 10))
		}
		mustFlush(t, e)
		want := func(p int, w string, hit int64) {
			t.Helper()
			before := hits()
			if got := read(p); got != w || hits()-before != hit {
				t.Errorf("rows %s: read %q with %d hits, want %q with %d", rows, got, hits()-before, w, hit)
			}
		}
		want(1, "1/0=0 1/1=1 1/2=2 1/3=3 1/4=4", 0)
		want(1, "1/0=0 1/1=1 1/2=2 1/3=3 1/4=4", 1)
		mustApply(t, e, kv(table, 1, 2, 20, 11))
		want(1, "1/0=0 1/1=1 1/2=20 1/3=3 1/4=4", 1)
		mustFlush(t, e)
		want(2, "2/0=0 2/1=1 2/2=2 2/3=3 2/4=4", 0)
		want(1, "1/0=0 1/1=1 1/2=20 1/3=3 1/4=4", 0) // a new SSTable has the partition
		want(1, "1/0=0 1/1=1 1/2=20 1/3=3 1/4=4", 1)
		mustApply(t, e, kv(table, 3, 1, 1, 10))
		mustFlush(t, e)
		want(1, "1/0=0 1/1=1 1/2=20 1/3=3 1/4=4", 1) // the new SSTable does not have it
		want(1, "1/0=0 1/1=1 1/2=20 1/3=3 1/4=4", 1)
		e.ClearRows()
		want(1, "1/0=0 1/1=1 1/2=20 1/3=3 1/4=4", 0)

		mustApply(t, e, gone(table, 2, 100))
		mustFlush(t, e)
		want(2, "", 0)
		want(2, "", 1)
		if err := e.Compactions().Major(context.Background(), table.ID, false); err != nil {
			t.Fatal(err)
		}
		mustApply(t, e, kv(table, 2, 1, 7, 50))
		want(2, "2/1=7", 0) // the tombstone is purged everywhere

		if err := e.Truncate(table.ID, nil); err != nil {
			t.Fatal(err)
		}
		want(1, "", 0)
		if err := e.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestRowCacheBounded reads more than fits into the row cache, and a partition larger than what it keeps of one.
func TestRowCacheBounded(t *testing.T) {
	table := cachingTable("ALL")
	const budget = 2 << 20
	e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem(), RowCacheSize: budget}, table)
	for c := range 30_000 {
		mustApply(t, e, kv(table, 1, c, c, 10), kv(table, 2+c%600, c, c, 10))
	}
	mustFlush(t, e)
	for range 2 {
		for p := range 602 {
			r := everythingOf(table)
			r.Keys = [][]byte{int32Value(p)}
			if n, want := readAll(t, e, r), map[bool]int{true: 50, false: 0}[p > 1]; n != want && p != 1 || p == 1 && n != 30_000 {
				t.Fatalf("%d rows of partition %d", n, p)
			}
		}
	}
	if s := e.Stats().RowCache; s.Bytes > budget || s.Bytes < budget/4 || s.Entries == 0 || s.Hits == 0 || s.Requests <= s.Hits || s.Budget != budget {
		t.Errorf("%+v", s)
	}
	e.Close()
}
