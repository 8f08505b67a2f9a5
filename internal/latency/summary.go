package latency

import (
	"math"
	"sync"
	"time"
)

// windowStep is the minimum time between two marks. A mark is a saved copy of a histogram's counts, and a histogram keeps its last two
// marks. A Summary counts a value as recent if it was added after the older mark. Once two marks exist, the recent values therefore cover
// at least windowStep.
const windowStep = time.Minute

// Summary is a histogram as a monitoring system wants it: totals since the start, and the distribution of recent values.
type Summary struct {
	Count int64
	Sum   float64
	// Recent is the number of recent values that were measured.
	Recent    int64
	recentSum int64
	recent    counts
}

// This type holds the counts of a run of consecutive buckets. The element of[i] belongs to the bucket with the index first+i.
type counts struct {
	first int
	of    []int64
}

func (c counts) at(bucket int) int64 {
	if i := bucket - c.first; i >= 0 && i < len(c.of) {
		return c.of[i]
	}
	return 0
}

// mark is the state of a histogram at one time.
type mark struct {
	counts
	n, sum int64
}

// window is what Summary remembers between calls.
type window struct {
	mu                 sync.Mutex // guards the rest
	older, newer, last mark
	turned             time.Time
	count              int64
	sum                float64
}

func (h *Histogram) mark() mark {
	m := mark{counts: counts{first: bucketOf(h.min.Load() - 1)}, sum: h.sum()}
	m.of = make([]int64, max(bucketOf(h.max.Load())-m.first+1, 0))
	for i := range m.of {
		m.of[i] = h.inBucket(m.first + i)
		m.n += m.of[i]
	}
	return m
}

// Summary summarises the histogram.
//
// The parameter "events" is normally 0. If the histogram holds only a sample of the events, the parameter must be the total number of
// events. Sum is then an estimate for all events.
//
// Count and Sum never decrease between calls. If Summary is called at least once a minute, the recent values cover the last one to three
// minutes.
func (h *Histogram) Summary(now time.Time, events int64) Summary {
	if h.min.Load() == 0 {
		return Summary{Count: events}
	}
	if h.window.Load() == nil {
		h.window.CompareAndSwap(nil, new(window))
	}
	w := h.window.Load()
	w.mu.Lock()
	defer w.mu.Unlock()
	m := h.mark()
	if more := max(events, m.n) - w.count; more > 0 {
		n, sum := m.n-w.last.n, m.sum-w.last.sum
		if n == 0 {
			n, sum = max(m.n, 1), m.sum
		}
		w.count, w.sum, w.last = w.count+more, w.sum+float64(more)*float64(sum)/float64(n), mark{n: m.n, sum: m.sum}
	}
	s := Summary{Count: w.count, Sum: w.sum, recent: m.counts}
	if now.Sub(w.turned) >= windowStep {
		w.older, w.newer, w.turned = w.newer, m, now
		s.recent.of = make([]int64, len(m.of))
	}
	s.Recent, s.recentSum = m.n-w.older.n, m.sum-w.older.sum
	for i, n := range m.of {
		s.recent.of[i] = n - w.older.at(m.first+i)
	}
	return s
}

// Quantile returns the quantile q of the recent values, rounded up to the upper bound of its bucket. It returns 0 if there are no recent
// values.
func (s *Summary) Quantile(q float64) float64 {
	left := max(int64(math.Ceil(q*float64(s.Recent))), 1)
	for i, n := range s.recent.of {
		if left -= n; left <= 0 {
			return float64(ceiling(s.recent.first + i))
		}
	}
	return 0
}

// Mean returns the mean of the recent values; NaN if there are none.
func (s *Summary) Mean() float64 { return float64(s.recentSum) / float64(s.Recent) }

// Merge adds o to s. s must have started as the zero value, and not as a result of Histogram.Summary.
func (s *Summary) Merge(o *Summary) {
	s.Count, s.Sum, s.Recent, s.recentSum = s.Count+o.Count, s.Sum+o.Sum, s.Recent+o.Recent, s.recentSum+o.recentSum
	if more := o.recent.first + len(o.recent.of) - len(s.recent.of); more > 0 {
		s.recent.of = append(s.recent.of, make([]int64, more)...)
	}
	for i, n := range o.recent.of {
		s.recent.of[o.recent.first+i] += n
	}
}
