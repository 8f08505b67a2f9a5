package token

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// TestRangeSets compares the operations on sets of ranges with a look at each token of a small ring.
func TestRangeSets(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	some := func() (out []Range) {
		for range random.IntN(4) {
			out = append(out, Range{FromInt64(random.Int64N(12)), FromInt64(random.Int64N(12))})
		}
		return out
	}
	for range 5000 {
		a, b := some(), some()
		x, y := Union(Murmur3{}, a...), Union(Murmur3{}, b...)
		for i := int64(-1); i < 14; i++ {
			in := func(list []Range, at int64) bool {
				return slices.ContainsFunc(list, func(r Range) bool { return r.Contains(FromInt64(at)) })
			}
			if in(x, i) != in(a, i) || x.Contains(FromInt64(i)) != in(a, i) ||
				in(x.Without(y), i) != (in(a, i) && !in(b, i)) || in(x.Within(y), i) != (in(a, i) && in(b, i)) {
				t.Fatalf("token %d of %v and %v", i, a, b)
			}
		}
	}
}
