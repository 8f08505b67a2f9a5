package storage

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"strings"
	"sync"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/snapshot"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/transfer"
	"github.com/helenusdb/helenus/storage/vfs"
)

// cachingDisk models the system's file cache for all files named Data.db.
type cachingDisk struct {
	vfs.FS
	mu sync.Mutex // guards the rest
	// pages has the cached pages of each file by its base name, which its hard links share.
	pages map[string]map[int64]bool
	// reads counts all reads, and direct those that bypass the cache. mostUnsent is the most bytes that a file has kept from the disk.
	reads, direct, mostUnsent int
}

const modelPage = 4 << 10

type cachingFile struct {
	vfs.File
	disk     *cachingDisk
	name     string
	bypassed bool
	unsent   int
}

func (d *cachingDisk) Open(name string) (vfs.File, error)   { return d.wrap(name, d.FS.Open) }
func (d *cachingDisk) Create(name string) (vfs.File, error) { return d.wrap(name, d.FS.Create) }

func (d *cachingDisk) wrap(name string, open func(string) (vfs.File, error)) (vfs.File, error) {
	f, err := open(name)
	if err != nil || !strings.HasSuffix(name, sstable.CompData) {
		return f, err
	}
	return &cachingFile{File: f, disk: d, name: path.Base(name)}, nil
}

func (d *cachingDisk) locked(do func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	do()
}

func (f *cachingFile) cache(off int64, n int) {
	if f.disk.pages[f.name] == nil {
		f.disk.pages[f.name] = map[int64]bool{}
	}
	for i := off / modelPage; i*modelPage < off+int64(n); i++ {
		f.disk.pages[f.name][i] = true
	}
}

func (f *cachingFile) ReadAt(p []byte, off int64) (int, error) {
	f.disk.locked(func() {
		if f.disk.reads++; f.bypassed {
			f.disk.direct++
		} else {
			f.cache(off, len(p))
		}
	})
	return f.File.ReadAt(p, off)
}

func (f *cachingFile) WriteAt(p []byte, off int64) (int, error) {
	f.disk.locked(func() {
		f.cache(off, len(p))
		f.unsent += len(p)
		f.disk.mostUnsent = max(f.disk.mostUnsent, f.unsent)
	})
	return f.File.WriteAt(p, off)
}

func (f *cachingFile) StartSync() { f.unsent = 0 }
func (f *cachingFile) Bypass()    { f.bypassed = true }
func (f *cachingFile) Evict()     { f.disk.locked(func() { delete(f.disk.pages, f.name) }) }

func (f *cachingFile) Cached() (share float64) {
	size, _ := f.Size()
	f.disk.locked(func() { share = min(float64(len(f.disk.pages[f.name])*modelPage)/float64(size), 1) })
	return share
}

// quietTable is a table of about 6 MB in three SSTables, whose rows alternate between them.
type quietTable struct {
	*schema.Table
	t    *testing.T
	e    *Engine
	disk *cachingDisk
}

const quietRows, quietValue = 6000, 1000

// newQuietTable writes the rows, of which "at" gives the partition and the clustering.
func newQuietTable(t *testing.T, o Options, at func(i int) (p, c int)) *quietTable {
	t.Setenv(TinyBudgetVariable, "")
	q := &quietTable{Table: chunkTable(), t: t, disk: &cachingDisk{FS: vfs.NewMem(), pages: map[string]map[int64]bool{}}}
	q.Options = schema.DefaultOptions()
	o.FS, o.MemtableSpace, o.Compaction.Paused = q.disk, 256<<20, true
	q.e, _ = mustOpen(t, "/d", o, q.Table)
	t.Cleanup(func() { q.e.Close() })
	random := rand.NewChaCha8([32]byte{})
	for part := range 3 {
		for i := part; i < quietRows; i += 3 {
			p, c := at(i)
			v := make([]byte, quietValue)
			_, _ = random.Read(v)
			_, err := q.e.Apply([]request.Mutation{put(q.Table, int32Value(p), [][]byte{int32Value(c)}, row.Cell{Column: 3, Value: v, Timestamp: 1, Local: row.NoLocal})})
			q.must(err)
		}
		mustFlush(t, q.e)
	}
	return q
}

func narrowRows(i int) (p, c int) { return i, 0 }
func wideRows(i int) (p, c int)   { return i / 3000, i % 3000 }

func (q *quietTable) must(err error) {
	q.t.Helper()
	if err != nil {
		q.t.Fatal(err)
	}
}

func (q *quietTable) compact() { q.must(q.e.Compactions().Major(q.t.Context(), q.ID, false)) }

// read reads every so many rows, and returns how many reads of files that took.
func (q *quietTable) read(every int, at func(i int) (p, c int)) (reads int) {
	q.disk.locked(func() { q.disk.reads = 0 })
	for i := 0; i < quietRows; i += every {
		p, c := at(i)
		bound := row.Bound{Values: [][]byte{int32Value(c)}, Inclusive: true}
		if n := readAll(q.t, q.e, &request.Read{Table: q.Table, Keys: [][]byte{int32Value(p)}, Slices: []row.Slice{{Start: bound, End: bound}}}); n != 1 {
			q.t.Fatalf("row %d is found %d times", i, n)
		}
	}
	q.disk.locked(func() { reads = q.disk.reads })
	return reads
}

// cached returns the fraction of the live SSTables that is in the system's cache.
func (q *quietTable) cached() float64 {
	var pages, size int64
	for _, f := range q.e.tables.Get(q.ID).Current().Files() {
		q.disk.locked(func() { pages += int64(len(q.disk.pages[f.Descriptor().File(sstable.CompData)])) })
		size += f.Reader().DataSize()
	}
	return float64(pages*modelPage) / float64(size)
}

func (q *quietTable) chill() { q.disk.locked(func() { clear(q.disk.pages) }) }

// TestCompactionKeepsHotRows checks that the node's cache has the rows that were read repeatedly after a compaction too, and little else.
func TestCompactionKeepsHotRows(t *testing.T) {
	for name, at := range map[string]func(int) (int, int){
		"narrow partitions": narrowRows, "wide partitions": wideRows,
		"partitions that become wide": func(i int) (int, int) { return i / 12, i % 12 },
	} {
		t.Run(name, func(t *testing.T) {
			const every = 601
			q := newQuietTable(t, Options{}, at)
			for range 3 {
				q.read(every, at)
			}
			for range 3 { // the cached data must not multiply
				q.compact()
				if reads, cached := q.read(every, at), q.e.Cache().Stats().PageBytes; reads > 0 || cached > quietRows*quietValue/5 {
					t.Fatalf("the hot rows need %d reads, and the cache has %d bytes", reads, cached)
				}
			}
		})
	}
	t.Run("scans", func(t *testing.T) {
		q := newQuietTable(t, Options{}, narrowRows)
		for range 2 {
			readAll(t, q.e, everythingOf(q.Table))
		}
		if q.compact(); q.read(1, narrowRows) > 20 {
			t.Error("a table that was wholly in the cache is read from its file again")
		}
	})
	t.Run("rows that were read once", func(t *testing.T) {
		q := newQuietTable(t, Options{}, narrowRows)
		q.read(601, narrowRows)
		if q.compact(); q.read(601, narrowRows) < 5 {
			t.Error("the compaction has loaded them")
		}
	})
}

// TestMaintenanceSparesFileCache checks that maintenance leaves a cold table out of the system's cache, and a cached table in it. It must
// not read a cached table from the disk either.
func TestMaintenanceSparesFileCache(t *testing.T) {
	repair := func(q *quietTable) {
		rd := everythingOf(q.Table)
		rd.ForRepair, rd.RowLimit = true, 500
		_, err := q.e.Answer(q.t.Context(), nil, rd)
		for c := 0; c < 3000 && err == nil; c += 500 {
			rd.Keys = [][]byte{int32Value(1)}
			rd.After = &request.Position{Key: rd.Keys[0], Clustering: [][]byte{int32Value(c)}}
			_, err = q.e.Answer(q.t.Context(), nil, rd)
		}
		q.must(err)
	}
	backUp := func(q *quietTable) {
		q.must(q.e.Snapshots().Take(q.t.Context(), "tag", snapshot.Options{}, q.ID))
		for _, live := range q.e.tables.Get(q.ID).Current().Files() {
			f, err := q.e.Snapshots().OpenFile(q.Keyspace, q.Name, q.ID, "tag", live.Descriptor().File(sstable.CompData))
			q.must(err)
			_, err = f.ReadAt(make([]byte, live.Reader().DataSize()), 0)
			q.must(errors.Join(err, f.Close()))
		}
	}
	send := func(whole bool) func(*quietTable) {
		return func(q *quietTable) {
			out := q.outgoing(whole)
			for i := range out.Parts {
				q.must(out.Send(i, func(string, int64, []byte) error { return nil }))
			}
		}
	}
	for name, step := range map[string]func(*quietTable){
		"compaction": (*quietTable).compact, "repair": repair, "backup": backUp, "whole stream": send(true), "partial stream": send(false),
	} {
		for _, cold := range []bool{true, false} {
			t.Run(fmt.Sprint(name, ", cold ", cold), func(t *testing.T) {
				q := newQuietTable(t, Options{FileCache: 1 << 30}, wideRows)
				if cold {
					q.chill()
				}
				step(q)
				share := q.cached()
				q.disk.locked(func() {
					// A repair that read chunk by chunk would need over 200 reads.
					if cold && (share > 0.02 || q.disk.direct > 120) || !cold && (share < 1 || q.disk.direct > 0) || q.disk.mostUnsent > 3<<20 {
						t.Errorf("%.2f of the table is cached after %d direct reads, and %d bytes have waited for a sync", share, q.disk.direct, q.disk.mostUnsent)
					}
				})
			})
		}
	}
}

// outgoing begins to stream all SSTables of the table.
func (q *quietTable) outgoing(whole bool) *transfer.Outgoing {
	out, err := q.e.Transfers().Outgoing(q.t.Context(), q.ID, token.Union(token.Murmur3{}, token.Range{}), whole, 0)
	q.must(err)
	q.t.Cleanup(out.Release)
	return out
}

// TestReceivedSSTablesAreNotCached streams a table to itself.
func TestReceivedSSTablesAreNotCached(t *testing.T) {
	q := newQuietTable(t, Options{}, narrowRows)
	q.compact()
	q.chill()
	in, err := q.e.Transfers().Incoming(q.ID)
	q.must(err)
	defer in.Close()
	out := q.outgoing(true)
	keep, err := in.Receive(out.Parts[0], func(sink sstable.Sink) error { return out.Send(0, sink) })
	q.must(err)
	q.must(errors.Join(keep(t.Context()), in.Commit(t.Context())))
	if share := q.cached(); share > 0.02 || q.disk.mostUnsent > 3<<20 {
		t.Errorf("%.2f of the table is cached, and %d bytes have waited for a sync", share, q.disk.mostUnsent)
	}
}

// TestCompactionOfPartlyCachedTable checks that the output stays in the system's cache only if all data fit there.
func TestCompactionOfPartlyCachedTable(t *testing.T) {
	for room, fits := range map[int64]bool{8 << 20: true, 4 << 20: false} {
		q := newQuietTable(t, Options{FileCache: room}, narrowRows)
		q.chill()
		q.read(101, narrowRows)
		if q.compact(); q.cached() >= 1 != fits || !fits && q.cached() > 0.25 {
			t.Errorf("with room for %d bytes, %.2f of the table is cached", room, q.cached())
		}
	}
}
