package storage

import (
	"context"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"weak"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/transfer"
	"github.com/helenusdb/helenus/storage/vfs"
)

// dataFiles returns the number of SSTables in the folder of a table, after the obsolete ones were deleted.
func dataFiles(t *testing.T, e *Engine, id schema.UUID) int {
	e.tables.DeleteObsolete()
	found, err := sstable.List(e.opts.FS, e.tables.Get(id).Dir)
	errorsOf(t, err)
	return len(found)
}

// TestLongReadersLetGo flushes and compacts a table of four SSTables while a reader is at work. The reader may keep only
// the SSTables that it has yet to read.
func TestLongReadersLetGo(t *testing.T) {
	keys, table := keysByToken(40), kvTable("t")
	// A reader returns what lets it go on a little, and what ends it.
	for name, c := range map[string]struct {
		keeps int
		begin func(*Engine) (step, end func())
	}{
		"walk": {0, func(e *Engine) (step, end func()) {
			it, seen := e.reader.Walk(t.Context(), e.tables.Get(table.ID), 0), 0
			step = func() {
				if !it.NextPartition() || string(it.Key()) != string(int32Value(keys[seen])) {
					t.Fatalf("partition %d is not the next one: %v", seen, it.Err())
				}
				seen++
			}
			step()
			return step, func() {
				for seen < len(keys) {
					step()
				}
				it.Close()
			}
		}},
		"stream": {1, func(e *Engine) (step, end func()) {
			at := func(i int) token.Token { return token.Murmur3{}.Token(int32Value(keys[i])) }
			o, err := e.transfers.Outgoing(t.Context(), table.ID, token.Ranges{{Start: at(11), End: at(15)}}, true, 0)
			errorsOf(t, err)
			return func() { errorsOf(t, o.Send(0, func(string, int64, []byte) error { return nil })) }, o.Release
		}},
		"verification": {4, func(e *Engine) (step, end func()) {
			live, err := e.Live(table.ID)
			errorsOf(t, err)
			return func() { errorsOf(t, live.Files[0].Reader().Verify()) }, live.Release
		}},
		"scan of one SSTable": {1, func(e *Engine) (step, end func()) {
			src := e.tables.Get(table.ID).Current().SSTables[0].Projection.Stream(sstable.All())
			return func() { src.Next(); errorsOf(t, src.Err()) }, src.Close
		}},
	} {
		e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem(), Handles: vfs.NewHandles(1), Compaction: CompactionOptions{Paused: true}}, table)
		flushSideBySide(t, e, table, keys, 4)
		step, end := c.begin(e)
		mustApply(t, e, kv(table, keys[0], 0, 1, 2))
		flushed := weak.Make(e.tables.Get(table.ID).Current().Mem)
		mustFlush(t, e)
		errorsOf(t, e.Compactions().Major(t.Context(), table.ID, false))
		step()
		for i := 0; i < 5 && flushed.Value() != nil; i++ {
			runtime.GC()
		}
		if n := dataFiles(t, e, table.ID) - 1; n != c.keeps || flushed.Value() != nil {
			t.Errorf("a %s keeps %d replaced SSTables; the flushed memtable: %t", name, n, flushed.Value() != nil)
		}
		if end(); dataFiles(t, e, table.ID) != 1 {
			t.Errorf("SSTables are left after a %s", name)
		}
		errorsOf(t, e.Close())
	}
}

// TestBackgroundReadsSpareTheCache reads a table of many times the cache in each way of the background. None may evict a page.
func TestBackgroundReadsSpareTheCache(t *testing.T) {
	table := blobTable("t")
	e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem(), CacheSize: 1 << 20, Compaction: CompactionOptions{Paused: true, Throughput: -1}}, table)
	for i := range 8000 {
		mustApply(t, e, put(table, int32Value(i), nil, row.Cell{Column: 2, Value: make([]byte, 1000), Timestamp: 1, Local: row.NoLocal}))
	}
	mustFlush(t, e)
	indexed := withIndexes(table, indexOn(table, table.Regular[0].Name, schema.TargetSimple))
	repair := func(distinct bool) error {
		r := everythingOf(table)
		r.ForRepair, r.Distinct = true, distinct
		_, err := e.reader.Answer(context.Background(), nil, r, e.tables.Get(table.ID))
		return err
	}
	for _, c := range []struct {
		name string
		work func() error
	}{
		{"repair", func() error { return repair(false) }},
		{"repair of keys", func() error { return repair(true) }},
		{"verification", func() error { return e.tables.Get(table.ID).Current().SSTables[0].Reader().Verify() }},
		{"compaction", func() error { return e.Compactions().Major(t.Context(), table.ID, false) }},
		{"index build", func() error {
			e.SetSchema(snapshotOf(indexed))
			return e.BuildIndex(t.Context(), table.ID, indexed.Indexes[0].Name)
		}},
	} {
		before := e.Cache().Stats()
		errorsOf(t, c.work())
		if s := e.Cache().Stats(); s.Evicted != before.Evicted || s.Pages > before.Pages+2 {
			t.Errorf("%s: %d pages have come, and %d were evicted", c.name, s.Pages-before.Pages, s.Evicted-before.Evicted)
		}
	}
	errorsOf(t, e.Close())
}

// TestDescriptorsAreBounded starts with, reads, compacts and imports many more SSTables than may be open.
func TestDescriptorsAreBounded(t *testing.T) {
	const limit = 6
	var open, most atomic.Int64
	fsys := &descriptorCounter{FS: vfs.NewMem(), open: &open, most: &most}
	keys, table := keysByToken(200), kvTable("t")
	table = withIndexes(table, indexOn(table, "v", schema.TargetSimple))
	opts := Options{FS: fsys, Handles: vfs.NewHandles(limit), CacheSize: -1, Compaction: CompactionOptions{Paused: true}}
	e, _ := mustOpen(t, "/d", opts, table)
	flushSideBySide(t, e, table, keys, 50)
	want := values(t, e, table)
	errorsOf(t, e.Snapshots().Take(t.Context(), "s", snapshotOptions(), table.ID))
	errorsOf(t, e.Close())
	e, _ = mustOpen(t, "/d", opts, table)
	errorsOf(t, e.Compactions().Major(t.Context(), table.ID, false))
	compacted := values(t, e, table)
	errorsOf(t, e.Truncate(table.ID, nil))
	_, err := e.transfers.ImportFolder(t.Context(), table.ID, e.tables.Get(table.ID).Dir+"/snapshots/s", transfer.ImportOptions{Copy: true})
	if got := values(t, e, table); err != nil || got != want || compacted != want {
		t.Errorf("after the compaction %s; after the import %s, %v", compacted, got, err)
	}
	if errorsOf(t, e.Close()); most.Load() > limit+4 || open.Load() != 0 {
		t.Errorf("%d files of SSTables were open at once, and %d still are", most.Load(), open.Load())
	}
}

// descriptorCounter counts the files of SSTables that are open for reading.
type descriptorCounter struct {
	vfs.FS
	open, most *atomic.Int64
}

type countedFile struct {
	vfs.File
	open *atomic.Int64
}

func (c *descriptorCounter) Open(name string) (vfs.File, error) {
	f, err := c.FS.Open(name)
	if err != nil || !strings.HasSuffix(name, ".db") {
		return f, err
	}
	if n := c.open.Add(1); n > c.most.Load() {
		c.most.Store(n)
	}
	return countedFile{f, c.open}, nil
}

func (f countedFile) Close() error {
	f.open.Add(-1)
	return f.File.Close()
}
