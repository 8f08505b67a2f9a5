package statements

import (
	"fmt"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/cost"
)

func call(e *Entry, at int64, took time.Duration) {
	e = e.Current()
	e.Called(true)
	e.Time(Timing{At: at, Took: took, Calls: 1})
}

func TestFloodKeepsTheCostly(t *testing.T) {
	const flood, now = 20_000, 1 << 40
	table := NewTable()
	enter := func(text string) *Entry { return table.Enter(Hash([]byte(text)), 1, &Info{Text: text}) }
	call(enter("retired"), now-30*24*3600_000, time.Hour)
	call(enter("costly"), now, time.Second)
	running, taken := enter("running"), Sum{}
	for i := range flood {
		if call(enter(fmt.Sprint(i)), now, time.Millisecond); i%3000 == 0 {
			taken.Add(table.Take()...)
		}
	}
	running.Count(cost.Rows, 7)
	call(running, now, time.Minute)
	rows := table.Totals()
	top := Top(rows, 2, 0)
	if len(rows) > Capacity+1 || top[0].Text != "running" || top[0].RowsRead != 7 || top[1].Text != "costly" || top[2].Calls != flood+1 {
		t.Errorf("%d rows: %+v", len(rows), top)
	}
	if taken.Add(table.Take()...); taken.Top(0, 0)[0].Calls != flood+3 || len(table.Recent()) > 0 {
		t.Errorf("the intervals have %+v, and %d rows are left", taken.Top(0, 0), len(table.Recent()))
	}
}

func TestQuantiles(t *testing.T) {
	for micros := int64(4); micros < 1e9; micros += micros/7 + 1 {
		var h Times
		h.add(buckets-1, 1)
		h.add(bucketOf(time.Duration(micros)*time.Microsecond), 98)
		h.add(0, 1)
		if got := h.Quantile(0.99); got < micros || got > micros*5/4 {
			t.Errorf("%d microseconds count as %d", micros, got)
		}
	}
}

func TestCountingAllocatesNothing(t *testing.T) {
	table := NewTable()
	table.Enter(1, 2, new(Info))
	if n := testing.AllocsPerRun(100, func() {
		e := table.Find(1, 2)
		e.Count(cost.Rows, 1)
		call(e, 1<<40, time.Millisecond)
	}); n > 0 {
		t.Errorf("%v allocations", n)
	}
}
