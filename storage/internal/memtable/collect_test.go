package memtable

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// overwrite writes one row. All partitions get into the first shard.
func overwrite(t testing.TB, to *Table, k int, clustering, value []byte, timestamp int64) {
	var b request.Builder
	b.Reset(to.Layout().Table, num(k), token.Token{Prefix: token.Murmur3{}.Token(num(k)).Prefix >> 20})
	b.Row([][]byte{clustering})
	b.Cell(row.Cell{Column: 4, Value: value, Timestamp: timestamp, Local: row.NoLocal})
	if err := to.Apply(new(b.Mutation())); err != nil {
		t.Fatal(err)
	}
}

// TestCollectDeepTrees compares with a map. Its clusterings begin alike, so inner nodes must look into the arena.
func TestCollectDeepTrees(t *testing.T) {
	table := testTable(false)
	table.Clustering[0].Type = types.TText
	m, r, want := New(table), rand.New(rand.NewPCG(1, 2)), map[string]string{}
	for i := range 60_000 {
		k, c := r.IntN(2)*r.IntN(3*maxParts), fmt.Sprint("the same start ", r.IntN(9000))
		overwrite(t, m, k, []byte(c), num(i), int64(i))
		if want[string(num(k))+c] = string(num(i)); r.IntN(3000) == 0 {
			m.shards[0].collect(m.Layout())
		}
	}
	for it := m.Read(t.Context(), fullRead(table), token.Murmur3{}); it.NextPartition(); {
		last := ""
		for x := it.NextRow(); x != nil; x = it.NextRow() {
			name := string(it.Key()) + string(x.Clustering[0])
			if name <= last || want[name] != string(x.Cells[0].Value) {
				t.Fatalf("%q after %q has %x, want %x", name, last, x.Cells[0].Value, want[name])
			}
			delete(want, name)
			last = name
		}
	}
	if len(want) > 0 {
		t.Errorf("%d rows are missing", len(want))
	}
}

// BenchmarkCollect measures how long a shard of 50,000 partitions is locked.
func BenchmarkCollect(b *testing.B) {
	for b.Loop() {
		b.StopTimer()
		m := New(testTable(false))
		for k := range 50_000 {
			overwrite(b, m, k, num(0), make([]byte, 100), 1)
		}
		b.StartTimer()
		m.shards[0].collect(m.Layout())
	}
}

func TestCollectMovesLargeValuesUncopied(t *testing.T) {
	m := New(testTable(false))
	value := func(k int) []byte { return bytes.Repeat(num(k), 20_000*k) }
	address := func(k int) *byte {
		var x row.Row
		if m.Raw(token.Token{Prefix: token.Murmur3{}.Token(num(k)).Prefix >> 20}, num(k), false, [][]byte{num(0)}, &x); !bytes.Equal(x.Cells[0].Value, value(k)) {
			t.Fatalf("the value of %d has changed", k)
		}
		return &x.Cells[0].Value[0]
	}
	for k := 1; k < 6; k++ {
		overwrite(t, m, k, num(0), value(k), 1)
	}
	small, large := address(1), address(5)
	for range 2 {
		m.shards[0].collect(m.Layout())
	}
	if address(2); address(1) == small || address(5) != large {
		t.Error("only small values should be copied")
	}
}
