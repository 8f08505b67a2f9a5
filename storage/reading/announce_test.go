package reading_test

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/internal/enginetest"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// announcedDisk is a slow disk that records the announcements and the reads of Data.db, each with its start and end.
type announcedDisk struct {
	vfs.FS
	mu           sync.Mutex
	announced    [][2]int64
	starts, ends []int64
}

type announcedFile struct {
	vfs.File
	disk *announcedDisk
}

func (d *announcedDisk) Open(name string) (vfs.File, error) {
	f, err := d.FS.Open(name)
	if err != nil || !strings.HasSuffix(name, sstable.CompData) {
		return f, err
	}
	return announcedFile{f, d}, nil
}

func (f announcedFile) WillRead(off, n int64) {
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	f.disk.announced = append(f.disk.announced, [2]int64{off, off + n})
}

func (f announcedFile) ReadAt(p []byte, off int64) (int, error) {
	time.Sleep(100 * time.Microsecond)
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	f.disk.starts, f.disk.ends = append(f.disk.starts, off), append(f.disk.ends, off+int64(len(p)))
	return f.File.ReadAt(p, off)
}

// take returns the number of announcements since its last call, and how many of them were not read from start to end.
func (d *announcedDisk) take() (announced, inVain int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	announced = len(d.announced)
	inVain = len(slices.DeleteFunc(d.announced, func(a [2]int64) bool { return slices.Contains(d.starts, a[0]) && slices.Contains(d.ends, a[1]) }))
	d.announced, d.starts, d.ends = nil, nil, nil
	return announced, inVain
}

// TestReadsAreAnnounced checks that reads of several partitions tell a slow disk exactly what they will need, and that other reads do not.
func TestReadsAreAnnounced(t *testing.T) {
	t.Setenv(storage.TinyBudgetVariable, "")
	s, disk := enginetest.NewEmbeddedTable(2100), &announcedDisk{FS: vfs.NewMem()}
	e := enginetest.Open(t, "/d", storage.Options{FS: disk, MemtableSpace: 256 << 20, CacheSize: 1}, s.Table)
	defer e.Close()
	s.Fill(t, e)
	byKeys := func(n, limit int) *request.Read {
		r := &request.Read{Table: s.Table, Now: 1000, RowLimit: limit}
		for k := range n {
			r.Keys = append(r.Keys, enginetest.Int32(k))
		}
		return r
	}
	for i, r := range []*request.Read{byKeys(60, 0), s.Search("range"), s.Search("nearest")} {
		rows := []int{60, 20, 10}[i]
		harness.Await(t, "each row is announced, once the disk counts as slow and the chunk map is built", func() bool {
			found := enginetest.CountRows(t, e, r)
			announced, inVain := disk.take()
			if found != rows || inVain > 0 {
				t.Fatalf("%d of %d rows, with %d of %d announcements in vain", found, rows, inVain, announced)
			}
			return announced == rows
		})
	}
	expectNone := func(kind string, r *request.Read) {
		enginetest.CountRows(t, e, r)
		if announced, _ := disk.take(); announced > 0 {
			t.Errorf("%s makes %d announcements", kind, announced)
		}
	}
	expectNone("one key", byKeys(1, 0))
	expectNone("LIMIT 1", byKeys(5, 1))
	for _, key := range byKeys(5, 0).Keys {
		cell := row.Cell{Column: s.ByName["tag"].ID, Timestamp: 2, Local: row.NoLocal, Value: key}
		if _, err := e.Apply([]request.Mutation{enginetest.Put(s.Table, key, [][]byte{key}, cell)}); err != nil {
			t.Fatal(err)
		}
	}
	expectNone("a read of keys in the memtable", byKeys(5, 0))
}
