package storage

import (
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/latency"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/cache"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Metrics counts the operations on one table. Source: org.apache.cassandra.metrics.TableMetrics.
type Metrics struct {
	writes, reads atomic.Int64 // reads of partitions
	scans         atomic.Int64 // reads of ranges
	flushes       atomic.Int64
	flushNanos    atomic.Int64
	flushBytes    atomic.Int64
	// readTime, scanTime and writeTime sample nanoseconds of reads and writes; tablesPerRead covers every partition
	// lookup.
	readTime, scanTime, writeTime, tablesPerRead latency.Histogram
	// liveRows and tombstones sample what reads scanned.
	liveRows, tombstones recent
	scanned              atomic.Pointer[scanCounts]
}

// read counts a read and returns the histogram for its duration, or nil if it is not sampled.
func (m *Metrics) read(r *request.Read) *latency.Histogram {
	count, times := &m.reads, &m.readTime
	if r.Keys == nil {
		count, times = &m.scans, &m.scanTime
	}
	if count.Add(1)%sampleReads == 0 {
		return times
	}
	return nil
}

// flushed records a flush that started at begun.
func (m *Metrics) flushed(begun time.Time) {
	m.flushes.Add(1)
	m.flushNanos.Add(int64(time.Since(begun)))
}

// TableStats holds the size and activity of a table since the start, named like Cassandra's metrics.
type TableStats struct {
	// MemtableLiveDataSize is the size of the active memtable; AllMemtablesLiveDataSize includes those being flushed.
	MemtableLiveDataSize, AllMemtablesLiveDataSize int64
	MemtableSwitchCount, PendingFlushes            int64
	LiveSSTableCount, LiveDiskSpaceUsed            int64
	// TotalDiskSpaceUsed includes files that are no longer live but still in use.
	TotalDiskSpaceUsed                         int64
	BloomFilterFalsePositives, BloomFilterTrue int64
	EstimatedPartitionCount                    int64
	WriteCount, ReadCount, ScanCount           int64
	SSTablesPerReadTotal, SSTablesPerReadCount int64
	BytesFlushed                               int64
	FlushTime                                  time.Duration
	IndexMemory                                int64
	// Resident is the memory that SSTables use.
	Resident sstable.Resident
	// LiveScanned and TombstoneScanned are the rows and tombstones that each read of the last minutes scanned.
	LiveScanned, TombstoneScanned Recent
}

// TableStats returns the figures of a table.
func (e *Engine) TableStats(table schema.UUID) (TableStats, error) {
	st := e.storeOrIndex(table)
	if st == nil {
		return TableStats{}, ErrUnknownTable
	}
	v := st.acquire()
	defer v.release()
	m := &st.metrics
	s := TableStats{
		MemtableLiveDataSize: v.mem.Bytes(), MemtableSwitchCount: m.flushes.Load(), PendingFlushes: int64(len(v.frozen)),
		WriteCount: m.writes.Load(), ReadCount: m.reads.Load(), ScanCount: m.scans.Load(), SSTablesPerReadTotal: m.tablesPerRead.Sum(),
		SSTablesPerReadCount: m.tablesPerRead.Count(), BytesFlushed: m.flushBytes.Load(), FlushTime: time.Duration(m.flushNanos.Load()),
		EstimatedPartitionCount: int64(v.mem.Partitions()),
	}
	s.AllMemtablesLiveDataSize = s.MemtableLiveDataSize
	for _, f := range v.frozen {
		s.AllMemtablesLiveDataSize += f.Bytes()
		s.EstimatedPartitionCount += int64(f.Partitions())
	}
	for i := range v.tables {
		f := v.tables[i].File
		s.LiveSSTableCount++
		s.LiveDiskSpaceUsed += f.Size()
		s.EstimatedPartitionCount += f.reader.EstimatedKeys()
		s.BloomFilterFalsePositives += f.filterFalse.Load()
		s.BloomFilterTrue += f.filterTrue.Load()
		r := f.reader.Resident()
		s.Resident.Filter, s.Resident.Summary, s.Resident.Chunks = s.Resident.Filter+r.Filter, s.Resident.Summary+r.Summary, s.Resident.Chunks+r.Chunks
	}
	now := time.Now()
	s.LiveScanned, s.TombstoneScanned = m.liveRows.get(now), m.tombstones.get(now)
	s.TotalDiskSpaceUsed = s.LiveDiskSpaceUsed + e.obsolete.bytesIn(st.dir)
	for _, x := range v.indexes {
		s.IndexMemory += x.Bytes()
	}
	return s, nil
}

// EngineStats holds the figures of the whole engine.
type EngineStats struct {
	MemtableBytes, MemtableSpace int64
	CommitLogBytes, LogSpace     int64
	LogRecords                   int64
	PendingFlushes               int
	Cache                        cache.Stats
	RowCache                     RowCacheStats
	// WritesRefused is the reason why writes are refused now, or nil.
	WritesRefused error
}

// RowCacheStats holds the size of the row cache, in bytes and partitions, and its requests and hits since the start.
type RowCacheStats struct{ Budget, Bytes, Entries, Requests, Hits int64 }

// Stats returns the figures of the engine.
func (e *Engine) Stats() EngineStats {
	s := EngineStats{MemtableSpace: e.opts.MemtableSpace, LogSpace: e.opts.LogSpace}
	for st := range e.stores.Load().Values() {
		v := st.state.Load()
		s.MemtableBytes += v.mem.Bytes()
		for _, m := range v.frozen {
			s.MemtableBytes += m.Bytes()
			s.PendingFlushes++
		}
	}
	if e.log != nil {
		s.CommitLogBytes, s.LogRecords = e.log.Size(), int64(e.log.LastSequence())
	}
	s.Cache = e.cache.Stats()
	if c := e.rows; c != nil {
		held := c.Stats()
		s.RowCache = RowCacheStats{held.Budget, held.PageBytes, held.Pages, c.requests.Load(), c.hits.Load()}
	}
	if p := e.throttle.pressure.Load(); p != nil {
		s.WritesRefused = p.refuse
	}
	return s
}
