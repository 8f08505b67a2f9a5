package storage

import (
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/internal/cache"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/sampler"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
)

// EngineStats holds the figures of the whole engine.
type EngineStats struct {
	MemtableBytes, MemtableSpace int64
	CommitLogBytes               int64
	LogRecords                   int64
	Cache                        cache.Stats
	SSTableMemory                sstable.BudgetStats
	RowCache                     RowCacheStats
	// WritesRefused is the reason why writes are refused now, or nil.
	WritesRefused error
	// TablesSlowed is the number of tables whose writes are currently slowed because their compaction is behind. WritesDelayed is the
	// total time by which writes were delayed for that reason since the engine started.
	TablesSlowed  int
	WritesDelayed time.Duration
	// DiskStage says how crowded the disk is. DiskUnfreed is true while rewrites for room have stopped, because they free nothing. DiskDelay
	// is the total time by which writes were delayed to leave room to compaction.
	DiskStage   compaction.Stage
	DiskUnfreed bool
	DiskDelay   time.Duration
	// Columns counts the chunks that were written with ColumnCompressor since the engine started.
	Columns *sstable.ColumnCounts
}

// RowCacheStats holds the size of the row cache, in bytes and partitions, and its requests and hits since the start.
type RowCacheStats struct{ Budget, Bytes, Entries, Requests, Hits int64 }

// Stats returns the figures of the engine.
func (e *Engine) Stats() EngineStats {
	s := EngineStats{MemtableSpace: e.opts.MemtableSpace, Columns: &e.columns}
	for st := range e.tables.All().Values() {
		s.MemtableBytes += st.Current().MemtableBytes()
	}
	if e.log != nil {
		s.CommitLogBytes, s.LogRecords = e.log.Size(), int64(e.log.LastSequence())
	}
	s.Cache, s.SSTableMemory = e.cache.Stats(), e.budget.Stats()
	s.TablesSlowed, s.WritesDelayed = e.throttle.backlogs.tables(), time.Duration(e.throttle.backlogs.delayed.Load())
	if e.compactions != nil {
		s.DiskStage, s.DiskUnfreed = e.compactions.Stage()
		s.DiskDelay = time.Duration(e.throttle.diskDelay.Load())
	}
	if c := e.rows; c != nil {
		held := c.Stats()
		s.RowCache = RowCacheStats{held.Budget, held.PageBytes, held.Pages, c.Requests.Load(), c.Hits.Load()}
	}
	if p := e.throttle.pressure.Load(); p != nil {
		s.WritesRefused = p.refuse
	}
	return s
}

// TableStats returns the figures of a table.
func (e *Engine) TableStats(id schema.UUID) (table.Figures, error) {
	st := e.tables.GetOrIndex(id)
	if st == nil {
		return table.Figures{}, ErrUnknownTable
	}
	return st.Stats(), nil
}

// Summaries returns the histograms of a table or of an index's table. They are empty for an unknown table.
func (e *Engine) Summaries(id schema.UUID, now time.Time) table.Summaries {
	if st := e.tables.GetOrIndex(id); st != nil {
		return st.Metrics.Summaries(now)
	}
	return table.Summaries{}
}

// Latencies returns the latencies of a table since the start.
func (e *Engine) Latencies(id schema.UUID) (table.Latencies, error) {
	st := e.tables.GetOrIndex(id)
	if st == nil {
		return table.Latencies{}, ErrUnknownTable
	}
	return st.Metrics.Latencies(), nil
}

// HeldBy estimates how much data of a table the engine stores. An overwritten row is counted once for each version, until a compaction
// merges the versions.
func HeldBy(e *Engine, table schema.UUID) request.Held {
	st := e.tables.Get(table)
	if st == nil {
		return request.Held{}
	}
	v := st.Acquire()
	defer v.Release()
	return v.Estimate()
}

// Samplers returns the samplers to which the engine reports all reads and writes.
func (e *Engine) Samplers() *sampler.Set { return &e.samplers }

// Cache returns the cache of pages and key positions. It returns nil for an in-memory engine.
func (e *Engine) Cache() *cache.Cache { return e.cache }

// ClearRows empties the row cache.
func (e *Engine) ClearRows() {
	if e.rows != nil {
		e.rows.Clear()
	}
}
