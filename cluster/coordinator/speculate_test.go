package coordinator

import (
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/latency"
)

// TestPace checks that the delay follows recent reads, so that a long outage does not disable speculation for good.
func TestPace(t *testing.T) {
	p := new(pace)
	p.took.Store(new(latency.Histogram))
	for _, x := range []struct {
		reads       int
		took        time.Duration
		least, most time.Duration
	}{
		{1, 40 * time.Millisecond, 40 * time.Millisecond, 40 * time.Millisecond},
		{judgeEvery - 1, 2 * time.Millisecond, 2 * time.Millisecond, 3 * time.Millisecond},
		{judgeEvery, 5 * time.Second, 4 * time.Second, 5 * time.Second},
		{judgeEvery, time.Millisecond, time.Millisecond, 2 * time.Millisecond},
	} {
		for range x.reads {
			p.add(x.took, "99p")
		}
		if got := time.Duration(p.wait.Load()) * time.Microsecond; got < x.least || got > x.most {
			t.Errorf("after %d reads of %v another replica is asked after %v", x.reads, x.took, got)
		}
	}
}

// TestPolicy checks the delay of each kind of policy, starting with the first read after it is set.
func TestPolicy(t *testing.T) {
	p := new(pace)
	p.took.Store(new(latency.Histogram))
	for range judgeEvery {
		p.add(10*time.Millisecond, "99p")
	}
	for _, x := range []struct {
		policy string
		want   time.Duration
	}{
		{"NONE", forever}, {"50ms", 50 * time.Millisecond}, {"MIN(99p,50ms)", 10 * time.Millisecond}, {"MAX(99p,50ms)", 50 * time.Millisecond},
		{"99PERCENTILE", 10 * time.Millisecond}, {"0.5ms", 500 * time.Microsecond}, {"NONE", forever},
	} {
		p.add(10*time.Millisecond, x.policy)
		if got := time.Duration(p.wait.Load()) * time.Microsecond; got < x.want*99/100 || got > x.want && got-x.want > x.want/5 {
			t.Errorf("%s waits %v, want %v", x.policy, got, x.want)
		}
	}
}
