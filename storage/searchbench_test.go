package storage

import (
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/testutil/cputime"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// embeddedTable is a table as in make bench-index: row k has the number k, the tag k%100, and a vector that mixes 16
// independent numbers.
type embeddedTable struct {
	*schema.Table
	rows   int
	random *rand.Rand
	mix    [16][128]float32
}

func newEmbeddedTable(rows int) *embeddedTable {
	t := newTable("embedded", col{"k", schema.PartitionKey, types.TInt, false}, col{"c", schema.Clustering, types.TInt, false},
		col{"tag", schema.Regular, types.TInt, false}, col{"number", schema.Regular, types.TInt, false},
		col{"v", schema.Regular, types.VectorOf(types.TFloat, 128), false})
	t = indexedBy(t, attachedOn(t, "v", schema.TargetSimple), attachedOn(t, "tag", schema.TargetSimple), attachedOn(t, "number", schema.TargetSimple))
	s := &embeddedTable{Table: t, rows: rows, random: rand.New(rand.NewPCG(1, 2))}
	for i := range s.mix {
		for j := range s.mix[i] {
			s.mix[i][j] = float32(s.random.NormFloat64())
		}
	}
	return s
}

func (s *embeddedTable) draw() (v []byte) {
	var sum [128]float32
	for i := range s.mix {
		weight := float32(s.random.NormFloat64())
		for j, x := range s.mix[i] {
			sum[j] += weight * x
		}
	}
	for _, x := range sum {
		v = types.AppendFloat32(v, x+float32(s.random.NormFloat64()))
	}
	return v
}

// fill writes the rows into one SSTable, and waits for its indexes.
func (s *embeddedTable) fill(t testing.TB, e *Engine) {
	for k := range s.rows {
		cell := func(column string, value []byte) row.Cell {
			return row.Cell{Column: s.ByName[column].ID, Timestamp: 1, Local: row.NoLocal, Value: value}
		}
		key, at := int32Value(k), [][]byte{int32Value(k)}
		if _, err := e.Apply([]request.Mutation{
			put(s.Table, key, at, cell("number", key)), put(s.Table, key, at, cell("tag", int32Value(k%100))), put(s.Table, key, at, cell("v", s.draw())),
		}); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(e.Flush(t.Context()), e.Indexer().Await(t.Context(), s.ID)); err != nil {
		t.Fatal(err)
	}
}

var searchKinds = []string{"equal", "range", "range and equal", "nearest", "nearest of 1%"}

// search returns a random read of one of searchKinds.
func (s *embeddedTable) search(kind string) *request.Read {
	open := request.KeyBound{Open: true}
	rd := &request.Read{Table: s.Table, Now: 1000, Range: request.KeyRange{Start: open, End: open}}
	where := func(column string, op request.Op, v int) {
		rd.Filter = append(rd.Filter, request.Filter{Column: s.ByName[column], Op: op, Value: int32Value(v)})
	}
	switch from := s.random.IntN(s.rows - 2000); kind {
	case "equal":
		where("number", request.OpEQ, from)
	case "range":
		where("number", request.OpGE, from)
		where("number", request.OpLT, from+20)
	case "range and equal":
		where("number", request.OpGE, from)
		where("number", request.OpLT, from+2000)
		where("tag", request.OpEQ, from%100)
	case "nearest of 1%":
		where("tag", request.OpEQ, from%100)
		fallthrough
	case "nearest":
		rd.Nearest = &request.Nearest{Column: s.ByName["v"], Query: s.draw(), Limit: 10}
	}
	return rd
}

// countRows runs a read to its end.
func countRows(t testing.TB, e *Engine, rd *request.Read) (n int) {
	it, err := e.Read(t.Context(), rd)
	if err != nil {
		t.Fatal(err)
	}
	defer it.Close()
	for it.NextPartition() {
		for it.NextRow() != nil {
			n++
		}
	}
	if err := it.Err(); err != nil {
		t.Fatal(err)
	}
	return n
}

// BenchmarkSearch measures searches whose files are in memory.
func BenchmarkSearch(b *testing.B) {
	s := newEmbeddedTable(100_000)
	e, _ := mustOpen(b, b.TempDir(), Options{MemtableSpace: 1 << 30, CacheSize: 512 << 20}, s.Table)
	defer e.Close()
	s.fill(b, e)
	for _, kind := range searchKinds {
		reads := make([]*request.Read, 500)
		for i := range reads {
			reads[i] = s.search(kind)
			countRows(b, e, reads[i])
		}
		b.Run(kind, func(b *testing.B) {
			b.ReportAllocs()
			before := cputime.Used()
			for n := 0; b.Loop(); n++ {
				countRows(b, e, reads[n%len(reads)])
			}
			b.ReportMetric(float64((cputime.Used()-before).Microseconds())/float64(b.N), "cpu-µs/op")
		})
	}
}
