package latency

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// TestHistogram compares percentiles with those of the sorted values. They may be too high by at most an eighth.
func TestHistogram(t *testing.T) {
	for seed := range uint64(20) {
		r := rand.New(rand.NewPCG(seed, 0))
		var h Histogram
		values := make([]int64, 1+r.IntN(2000))
		sum := 0.0
		for i := range values {
			values[i] = r.Int64() >> r.IntN(63)
			if values[i] > math.MaxInt64/4000 {
				values[i] = int64(r.IntN(20))
			}
			sum += float64(values[i])
			h.Add(values[i])
		}
		slices.Sort(values)
		d := h.Distribution()
		n := len(values)
		if d.Count != int64(n) || d.Min != values[0] || d.Max != values[n-1] || math.Abs(d.Mean-sum/float64(n)) > 1e-6*d.Mean {
			t.Fatalf("%+v", d)
		}
		for _, p := range []struct {
			part float64
			got  int64
		}{{0.5, d.P50}, {0.75, d.P75}, {0.95, d.P95}, {0.98, d.P98}, {0.99, d.P99}} {
			want := values[max(int(p.part*float64(n)+0.5)-1, 0)]
			if p.got < want || p.got > want+want/8 {
				t.Errorf("seed %d: the value at %v of %d is %d, want %d", seed, p.part, n, p.got, want)
			}
		}
	}
	for _, v := range []int64{0, 1, 7, 8, 15, 16, 17, 1000, math.MaxInt64} {
		if b := bucketOf(v); ceiling(b) < v || b > 0 && ceiling(b-1) >= v {
			t.Errorf("%d is in bucket %d, which ends at %d", v, b, ceiling(b))
		}
	}
}

// TestSpread checks that a histogram keeps its values when cores begin to count apart.
func TestSpread(t *testing.T) {
	var plain, spread Histogram
	for v := range int64(1000) {
		if v == 400 {
			spread.spread.Store(new([8]tally))
		}
		plain.Add(v)
		spread.Add(v)
	}
	now := time.Now()
	if a, b := plain.Summary(now, 0), spread.Summary(now, 0); plain.Distribution() != spread.Distribution() || a.Sum != b.Sum || a.Quantile(0.9) != b.Quantile(0.9) {
		t.Errorf("got %+v, want %+v", spread.Distribution(), plain.Distribution())
	}
}
