package compaction

import (
	"maps"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/merge"
)

// timeWindow merges SSTables whose newest write falls into the same time window. Source: TimeWindowCompactionStrategy.
type timeWindow struct {
	o *options
	// newest is the start of the newest window seen so far, in seconds.
	newest int64
	// This field holds the time of the last search for fully expired SSTables, in Unix seconds.
	checked int64
	// tried holds the time, in Unix seconds, at which a task was made to rewrite an SSTable alone. It is indexed by the SSTable's id.
	tried map[string]int64
}

func (s *timeWindow) Next(v *Inventory) *Task {
	border := s.borders(v)
	// A mixed SSTable is not merged before it is split, because the merge would mix more data.
	whole := func(t *Table) bool { return border(t) == 0 }
	if t := s.merge(v, whole); t != nil {
		return t
	}
	free := v.free()
	if t := s.dropApart(v, free); t != nil {
		return t
	}
	if i := slices.IndexFunc(free, func(t *Table) bool { return !whole(t) }); i >= 0 {
		at := border(free[i])
		t := s.alone(v, free[i], Compact)
		t.NoPurge, t.border = true, at
		return t
	}
	return s.strip(v, free)
}

// retryAlone is how many seconds pass before an SSTable is split or stripped again after a failure, such as a lack of disk space.
const retryAlone = 60 * 60

// alone returns a task that rewrites one SSTable, and notes the attempt.
func (s *timeWindow) alone(v *Inventory, t *Table, kind Kind) *Task {
	if s.tried == nil {
		s.tried = map[string]int64{}
	}
	maps.DeleteFunc(s.tried, func(_ string, at int64) bool { return v.Now-at >= retryAlone })
	s.tried[t.ID] = v.Now
	return &Task{Kind: kind, Inputs: []*Table{t}}
}

// failed reports whether an available SSTable has outlived a recent attempt to rewrite it alone.
func (s *timeWindow) failed(v *Inventory, t *Table) bool {
	at, ok := s.tried[t.ID]
	return ok && v.Now-at < retryAlone
}

// merge returns the task that Cassandra's strategy would choose, or nil. It merges only SSTables for which the predicate is true.
func (s *timeWindow) merge(v *Inventory, whole func(*Table) bool) *Task {
	return s.o.withExpired(v, &s.checked, func(candidates []*Table) *Task {
		if pick := s.pick(sliceutil.Filter(candidates, whole)); pick != nil {
			return s.o.task(v, Compact, pick)
		}
		if !s.o.tombstonesAsked {
			return nil
		}
		return s.o.tombstoneTask(v, candidates, func(a, b *Table) bool { return bySize(a, b) < 0 })
	})
}

// withExpired returns the next task of a time-based strategy. The callback "choose" makes a task from the SSTables that are available and
// not fully expired. withExpired then adds the fully expired SSTables to that task, because dropping them costs nothing. The result is nil
// if there is nothing to compact or drop.
//
// The search for expired SSTables runs only periodically. The parameter "checked" points to the time of the last search, in Unix seconds.
func (o *options) withExpired(v *Inventory, checked *int64, choose func([]*Table) *Task) *Task {
	candidates := v.free()
	var gone []*Table
	if v.Now-*checked > o.expiredEvery {
		*checked = v.Now
		if !o.onlyRepaired || allRepaired(candidates) {
			gone = v.expired(candidates)
		}
		candidates = without(candidates, gone)
		if lapsed := v.lapsed(candidates); len(lapsed) > 0 && !o.onlyRepaired {
			choose = func([]*Table) *Task { return o.task(v, Compact, lapsed) }
		}
	}
	t := choose(candidates)
	if len(gone) == 0 {
		return t
	}
	if t == nil {
		t = o.task(v, Compact, nil)
	}
	t.Inputs = append(slices.Clone(t.Inputs), gone...)
	t.Expired = append(slices.Clone(t.Expired), gone...)
	return t
}

// This method returns the SSTables that would be fully expired if purging did not have to wait for a repair. These SSTables are compacted
// instead of dropped, because they may hold tombstones from deletions, which must wait for the repair. An SSTable's statistics do not show
// whether it holds such tombstones.
//
// The output of such a compaction holds only tombstones, and so has no TTL. Later calls still include that output in their result. If the
// output were left out, it could keep the other SSTables from being purged.
func (v *Inventory) lapsed(candidates []*Table) []*Table {
	if v.Lapse.Before <= v.GCBefore {
		return nil
	}
	all := fullyExpired(candidates, overlapping(candidates, v.All), merge.Purger{GCBefore: v.Lapse.Before}, v.MemtableMin)
	if !slices.ContainsFunc(all, func(t *Table) bool { return t.MaxTTL >= v.Lapse.TTL }) {
		return nil
	}
	return all
}

// window returns the start of an SSTable's window in seconds.
func (s *timeWindow) window(t *Table) int64 { return s.start(s.o.seconds(t.MaxTimestamp)) }

// start returns the start of the window that contains a time in seconds. Division rounds toward zero, as in Java.
func (s *timeWindow) start(seconds int64) int64 { return seconds - seconds%s.o.windowSeconds }

// Windows returns a function that names the time window of a write timestamp. A table that is not compacted by time has one window.
// A date-tiered table, whose windows move, gets the default windows of the time-window strategy.
func Windows(t *schema.Table) func(timestamp int64) int64 {
	o := parseOptions(t.Options.Compaction)
	switch o.strategy().(type) {
	case *timeWindow, *dateTiered:
		return func(timestamp int64) int64 { return o.seconds(timestamp) / o.windowSeconds }
	}
	return func(int64) int64 { return 0 }
}

// byWindow groups SSTables by the start of their window, and returns the start of the newest window seen so far.
func (s *timeWindow) byWindow(tables []*Table) (windows map[int64][]*Table, newest int64) {
	windows, newest = map[int64][]*Table{}, s.newest
	for _, t := range tables {
		w := s.window(t)
		windows[w], newest = append(windows[w], t), max(newest, w)
	}
	return windows, newest
}

// lateShare is the part of an old window's SSTable, as a divisor, that late data must reach before that SSTable is rewritten for them.
const lateShare = 4

// merging returns the SSTables of a window that take part in merges, and whether they are merged by size. Otherwise they are all merged
// into one. The current window is merged by size. So are a few late data beside the large SSTable of an old window, because each repair or
// split would otherwise rewrite all old windows.
func (s *timeWindow) merging(w, newest int64, tables []*Table) (_ []*Table, tiered bool) {
	if w >= newest {
		return tables, true
	}
	largest := slices.MaxFunc(tables, bySize)
	if len(tables) < 2 || largest.Size <= s.o.minSize {
		return tables, false
	}
	rest := without(tables, []*Table{largest})
	late := func(t *Table) bool { return t.CreationMs/1000 >= w+mixedWindows*s.o.windowSeconds }
	if sliceutil.All(rest, late) && totalSize(rest) < largest.Size/lateShare {
		return rest, true
	}
	return tables, false
}

// pick returns the SSTables of the newest window that needs a compaction, or nil.
func (s *timeWindow) pick(candidates []*Table) []*Table {
	var windows map[int64][]*Table
	windows, s.newest = s.byWindow(candidates)
	for _, w := range slices.Backward(slices.Sorted(maps.Keys(windows))) {
		switch tables, tiered := s.merging(w, s.newest, windows[w]); {
		case tiered && len(tables) >= s.o.minThreshold:
			if pick := s.o.interesting(s.o.buckets(tables), s.o.minThreshold, s.o.maxThreshold); pick != nil {
				return pick
			}
		case !tiered && len(tables) >= 2:
			slices.SortFunc(tables, bySize)
			return tables[:min(len(tables), s.o.maxThreshold)]
		}
	}
	return nil
}

func (s *timeWindow) Major(v *Inventory, split bool) []*Task {
	return (&sizeTiered{s.o}).Major(v, split)
}

func (s *timeWindow) Rewrite(v *Inventory, tables []*Table) *Task {
	return s.o.task(v, Compact, tables)
}

func (s *timeWindow) Pending(v *Inventory) int {
	free, border := v.free(), s.borders(v)
	whole := sliceutil.Filter(free, func(t *Table) bool { return border(t) == 0 })
	windows, newest := s.byWindow(whole)
	n := len(free) - len(whole)
	for w, all := range windows {
		if tables, tiered := s.merging(w, newest, all); tiered && len(tables) >= s.o.minThreshold || !tiered && len(tables) >= 2 {
			n++
		}
	}
	return n
}

func (s *timeWindow) Backlog(v *Inventory) int {
	windows, newest := s.byWindow(v.free())
	var waiting []*Table
	for w, all := range windows {
		if tables, tiered := s.merging(w, newest, all); tiered {
			waiting = append(waiting, s.o.mergeable(tables, s.o.minThreshold)...)
		} else if len(tables) >= 2 {
			waiting = append(waiting, tables...)
		}
	}
	return depth(waiting)
}
