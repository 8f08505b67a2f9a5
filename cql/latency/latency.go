// Package latency provides histograms of durations and other values. They need little memory and no locks. Source:
// org.apache.cassandra.metrics.
package latency

import (
	"math/bits"
	"sync/atomic"
)

// Histogram counts non-negative values. The width of a bucket is at most an eighth of its lowest value. It is safe for
// concurrent use, and the zero value is empty. It corresponds to
// org.apache.cassandra.metrics.DecayingEstimatedHistogramReservoir, but without decay.
type Histogram struct {
	buckets  [496]atomic.Int64
	sum, min atomic.Int64 // min is the lowest value plus one, 0 if there is none
	max      atomic.Int64
	window   atomic.Pointer[window] // nil until Summary needs it
}

// Each power of two has 2^subBits buckets.
const subBits = 3

// bucketOf returns the index of a value's bucket.
func bucketOf(v int64) int {
	if v < 1<<subBits {
		return int(max(v, 0))
	}
	shift := bits.Len64(uint64(v)) - subBits - 1
	return (shift+1)<<subBits + int(v>>shift) - 1<<subBits
}

// ceiling returns the greatest value in a bucket.
func ceiling(bucket int) int64 {
	if bucket < 1<<(subBits+1) {
		return int64(bucket)
	}
	shift := bucket>>subBits - 1
	return int64(bucket&(1<<subBits-1)+1<<subBits+1)<<shift - 1
}

// Add counts a value.
func (h *Histogram) Add(v int64) {
	h.buckets[bucketOf(v)].Add(1)
	h.sum.Add(v)
	for at := h.min.Load(); (at == 0 || v+1 < at) && !h.min.CompareAndSwap(at, v+1); at = h.min.Load() {
	}
	for at := h.max.Load(); v > at && !h.max.CompareAndSwap(at, v); at = h.max.Load() {
	}
}

// Count returns the number of values.
func (h *Histogram) Count() (n int64) {
	for i := range h.buckets {
		n += h.buckets[i].Load()
	}
	return n
}

// Distribution summarises a Histogram: the mean, the 50th, 75th, 95th, 98th, 99th and 99.9th percentile, the minimum
// and the maximum.
type Distribution struct {
	Count                   int64
	Mean                    float64
	P50, P75, P95, P98, P99 int64
	P999                    int64
	Min, Max                int64
}

// Distribution returns the summary.
func (h *Histogram) Distribution() Distribution {
	var counts [len(h.buckets)]int64
	var d Distribution
	for i := range counts {
		counts[i] = h.buckets[i].Load()
		d.Count += counts[i]
	}
	if d.Count == 0 {
		return d
	}
	d.Mean, d.Min, d.Max = float64(h.sum.Load())/float64(d.Count), max(h.min.Load()-1, 0), h.max.Load()
	for _, p := range [...]struct {
		part float64
		to   *int64
	}{{0.5, &d.P50}, {0.75, &d.P75}, {0.95, &d.P95}, {0.98, &d.P98}, {0.99, &d.P99}, {0.999, &d.P999}} {
		left := int64(p.part*float64(d.Count) + 0.5)
		for i := range counts {
			if left -= counts[i]; left <= 0 {
				*p.to = min(ceiling(i), d.Max)
				break
			}
		}
	}
	return d
}
