package compaction

import (
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/merge"
)

// Limit says which tombstones of a table must be kept regardless of their age, because other nodes may still have the data that they hide.
type Limit struct {
	// From is a time in Unix seconds. All tombstones from that time or later must be kept.
	From int64
	// Ranges, unless nil, makes some token ranges keep earlier tombstones too.
	Ranges *merge.RangeLimits
	// Shared is true if other nodes have the table too.
	Shared bool
}

// Earliest returns the time before which no token range must keep a tombstone.
func (l Limit) Earliest() int64 {
	if l.Ranges == nil {
		return l.From
	}
	return min(l.From, l.Ranges.Earliest)
}

// PurgeLimit returns the present Limit of a table. A nil PurgeLimit means that there are no other nodes.
type PurgeLimit func(t *schema.Table) Limit

// Purger returns the rules that say which tombstones of the table t can be purged at the given time, which is in Unix seconds.
func (limit PurgeLimit) Purger(t *schema.Table, now int64) merge.Purger {
	p := merge.Purger{Now: now, GCBefore: now - int64(t.Options.GCGraceSeconds), Strict: t.IsStrict()}
	if limit == nil {
		return p
	}
	l := limit(t)
	if p.GCBefore = min(p.GCBefore, l.From); l.Earliest() < p.GCBefore {
		p.GCBefore, p.Ceiling, p.Ranges = l.Earliest(), p.GCBefore, l.Ranges
	}
	if l.Shared {
		p.HoldBelow = merge.Timeless(t)
	}
	return p
}
