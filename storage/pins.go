package storage

import (
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
)

// adopting implements table.Events.Adopting. It calls Hooks.Purging and Hooks.Pin for the tombstones in imported or streamed SSTables.
func (e *Engine) adopting(st *table.Store, added []*compaction.Table) (arrived func(), err error) {
	from, purged := row.NoLocal, row.NoTimestamp
	for _, t := range added {
		if t.Stats().PurgeableAfter() < e.opts.latest().Unix()-int64(st.Schema().Options.GCGraceSeconds) {
			purged = max(purged, t.MaxTimestamp)
		}
		if from = min(from, t.Stats().PurgeableAfter()); t.Repaired() {
			from = 0
		}
	}
	if purged != row.NoTimestamp {
		e.bg.Report(e.purging(st.Schema(), purged), "record of old tombstones")
	}
	pin := e.hooks.Load().Pin
	if pin == nil || from == row.NoLocal {
		return func() {}, nil
	}
	if arrived, err = pin(st.Schema(), from); err != nil {
		return nil, err
	}
	if err = e.Sync(); err != nil {
		arrived()
	}
	return arrived, err
}

// writePinned applies a decided write. It calls Hooks.Pin for each mutation that has tombstones, if "needs" returns true for them.
func (e *Engine) writePinned(ms []request.Mutation, needs func(t *schema.Table, from int64) bool) (Commit, error) {
	pin := e.hooks.Load().Pin
	for i := 0; i < len(ms) && pin != nil && needs != nil; i++ {
		if from := ms[i].Stats.PurgeableAfter(); from != row.NoLocal && needs(ms[i].Table, from) {
			arrived, err := pin(ms[i].Table, from)
			if err != nil {
				return Commit{}, err
			}
			defer arrived()
		}
	}
	return e.write(ms, decidedWrite)
}
