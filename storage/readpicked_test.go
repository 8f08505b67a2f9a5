package storage

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// largeRow is one row with two maps and a number, and a model of it.
type largeRow struct {
	*testing.T
	e       *Engine
	table   *schema.Table
	columns []schema.ColumnID
	cells   map[[2]int]int // by index in columns and key
	marker  bool
	clock   int64
}

func newLargeRow(t *testing.T, cache int64) *largeRow {
	x := &largeRow{T: t, cells: map[[2]int]int{}}
	x.table = newTable("large", col{"p", schema.PartitionKey, types.TInt, false}, col{"c", schema.Clustering, types.TInt, false},
		col{"z", schema.Regular, mapOfInts, false}, col{"a", schema.Regular, mapOfInts, false}, col{"v", schema.Regular, types.TInt, false},
		col{"s", schema.Static, types.TInt, false})
	x.columns = []schema.ColumnID{x.table.ByName["z"].ID, x.table.ByName["a"].ID, x.table.ByName["v"].ID}
	x.e, _ = mustOpen(t, "/d", Options{FS: vfs.NewMem(), CacheSize: cache, Compaction: CompactionOptions{Paused: true}}, x.table)
	t.Cleanup(func() { _ = x.e.Close() })
	return x
}

func (x *largeRow) write(change func(b *request.Builder, d row.Deletion)) {
	var b request.Builder
	x.clock++
	b.Reset(x.table, int32Value(1), token.Murmur3{}.Token(int32Value(1)))
	b.Static()
	b.Cell(row.Cell{Column: x.table.Static[0].ID, Value: int32Value(1), Timestamp: x.clock, Local: row.NoLocal})
	b.Row([][]byte{int32Value(1)})
	change(&b, row.Deletion{Timestamp: x.clock, Local: 1})
	if _, err := x.e.Apply([]request.Mutation{b.Mutation()}); err != nil {
		x.Fatal(err)
	}
}

// put sets or deletes count entries. The last column has only the key 0.
func (x *largeRow) put(column, first, count int, deletes bool) {
	x.write(func(b *request.Builder, d row.Deletion) {
		for k := first; k < first+count; k++ {
			c := row.Cell{Column: x.columns[column], Path: int32Value(k), Value: int32Value(int(x.clock)), Timestamp: x.clock, Local: row.NoLocal}
			if x.cells[[2]int{column, k}] = int(x.clock); deletes {
				c.Value, c.Local = nil, d.Local
				delete(x.cells, [2]int{column, k})
			}
			if column == 2 {
				c.Path = nil
			}
			b.Cell(c)
		}
	})
}

func (x *largeRow) flush() {
	if err := x.e.Flush(x.Context(), x.table.ID); err != nil {
		x.Fatal(err)
	}
}

// read returns the live cells that a read of some spans gets, by index of their column and key; nil if the row is dead.
func (x *largeRow) read(spans ...row.Span) (got map[[2]int]int) {
	at := row.Bound{Values: [][]byte{int32Value(1)}, Inclusive: true}
	r := &request.Read{Table: x.table, Keys: at.Values, Slices: []row.Slice{{Start: at, End: at}}, Spans: spans, Now: 10}
	for _, s := range spans {
		r.Columns = append(r.Columns, s.Column)
	}
	slices.Sort(r.Columns)
	it, err := x.e.Read(x.Context(), r)
	if err != nil {
		x.Fatal(err)
	}
	defer it.Close()
	for live := row.LiveFilter(it, x.table, r.Now); live.NextPartition(); {
		found := live.NextRow()
		if found == nil {
			continue
		}
		got = map[[2]int]int{}
		for _, c := range found.Cells {
			place := [2]int{slices.Index(x.columns, c.Column)}
			if c.Path != nil {
				place[1] = int(types.Int32(c.Path))
			}
			got[place] = int(types.Int32(c.Value))
		}
	}
	if err := it.Err(); err != nil {
		x.Fatal(err)
	}
	return got
}

func (x *largeRow) change(r *rand.Rand) {
	switch column, n := r.IntN(2), r.IntN(24); {
	case n < 6:
		x.put(column, r.IntN(1500), 1+r.IntN(1500)>>r.IntN(10), false)
	case n < 9:
		x.put(column, r.IntN(1500), 1+r.IntN(1500)>>r.IntN(10), true)
	case n < 14:
		x.put(column, r.IntN(2)*r.IntN(40), 3000-r.IntN(2)*r.IntN(2000), true)
	case n < 16:
		x.put(2, 0, 1, r.IntN(3) > 0)
	case n < 18:
		x.write(func(b *request.Builder, d row.Deletion) { b.DeleteComplex(x.columns[column], d) })
		maps.DeleteFunc(x.cells, func(at [2]int, _ int) bool { return at[0] == column })
	case n < 20:
		x.write(func(b *request.Builder, d row.Deletion) {
			[]func(row.Deletion){b.DeleteRow, b.DeletePartition}[column](d)
		})
		x.cells, x.marker = map[[2]int]int{}, false
	case n < 21:
		x.write(func(b *request.Builder, d row.Deletion) {
			b.Liveness(row.Liveness{Timestamp: d.Timestamp, Expiry: row.NoLocal})
		})
		x.marker = true
	default:
		x.flush()
	}
}

// TestSpansAgainstModel also holds that a row is seen if, and only if, any of its cells is live.
func TestSpansAgainstModel(t *testing.T) {
	harness.Tier2(t)
	for seed := range uint64(6) {
		r, x := rand.New(rand.NewPCG(seed, 1)), newLargeRow(t, 64<<10<<(seed%2*8))
		for step := range 60 {
			x.change(r)
			for range 4 {
				var spans []row.Span
				var bounds [][3]int
				for range 1 + r.IntN(3) {
					column, from := r.IntN(3), r.IntN(2000)
					to := from + r.IntN(2)*r.IntN(200)
					s := row.Span{Column: x.columns[column], From: int32Value(from), To: int32Value(to)}
					if column == 2 || r.IntN(8) == 0 {
						s.From, from = nil, 0
					}
					if column == 2 || r.IntN(8) == 0 {
						s.To, to = nil, 1<<30
					}
					spans, bounds = append(spans, s), append(bounds, [3]int{column, from, to})
				}
				outside := func(at [2]int, _ int) bool {
					return !slices.ContainsFunc(bounds, func(b [3]int) bool { return at[0] == b[0] && at[1] >= b[1] && at[1] <= b[2] })
				}
				got, want := x.read(spans...), maps.Clone(x.cells)
				if live := x.marker || len(want) > 0; live != (got != nil) {
					t.Fatalf("seed %d, step %d, %v: the row should be live: %v", seed, step, bounds, live)
				}
				maps.DeleteFunc(got, outside)
				if maps.DeleteFunc(want, outside); !maps.Equal(got, want) {
					t.Fatalf("seed %d, step %d, %v: %d cells, want %d, or other values", seed, step, bounds, len(got), len(want))
				}
			}
		}
	}
}

func TestOneEntryCostsFewCells(t *testing.T) {
	x := newLargeRow(t, 16<<20)
	for k := range 20_000 {
		x.put(0, 2*k, 1, false)
	}
	for _, where := range []string{"memtable", "SSTable"} {
		x.read(row.Span{Column: x.columns[2]})
		for _, s := range []row.Span{{Column: x.columns[2]}, {Column: x.columns[0], From: int32Value(500), To: int32Value(500)},
			{Column: x.columns[0], From: int32Value(501), To: int32Value(501)}} {
			if n := len(x.read(s)); n == 0 || n > 1000 {
				t.Errorf("%s, %v: %d cells", where, s, n)
			}
		}
		x.flush()
	}
}
