package storage

import (
	"maps"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/pulse"
	"github.com/helenusdb/helenus/storage/merge"
)

const (
	// shrinkEvery is how often an in-memory engine looks for tables with deleted or expired data. The pause for a table doubles with each
	// copy that frees little, up to longestShrinkPause, and is at least shrinkRest times as long as the copy took.
	shrinkEvery, longestShrinkPause = 10 * time.Second, time.Hour
	shrinkRest                      = 20
	// leastShrunk is the size in bytes below which a table is left alone.
	leastShrunk = 1 << 20
)

// shrunk describes the last copy of an in-memory table.
type shrunk struct {
	at    time.Time
	pause time.Duration
	bytes int64
}

// shrinkTables frees the deleted and expired data of an in-memory engine, until the engine stops.
func shrinkTables(e *Engine) {
	last := map[schema.UUID]shrunk{}
	for pulse.Sleep(e.bg.Context(), shrinkEvery) == nil {
		maps.DeleteFunc(last, func(id schema.UUID, _ shrunk) bool { return e.tables.Get(id) == nil })
		for id, st := range e.tables.All().All() {
			m, before, begun := st.Current().Mem, last[id], time.Now()
			size := m.Bytes()
			due := begun.Sub(before.at) >= before.pause || size > 2*before.bytes
			if size < leastShrunk || !due || m.Stats().MinLocal > e.memoryPurger(st.Schema()).Now {
				continue
			}
			e.bg.Report(e.tables.Shrink(st, e.memoryPurger), "removal of deleted and expired data")
			after := shrunk{at: time.Now(), pause: shrinkRest * time.Since(begun), bytes: st.Current().Mem.Bytes()}
			if after.bytes > size-size/8 {
				after.pause = max(after.pause, min(2*before.pause, longestShrinkPause), shrinkEvery)
			}
			last[id] = after
		}
	}
}

// memoryPurger returns the rules by which an in-memory engine purges a table now.
func (e *Engine) memoryPurger(t *schema.Table) merge.Purger {
	o, now := &e.opts.Compaction, time.Now().Unix()
	if o.Now != nil {
		now = o.Now().Unix()
	}
	if o.ExpiryLimit != nil {
		now = min(now, o.ExpiryLimit(t))
	}
	p := purgeLimit(e).Purger(t, now)
	// An in-memory peer keeps the rows of a range that it gives away. If it regains the range, it needs every tombstone.
	if peers := e.hooks.Load().HasPeers; peers != nil && peers() && t.Keyspace != "system" {
		p.KeepTombstones()
	}
	return p
}
