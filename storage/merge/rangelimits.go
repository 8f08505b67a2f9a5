package merge

import (
	"slices"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// RangeLimit says that a token range must keep its tombstones from a time on, in Unix seconds. The range does not wrap around.
type RangeLimit struct {
	token.Range
	From int64
}

// RangeLimits holds the limits of a table's ranges, which differ because each range is repaired by itself. It is immutable.
type RangeLimits struct {
	// Earliest, Median and Latest describe the times of all ranges.
	Earliest, Median, Latest int64
	sorted                   []RangeLimit
}

// NewRangeLimits takes over a list of at least one range. The ranges must not overlap.
func NewRangeLimits(list []RangeLimit) *RangeLimits {
	slices.SortFunc(list, func(a, b RangeLimit) int { return a.End.Compare(b.End) })
	times := sliceutil.Map(list, func(r RangeLimit) int64 { return r.From })
	slices.Sort(times)
	return &RangeLimits{times[0], times[len(times)/2], times[len(times)-1], list}
}

// At returns the limit of a token. A token outside all ranges gets the earliest limit.
func (l *RangeLimits) At(t token.Token) int64 {
	i, _ := slices.BinarySearchFunc(l.sorted, t, func(r RangeLimit, t token.Token) int { return r.End.Compare(t) })
	if i < len(l.sorted) && l.sorted[i].Start.Less(t) {
		return l.sorted[i].From
	}
	return l.Earliest
}
