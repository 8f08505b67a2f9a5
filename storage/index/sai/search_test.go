package sai_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/index/vector"
	"github.com/helenusdb/helenus/storage/internal/enginetest"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

const sasiClass = "org.apache.cassandra.index.sasi.SASIIndex"

// indexedWorld writes to a table with every kind of index, and compares searches with testing all rows.
type indexedWorld struct {
	t      *testing.T
	r      *rand.Rand
	table  *schema.Table
	all    []*schema.Index
	now    int64
	epoch  uint64
	served int // reads that an index has served
}

func newIndexedWorld(t *testing.T, seed uint64) *indexedWorld {
	clustering := enginetest.Column("c", schema.Clustering, types.TDecimal)
	clustering.Desc = seed%2 == 0
	table := enginetest.NewTable("indexed", enginetest.Column("a", schema.PartitionKey, types.TInt), enginetest.Column("b", schema.PartitionKey, types.TText),
		clustering, enginetest.Column("s", schema.Static, types.TInt),
		enginetest.Column("i", schema.Regular, types.TInt), enginetest.Column("f", schema.Regular, types.TDouble), enginetest.Column("d", schema.Regular, types.TDecimal),
		enginetest.Column("u", schema.Regular, types.TTimeuuid), enginetest.Column("t", schema.Regular, types.TText), enginetest.Column("any", schema.Regular, types.TText),
		enginetest.Column("part", schema.Regular, types.TText), enginetest.Column("words", schema.Regular, types.TText),
		enginetest.Column("m", schema.Regular, types.MapOf(types.TInt, types.TText, false)), enginetest.Column("v", schema.Regular, types.VectorOf(types.TFloat, 3)))
	w := &indexedWorld{t: t, r: rand.New(rand.NewPCG(seed, 26)), now: 1_000_000}
	for name := range strings.FieldsSeq("a c s i f d u t v") {
		w.all = append(w.all, enginetest.AttachedOn(table, name, schema.TargetSimple))
	}
	w.all = append(w.all, enginetest.AttachedOn(table, "any", schema.TargetSimple, "case_sensitive", "false"),
		enginetest.AttachedOn(table, "part", schema.TargetSimple, "class_name", sasiClass, "mode", "CONTAINS"),
		enginetest.AttachedOn(table, "words", schema.TargetSimple, "index_analyzer", "standard"),
		enginetest.AttachedOn(table, "m", schema.TargetKeys), enginetest.AttachedOn(table, "m", schema.TargetValues), enginetest.AttachedOn(table, "m", schema.TargetEntries))
	w.table = enginetest.IndexedBy(table, w.all...)
	return w
}

func (w *indexedWorld) value(t *types.Type) []byte {
	r := w.r
	switch t.Kind {
	case types.Int:
		if r.IntN(50) == 0 {
			return []byte{}
		}
		return enginetest.Int32(r.IntN(12) - 4)
	case types.Double:
		special := []float64{math.NaN(), math.Inf(-1), math.Copysign(0, -1), 0, float64(r.IntN(400)-200) / 4}
		return binary.BigEndian.AppendUint64(nil, math.Float64bits(special[min(r.IntN(30), 4)]))
	case types.Decimal: // equal values come in several forms
		scale := r.IntN(3)
		return binary.BigEndian.AppendUint32(enginetest.Int32(scale), uint32((r.IntN(400)-100)*[]int{1, 10, 100}[scale]))
	case types.Timeuuid:
		return []byte{byte(r.IntN(3)), 0, 0, 0, 0, byte(r.IntN(3)), 0x10, byte(r.IntN(2)), byte(r.IntN(3) * 0x70), 0, 0, 0, 0, 0, 0, 0}
	case types.Vector:
		return types.AppendFloat32(types.AppendFloat32(types.AppendFloat32(nil, r.Float32()-0.5), r.Float32()-0.5), r.Float32())
	}
	text := []byte{}
	if r.IntN(300) == 0 {
		text = bytes.Repeat([]byte("x"), 5000)
	}
	for range r.IntN(4) {
		text = append(text, []string{"ab", "Ab", "b ", "é", " c", strings.Repeat("long", 16)}[r.IntN(6)]...)
	}
	return text
}

// key draws among many small partitions and one that is wide.
func (w *indexedWorld) key() []byte {
	n := max(w.r.IntN(150)-50, 0)
	return request.JoinKey([][]byte{enginetest.Int32(n % 10), {byte('a' + n/10)}})
}

func (w *indexedWorld) mutation() request.Mutation {
	var b request.Builder
	r, t, key := w.r, w.table, w.key()
	b.Reset(t, key, token.Murmur3{}.Token(key))
	at := w.now*10 - r.Int64N(3000) // later writes may have earlier timestamps
	gone := row.Deletion{Timestamp: at, Local: w.now}
	cell := func(c *schema.Column) {
		x := row.Cell{Column: c.ID, Timestamp: at, Local: row.NoLocal, Value: w.value(c.Type)}
		if c.Type.IsMultiCell() {
			x.Path = enginetest.Int32(r.IntN(5))
		}
		switch r.IntN(12) {
		case 0:
			x.Value, x.Local = nil, w.now
		case 1:
			x.TTL, x.Local = 500, w.now+500
		}
		b.Cell(x)
	}
	clustering := [][]byte{w.value(types.TDecimal)}
	switch n := r.IntN(1000); {
	case n < 4 && key[len(key)-2] != 'a':
		b.DeletePartition(gone)
	case n < 6:
		b.DeleteRange(row.Slice{Start: row.Bound{Values: clustering}, End: row.Bound{Inclusive: true}}, gone)
	case n < 80:
		b.Static()
		cell(t.Static[0])
	case n < 160:
		b.Row(clustering)
		b.DeleteRow(gone)
	default:
		b.Row(clustering)
		for _, c := range t.Regular {
			if r.IntN(2) == 0 {
				cell(c)
			}
		}
		b.Liveness(row.Liveness{Timestamp: at, Expiry: row.NoLocal})
	}
	return b.Mutation()
}

func (w *indexedWorld) filter(x *schema.Index) request.Filter {
	c, r := x.Column, w.r
	f := request.Filter{Column: c, Value: w.value(c.Type)}
	switch {
	case x.Target == schema.TargetKeys:
		f.Op, f.Value = request.OpContainsKey, enginetest.Int32(r.IntN(5))
	case x.Target == schema.TargetValues:
		f.Op = request.OpContains
	case x.Target == schema.TargetEntries:
		f.Op, f.Key = request.OpMapEntry, enginetest.Int32(r.IntN(5))
	case c.Name == "any":
		f.Op, f.Value = request.OpTerm, x.Analysis.Term(f.Value)
	case c.Name == "part":
		return request.Analyzed(x, request.Matcher(r.IntN(4)), f.Value[r.IntN(len(f.Value)/2+1):])
	case c.Name == "words":
		return request.Analyzed(x, 0, f.Value)
	case r.IntN(5) == 0:
		f.Op, f.Values = request.OpIN, [][]byte{f.Value, w.value(c.Type), w.value(c.Type)}
	case c.Name != "t":
		f.Op = request.Op(r.IntN(5))
	case r.IntN(2) == 0:
		f.Op, f.Value = request.OpLike, append(f.Value, '%')
	}
	return f
}

func (w *indexedWorld) read() *request.Read {
	r, t := w.r, w.table
	open := request.KeyBound{Open: true}
	rd := &request.Read{Table: t, Now: w.now, Range: request.KeyRange{Start: open, End: open}, RowLimit: r.IntN(3) * (1 + r.IntN(40))}
	for range 1 + r.IntN(3) {
		x := t.Indexes[r.IntN(len(t.Indexes))]
		if x.Column.Name == "v" {
			rd.Nearest, rd.RowLimit = &request.Nearest{Column: x.Column, Query: w.value(x.Column.Type), Limit: 1 + r.IntN(20)}, 0
			continue
		}
		for range 1 + r.IntN(5)/4 {
			rd.Filter = append(rd.Filter, w.filter(x))
		}
	}
	switch bound := func() request.KeyBound {
		return request.KeyBound{Token: token.Murmur3{}.Token(w.key()), Inclusive: r.IntN(2) == 0}
	}; r.IntN(6) {
	case 0:
		rd.Keys = [][]byte{w.key()}
	case 1:
		rd.Range.Start = bound()
	case 2:
		rd.Range.End = bound()
	}
	if r.IntN(5) == 0 {
		rd.Slices = []row.Slice{{Start: row.Bound{Values: [][]byte{w.value(types.TDecimal)}}, End: row.Bound{Inclusive: true}}}
	}
	return rd
}

// foundRow is a row, or a partition that has none.
type foundRow struct {
	at     request.Position
	text   string
	vector []byte
}

// collect returns at most limit rows; 0 is no limit.
func collect(t testing.TB, it row.Iterator, table *schema.Table, limit int) (list []foundRow) {
	defer it.Close()
	for (limit == 0 || len(list) < limit) && it.NextPartition() {
		key, static, before := bytes.Clone(it.Key()), "", len(list)
		for limit == 0 || len(list) < limit {
			r := it.NextRow()
			if s := it.Static(); s != nil {
				static = fmt.Sprint(s.Cells)
			}
			if r == nil {
				break
			}
			r = r.Clone()
			place, _ := strconv.ParseFloat(string(table.Clustering[0].Type.AppendText(nil, r.Clustering[0])), 64)
			list = append(list, foundRow{at: request.Position{Key: key, Clustering: r.Clustering}, text: fmt.Sprint(key, place, static, r.Cells)})
			if c := r.Cell(table.ByName["v"].ID); c != nil {
				list[len(list)-1].vector = c.Value
			}
		}
		if len(list) == before {
			list = append(list, foundRow{at: request.Position{Key: key}, text: fmt.Sprint(key, static)})
		}
	}
	if err := it.Err(); err != nil {
		t.Fatal(err)
	}
	return list
}

// bestOf returns the rows with the most similar vectors.
func bestOf(list []foundRow, n *request.Nearest, m vector.Metric) []foundRow {
	query := vector.AppendFloats(nil, n.Query)
	top := vector.Top{Limit: n.Limit}
	for i, r := range list {
		if r.vector != nil {
			top.Offer(uint32(i), m.Score(query, vector.AppendFloats(nil, r.vector)))
		}
	}
	var best []foundRow
	for _, h := range top.Hits() {
		best = append(best, list[h.At])
	}
	return best
}

// filtered returns the rows of a read without any index.
func filtered(t testing.TB, e *storage.Engine, rd *request.Read) []foundRow {
	all, err := e.Read(t.Context(), &request.Read{Table: rd.Table, Now: rd.Now, Keys: rd.Keys, Range: rd.Range, Slices: rd.Slices})
	if err != nil {
		t.Fatal(err)
	}
	return collect(t, request.Matching(row.LiveFilter(all, rd.Table, rd.Now), rd, rd.Filter), rd.Table, 0)
}

// indexedFiles returns the SSTables of a table whose index files are sound and have the index on the column v.
func indexedFiles(e *storage.Engine, t *schema.Table) (files []*table.File) {
	for _, x := range e.Indexer().State(t.ID, "v").SSTables {
		files = append(files, x.File)
	}
	return files
}

// indexFileOf returns the path of an SSTable's index file.
func indexFileOf(f *table.File) string {
	return path.Join(f.Dir(), f.Descriptor().File(sstable.CompAttached))
}

// check makes a random read, in pages.
func (w *indexedWorld) check(e *storage.Engine, when string) {
	rd := w.read()
	want := filtered(w.t, e, rd)
	var got []foundRow
	var notes request.Notes
	for rd.Notes = notes.Open(); ; rd.After = &got[len(got)-1].at {
		it, err := e.Read(w.t.Context(), rd)
		if err != nil {
			w.t.Fatal(err)
		}
		page := collect(w.t, it, rd.Table, rd.RowLimit)
		if got = append(got, page...); len(page) < rd.RowLimit || rd.RowLimit == 0 {
			break
		}
	}
	if len(rd.Notes.Cost().Indexes) > 0 {
		w.served++
	}
	if n := rd.Nearest; n != nil {
		got, want = bestOf(got, n, vector.Cosine), bestOf(want, n, vector.Cosine)
	}
	if !slices.EqualFunc(got, want, func(a, b foundRow) bool { return a.text == b.text }) {
		w.t.Fatalf("%s: %s (nearest: %v) gives %d rows, and testing all rows %d", when, rd.CQL(w.key(), token.Murmur3{}.Format), rd.Nearest != nil, len(got), len(want))
	}
}

func (w *indexedWorld) step(e *storage.Engine) (err error) {
	w.now++
	switch n := w.r.IntN(1000); {
	case n < 4:
		return e.Flush(w.t.Context())
	case n < 5 && e.HasFiles():
		err = e.Compactions().Major(w.t.Context(), w.table.ID, false)
	case n < 7:
		w.epoch++
		w.table = enginetest.IndexedBy(w.table, append(slices.DeleteFunc(slices.Clone(w.all[1:]), func(*schema.Index) bool { return w.r.IntN(6) == 0 }), w.all[0])...)
		e.SetSchema(enginetest.SchemaAt(w.epoch, w.table))
	case n < 12:
		err = e.Indexer().Await(w.t.Context(), w.table.ID)
	default:
		_, err = e.Apply([]request.Mutation{w.mutation()})
	}
	return err
}

// TestIndexesGiveWhatFilteringGives runs HELENUS_INDEX_STEPS random operations, on files and in memory. For every 20 of them
// it cuts the power at a random operation of the disk, and searches what is left.
func TestIndexesGiveWhatFilteringGives(t *testing.T) {
	harness.Tier2(t)
	const stepsOfSeed, stepsOfCut = 2000, 20
	steps, _ := strconv.Atoi(os.Getenv("HELENUS_INDEX_STEPS"))
	for seed := range uint64(max(steps/stepsOfSeed, 2)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			w, mem, chance := newIndexedWorld(t, seed), vfs.NewMem(), rand.New(rand.NewPCG(seed, 1))
			var mu sync.Mutex
			var cuts []*vfs.Mem
			ops := 0
			// A reservoir takes the cuts evenly from all operations but those of the log.
			disk := &vfs.Faulty{FS: mem, Hook: func(op vfs.Op, name string) error {
				mu.Lock()
				defer mu.Unlock()
				if !slices.Contains([]vfs.Op{vfs.OpWrite, vfs.OpSync, vfs.OpSyncDir, vfs.OpRename, vfs.OpCreate, vfs.OpRemove}, op) || strings.Contains(name, "commitlog") {
					return nil
				}
				if ops++; len(cuts) < stepsOfSeed/stepsOfCut {
					cuts = append(cuts, mem.CrashClone(chance))
				} else if i := chance.IntN(ops); i < len(cuts) {
					cuts[i] = mem.CrashClone(chance)
				}
				return nil
			}}
			options := storage.Options{FS: disk, SegmentSize: 256 << 10, MemtableSpace: 4 << 20}
			// By the real clock, a compaction between two reads would remove what has not expired for them.
			options.Compaction.Now = func() time.Time { return time.Unix(1_000_000, 0) }
			e := enginetest.Open(t, "/d", options, w.table)
			inMemory := enginetest.Open(t, "", storage.Options{Compaction: options.Compaction}, w.table)
			twin, reads := newIndexedWorld(t, seed), 0
			for i := range stepsOfSeed {
				for world, engine := range map[*indexedWorld]*storage.Engine{w: e, twin: inMemory} {
					if err := world.step(engine); err != nil {
						t.Fatal(err)
					}
					if i%8 == 0 {
						world.check(engine, fmt.Sprint("step ", i))
						reads++
					}
				}
			}
			if e.Close(); w.served+twin.served < reads/2 {
				t.Errorf("indexes served only %d of %d reads", w.served+twin.served, reads)
			}
			inMemory.Close()
			for i, cut := range cuts {
				options.FS = cut
				e, err := storage.Open("/d", options)
				if err == nil {
					_, err = e.Replay(enginetest.SchemaAt(w.epoch+1, w.table))
				}
				if err != nil {
					t.Fatal(err)
				}
				w.check(e, fmt.Sprint("cut ", i))
				if err := e.Indexer().Await(t.Context(), w.table.ID); err != nil || e.Indexer().State(w.table.ID, "a").Building {
					t.Fatalf("cut %d: the indexes are not built: %v", i, err)
				}
				w.check(e, fmt.Sprint("cut ", i, ", built"))
				e.Close()
			}
		})
	}
}

// TestGraphsGiveLiveRows searches a table that is large enough for a graph, while its rows are overwritten, deleted and expire.
func TestGraphsGiveLiveRows(t *testing.T) {
	harness.Tier2(t)
	const rows, dim, now = 9000, 96, 1000
	table := enginetest.NewTable("graph", enginetest.Column("k", schema.PartitionKey, types.TInt), enginetest.Column("c", schema.Clustering, types.TInt),
		enginetest.Column("tag", schema.Regular, types.TInt), enginetest.Column("v", schema.Regular, types.VectorOf(types.TFloat, dim)))
	table = enginetest.IndexedBy(table, enginetest.AttachedOn(table, "v", schema.TargetSimple), enginetest.AttachedOn(table, "tag", schema.TargetSimple))
	dir, random := t.TempDir(), rand.New(rand.NewPCG(5, 6))
	e := enginetest.Open(t, dir, storage.Options{}, table)
	draw := func() (v []byte) {
		for range 6 {
			v = types.AppendFloat32(v, float32(random.NormFloat64()))
		}
		return bytes.Repeat(v, dim/6)
	}
	write := func(k int, c row.Cell) {
		c.Column = table.ByName["v"].ID
		key := enginetest.Int32(k)
		tag := row.Cell{Column: table.ByName["tag"].ID, Timestamp: 1, Local: row.NoLocal, Value: enginetest.Int32(k % 100)}
		if _, err := e.Apply([]request.Mutation{enginetest.Put(table, key, [][]byte{key}, c), enginetest.Put(table, key, [][]byte{key}, tag)}); err != nil {
			t.Fatal(err)
		}
	}
	settle := func() {
		if err := errors.Join(e.Flush(t.Context()), e.Indexer().Await(t.Context(), table.ID)); err != nil {
			t.Fatal(err)
		}
	}
	check := func(when string) {
		linked := 0
		for _, f := range indexedFiles(e, table) {
			n, _ := f.Indexes().Graphs()
			linked += n
		}
		if linked < rows*9/10 {
			t.Fatalf("%s: %d vectors are in graphs", when, linked)
		}
		open := request.KeyBound{Open: true}
		for _, filter := range [][]request.Filter{nil, {{Column: table.ByName["tag"], Value: enginetest.Int32(8)}}, {{Column: table.ByName["tag"], Op: request.OpLT, Value: enginetest.Int32(30)}}} {
			rd := &request.Read{Table: table, Now: now, Range: request.KeyRange{Start: open, End: open}, Filter: filter}
			all, found := filtered(t, e, rd), 0
			for range 10 {
				rd.Nearest = &request.Nearest{Column: table.ByName["v"], Query: draw(), Limit: 10}
				it, err := e.Read(t.Context(), rd)
				if err != nil {
					t.Fatal(err)
				}
				got, want := collect(t, it, table, 0), bestOf(all, rd.Nearest, vector.Cosine)
				if len(got) < 10 || len(got) > 12 {
					t.Fatalf("%s: %d rows", when, len(got))
				}
				found += len(slices.DeleteFunc(got, func(r foundRow) bool {
					return !slices.ContainsFunc(want, func(w foundRow) bool { return w.text == r.text })
				}))
			}
			if found < 95 {
				t.Errorf("%s, filter %v: %d of the 100 best rows", when, filter, found)
			}
		}
	}
	for k := range rows {
		write(k, row.Cell{Timestamp: 1, Local: row.NoLocal, Value: draw()})
	}
	settle()
	check("at first")
	for k := 0; k < rows; k += 2 {
		write(k, []row.Cell{{Timestamp: 2, Local: 1}, {Timestamp: 2, TTL: 5, Local: now - 1, Value: draw()}, {Timestamp: 2, Local: row.NoLocal, Value: draw()}}[min(k%44/2, 2)])
	}
	check("with changes in the memtable")
	settle()
	e.Close()
	e = enginetest.Open(t, dir, storage.Options{}, table)
	defer e.Close()
	check("after a restart")
}
