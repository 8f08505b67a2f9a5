package merge

import (
	"math/rand/v2"
	"testing"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/internal/rowcache"
	"github.com/helenusdb/helenus/storage/row"
)

// TestRowCache compares entries of the row cache with the same model as merges: read completely, in slices and in
// reverse and, for entries with only the first rows, followed by the rest.
func TestRowCache(t *testing.T) {
	for _, counter := range []bool{false, true} {
		table := testTable(counter)
		l := row.NewLayout(table)
		var p rowcache.Partition
		for seed := range uint64(rounds) {
			g := gen{Rand: rand.New(rand.NewPCG(seed, 9)), counter: counter}
			f := newFacts()
			for range 1 + g.IntN(3) {
				f.add(g.facts())
			}
			key := intValue(g.IntN(4))
			tok := token.Murmur3{}.Token(key)
			whole := f.merged(l, key)
			open := func(e rowcache.Entry, slices []row.Slice, reversed bool) *stored {
				got := collect(t, l, p.Open(table, e, tok, slices, reversed), reversed)
				if reversed {
					got.list = reverse(got.list)
				}
				return got
			}
			all, err := rowcache.Encode(whole.partition(false), 7, []uint64{1, 300}, rowcache.Limits{Rows: 1 << 30, Bytes: 1 << 30})
			if err != nil || !all.Complete() || !all.Of(key) || all.Of(intValue(9)) || all.Set() != 7 || all.WithSet(8).Set() != 8 ||
				len(all.Tables()) != 2 || all.Tables()[1] != 300 {
				t.Fatalf("seed %d: %x, %v", seed, all, err)
			}
			slices, in := g.slices(f)
			for _, reversed := range []bool{false, true} {
				if got := open(all, nil, reversed); got.String() != whole.String() {
					t.Fatalf("seed %d counter %v reversed %v:\n%s\nwant\n%s", seed, counter, reversed, got, whole)
				}
				if got, want := open(all, slices, reversed), in.merged(l, key); got.String() != want.String() {
					t.Fatalf("seed %d counter %v reversed %v: slices %v\n%s\nwant\n%s", seed, counter, reversed, slices, got, want)
				}
			}
			first, err := rowcache.Encode(whole.partition(false), 7, nil, rowcache.Limits{Rows: 1 + g.IntN(3), Bytes: 50 + g.IntN(500), Now: 1000})
			if err != nil {
				t.Fatal(err)
			}
			if first == nil || first.Complete() {
				continue
			}
			end := first.End(table)
			behind := []row.Slice{sliceOf(end, row.Cut{After: true})}
			head := p.Open(table, first, tok, nil, false)
			head.Rows = Follow(table, head.Rows, end, func() (row.Unfiltereds, error) {
				return new(rowcache.Partition).Open(table, all, tok, behind, false).Rows, nil
			})
			if got := collect(t, l, head, false); got.String() != whole.String() {
				t.Fatalf("seed %d counter %v: up to %v and the rest\n%s\nwant\n%s", seed, counter, end, got, whole)
			}
		}
	}
}
