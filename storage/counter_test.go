package storage

import (
	"errors"
	"testing"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestCounterAfterTwoDeletions deletes a counter, then its row or partition, and increments it, with a flush after each
// subset of the steps. Cassandra 5.0.6 shows the increment, unless one memtable has it together with the first tombstone
// and the row's own deletion is not there.
func TestCounterAfterTwoDeletions(t *testing.T) {
	table, key := newShape(shapes-1), int32Value(1)
	column := table.ByName["n"].ID
	for flushes := range 8 {
		for _, whole := range []bool{false, true} {
			e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem()}, table)
			for step := range 3 {
				var b request.Builder
				at := int64(10 + step)
				b.Reset(table, key, token.Murmur3{}.Token(key))
				if step == 1 && whole {
					b.DeletePartition(row.Deletion{Timestamp: at, Local: 1})
				} else {
					b.Row([][]byte{key})
				}
				switch {
				case step == 0:
					b.Cell(row.Cell{Column: column, Timestamp: at, Local: 1})
				case step == 2:
					b.CounterDelta(column, 7, at)
				case !whole:
					b.DeleteRow(row.Deletion{Timestamp: at, Local: 1})
				}
				_, _, err := e.ApplyCounter([]request.Mutation{b.Mutation()}, at)
				if flushes>>step&1 == 1 {
					err = errors.Join(err, e.Flush(t.Context(), table.ID))
				}
				if err != nil {
					t.Fatal(err)
				}
			}
			if got := countsOf(t, e, table, 2); got[countAt{1, 1}] != 7 {
				t.Errorf("flushes %03b, whole partition %v: %v, want 7", flushes, whole, got)
			}
		}
	}
}

// TestCounterByKeyAndByScan increments a counter under one id, deletes its partition, and increments it under another. Cassandra leaves
// that total undefined, but it must not depend on the kind of read.
func TestCounterByKeyAndByScan(t *testing.T) {
	table, key := newShape(shapes-1), int32Value(1)
	e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem(), Compaction: CompactionOptions{Paused: true}}, table)
	for step := range byte(3) {
		var b request.Builder
		at := int64(10 + step)
		if b.Reset(table, key, token.Murmur3{}.Token(key)); step == 1 {
			b.DeletePartition(row.Deletion{Timestamp: at, Local: 1})
		} else {
			b.Row([][]byte{key})
			b.CounterDelta(table.ByName["n"].ID, 7, at)
		}
		e.CounterIDs().Forget(table.ID)
		_, _, err := e.ApplyCounter([]request.Mutation{b.Mutation()}, at)
		errorsOf(t, errors.Join(err, e.Flush(t.Context(), table.ID)))
	}
	rows := readAllOf(t, e, &request.Read{Table: table, Keys: [][]byte{key}, Now: 2}, nil)[0].rows
	if byKey, byScan := row.CounterTotal(rows[0].cells[0].Value), countsOf(t, e, table, 2)[countAt{1, 1}]; byKey != byScan {
		t.Errorf("the total is %d by key and %d by a scan", byKey, byScan)
	}
}
