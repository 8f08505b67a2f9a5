package storage

import (
	"errors"
	"os"
	"regexp"
	"runtime/debug"
	"slices"
	"strconv"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/helenusdb/helenus/cql/schema"
)

// mapping is where a file is mapped, and how many KiB of it are resident and were changed by the process.
type mapping struct{ from, to, resident, private uintptr }

// mappingsOf returns the mappings of a file, also of deleted ones that had its name.
func mappingsOf(t *testing.T, name string) (list []mapping) {
	all, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		t.Fatal(err)
	}
	form := regexp.MustCompile(`(?m)^(\w+)-(\w+) .* ` + regexp.QuoteMeta(name) + `.*\n(?s:.*?)^Rss: +(\d+)(?s:.*?)^Anonymous: +(\d+)`)
	for _, found := range form.FindAllSubmatch(all, -1) {
		number := func(i, base int) uintptr { n, _ := strconv.ParseUint(string(found[i]), base, 64); return uintptr(n) }
		list = append(list, mapping{number(1, 16), number(2, 16), number(3, 10), number(4, 10)})
	}
	return list
}

// TestMappedIndexIsTakenBack asks the kernel to do what it does when memory is short.
func TestMappedIndexIsTakenBack(t *testing.T) {
	t.Parallel()
	s := newSearchedTable(t, 1000, 2, 256)
	want, name := s.answers(t), indexFileOf(s.file())
	m := mappingsOf(t, name)[0]
	if m.resident < 900 || m.private > 0 {
		t.Fatalf("after searches in 1,000 KiB of vectors, %d KiB are resident, and %d KiB belong to no file", m.resident, m.private)
	}
	var disk unix.Statfs_t
	if unix.Statfs(name, &disk) == nil && disk.Type == unix.TMPFS_MAGIC {
		t.Skip("the temporary folder is in memory, so its pages have no other place")
	}
	if f, err := os.Open(name); err != nil || errors.Join(f.Sync(), f.Close()) != nil { // the kernel would write the new file first
		t.Fatal("the index file cannot be synced")
	}
	if _, _, errno := unix.Syscall(unix.SYS_MADVISE, m.from, m.to-m.from, unix.MADV_PAGEOUT); errno != 0 {
		t.Skip("this kernel has no MADV_PAGEOUT: ", errno)
	}
	if left := mappingsOf(t, name)[0].resident; left > m.resident/2 {
		t.Errorf("%d of %d KiB stay resident", left, m.resident)
	}
	if !slices.Equal(s.answers(t), want) {
		t.Error("the searches find other rows now")
	}
}

// TestDeletedIndexIsUnmapped is not parallel, because it stops the garbage collector.
func TestDeletedIndexIsUnmapped(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	s := newSearchedTable(t, 300, 2, 8)
	s.answers(t)
	name := indexFileOf(s.file())
	expect := func(n int, when string) {
		t.Helper()
		if got := len(mappingsOf(t, name)); got != n {
			t.Errorf("%s the file is mapped %d times, want %d", when, got, n)
		}
	}
	it, err := s.e.Read(t.Context(), s.reads[1])
	if err = errors.Join(err, s.e.RebuildIndex(t.Context(), s.table.ID, s.table.Indexes[0].Name)); err != nil {
		t.Fatal(err)
	}
	expect(2, "while a search holds the former one,")
	if len(collect(t, it, s.table, 0)) < 10 {
		t.Error("the search has lost its rows")
	}
	expect(1, "after a rebuild")
	for n, next := range []*schema.Table{indexedBy(s.table), s.table} {
		s.e.SetSchema(schemaAt(uint64(2+n), next))
		if err := s.e.Indexer().Await(t.Context(), s.table.ID); err != nil {
			t.Fatal(err)
		}
		expect(n, "after DROP INDEX or CREATE INDEX")
	}
	s.e.SetSchema(schemaAt(4))
	for end := time.Now().Add(time.Minute); len(mappingsOf(t, name)) > 0 && time.Now().Before(end); {
		time.Sleep(time.Millisecond) // the files go in the background
	}
	expect(0, "after DROP TABLE")
}
