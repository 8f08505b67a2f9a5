package reading_test

import (
	"errors"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/internal/enginetest"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestOnlyFewRowsAreSearchedInPlace checks which reads IfLong ends, with half of the rows in an SSTable and half in the memtable.
func TestOnlyFewRowsAreSearchedInPlace(t *testing.T) {
	table := enginetest.NewTable("t", enginetest.Column("k", schema.PartitionKey, types.TInt), enginetest.Column("c", schema.Clustering, types.TInt),
		enginetest.Column("tag", schema.Regular, types.TInt), enginetest.Column("plain", schema.Regular, types.TInt))
	table = enginetest.IndexedBy(table, enginetest.AttachedOn(table, "tag", schema.TargetSimple), enginetest.AttachedOn(table, "k", schema.TargetSimple))
	e := enginetest.Open(t, "/d", storage.Options{FS: vfs.NewMem()}, table)
	defer e.Close()
	key := 0
	for half := range 2 {
		for _, tag := range []int{2, 32, 34} { // a tag is the number of its rows
			for range tag / 2 {
				key++
				cell := row.Cell{Column: table.ByName["tag"].ID, Timestamp: 1, Local: row.NoLocal, Value: enginetest.Int32(tag)}
				if _, err := e.Apply([]request.Mutation{enginetest.Put(table, enginetest.Int32(key), [][]byte{cell.Value}, cell)}); err != nil {
					t.Fatal(err)
				}
			}
		}
		if half == 0 {
			if err := e.Flush(t.Context(), table.ID); err != nil {
				t.Fatal(err)
			}
		}
	}
	errLong, open := errors.New("long"), request.KeyBound{Open: true}
	search := func(column string, value int) *request.Read {
		return &request.Read{
			Table: table, Range: request.KeyRange{Start: open, End: open}, IfLong: errLong, Scratch: new(row.Scratch),
			Filter: []request.Filter{{Column: table.ByName[column], Op: request.OpEQ, Value: enginetest.Int32(value)}},
		}
	}
	for _, tag := range []int{0, 2, 32} {
		if got := enginetest.CountRows(t, e, search("tag", tag)); got != tag {
			t.Errorf("the search finds %d of %d rows", got, tag)
		}
	}
	for name, r := range map[string]*request.Read{"many rows": search("tag", 34), "whole partitions": search("k", 1), "no index": search("plain", 1)} {
		if _, err := e.Read(t.Context(), r); !errors.Is(err, errLong) {
			t.Errorf("%s: the error is %v", name, err)
		}
	}
}
