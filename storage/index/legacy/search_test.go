package legacy_test

import (
	"encoding/binary"
	"maps"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/internal/enginetest"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// indexedTable returns a table with the key (p, c), and with a classic index on its column v.
func indexedTable() *schema.Table {
	t := enginetest.NewTable("a", enginetest.Column("p", schema.PartitionKey, types.TInt),
		enginetest.Column("c", schema.Clustering, types.TInt), enginetest.Column("v", schema.Regular, types.TInt))
	return enginetest.IndexedBy(t, &schema.Index{Name: "by_v", Kind: "COMPOSITES", Column: t.ByName["v"], Target: schema.TargetSimple})
}

// place is the primary key of a row.
type place struct{ p, c int }

// write sets the column v of a row. A nil value deletes the cell.
func write(t *testing.T, e *storage.Engine, table *schema.Table, at place, value []byte, timestamp int64) {
	t.Helper()
	cell := row.Cell{Column: table.ByName["v"].ID, Timestamp: timestamp, Local: row.NoLocal, Value: value}
	if value == nil {
		cell.Local = time.Now().Unix()
	}
	m := enginetest.Put(table, enginetest.Int32(at.p), [][]byte{enginetest.Int32(at.c)}, cell)
	if _, err := e.Apply([]request.Mutation{m}); err != nil {
		t.Fatal(err)
	}
}

// search returns the rows that the index finds for a value, each with the number of times that it was found.
func search(t *testing.T, e *storage.Engine, table *schema.Table, value int) map[place]int {
	t.Helper()
	var notes request.Notes
	open := request.KeyBound{Open: true}
	r := &request.Read{
		Table: table, Range: request.KeyRange{Start: open, End: open}, Now: time.Now().Unix(),
		Index: table.Indexes[0], Term: enginetest.Int32(value), Notes: notes.Open(),
	}
	it, err := e.Read(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	defer it.Close()
	found := map[place]int{}
	for it.NextPartition() {
		for x := it.NextRow(); x != nil; x = it.NextRow() {
			found[place{int(binary.BigEndian.Uint32(it.Key())), int(binary.BigEndian.Uint32(x.Clustering[0]))}]++
		}
	}
	if err := it.Err(); err != nil {
		t.Fatal(err)
	}
	if len(r.Notes.Cost().Indexes) == 0 {
		t.Fatal("the search has not used the index")
	}
	return found
}

// TestSearchesMatchModel overwrites and deletes values between flushes, compactions, prunings, rebuilds and restarts. Each search must
// find exactly the rows that have its value.
func TestSearchesMatchModel(t *testing.T) {
	const values = 5
	for seed := range uint64(3) {
		r := rand.New(rand.NewPCG(seed, 1))
		table := indexedTable()
		opts := storage.Options{FS: vfs.NewMem()}
		e := enginetest.Open(t, "/d", opts, table)
		model := map[place]int{}
		for step := range int64(1000) {
			at := place{r.IntN(20), r.IntN(5)}
			value := r.IntN(values)
			var err error
			switch n := r.IntN(100); {
			case n < 60:
				write(t, e, table, at, enginetest.Int32(value), step)
				model[at] = value
			case n < 75:
				write(t, e, table, at, nil, step)
				delete(model, at)
			case n < 78:
				err = e.Flush(t.Context())
			case n < 79:
				err = e.Compactions().Major(t.Context(), e.IndexTables(table.ID)[0].ID, false)
			case n < 80:
				err = e.PruneIndexes(t.Context(), table.ID)
			case n < 81:
				err = e.RebuildIndex(t.Context(), table.ID, table.Indexes[0].Name)
			case n < 82:
				err = e.Close()
				e = enginetest.Open(t, "/d", opts, table)
			default:
				want := map[place]int{}
				for at, v := range model {
					if v == value {
						want[at] = 1
					}
				}
				if got := search(t, e, table, value); !maps.Equal(got, want) {
					t.Fatalf("seed %d, step %d: the search for %d finds %v, want %v", seed, step, value, got, want)
				}
			}
			if err != nil {
				t.Fatalf("seed %d, step %d: %v", seed, step, err)
			}
		}
		e.Close()
	}
}

// TestIndexMemoryBounded writes many times the memtable space to an indexed table.
func TestIndexMemoryBounded(t *testing.T) {
	table := indexedTable()
	opts := storage.Options{FS: vfs.NewMem(), SegmentSize: 1 << 20, MemtableSpace: 2 << 20, LogSpace: 8 << 20}
	e := enginetest.Open(t, "/d", opts, table)
	const n = 16_000
	for i := range n {
		write(t, e, table, place{i, 1}, enginetest.Int32(i%1000), 1)
	}
	if s := e.MemoryBytes(); s > 4<<20 {
		t.Errorf("%d bytes in memory", s)
	}
	for range 2 {
		for v := range 5 {
			if got := len(search(t, e, table, v)); got != n/1000 {
				t.Errorf("found %d rows", got)
			}
		}
		e.Close()
		e = enginetest.Open(t, "/d", opts, table)
	}
	e.Close()
}
