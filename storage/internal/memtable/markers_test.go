package memtable

import (
	"math/rand/v2"
	"testing"

	"github.com/helenusdb/helenus/storage/row"
)

// TestMarkers holds that markers ascend, pair up, and tell for each row what Covering tells, also across a change.
func TestMarkers(t *testing.T) {
	const rows = 24
	table, r := testTable(false), rand.New(rand.NewPCG(1, 2))
	bound := func(n int) row.Bound { return row.Bound{Values: [][]byte{num(n)}, Inclusive: r.IntN(2) == 0} }
	more := func(rs *row.Ranges) *row.Ranges {
		for range r.IntN(6) {
			n := r.IntN(rows)
			rs = rs.Add(table, row.RangeTombstone{Slice: row.Slice{Start: bound(n), End: bound(n + r.IntN(8))}, Deletion: row.Deletion{Timestamp: r.Int64N(5)}})
		}
		return rs
	}
	for round := range 20_000 {
		m := markers{table: table, reversed: round%2 == 0, under: row.Deletion{}, ranges: more(nil), open: row.Live}
		for end, n := bound(0), 0; n < rows; n += 1 + r.IntN(8) {
			start := row.Bound{Values: end.Values, Inclusive: !end.Inclusive}
			if end = bound(n + 1); r.IntN(3) > 0 {
				m.slices = append(m.slices, row.Slice{Start: start, End: end})
			}
		}
		open, last, ranges := row.Live, (*row.Cut)(nil), m.ranges
		for i := -1; i <= rows+9; i++ {
			at := [][]byte{num(i)}
			if m.reversed {
				at[0] = num(rows + 8 - i)
			}
			if i%3 == 0 { // markers are also taken long after their rows
				for x := m.peek(); x != nil && x.CompareRow(table, at) > 0 != m.reversed; x = m.peek() {
					next := m.take()
					if next.Closed != open || next.Opened == open || last != nil && m.compare(*last, next.Cut) >= 0 {
						t.Fatalf("round %d: %v after %v, which opened %v", round, next, last, open)
					}
					open, last = next.Opened, &next.Cut
				}
			}
			want, inside := row.Live, false
			for _, s := range m.slices {
				inside = inside || !s.BeforeStart(table, at) && !s.AfterEnd(table, at)
			}
			if d := ranges.Covering(at); inside && d.Supersedes(m.under) {
				want = d
			}
			if i%3 == 0 && open != want {
				t.Fatalf("round %d: %v is open at row %x, want %v", round, open, at, want)
			}
			if inside && r.IntN(10) == 0 {
				ranges = more(ranges).Add(table, row.RangeTombstone{Slice: row.All, Deletion: row.Deletion{}})
				m.change(row.Cut{Values: at, After: !m.reversed}, ranges)
			}
		}
	}
}
