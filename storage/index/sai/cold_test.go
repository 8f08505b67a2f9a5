package sai_test

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/index/sai"
	"github.com/helenusdb/helenus/storage/index/vector"
	"github.com/helenusdb/helenus/storage/internal/enginetest"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// indexDisk counts what is read of index files, and how many of them are open.
type indexDisk struct {
	vfs.FS
	reads, bytes, open atomic.Int64
}

func (d *indexDisk) Open(name string) (vfs.File, error) {
	f, err := d.FS.Open(name)
	if err != nil || !strings.HasSuffix(name, sstable.CompAttached) {
		return f, err
	}
	d.open.Add(1)
	return &countedIndex{f, d}, nil
}

type countedIndex struct {
	vfs.File
	disk *indexDisk
}

func (f *countedIndex) ReadAt(p []byte, at int64) (int, error) {
	f.disk.reads.Add(1)
	f.disk.bytes.Add(int64(len(p)))
	return f.File.ReadAt(p, at)
}

func (f *countedIndex) Close() error {
	f.disk.open.Add(-1)
	return f.File.Close()
}

// cost returns the reads and bytes of some work.
func (d *indexDisk) cost(work func()) (reads, bytes int64) {
	reads, bytes = d.reads.Load(), d.bytes.Load()
	work()
	return d.reads.Load() - reads, d.bytes.Load() - bytes
}

// rewriteAsFirstRelease takes all out of an index file's directory that the first release did not write, and adds its blobs of blocks.
func rewriteAsFirstRelease(t *testing.T, disk vfs.FS, name string) {
	b, err := vfs.ReadFile(disk, name, 1<<30)
	if err != nil {
		t.Fatal(err)
	}
	order, footer := binary.NativeEndian, slices.Clone(b[len(b)-16:len(b)-4])
	at := order.Uint64(footer)
	var d struct {
		Of      string
		Rows    []map[string]json.RawMessage
		Sum     uint32
		Indexes map[string][]map[string]json.RawMessage
	}
	if err := json.Unmarshal(b[at:len(b)-16], &d); err != nil {
		t.Fatal(err)
	}
	for _, p := range d.Rows {
		delete(p, "Tokens")
	}
	b = b[:at]
	for _, parts := range d.Indexes {
		for _, p := range parts {
			var blobs [][2]int
			if err := json.Unmarshal(p["Blobs"], &blobs); err != nil {
				t.Fatal(err)
			}
			if p["Guide"] != nil && len(blobs) == 1 {
				blocks := sai.BlocksOf(b[blobs[0][0]:][:blobs[0][1]])
				b = append(b, make([]byte, -len(b)&63)...) // a blob begins at a multiple of 64
				p["Blobs"] = fmt.Appendf(nil, "[[%d,%d],[%d,%d]]", blobs[0][0], blobs[0][1], len(b), len(blocks))
				b = append(b, blocks...)
			}
			delete(p, "Guide")
		}
	}
	text, err := json.Marshal(d)
	order.PutUint64(footer, uint64(len(b)))
	b = slices.Concat(b, text, footer)
	if err = errors.Join(err, vfs.WriteFile(disk, name, order.AppendUint32(b, crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli))))); err != nil {
		t.Fatal(err)
	}
}

// TestColdSearches counts what a start and each kind of search read of an index file that is not in the cache. Then it
// gives the file the form of the first release, which must be searched as it is, and be replaced once.
func TestColdSearches(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	s, disk := enginetest.NewEmbeddedTable(12_000), &indexDisk{FS: vfs.NewMem()}
	// The SSTables get too little memory to keep a blob of the index file.
	options := storage.Options{FS: disk, MemtableSpace: 256 << 20, CacheSize: 32 << 20, SSTableMemory: 8 << 10}
	e := enginetest.Open(t, "/d", options, s.Table)
	s.Fill(t, e)
	file := indexedFiles(e, s.Table)[0]
	name, size := indexFileOf(file), file.Indexes().Size()
	restart := func() (bytes int64) {
		e.Close()
		_, bytes = disk.cost(func() {
			e = enginetest.Open(t, "/d", options, s.Table)
			if err := e.Indexer().Await(t.Context(), s.ID); err != nil {
				t.Fatal(err)
			}
		})
		return bytes
	}
	defer func() { e.Close() }()
	if bytes := restart(); bytes > 16<<10 {
		t.Errorf("a start reads %d of %d bytes", bytes, size)
	}
	inRange, outside := s.Search("equal"), s.Search("equal")
	at := token.Murmur3{}.Token(inRange.Filter[0].Value)
	inRange.Range = request.KeyRange{Start: request.KeyBound{Token: token.Token{Prefix: at.Prefix / 2}}, End: request.KeyBound{Token: at, Inclusive: true}}
	outside.Filter[0].Value = enginetest.Int32(s.Rows)
	searches := []struct {
		name             string
		read             *request.Read
		rows             int
		reads, kibibytes int64
	}{
		{"equal", s.Search("equal"), 1, 6, 40},
		{"equal in a range of tokens", inRange, 1, 14, 80},
		{"beyond the last term", outside, 0, 0, 0},
		{"range", s.Search("range"), 20, 28, 200},
		{"range and equal", s.Search("range and equal"), 20, 40, 300},
		{"nearest", s.Search("nearest"), 10, 1100, 6000},
		{"nearest of 1%", s.Search("nearest of 1%"), 10, 170, 1300},
	}
	for _, c := range searches {
		search := func() {
			if n := enginetest.CountRows(t, e, c.read); n != c.rows {
				t.Errorf("%s: %d rows, want %d", c.name, n, c.rows)
			}
		}
		// The cache of a node with far more data than memory is full of other pages.
		e.Cache().Clear()
		for other, page, n := e.Cache().NewFile(), make([]byte, 4<<10), int64(0); n < 2*options.CacheSize>>12; n++ {
			e.Cache().PutPage(other, n, page)
		}
		reads, bytes := disk.cost(search)
		t.Logf("%s: %d reads, %d of %d KiB", c.name, reads, bytes>>10, size>>10)
		if reads > c.reads || bytes>>10 > c.kibibytes {
			t.Errorf("%s: want at most %d reads and %d KiB", c.name, c.reads, c.kibibytes)
		}
		e.Cache().Clear()
		search()
		if reads, _ = disk.cost(search); reads > 0 {
			t.Errorf("%s: with room in the cache the second search makes %d reads", c.name, reads)
		}
	}

	e.Close()
	rewriteAsFirstRelease(t, disk, name)
	// As long as no new file can be made, the old one serves the searches.
	options.FS = &vfs.Faulty{FS: disk, Hook: func(op vfs.Op, name string) error {
		if op == vfs.OpCreate && strings.Contains(name, sstable.CompAttached) {
			return errors.New("no new index file")
		}
		return nil
	}}
	e = enginetest.Open(t, "/d", options, s.Table)
	for _, c := range searches {
		var notes request.Notes
		c.read.Notes = notes.Open()
		if n := enginetest.CountRows(t, e, c.read); n != c.rows || len(c.read.Notes.Cost().Indexes) == 0 {
			t.Errorf("%s in a file of the first release: %d rows by the indexes %v", c.name, n, c.read.Notes.Cost().Indexes)
		}
	}
	options.FS = disk
	if first, second := restart(), restart(); first < size/2 || second > 16<<10 {
		t.Errorf("with a file of the first release one start reads %d bytes, and the next %d", first, second)
	}
	if linked, _ := indexedFiles(e, s.Table)[0].Indexes().Graphs(); linked != s.Rows {
		t.Errorf("the new file has %d vectors in graphs", linked)
	}
}

// TestGraphsWithoutCodes searches vectors in clusters that are too tight for codes. Their graphs are built in memory, so
// the part is split. Only some rows have a vector, and the cache holds a few pages.
func TestGraphsWithoutCodes(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	s := enginetest.NewEmbeddedTable(12_000)
	var centers [][]float32
	for range 20 {
		centers = append(centers, vector.AppendFloats(nil, s.Draw()))
	}
	draw := func() (v []byte) {
		var noise [4]float32
		for i := range noise {
			noise[i] = float32(s.Random.NormFloat64() / 50)
		}
		for i, x := range centers[s.Random.IntN(len(centers))] {
			v = types.AppendFloat32(v, x+noise[i%len(noise)]/2)
		}
		return v
	}
	e := enginetest.Open(t, "/d", storage.Options{FS: vfs.NewMem(), MemtableSpace: 14 << 20, CacheSize: 64 << 10}, s.Table)
	defer e.Close()
	for k := range s.Rows {
		key := enginetest.Int32(k)
		ms := []request.Mutation{enginetest.Put(s.Table, key, [][]byte{key}, row.Cell{Column: s.ByName["tag"].ID, Timestamp: 1, Local: row.NoLocal, Value: enginetest.Int32(k % 100)})}
		if k%7 > 0 {
			ms = append(ms, enginetest.Put(s.Table, key, [][]byte{key}, row.Cell{Column: s.ByName["v"].ID, Timestamp: 1, Local: row.NoLocal, Value: draw()}))
		}
		if _, err := e.Apply(ms); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(e.Flush(t.Context()), e.Compactions().Major(t.Context(), s.ID, false), e.Indexer().Await(t.Context(), s.ID)); err != nil {
		t.Fatal(err)
	}
	state := e.Indexer().State(s.ID, "v")
	if linked, _ := state.SSTables[0].File.Indexes().Graphs(); state.Building || linked == 0 || len(state.SSTables[0].Segments) < 2 {
		t.Fatalf("%d vectors are in graphs, in the parts %v", linked, state.SSTables[0].Segments)
	}
	for _, kind := range []string{"nearest", "nearest of 1%"} {
		rd := s.Search(kind)
		rd.Nearest.Query = draw()
		it, err := e.Read(t.Context(), rd)
		if err != nil {
			t.Fatal(err)
		}
		got, query := bestOf(collect(t, it, s.Table, 0), rd.Nearest, vector.Cosine), vector.AppendFloats(nil, rd.Nearest.Query)
		want := bestOf(filtered(t, e, rd), rd.Nearest, vector.Cosine)
		score := func(r foundRow) float32 { return vector.Cosine.Score(query, vector.AppendFloats(nil, r.vector)) }
		if len(got) != 10 || score(got[7]) < score(want[9]) {
			t.Errorf("%s: %d rows, of which fewer than 8 are among the best", kind, len(got))
		}
	}
}

// TestDeletedIndexIsClosed follows the open files and the memory of an index file to their end.
func TestDeletedIndexIsClosed(t *testing.T) {
	t.Parallel()
	s, disk := enginetest.NewEmbeddedTable(2100), &indexDisk{FS: vfs.NewMem()}
	e := enginetest.Open(t, "/d", storage.Options{FS: disk, Handles: vfs.NewHandles(100)}, s.Table)
	defer e.Close()
	s.Fill(t, e)
	expect := func(n int64, when string) {
		t.Helper()
		if got := disk.open.Load(); got != n {
			t.Errorf("%s the file is open %d times, want %d", when, got, n)
		}
	}
	rd := s.Search("equal")
	rd.Filter, rd.RowLimit = []request.Filter{{Column: s.ByName["number"], Op: request.OpLT, Value: enginetest.Int32(1000)}}, 0
	var notes request.Notes
	rd.Notes = notes.Open()
	searched := indexedFiles(e, s.Table)[0].Indexes()
	it, err := e.Read(t.Context(), rd)
	if err = errors.Join(err, e.RebuildIndex(t.Context(), s.ID, s.Indexes[0].Name)); err != nil {
		t.Fatal(err)
	}
	expect(2, "while a search holds the former one,")
	e.Cache().Clear()
	if len(collect(t, it, s.Table, 0)) != 1000 || searched.Damage() != nil {
		t.Error("the search has lost its file: ", searched.Damage())
	}
	expect(1, "after a rebuild")
	for n, next := range []*schema.Table{enginetest.IndexedBy(s.Table), s.Table} {
		e.SetSchema(enginetest.SchemaAt(uint64(2+n), next))
		if err := e.Indexer().Await(t.Context(), s.ID); err != nil {
			t.Fatal(err)
		}
		expect(int64(n), "after DROP INDEX or CREATE INDEX")
	}
	e.SetSchema(enginetest.SchemaAt(4))
	harness.Await(t, "the files are closed in the background", func() bool { return disk.open.Load() <= 0 && e.Cache().Stats().HeldBytes <= 0 })
	expect(0, "after DROP TABLE")
	if e.Cache().Stats().HeldBytes != 0 {
		t.Errorf("%d bytes of the cache stay reserved", e.Cache().Stats().HeldBytes)
	}
}

// TestIndexesShareDescriptors searches more SSTables than the node may have descriptors, and replaces their index files
// during the search.
func TestIndexesShareDescriptors(t *testing.T) {
	t.Parallel()
	s, disk, options := enginetest.NewEmbeddedTable(300), &indexDisk{FS: vfs.NewMem()}, storage.Options{Handles: vfs.NewHandles(2), CacheSize: -1}
	options.FS, options.Compaction.Paused = disk, true
	e := enginetest.Open(t, "/d", options, s.Table)
	defer e.Close()
	for range 6 {
		s.Fill(t, e)
	}
	open := request.KeyBound{Open: true}
	rd := &request.Read{Table: s.Table, Now: 1000, Range: request.KeyRange{Start: open, End: open}}
	rd.Filter = []request.Filter{{Column: s.ByName["number"], Op: request.OpLT, Value: enginetest.Int32(160)}}
	if n := enginetest.CountRows(t, e, rd); n != 160 || disk.open.Load() > 2 {
		t.Errorf("%d rows, with %d open index files", n, disk.open.Load())
	}
	searched := sliceutil.Map(indexedFiles(e, s.Table), (*table.File).Indexes)
	it, err := e.Read(t.Context(), rd)
	if err = errors.Join(err, e.RebuildIndex(t.Context(), s.ID, s.Indexes[0].Name)); err != nil {
		t.Fatal(err)
	}
	if len(collect(t, it, s.Table, 0)) != 160 || slices.ContainsFunc(searched, func(f *sai.File) bool { return f.Damage() != nil }) {
		t.Error("the search has lost its files")
	}
}

// TestSearchesWithSmallCache repeats searches on a node whose cache is far too small for its index file. Soon they must hardly read that
// file, and must find the rows that they found at first.
func TestSearchesWithSmallCache(t *testing.T) {
	harness.Tier2(t)
	t.Setenv(storage.TinyBudgetVariable, "")
	s, disk := enginetest.NewEmbeddedTable(7000), &indexDisk{FS: vfs.NewMem()}
	e := enginetest.Open(t, "/d", storage.Options{FS: disk, MemtableSpace: 256 << 20, CacheSize: 32 << 10}, s.Table)
	defer e.Close()
	s.Fill(t, e)
	for _, kind := range []string{"nearest", "range", "nearest of 1%"} {
		search := s.Search(kind)
		keys := func() (list []string) {
			it, err := e.Read(t.Context(), search)
			if err != nil {
				t.Fatal(err)
			}
			defer it.Close()
			for it.NextPartition() {
				list = append(list, string(it.Key()))
			}
			return list
		}
		want := keys()
		for range 40 {
			keys()
		}
		var got []string
		if reads, _ := disk.cost(func() { got = keys() }); len(got) < 10 || !slices.Equal(got, want) || reads > 0 && kind != "nearest of 1%" {
			t.Errorf("%s: %d reads find %x, want %x", kind, reads, got, want)
		}
		if kind != "nearest" {
			continue
		}
		sketched := e.Stats().SSTableMemory.Loaded + int64(vector.SketchBytes(s.Rows, 128))
		harness.Await(t, "the codes get a sketch", func() bool {
			for range 50 {
				got = keys()
				if !slices.Equal(got, want) {
					t.Fatalf("the search finds %x, want %x", got, want)
				}
			}
			return e.Stats().SSTableMemory.Loaded >= sketched
		})
	}
}
