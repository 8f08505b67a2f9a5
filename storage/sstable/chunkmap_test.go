package sstable

import (
	"fmt"
	"math/rand"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/internal/cache"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// withMap gives an SSTable its chunk map if its format allows one, and takes its Bloom filter away, so that absent keys reach the map.
func withMap(t *testing.T, r *Reader) {
	t.Helper()
	if x, ok := r.index.(*bigIndex); ok && r.order.partitioner != nil && r.first != nil {
		m, err := x.buildMap()
		if err != nil {
			t.Fatal(err)
		}
		r.chunkMap.part.value.Store(m)
		r.filter.drop()
	}
}

// writeSorted sorts partitions by the tokens of the options' partitioner, and writes them into the folder "d".
func writeSorted(t *testing.T, fs vfs.FS, d Descriptor, o WriterOptions, parts []writtenPartition) {
	t.Helper()
	w, err := NewWriter(fs, "d", d, o)
	if err != nil {
		t.Fatal(err)
	}
	for i := range parts {
		parts[i].p.Token = w.order.token(parts[i].p.Key)
	}
	slices.SortFunc(parts, func(a, b writtenPartition) int { return a.p.Token.Compare(b.p.Token) })
	for _, x := range parts {
		x.p.Rows = &listed{list: slices.Clone(x.list)}
		_ = w.Append(&x.p) // Finish returns the error
	}
	if err := w.Finish(); err != nil {
		t.Fatal(err)
	}
}

// TestChunkMapFindsEveryKey draws tables, rows, partitioners and sizes of chunks. With ByteOrderedPartitioner, runs of keys share the prefix
// of their tokens. With hashed tokens, the map must find every key without the index.
func TestChunkMapFindsEveryKey(t *testing.T) {
	for seed := range int64(30) {
		r := rand.New(rand.NewSource(seed))
		table, parts := randomTable(r), make([]writtenPartition, 1+r.Intn(80))
		if table.Options.Compression = (map[string]string{"enabled": "false"}); seed%5 > 0 {
			table.Options.Compression = map[string]string{"class": "LZ4Compressor", "chunk_length_in_kb": fmt.Sprint(1 << r.Intn(7))}
		}
		for i := range parts {
			x := &parts[i]
			x.p = row.Partition{Key: fmt.Appendf(nil, "%-8d%d", r.Intn(1+int(seed)), i), Deletion: row.Live}
			if r.Intn(3) == 0 {
				x.list = randomUnfiltered(r, table, 9)
			}
			if len(x.list) == 0 || r.Intn(4) == 0 {
				x.p.Deletion = row.Deletion{Timestamp: int64(r.Intn(9) - 4), Local: 1_700_000_000}
			}
		}
		fs, d := countReads(newMem(t)), writerDesc
		d.Version = []Version{NB, OA}[seed%2]
		partitioner := []string{"ByteOrdered", "Murmur3", "Random"}[seed%3]
		writeSorted(t, fs, d, WriterOptions{Table: table, Partitioner: "org.apache.cassandra.dht." + partitioner + "Partitioner"}, parts)
		rd := mustOpen(t, fs, "d", d, OpenOptions{Cache: cache.New(1 + seed%4<<16)})
		withMap(t, rd)
		v, err := rd.Project(table)
		if err != nil {
			t.Fatal(err)
		}
		var f Finder
		for i := range parts {
			fs.take()
			key := parts[i].p.Key
			p, err := f.Lookup(v, key, nil, false)
			if err != nil || p == nil || seed%3 > 0 && fs.take()[CompIndex] > 0 {
				t.Fatalf("seed %d: %s is not found by the map: %v, %v", seed, key, p != nil, err)
			}
			comparePartition(t, seed, &parts[i], p)
			if p, err := f.Lookup(v, append(slices.Clip(key), 'x'), nil, false); p != nil || err != nil {
				t.Fatalf("seed %d: the key after %s: %v, %v", seed, key, p != nil, err)
			}
		}
	}
}

// pairsOf writes n rows with values of the given size.
func pairsOf(t *testing.T, fs vfs.FS, table *schema.Table, n, size int) {
	parts, value := make([]writtenPartition, n), make([]byte, size)
	for i := range parts {
		x := &row.Row{Liveness: row.NoLiveness, Deletion: row.Live, Cells: []row.Cell{{Column: 2, Value: value, Local: row.NoLocal}}}
		parts[i] = writtenPartition{row.Partition{Key: pairKey(uint64(i)), Deletion: row.Live}, []row.Unfiltered{{Row: x}}}
	}
	writeSorted(t, fs, writerDesc, WriterOptions{Table: table}, parts)
}

// TestOneReadForRow reads rows of many sizes through a cache that is too small. The largest index is turned into a map in the background.
func TestOneReadForRow(t *testing.T) {
	for _, c := range []struct{ rows, size, reads int }{{70_000, 10, 1}, {300, 5000, 1}, {30, 100_000, 1}, {3, 4 << 20, 5}} {
		fs := countReads(newMem(t))
		pairsOf(t, fs, pairTable(), c.rows, c.size)
		b := NewBudget(BudgetOptions{Limit: 64 << 20})
		r := mustOpen(t, fs, "d", writerDesc, OpenOptions{Budget: b, Cache: cache.New(1)})
		var f Finder
		n := min(c.rows, 300)
		readAll := func() {
			r.cache.ClearKeys()
			for i := range uint64(n) {
				if p, err := f.Lookup(r.Self(), pairKey(i), nil, false); err != nil || len(p.Rows.Next().Row.Cells[0].Value) != c.size || p.Rows.Next() != nil {
					t.Fatal(c, i, err)
				}
			}
		}
		harness.Await(t, "the map is built", func() bool { readAll(); return r.chunkMap.Get(b) != nil && !b.building.Load() })
		fs.take()
		readAll()
		if got := fs.take(); len(got) != 1 || got[CompData] > n*c.reads {
			t.Errorf("%d rows of %d bytes take the reads %v", n, c.size, got)
		}
		if r.Close(); b.Stats() != (BudgetStats{Limit: 64 << 20}) {
			t.Errorf("%+v is left", b.Stats())
		}
	}
}

// TestOneReadForSlice reads 50 rows, which span several chunks, from the middle of a partition. The cache has the partition's head, but no chunk.
func TestOneReadForSlice(t *testing.T) {
	table := newSchemas(t).table(t, "t", "CREATE TABLE ks.t (k int, c int, v blob, PRIMARY KEY (k, c))")
	wide := writtenPartition{p: row.Partition{Key: int32s(1)[0], Deletion: row.Live}}
	for c := range int32(500) {
		cells := []row.Cell{{Column: table.ByName["v"].ID, Value: make([]byte, 1000), Local: row.NoLocal}}
		wide.list = append(wide.list, row.Unfiltered{Row: &row.Row{Clustering: int32s(c), Liveness: row.NoLiveness, Deletion: row.Live, Cells: cells}})
	}
	fs := countReads(newMem(t))
	writeSorted(t, fs, writerDesc, WriterOptions{Table: table}, []writtenPartition{wide})
	r := mustOpen(t, fs, "d", writerDesc, OpenOptions{Cache: cache.New(8 << 20)})
	for range 2 { // the first lookup caches the key, and the second the head
		if _, err := r.Self().Lookup(wide.p.Key, nil, false); err != nil {
			t.Fatal(err)
		}
	}
	head := r.cache.Page(r.data.pages.id, ^0)
	r.cache.Forget(r.data.pages.id)
	r.cache.PutPage(r.data.pages.id, ^0, head)
	for limit, end := range map[int]row.Bound{50: row.All.End, 0: {Values: int32s(251)}} {
		var f Finder
		f.Limit(limit)
		f.Spare(true)
		fs.take()
		p, err := f.Lookup(r.Self(), wide.p.Key, []row.Slice{{Start: row.Bound{Values: int32s(200)}, End: end}}, false)
		for i := range 50 {
			if err != nil || p.Rows.Next() == nil {
				t.Fatal(i, err)
			}
		}
		if got := fs.take()[CompData]; got != 1 || f.w.expected > 270_000 {
			t.Errorf("with the limit %d, the slice takes %d reads, up to byte %d", limit, got, f.w.expected)
		}
	}
	for _, c := range []struct{ limit, rows, reads int }{{50, 50, 1}, {0, 400, 3}} {
		var f Finder
		f.Limit(c.limit)
		f.Spare(true)
		fs.take()
		p, err := f.Lookup(r.Self(), wide.p.Key, []row.Slice{{Start: row.All.Start, End: row.Bound{Values: int32s(450)}}}, true)
		for i := range int32(c.rows) {
			if err != nil || !slices.Equal(p.Rows.Next().Row.Clustering[0], int32s(449 - i)[0]) {
				t.Fatal(i, err)
			}
		}
		if got := fs.take()[CompData]; got > c.reads {
			t.Errorf("%d rows in reverse order take %d reads", c.rows, got)
		}
	}
}

// TestNoReadAheadBackwards moves a window backwards, as a reversed read does. It must not read again the chunks that it has left behind.
func TestNoReadAheadBackwards(t *testing.T) {
	fs := newMem(t)
	pairsOf(t, fs, pairTable(), 100, 5000)
	pages := mustOpen(t, fs, "d", writerDesc, OpenOptions{Cache: cache.New(1)}).data.pages
	w := pages.window()
	for at := pages.length - 1; at >= 0; at -= pages.step {
		if _, err := w.bytes(at, 1); err != nil || w.run != nil {
			t.Fatalf("at %d: has read ahead: %t, error: %v", at, w.run != nil, err)
		}
	}
}

// TestSpareShortcutYields checks that a busy Shortcut gives its memory up for another one only if it saves no disk reads.
func TestSpareShortcutYields(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b, file := NewBudget(BudgetOptions{Limit: 100 << 10}), &Reader{}
		file.refs.Store(1)
		var spare, needed Shortcut[int]
		spare.PlanSpare(50<<10, 4)
		needed.Plan(50<<10, 0)
		for i, wanted := range []*Shortcut[int]{&spare, &needed, &spare} {
			for range 100 {
				wanted.Missed(b, file, func() (*int, error) { return new(1), nil })
				synctest.Wait()
				spare.Get(b)
				needed.Get(b)
			}
			if (spare.Get(b) != nil) != (i == 0) || (needed.Get(b) != nil) != (i > 0) {
				t.Errorf("after turn %d: %+v", i, b.Stats())
			}
		}
	})
}

// TestShortcutsYield checks that a Shortcut gives its memory up if it is not used, or if metadata need the room.
func TestShortcutsYield(t *testing.T) {
	b, file := NewBudget(BudgetOptions{Limit: 100 << 10}), &Reader{}
	file.refs.Store(1)
	var used, unused, large Shortcut[int]
	for i, s := range []*Shortcut[int]{&used, &unused, &large} {
		s.Plan(int64(20<<10+i/2*(80<<10)), 0)
		for range 2 * harmfulMisses {
			s.Missed(b, file, func() (*int, error) { return new(1), nil })
		}
	}
	if unused.Get(b) == nil || large.Get(b) != nil || b.Stats().Shortage != (Shortage{}) {
		t.Errorf("after the misses: %+v", b.Stats())
	}
	for range 3 * b.opts.Limit / strainBytes {
		used.Get(b)
		b.noteStrain()
	}
	if used.Get(b) == nil || unused.Get(b) != nil {
		t.Errorf("after many disk reads: %+v", b.Stats())
	}
	var filter partState
	b.declare(&filter, 90<<10)
	for misses := 0; !b.missed(&filter); misses++ {
		if used.Get(b); misses > 100 {
			t.Fatal("a filter gets no room")
		}
	}
}
