package compaction

import (
	"slices"
	"sort"

	"github.com/helenusdb/helenus/internal/sliceutil"
)

// The strategies leave overwritten and deleted data on the disk for as long as that saves work. On a tight disk the node therefore also
// merges whole stripes, beginning with the stripe that promises the greatest gain. A merged stripe promises nothing until new data arrive or old
// data expire, so a disk that is full of live data comes to rest.

// A stripe is merged if that may free 1/gainPart of its bytes.
const gainPart = 16

// relief is the work with which compaction can free space on a tight disk.
type relief struct {
	// task merges the best stripe that can be merged now, or is nil. gain is the share of the stripe's bytes that the task may free.
	task *Task
	gain float64
	// need is the room in bytes for the largest of the merges and cuts that the table may need next. It leaves out the merges that would not fit
	// even after the running tasks. A cut counts even then, or writes would speed up just when they have taken its room. due is true if a
	// merge or a cut that fits is needed now.
	need int64
	due  bool
}

// relief finds the work that frees space in the table. The inventory must describe a crowded disk.
func (s *Strategies) relief(v *Inventory) (best relief) {
	// A time-window table gives its space back when windows expire, and a merge of its windows would prevent that.
	if s.o.byTime() {
		return best
	}
	c, d := &v.Crowding, divide(v, s.o)
	for _, g := range s.groupsIn(d, v) {
		tables := sliceutil.Filter(g.inventory.sound(), func(t *Table) bool { return !c.stays(t) })
		if g.spanning {
			tables = sliceutil.Filter(tables, func(t *Table) bool { return !s.oversized(c, t) })
		}
		need := onDisk(tables)
		if g.spanning {
			need = min(need, 2*d.cutAbove) + overhead(d.borders, c.LeastStripe)
		}
		fits := need <= c.limit(c.LaterRoom)
		if len(tables) == 0 || !fits && !g.spanning {
			continue
		}
		if best.need = max(best.need, need); g.spanning { // Strategies.nextSpanning makes this task
			best.due = best.due || fits && d.cutIsDue(v, tables)
			continue
		}
		gain := s.gain(v, tables)
		if gain < 1.0/gainPart || gain*float64(need) < float64(c.LeastStripe/gainPart) {
			continue
		}
		best.due = true
		if gain <= best.gain || need > c.limit(c.Room) || idSet(v.Running).meets(tables) {
			continue
		}
		best.task, best.gain = g.strategy.Rewrite(g.inventory, tables), gain
		best.task.Reducible, best.task.forRoom = false, true
		if l, ok := g.strategy.(*leveled); ok {
			best.task.Level, best.task.MaxSize = l.levelFor(totalSize(tables)), s.o.tableSize
		}
	}
	return best
}

// gain estimates which share of some SSTables' bytes a merge could free at most.
//
// The bytes outside of the largest run may all be overwrites. Counting keys instead would miss the overwrites within wide partitions. New
// tombstones may free far more than their own bytes. The dead data of the run itself count only once in tombstone_compaction_interval,
// because their estimate may be just as high for the output.
func (s *Strategies) gain(v *Inventory, tables []*Table) float64 {
	run := largestRun(tables)
	inRun := float64(totalSize(run)) / float64(max(totalSize(tables), 1))
	gain := max(1-inRun, v.gainFrom(run, tables))
	if !sliceutil.All(run, func(t *Table) bool { return v.Now-t.CreationMs/1000 >= s.o.tombstoneInterval }) {
		return gain
	}
	if slices.ContainsFunc(run, func(t *Table) bool { return t.MaxTTL > 0 }) {
		return max(gain, v.gainFrom(nil, tables))
	}
	if s.o.onlyRepaired && !allRepaired(tables) {
		return gain
	}
	return max(gain, v.deadShare(tables))
}

// gainFrom estimates which share of some SSTables' bytes is deleted or expired, beyond what a part of them has by itself. Such values give
// back their bytes at once, even if their tombstones must stay.
func (v *Inventory) gainFrom(part, all []*Table) float64 {
	atOnce := &Inventory{GCBefore: v.Now}
	return atOnce.deadShare(all) - float64(totalSize(part))/float64(max(totalSize(all), 1))*atOnce.deadShare(part)
}

// largestRun returns the SSTables with the most bytes that do not overlap each other.
func largestRun(tables []*Table) (run []*Table) {
	sorted := slices.SortedFunc(slices.Values(tables), byLast)
	// most[i] is the size of the largest run among the first i SSTables. before[i] counts the SSTables that end before sorted[i] begins.
	most, before := make([]int64, len(sorted)+1), make([]int, len(sorted))
	for i, t := range sorted {
		before[i] = sort.Search(i, func(j int) bool { return sorted[j].Last.Compare(t.First) >= 0 })
		most[i+1] = max(most[i], most[before[i]]+t.Size)
	}
	for i := len(sorted); i > 0; {
		if i--; most[i+1] > most[i] {
			run, i = append(run, sorted[i]), before[i]
		}
	}
	return run
}

// reliefLocked returns the best work among all stores that frees space, and the store of its task. There is none unless the disk is tight.
func (m *Manager) reliefLocked() (best relief, of *member) {
	if m.disk.crowding.Stage < Tight || m.closed {
		return best, nil
	}
	for _, st := range m.stores {
		if !st.compacts() || st.held > 0 || st.retry != nil || st.Size() < m.opts.LeastStripe/gainPart {
			continue
		}
		r := m.strategiesLocked(st).relief(m.inventoryLocked(st))
		if best.need, best.due = max(best.need, r.need), best.due || r.due; r.gain > best.gain {
			best.task, best.gain, of = r.task, r.gain, st
		}
	}
	return best, of
}

// nextRelief claims the task that frees the most space on a tight disk. It returns nil if there is none.
func (m *Manager) nextRelief() (*member, *Job, *Task) {
	m.mu.Lock()
	defer m.mu.Unlock()
	r, st := m.reliefLocked()
	if st == nil {
		return nil, nil, nil
	}
	return st, m.claimBackgroundLocked(st, r.task), r.task
}
