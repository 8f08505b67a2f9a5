package missed

import (
	"math"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
)

// TestWatchSavesSeldom checks that each write is covered before it is applied, whatever its timestamp, and that few writes need a save.
func TestWatchSavesSeldom(t *testing.T) {
	for name, c := range map[string]struct{ first, step, mostSaves int64 }{
		"microseconds": {1e15, 300, 8}, "nanoseconds": {1e18, 3e5, 40}, "falling": {0, -1e9, 120},
		"highest": {math.MaxInt64, -1, 8}, "lowest": {math.MinInt64, 1, 8},
	} {
		synctest.Test(t, func(t *testing.T) {
			var saved Spans
			saves, r := int64(0), NewReporter(Options{})
			w := NewWatch(WatchOptions{
				Refusing: func() bool { return false },
				Save: func(_ netip.AddrPort, s Spans) error {
					saved, saves = s, saves+1
					return nil
				},
				Ask: func(_ netip.AddrPort, round uint64) (Confirmation, error) {
					return r.Confirm(schema.UUID{}, round), nil
				},
			})
			for i := range int64(9000) {
				at := c.first + i*c.step
				if w.add(netip.AddrPort{}, schema.UUID{}, Span{From: at, To: at}); !saved.Doubts(at, 0) {
					t.Errorf("%s: %v lacks %d", name, saved, at)
				}
				synctest.Wait()
				<-time.After(301 * time.Microsecond)
			}
			if w.Close(); saves > c.mostSaves || len(saved) > 0 {
				t.Errorf("%s: after %d saves, %v is left", name, saves, saved)
			}
		})
	}
}

// TestConfirm checks that a confirmation waits for earlier writes alone, and brings the reports that have not arrived.
func TestConfirm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := NewReporter(Options{
			Table: func(schema.UUID) *schema.Table { return new(schema.Table) },
			Send: func(schema.UUID, Report) error {
				<-time.After(time.Second)
				return nil
			},
		})
		defer r.Close()
		earlier := r.BeginLone()
		c := r.Confirm(schema.UUID{}, 0)
		if r.BeginLone(); c.Ended {
			t.Error("a running write is confirmed")
		}
		r.queue(topic{}, Span{Copies: 1})
		r.EndLone(earlier)
		synctest.Wait()
		if c = r.Confirm(schema.UUID{}, c.Round); !c.Ended || len(c.Due) != 1 {
			t.Errorf("after the write has ended, the answer is %+v", c)
		}
	})
}
