package memtable

import (
	"runtime"
	"testing"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// TestRangesCount checks that range deletions, which live on the heap, are counted: a memtable is flushed by its size.
func TestRangesCount(t *testing.T) {
	heap := func() int64 {
		var s runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&s)
		return int64(s.HeapAlloc)
	}
	table := testTable(false)
	m, before := New(table), heap()
	var b request.Builder
	for i := range 50_000 {
		b.Reset(table, num(i%100), token.Murmur3{}.Token(num(i%100)))
		b.DeleteRange(row.Slice{Start: row.Bound{Values: [][]byte{num(3 * i)}}, End: row.Bound{Values: [][]byte{num(3*i + 2)}}},
			row.Deletion{Timestamp: 1, Local: 5})
		if err := m.Apply(new(b.Mutation())); err != nil {
			t.Fatal(err)
		}
	}
	if took := heap() - before; m.Bytes() < took*9/10 {
		t.Errorf("%d bytes are counted, %d are taken", m.Bytes(), took)
	}
}
