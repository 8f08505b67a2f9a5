package latency

import (
	"testing"
	"time"
)

// TestSummary measures every tenth event. After ten slow minutes the quantiles must follow the fast ones.
func TestSummary(t *testing.T) {
	var h Histogram
	var s Summary
	now, events, sum := time.Unix(1e9, 0), int64(0), 0.0
	for step := range 52 {
		v := int64(1000)
		if step >= 40 {
			v = 7
		}
		h.Add(v)
		now, events, sum = now.Add(15*time.Second), events+10, sum+10*float64(v)
		if s = h.Summary(now, events); s.Count != events || s.Sum != sum {
			t.Fatalf("step %d: %+v, want sum %v", step, s, sum)
		}
		if q := s.Quantile(0.99); step <= 42 && (q < 1000 || q > 1125) {
			t.Fatalf("step %d: p99 is %v", step, q)
		}
	}
	var both Summary
	both.Merge(&s)
	both.Merge(&s)
	if both.Quantile(1) != 7 || both.Mean() != 7 || both.Count != 2*events {
		t.Errorf("%+v", both)
	}
}
