package storage

import (
	"cmp"
	"runtime"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/storage/arrivals"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
)

// newCompactions returns a compaction manager without tables.
func (e *Engine) newCompactions() *compaction.Manager {
	o := e.opts.Compaction
	switch {
	case o.Throughput == 0:
		o.Throughput = tuning.CompactionThroughput.Default
	case o.Throughput < 0:
		o.Throughput = 0
	}
	if o.Concurrent <= 0 {
		o.Concurrent = min(max(runtime.GOMAXPROCS(0), 2), 8)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	e.history = manifest.NewHistory(e.opts.FS, e.dir, e.opts.latest, e.bg.Report)
	var behind func(schema.UUID, int)
	if p, limit := &e.throttle.backlogs, e.opts.Tuning.Get(tuning.BacklogLimit); limit > 0 {
		p.bg, p.limit = e.bg, limit
		behind = func(table schema.UUID, backlog int) {
			// Use the table's id as its name, in case the table has been dropped.
			name := table.String()
			if st := e.tables.GetOrIndex(table); st != nil {
				name = st.Schema().Keyspace + "." + st.Schema().Name
			}
			p.set(table, name, backlog, cmp.Or(e.compactions.Throughput(), tuning.CompactionThroughput.Default))
		}
	}
	space := e.opts.scaled.space
	if space == nil {
		space = func() (compaction.Space, error) { return e.limits.spaceForCompaction(e.MemoryBytes()) }
	}
	return compaction.NewManager(compaction.Options{
		Replacing: func(table schema.UUID, t *compaction.Task, removed []*compaction.Table, added []compaction.Output) func(bool) {
			if t.Kind == compaction.Cleanup {
				e.counterIDs.KeepOnly(table, t.Ranges)
			}
			done := e.arrivals.Replacing(table, t, removed, added)
			return func(replaced bool) {
				done(replaced)
				if t.Kind == compaction.Cleanup || t.Kind == compaction.Scrub {
					e.revise(table)
				}
			}
		},
		Scheduler: e.opts.Scheduler, Behind: behind, BacklogLimit: e.throttle.backlogs.limit,
		Completed: e.history.Add, FS: e.opts.FS, Throughput: o.Throughput, Concurrent: o.Concurrent, Paused: o.Paused, Bootstrapping: o.Bootstrapping,
		RowMemory: o.RowMemory, PurgeLimit: purgeLimit(e), ExpiryLimit: o.ExpiryLimit, AllowAggressive: o.AllowAggressive,
		Now: o.Now, Log: e.opts.Log, Room: e.room, Space: space, NoStripes: o.NoStripes, LeastStripe: e.opts.scaled.leastStripe,
		Obsolete: o.Obsolete, Purging: e.purging, Salvaging: e.salvaging, Damaged: e.opts.Damaged,
		LongestTTL: func(table schema.UUID) int32 {
			if st := e.tables.Get(table); st != nil {
				return st.LongestTTL()
			}
			return 0
		},
		Writer: sstable.WriterOptions{
			Partitioner: e.opts.Partitioner.Class(), ColumnIndexSize: e.opts.ColumnIndexSize, HostID: e.opts.HostID, Columns: &e.columns,
		},
	})
}

// Compactions returns the compaction manager, or nil for an engine in memory.
func (e *Engine) Compactions() *compaction.Manager { return e.compactions }

// Arrivals returns the tracker that knows which data have reached each table since its last scheduled repair.
func (e *Engine) Arrivals() *arrivals.Tracker { return e.arrivals }

// startCompactions registers all tables with the compaction manager and starts it.
func (e *Engine) startCompactions() {
	e.arrivals.Load(e.opts.FS, e.dir)
	for st := range e.tables.All().Values() {
		for _, s := range append(st.Current().IndexStores(), st) {
			e.compactions.Add(table.Compactable{Store: s})
		}
	}
	e.compactions.Start()
	if !e.opts.InStep {
		e.bg.Go(func() { e.pruner.Run(e.bg.Context()) })
	}
}

// compactSchema tells the compaction manager which tables a schema change added, changed or dropped. When it returns,
// compactions of dropped tables have ended.
func (e *Engine) compactSchema(added, dropped []*table.Store, changed map[*table.Store]*schema.Table) {
	if e.compactions == nil || !e.ready.Load() {
		return
	}
	for _, st := range added {
		e.compactions.Add(table.Compactable{Store: st})
	}
	for st := range changed {
		e.compactions.Notify(st.ID)
	}
	for _, st := range dropped {
		e.compactions.Remove(st.ID)
	}
}

// CompactionHistory returns the compactions of the last week, oldest first, including those before the last start.
func (e *Engine) CompactionHistory() []compaction.Entry {
	if e.dir == "" {
		return nil
	}
	return e.history.Entries()
}
