package interval

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// TestAgainstList compares searches and cursors with a walk over all spans.
func TestAgainstList(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	draw := func() Span {
		first := r.Uint64N(100)
		if r.IntN(20) == 0 {
			return Span{first, math.MaxUint64}
		}
		return Span{first, first + r.Uint64N(1<<r.IntN(7))}
	}
	for n := range 200 {
		spans := make([]Span, n)
		for i := range spans {
			spans[i] = draw()
		}
		x := New(n, func(i int) Span { return spans[i] })
		for range 50 {
			s := draw()
			var want, walked []int32
			for i, o := range spans {
				if o.First <= s.Last && s.First <= o.Last {
					want = append(want, int32(i))
				}
			}
			c := x.From(s)
			for upTo := s.First; !c.Done(); upTo++ {
				for i, ok := c.Next(upTo); ok; i, ok = c.Next(upTo) {
					if walked = append(walked, int32(i)); max(spans[i].First, s.First) != upTo {
						t.Fatalf("%v came at %d", spans[i], upTo)
					}
				}
			}
			found := x.Append(nil, s)
			if !slices.Equal(found, walked) || !slices.Equal(slices.Sorted(slices.Values(found)), want) {
				t.Fatalf("%v among %v: found %v, walked %v, want %v", s, spans, found, walked, want)
			}
		}
	}
}
