package missed

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
)

// TestReportsArrive checks that many writes cost one report a second, and that neither a failure nor Close drops a write.
func TestReportsArrive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var got Spans
		reports := 0
		r := NewReporter(Options{
			Table: func(schema.UUID) *schema.Table { return new(schema.Table) },
			Send: func(_ schema.UUID, r Report) error {
				if reports++; reports == 1 {
					return errors.New("unreachable")
				}
				got = got.With(r.Spans...)
				return nil
			},
		})
		for i := range int64(250) {
			r.queue(topic{}, Span{From: i, To: i + 1})
			<-time.After(10 * time.Millisecond)
		}
		if r.Close(); reports != 4 || !slices.Equal(got, Spans{{From: 0, To: 250}}) {
			t.Errorf("%d reports have brought %v", reports, got)
		}
	})
}
