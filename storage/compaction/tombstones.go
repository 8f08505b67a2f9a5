package compaction

import (
	"cmp"
	"sync"

	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/merge"
)

// worthDropping reports whether compacting the SSTable t alone would purge enough tombstones. That requires three things: t is older than
// tombstone_compaction_interval, its share of purgeable cells exceeds tombstone_threshold, and overlapping SSTables do not prevent too
// much of the purge. The callback "all" returns an index over all SSTables of the table. Source:
// AbstractCompactionStrategy.worthDroppingTombstones.
func (o *options) worthDropping(v *Inventory, t *Table, all func() *overlapIndex) bool {
	if o.onlyRepaired && !t.Repaired() {
		return false
	}
	// Skip an SSTable that is younger than tombstone_compaction_interval. Its share of purgeable tombstones is only an estimate, so an
	// SSTable that keeps its tombstones would otherwise be compacted again and again.
	if v.Now*1000 < t.CreationMs+o.tombstoneInterval*1000 {
		return false
	}
	likely := merge.Purger{GCBefore: cmp.Or(v.MostlyBefore, v.GCBefore), HoldBelow: v.HoldBelow}
	if likely.Holds(t.MinTimestamp, t.MinTimestamp) {
		// Nothing could be purged: even the SSTable's oldest tombstone must still be kept.
		return false
	}
	ratio := t.droppableRatio(likely.GCBefore)
	if ratio <= o.tombstoneThreshold {
		return false
	}
	if o.uncheckedTombstone {
		return true
	}
	enoughOutside := func(others []*Table) bool {
		return t.Keys > 0 && float64(t.keysOutside(others))/float64(t.Keys)*ratio > o.tombstoneThreshold
	}
	expiredBeside := func(others []*Table) bool {
		return len(fullyExpired([]*Table{t}, others, v.purger(), v.MemtableMin)) > 0
	}
	var others []*Table
	expired := expiredBeside(nil)
	for x := range all().meeting(t.First.Token, t.Last.Token) {
		if x.ID == t.ID || !x.overlaps(t) {
			continue
		}
		others = append(others, x)
		// Stop early if this one SSTable already prevents the purge. If there are many SSTables with wide token ranges, the first one
		// usually does.
		one := others[len(others)-1:]
		if expired = expired && expiredBeside(one); !expired && !enoughOutside(one) {
			return false
		}
	}
	return len(others) == 0 || expired || enoughOutside(others)
}

// tombstoneTask returns a task that compacts one SSTable to purge its tombstones, or nil. The callback better(a, b) reports whether a is a
// better candidate than b.
func (o *options) tombstoneTask(v *Inventory, candidates []*Table, better func(a, b *Table) bool) *Task {
	var best *Table
	all := sync.OnceValue(func() *overlapIndex { return newOverlapIndex(v.All) })
	for _, t := range candidates {
		if (best == nil || better(t, best)) && o.worthDropping(v, t, all) {
			best = t
		}
	}
	if best == nil {
		return nil
	}
	return o.task(v, Tombstones, []*Table{best})
}

// task returns a task with the options that all strategies share.
func (o *options) task(v *Inventory, kind Kind, inputs []*Table) *Task {
	t := &Task{Kind: kind, Inputs: inputs, AllRepaired: o.onlyRepaired, Provide: o.provide, Reducible: true}
	if !o.onlyRepaired || allRepaired(inputs) {
		t.Expired = v.expired(inputs)
	}
	return t
}

func allRepaired(tables []*Table) bool {
	return sliceutil.All(tables, (*Table).Repaired)
}
