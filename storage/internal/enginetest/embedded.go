package enginetest

import (
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// EmbeddedTable is a table as in make bench-index: row k has the number k, the tag k%100, and a vector that mixes 16
// independent numbers.
type EmbeddedTable struct {
	*schema.Table
	Rows   int
	Random *rand.Rand
	mix    [16][128]float32
}

// NewEmbeddedTable returns the schema of a table that Fill gives so many rows.
func NewEmbeddedTable(rows int) *EmbeddedTable {
	t := NewTable("embedded", Column("k", schema.PartitionKey, types.TInt), Column("c", schema.Clustering, types.TInt),
		Column("tag", schema.Regular, types.TInt), Column("number", schema.Regular, types.TInt),
		Column("v", schema.Regular, types.VectorOf(types.TFloat, 128)))
	t = IndexedBy(t, AttachedOn(t, "v", schema.TargetSimple), AttachedOn(t, "tag", schema.TargetSimple), AttachedOn(t, "number", schema.TargetSimple))
	s := &EmbeddedTable{Table: t, Rows: rows, Random: rand.New(rand.NewPCG(1, 2))}
	for i := range s.mix {
		for j := range s.mix[i] {
			s.mix[i][j] = float32(s.Random.NormFloat64())
		}
	}
	return s
}

// Draw returns a random vector.
func (s *EmbeddedTable) Draw() (v []byte) {
	var sum [128]float32
	for i := range s.mix {
		weight := float32(s.Random.NormFloat64())
		for j, x := range s.mix[i] {
			sum[j] += weight * x
		}
	}
	for _, x := range sum {
		v = types.AppendFloat32(v, x+float32(s.Random.NormFloat64()))
	}
	return v
}

// Fill writes the rows into one SSTable, and waits for its indexes.
func (s *EmbeddedTable) Fill(t testing.TB, e *storage.Engine) {
	for k := range s.Rows {
		cell := func(column string, value []byte) row.Cell {
			return row.Cell{Column: s.ByName[column].ID, Timestamp: 1, Local: row.NoLocal, Value: value}
		}
		key, at := Int32(k), [][]byte{Int32(k)}
		if _, err := e.Apply([]request.Mutation{
			Put(s.Table, key, at, cell("number", key)), Put(s.Table, key, at, cell("tag", Int32(k%100))), Put(s.Table, key, at, cell("v", s.Draw())),
		}); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(e.Flush(t.Context()), e.Indexer().Await(t.Context(), s.ID)); err != nil {
		t.Fatal(err)
	}
}

// SearchKinds lists the kinds of read that Search knows.
var SearchKinds = []string{"equal", "range", "range and equal", "nearest", "nearest of 1%"}

// Search returns a random read of one of SearchKinds.
func (s *EmbeddedTable) Search(kind string) *request.Read {
	open := request.KeyBound{Open: true}
	rd := &request.Read{Table: s.Table, Now: 1000, Range: request.KeyRange{Start: open, End: open}}
	where := func(column string, op request.Op, v int) {
		rd.Filter = append(rd.Filter, request.Filter{Column: s.ByName[column], Op: op, Value: Int32(v)})
	}
	switch from := s.Random.IntN(s.Rows - 2000); kind {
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
		rd.Nearest = &request.Nearest{Column: s.ByName["v"], Query: s.Draw(), Limit: 10}
	}
	return rd
}
