package memtable

import (
	"testing"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// TestGrowingRow counts the bytes that puts into one map copy, and the versions that a reader must merge.
func TestGrowingRow(t *testing.T) {
	const puts = 20_000
	m := New(testTable(false))
	s, copied := &m.shards[0], int64(0)
	var b request.Builder
	for i := range puts {
		b.Reset(m.Layout().Table, num(0), token.Token{})
		b.Row([][]byte{num(0)})
		b.Cell(row.Cell{Column: 5, Path: num(i * 7919 % puts), Value: num(i), Timestamp: int64(i), Local: row.NoLocal})
		before := s.garbage
		if err := m.Apply(new(b.Mutation())); err != nil {
			t.Fatal(err)
		}
		copied += max(s.garbage-before, 0)
		versions := 0
		for ref, v := s.row(m.Layout(), token.Token{}, num(0), false, [][]byte{num(0)}); ref != 0; ref = versionPrev(v.chunks.At(ref)) {
			versions++
		}
		if versions > 16 {
			t.Fatalf("%d versions after %d puts", versions, i)
		}
	}
	var x row.Row
	if m.Raw(token.Token{}, num(0), false, [][]byte{num(0)}, &x); len(x.Cells) != puts || copied > 500*puts {
		t.Errorf("%d cells, and %d bytes copied for each", len(x.Cells), copied/puts)
	}
}

// TestDeletedDataIsDropped holds that readers need not pass over a deleted collection or partition.
func TestDeletedDataIsDropped(t *testing.T) {
	m, clock := New(testTable(false)), int64(0)
	write := func(change func(b *request.Builder)) {
		var b request.Builder
		clock++
		b.Reset(m.Layout().Table, num(0), token.Token{})
		change(&b)
		if err := m.Apply(new(b.Mutation())); err != nil {
			t.Fatal(err)
		}
	}
	set := func(at, entries int) {
		write(func(b *request.Builder) {
			b.Row([][]byte{num(at)})
			b.DeleteComplex(5, row.Deletion{Timestamp: clock - 1, Local: 1})
			for i := range entries {
				b.Cell(row.Cell{Column: 5, Path: num(i), Value: num(i), Timestamp: clock, Local: row.NoLocal})
			}
		})
	}
	set(0, 5000)
	for range maxChain {
		set(0, 1)
	}
	s := &m.shards[0]
	if ref, v := s.row(m.Layout(), token.Token{}, num(0), false, [][]byte{num(0)}); versionPrev(v.chunks.At(ref)) != 0 {
		t.Error("the overwritten map is still there")
	}
	var memory int64
	for round := range 3 {
		for i := range 5000 {
			set(i, 1)
		}
		write(func(b *request.Builder) { b.DeletePartition(row.Deletion{Timestamp: clock, Local: 1}) })
		if n := s.find(token.Token{}, num(0)).rows.Len(); n > 0 || round > 0 && s.pool.Bytes() > memory {
			t.Errorf("%d rows are left, and the trees have grown from %d to %d bytes", n, memory, s.pool.Bytes())
		}
		memory = s.pool.Bytes()
	}
}
