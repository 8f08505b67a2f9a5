package compaction

import (
	"cmp"
	"math"
	"slices"

	"github.com/helenusdb/helenus/internal/sliceutil"
)

// dateTiered merges SSTables whose oldest write falls into the same time window; windows grow with age. Cassandra 5.0
// has removed this strategy, but older schemas may name it. Source: DateTieredCompactionStrategy, 4.1.
type dateTiered struct {
	o *options
	// checked is the time of the last search for fully expired SSTables, in Unix seconds.
	checked int64
}

// target is a time window. It holds the timestamps t for which t/size == position. The field "limit" is the largest size that a window may
// have.
type target struct{ size, position, limit int64 }

// This method returns the time window that precedes t. Windows grow with age. The result has the next larger size if t begins on a
// boundary of that size, and that size is allowed.
func (t target) older(base int64) target {
	if t.position%base > 0 || t.size*base > t.limit {
		return target{t.size, t.position - 1, t.limit}
	}
	return target{t.size * base, t.position/base - 1, t.limit}
}

func (t target) holds(timestamp int64) bool { return timestamp/t.size == t.position }

func (s *dateTiered) Next(v *Inventory) *Task {
	return s.o.withExpired(v, &s.checked, func(candidates []*Table) *Task {
		if pick := s.pick(v, candidates); pick != nil {
			return s.o.task(v, Compact, pick)
		}
		return s.o.tombstoneTask(v, candidates, func(a, b *Table) bool { return bySize(a, b) < 0 })
	})
}

func (s *dateTiered) pick(v *Inventory, candidates []*Table) []*Table {
	windows, first := s.windows(v, candidates)
	for _, tables := range windows {
		least := 2
		if first.holds(tables[0].MinTimestamp) {
			least = s.o.minThreshold
		}
		if len(tables) < least {
			continue
		}
		if pick := s.o.interesting(s.o.buckets(tables), least, s.o.maxThreshold); pick != nil {
			return pick
		}
	}
	return nil
}

// windows groups candidates by window, newest first, and also returns the current window. The newest write of any
// SSTable counts as the current time.
func (s *dateTiered) windows(v *Inventory, candidates []*Table) (out [][]*Table, first target) {
	now := int64(math.MinInt64)
	for _, t := range v.Tables {
		now = max(now, t.MaxTimestamp)
	}
	unit := max(1, s.o.baseSeconds*s.o.ticksPerSecond)
	first = target{unit, now / unit, s.o.maxWindow * s.o.ticksPerSecond}
	young := sliceutil.Filter(candidates, func(t *Table) bool {
		return s.o.maxAgeTicks == 0 || t.MaxTimestamp >= now-s.o.maxAgeTicks || now < math.MinInt64+s.o.maxAgeTicks
	})
	slices.SortFunc(young, func(a, b *Table) int {
		return cmp.Or(cmp.Compare(b.MinTimestamp, a.MinTimestamp), compareIDs(a, b))
	})
	window := first
	for i := 0; i < len(young); {
		at := young[i].MinTimestamp
		switch {
		case window.holds(at):
			from := i
			for i < len(young) && window.holds(young[i].MinTimestamp) {
				i++
			}
			out = append(out, young[from:i])
		case window.position < at/window.size:
			i++
		default:
			window = window.older(int64(s.o.minThreshold))
			// Skip a gap between windows of the largest size instead of stepping through it one by one.
			if window.size*int64(s.o.minThreshold) > window.limit && at/window.size < window.position {
				window.position = at / window.size
			}
		}
	}
	return out, first
}

func (s *dateTiered) Major(v *Inventory, split bool) []*Task {
	return (&sizeTiered{s.o}).Major(v, split)
}

func (s *dateTiered) Rewrite(v *Inventory, tables []*Table) *Task {
	return s.o.task(v, Compact, tables)
}

func (s *dateTiered) Pending(v *Inventory) int {
	windows, first := s.windows(v, v.free())
	n := 0
	for _, tables := range windows {
		if len(tables) >= s.o.minThreshold || len(tables) >= 2 && !first.holds(tables[0].MinTimestamp) {
			n += (len(tables) + s.o.maxThreshold - 1) / s.o.maxThreshold
		}
	}
	return n
}

func (s *dateTiered) Backlog(v *Inventory) int {
	windows, first := s.windows(v, v.free())
	var waiting []*Table
	for _, tables := range windows {
		least := 2
		if first.holds(tables[0].MinTimestamp) {
			least = s.o.minThreshold
		}
		waiting = append(waiting, s.o.mergeable(tables, least)...)
	}
	return depth(waiting)
}
