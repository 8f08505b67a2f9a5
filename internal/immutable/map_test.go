package immutable

import (
	"maps"
	"math/rand/v2"
	"testing"
)

// TestAgainstGoMap makes random edits. Earlier versions must keep their content, and Diff must lead from each to the last.
func TestAgainstGoMap(t *testing.T) {
	type version struct {
		m    Map[int, [2]int]
		want map[int][2]int
	}
	rnd := rand.New(rand.NewPCG(1, 2))
	now, kept := version{want: map[int][2]int{}}, []version{{}}
	for i := range 40_000 {
		if key, growing := rnd.IntN(2000), i/10_000%2 == 0; growing && rnd.IntN(4) > 0 {
			now.want[key] = [2]int{key, 1 + rnd.IntN(3)}
			now.m = now.m.With(key, now.want[key])
		} else {
			delete(now.want, key)
			now.m = now.m.Without(key)
		}
		if i%997 != 0 {
			continue
		}
		if i%3 == 0 {
			now.m = Of(now.want)
		}
		kept = append(kept, version{now.m, maps.Clone(now.want)})
		for _, old := range kept {
			got := maps.Collect(old.m.All())
			if !maps.Equal(got, old.want) || old.m.Len() != len(old.want) {
				t.Fatalf("edit %d: a version has %d keys, and had %d", i, len(got), len(old.want))
			}
			for was, is := range now.m.Diff(old.m) {
				key := max(was[0], is[0])
				if was == is || got[key] != was {
					t.Fatalf("edit %d: %v to %v is no difference from %v", i, was, is, got[key])
				}
				if got[key] = is; is[1] == 0 {
					delete(got, key)
				}
			}
			if !maps.Equal(got, now.want) {
				t.Fatalf("edit %d: a difference is missing", i)
			}
		}
		for key := range 2000 {
			if want, has := now.want[key]; now.m.At(key) != want || now.m.Has(key) != has {
				t.Fatalf("edit %d: key %d has %v, want %v", i, key, now.m.At(key), want)
			}
		}
	}
}

// TestEqualHashes checks that a leaf grows when hashes cannot tell its keys apart.
func TestEqualHashes(t *testing.T) {
	var root *node[int, int]
	for key := range 3 * maxLeaf {
		root = root.with(entry[int, int]{7, key, key}, 0)
	}
	for key := range 3 * maxLeaf {
		e := root.find(7, 0, key)
		if e == nil || e.value != key {
			t.Fatalf("key %d: %v", key, e)
		}
		root = root.without(e, 0)
	}
	if root != nil {
		t.Error("nodes are left")
	}
}

func BenchmarkAt(b *testing.B) {
	var m Map[[16]byte, int]
	for i := range 5000 {
		m = m.With([16]byte{byte(i), byte(i >> 8)}, i)
	}
	b.ReportAllocs()
	for b.Loop() {
		m.At([16]byte{7})
	}
}
