package compaction

import (
	"fmt"
	"slices"
	"testing"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// writeShuffled gives a store one SSTable whose partitions have the given keys in the given order. The i-th partition has one row, with the
// clustering i.
func writeShuffled(t *testing.T, s *memStore, keys []int, checksums bool) {
	must := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	d, _ := s.Next(sstable.Needs{})
	w, err := sstable.NewWriter(s.fs, s.Dir(), d, sstable.WriterOptions{Table: s.table, Compression: sstable.NoCompression})
	must(err)
	open := request.KeyBound{Open: true}
	for i, key := range keys {
		one := newStore(t, vfs.NewMem(), s.table)
		one.insert(key, i, 1)
		p := one.mem.Source(request.KeyRange{Start: open, End: open}).Next()
		// The writer trusts the token, and a reader computes it from the key.
		must(w.Append(&row.Partition{Key: p.Key, Token: token.Token{Prefix: uint64(i + 1)}, Deletion: p.Deletion, Static: p.Static, Rows: p.Rows}))
	}
	must(w.Finish())
	for _, component := range []string{sstable.CompCRC, sstable.CompDigest, sstable.CompChecksums, sstable.CompTOC} {
		if !checksums {
			must(s.fs.Remove(s.Dir() + "/" + d.File(component)))
		}
	}
	l, err := s.open(Output{Descriptor: d}, true)
	must(err)
	s.tables = append(s.tables, l)
}

// TestScrubReordersPartitions scrubs an SSTable in which some partitions have swapped places, and some have the same key.
func TestScrubReordersPartitions(t *testing.T) {
	for _, checksums := range []bool{true, false} {
		t.Run(fmt.Sprint("checksums ", checksums), func(t *testing.T) {
			table := testTable("SizeTiered")
			s, model := newStore(t, vfs.NewMem(), table), newStore(t, vfs.NewMem(), table)
			random, keys := harness.Rand(1), make([]int, 2000)
			for i := range keys {
				keys[i] = random.IntN(1000)
			}
			slices.SortFunc(keys, func(a, b int) int {
				return token.Murmur3{}.Token(intValue(a)).Compare(token.Murmur3{}.Token(intValue(b)))
			})
			for range 200 {
				const sampled = 128 // an SSTable does not open if the keys in its summary are out of order
				if i, j := random.IntN(len(keys)), random.IntN(len(keys)); i%sampled != 0 && j%sampled != 0 {
					keys[i], keys[j] = keys[j], keys[i]
				}
			}
			for i, key := range keys {
				model.insert(key, i, 1)
			}
			model.flush()
			writeShuffled(t, s, keys, checksums)
			damage, err := newManager(t, s).Scrub(t.Context(), table.ID, 0)
			if err != nil {
				t.Fatal(err)
			}
			// Without checksums, a key that is out of order may be garbage.
			if whole := s.live() == model.live(); whole != checksums || (len(damage) == 0) != checksums {
				t.Errorf("all rows are kept: %v; the damage: %v", whole, damage)
			}
			for _, l := range s.tables {
				if err := l.Reader.Verify(); err != nil {
					t.Error(err)
				}
			}
		})
	}
}
