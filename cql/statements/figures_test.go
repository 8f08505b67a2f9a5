package statements

import (
	"math/rand/v2"
	"testing"
)

func TestSketchKeepsPercentiles(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var times Times
	for calls := range int64(300) {
		kept := times.Sketch().Times(calls)
		for _, q := range []float64{0.5, 0.95, 0.99} {
			if kept.Quantile(q) != times.Quantile(q) {
				t.Fatalf("the quantile %v of %v becomes that of %v", q, times, kept)
			}
		}
		times.add(random.IntN(buckets), 1)
	}
}
