package storage

import (
	"context"
	"runtime"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// One of so many writes and reads is timed.
const timedWrite, timedRead = 64, 16

// TestLatencies checks that reads and writes are timed and that the counters of lookups grow.
func TestLatencies(t *testing.T) {
	table := kvTable("a")
	e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem()}, table)
	for i := range 1000 {
		mustApply(t, e, kv(table, i, 1, 1, 1))
		if i%300 == 299 {
			mustFlush(t, e)
		}
	}
	for i := range 200 {
		r := everythingOf(table)
		r.Keys = [][]byte{int32Value(i * 10)}
		readAll(t, e, r)
	}
	l, err := e.Latencies(table.ID)
	// The clock of Windows is too coarse to time a read from memory.
	timed := l.Read.P50 > 0 || runtime.GOOS == "windows"
	if err != nil || l.Write.Count < 1000/timedWrite || l.Read.Count < 200/timedRead || !timed || l.SSTablesPerRead.Count != 200 ||
		l.SSTablesPerRead.Max != 1 {
		t.Errorf("%+v, %v", l, err)
	}
	s, err := e.TableStats(table.ID)
	if err != nil || s.BloomFilterTrue != 90 || s.ReadCount != 200 || s.WriteCount != 1000 {
		t.Errorf("%+v, %v", s, err)
	}
	if err := e.Drain(context.Background()); err != nil {
		t.Fatal(err)
	}
	e.Close()
}

// TestTombstonesPerRead checks the metrics of reads: live rows, dead cells, and deletions of rows without cells.
func TestTombstonesPerRead(t *testing.T) {
	def := kvTable("a")
	e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem()}, def)
	for c := range 10 {
		mustApply(t, e, kv(def, 1, c, c, 1))
	}
	dead := func(id schema.ColumnID) row.Cell { return row.Cell{Column: id, Timestamp: 5, Local: 1000} }
	mustApply(t, e, put(def, int32Value(1), [][]byte{int32Value(3)}, dead(3)), put(def, int32Value(1), [][]byte{int32Value(4)}, dead(3)),
		put(def, int32Value(1), [][]byte{int32Value(4)}, dead(4)))
	mustFlush(t, e)
	for range timedRead {
		r := everythingOf(def)
		r.Keys, r.Now = [][]byte{int32Value(1)}, 2000
		readAll(t, e, r)
	}
	s, err := e.TableStats(def.ID)
	if err != nil || s.LiveScanned != (table.Recent{Count: 1, Max: 8, Mean: 8}) || s.TombstoneScanned != (table.Recent{Count: 1, Max: 3, Mean: 3}) {
		t.Errorf("%+v %+v, %v", s.LiveScanned, s.TombstoneScanned, err)
	}
	if r := s.Resident; r.Filter == 0 || r.Summary == 0 || r.Chunks == 0 || e.Stats().Cache.HeldBytes < r.Bytes() {
		t.Errorf("%+v, the cache knows %d", r, e.Stats().Cache.HeldBytes)
	}
	if err := e.Truncate(def.ID, nil); err != nil {
		t.Fatal(err)
	}
	harness.Await(t, "the cache holds nothing", func() bool { return e.Stats().Cache.HeldBytes == 0 })
	e.Close()
}
