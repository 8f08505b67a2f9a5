package sstable

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// TestGuide compares with a binary search, for tables that have the whole ring, a sliver of it, or its two ends.
func TestGuide(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	spreads := []func() uint64{
		r.Uint64,
		func() uint64 { return 1<<40 + r.Uint64N(1<<30) },
		func() uint64 { return r.Uint64N(7) - 3 },
		func() uint64 { return 5 },
	}
	for kind, next := range spreads {
		for _, n := range []int{0, 1, 2, 3, 4, 5, 64, 5000} {
			prefixes := make([]uint64, n)
			for i := range prefixes {
				prefixes[i] = next()
			}
			slices.Sort(prefixes)
			g := newGuide(prefixes)
			for _, near := range append([]uint64{0, math.MaxUint64, r.Uint64()}, prefixes...) {
				for _, p := range []uint64{near - 1, near, near + 1} {
					i, j := g.around(p)
					if i > j || i > 0 && prefixes[i-1] >= p || j < n && prefixes[j] <= p || kind < 2 && j-i > nearSamples {
						t.Fatalf("spread %d of %d: %d to %d for %x", kind, n, i, j, p)
					}
				}
			}
			if len(g.starts) > n+3 {
				t.Errorf("spread %d: %d buckets for %d prefixes", kind, len(g.starts), n)
			}
		}
	}
}
