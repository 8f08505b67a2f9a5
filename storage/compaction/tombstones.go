package compaction

import "github.com/helenusdb/helenus/cql/lists"

// worthDropping reports whether compacting one SSTable alone would purge enough tombstones: it is older than the
// interval, the share of purgeable cells is above the threshold, and other SSTables do not prevent purging too many of
// them. Source: AbstractCompactionStrategy.worthDroppingTombstones.
func (o *options) worthDropping(v *Inventory, t *Table) bool {
	if o.onlyRepaired && !t.Repaired() {
		return false
	}
	// The ratio is an estimate. Without this check, an SSTable that keeps its tombstones would be compacted again and
	// again.
	if v.Now*1000 < t.CreationMs+o.tombstoneInterval*1000 {
		return false
	}
	if p := v.purger(); p.Holds(t.MinTimestamp, t.MinTimestamp) {
		return false // even its oldest tombstone waits for its timestamp
	}
	ratio := t.droppableRatio(v.GCBefore)
	if ratio <= o.tombstoneThreshold {
		return false
	}
	if o.uncheckedTombstone {
		return true
	}
	alone := []*Table{t}
	others := overlapping(alone, v.All)
	if len(others) == 0 || len(v.expired(alone)) > 0 {
		return true
	}
	if t.Keys == 0 {
		return false
	}
	return float64(t.keysOutside(others))/float64(t.Keys)*ratio > o.tombstoneThreshold
}

// tombstoneTask returns a task that compacts one SSTable for its tombstones, or nil. better reports which of two
// candidates to prefer.
func (o *options) tombstoneTask(v *Inventory, candidates []*Table, better func(a, b *Table) bool) *Task {
	var best *Table
	for _, t := range candidates {
		if o.worthDropping(v, t) && (best == nil || better(t, best)) {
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
	return lists.All(tables, (*Table).Repaired)
}
