package table

import (
	"testing"
	"time"
)

// TestRecent checks that values count for five minutes and are forgotten after ten.
func TestRecent(t *testing.T) {
	var r recent
	at := time.Unix(1000, 0)
	if got := r.get(at); got != (Recent{}) {
		t.Errorf("empty: %+v", got)
	}
	r.add(1, at)
	r.add(5, at.Add(time.Minute))
	if got := r.get(at.Add(6 * time.Minute)); got != (Recent{Count: 2, Max: 5, Mean: 3}) {
		t.Errorf("after five minutes: %+v", got)
	}
	r.add(9, at.Add(7*time.Minute))
	if got := r.get(at.Add(12 * time.Minute)); got != (Recent{Count: 1, Max: 9, Mean: 9}) {
		t.Errorf("after eleven minutes: %+v", got)
	}
	if got := r.get(at.Add(time.Hour)); got != (Recent{}) {
		t.Errorf("after an hour: %+v", got)
	}
}
