package table

import (
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/internal/latency"
	"github.com/helenusdb/helenus/internal/percore"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Reading the clock takes a noticeable part of a write's time, so requests are only sampled. One write in sampleWrites is timed, and one
// read in sampleReads.
const (
	sampleWrites = 64
	sampleReads  = 16
)

// Metrics counts the operations on one table. Source: org.apache.cassandra.metrics.TableMetrics.
type Metrics struct {
	writes, reads percore.Counter // reads of partitions
	scans         percore.Counter // reads of ranges
	flushes       atomic.Int64
	flushBytes    atomic.Int64
	// readTime, scanTime and writeTime hold the durations of sampled reads, scans and writes, in nanoseconds. tablesPerRead records, for
	// every partition lookup, how many SSTables had the partition.
	readTime, scanTime, writeTime, tablesPerRead latency.Histogram
	// These fields summarise how many live rows and how many tombstones recent sampled reads have scanned. Each holds a mean and a
	// maximum.
	liveRows, tombstones recent
	scanned              atomic.Pointer[scanCounts]
}

// scanCounts holds the numbers of live rows and tombstones that sampled reads have scanned. It is allocated at a table's first sampled
// read.
type scanCounts struct{ live, tombstones latency.Histogram }

// CountRead counts a read and returns the histogram for its duration, or nil if it is not sampled.
func (m *Metrics) CountRead(r *request.Read) *latency.Histogram {
	count, times := &m.reads, &m.readTime
	if r.Keys == nil {
		count, times = &m.scans, &m.scanTime
	}
	if count.Add(1)%sampleReads == 0 {
		return times
	}
	return nil
}

// Figures holds a table's size, and its activity since the node started. The fields are named like Cassandra's metrics.
type Figures struct {
	// MemtableLiveDataSize is the size of the active memtable. AllMemtablesLiveDataSize also includes the memtables that are being
	// flushed.
	MemtableLiveDataSize, AllMemtablesLiveDataSize int64
	MemtableSwitchCount, PendingFlushes            int64
	LiveSSTableCount, LiveDiskSpaceUsed            int64
	// TotalDiskSpaceUsed includes files that are no longer live but still in use.
	TotalDiskSpaceUsed                         int64
	BloomFilterFalsePositives, BloomFilterTrue int64
	EstimatedPartitionCount                    int64
	WriteCount, ReadCount, ScanCount           int64
	BytesFlushed                               int64
	IndexMemory                                int64
	// Resident is the memory that SSTables use.
	Resident sstable.Resident
	// LiveScanned and TombstoneScanned summarise how many live rows and how many tombstones a read has scanned in the last few minutes.
	LiveScanned, TombstoneScanned Recent
}

// Latencies holds four histograms of one table. The fields Read, Scan and Write hold the durations of local partition reads, range reads
// and writes, in nanoseconds. SSTablesPerRead records how many SSTables a partition read touched. Source: TableMetrics.readLatency,
// rangeLatency, writeLatency, sstablesPerReadHistogram.
type Latencies struct{ Read, Scan, Write, SSTablesPerRead latency.Distribution }

// Summaries are a table's histograms for monitoring. They cover the durations of requests in nanoseconds, and how much data each read has
// touched.
type Summaries struct{ Read, Scan, Write, SSTables, Rows, Tombstones latency.Summary }

// Stats returns the figures of the table.
func (st *Store) Stats() Figures {
	v := st.Acquire()
	defer v.Release()
	m := &st.Metrics
	s := Figures{
		MemtableLiveDataSize: v.Mem.Bytes(), MemtableSwitchCount: m.flushes.Load(), PendingFlushes: int64(len(v.Frozen)),
		WriteCount: m.writes.Load(), ReadCount: m.reads.Load(), ScanCount: m.scans.Load(), BytesFlushed: m.flushBytes.Load(),
		EstimatedPartitionCount: v.Estimate().Partitions,
	}
	s.AllMemtablesLiveDataSize = v.MemtableBytes()
	for i := range v.SSTables {
		f := v.SSTables[i].File
		s.LiveSSTableCount++
		s.LiveDiskSpaceUsed += f.Size()
		s.BloomFilterFalsePositives += f.filterFalse.Load()
		s.BloomFilterTrue += f.filterTrue.Load()
		r := f.reader.Resident()
		s.Resident.Filter, s.Resident.Summary, s.Resident.Chunks = s.Resident.Filter+r.Filter, s.Resident.Summary+r.Summary, s.Resident.Chunks+r.Chunks
	}
	now := time.Now()
	s.LiveScanned, s.TombstoneScanned = m.liveRows.get(now), m.tombstones.get(now)
	s.TotalDiskSpaceUsed = s.LiveDiskSpaceUsed + st.set.obsolete.bytesIn(st.Dir)
	for _, x := range v.Indexes {
		s.IndexMemory += x.Bytes()
	}
	return s
}

// Summaries returns the histograms for monitoring.
func (m *Metrics) Summaries(now time.Time) (s Summaries) {
	s.Read, s.Scan, s.Write = m.readTime.Summary(now, m.reads.Load()), m.scanTime.Summary(now, m.scans.Load()), m.writeTime.Summary(now, m.writes.Load())
	s.SSTables = m.tablesPerRead.Summary(now, 0)
	reads := s.Read.Count + s.Scan.Count
	s.Rows.Count, s.Tombstones.Count = reads, reads
	if c := m.scanned.Load(); c != nil {
		s.Rows, s.Tombstones = c.live.Summary(now, reads), c.tombstones.Summary(now, reads)
	}
	return s
}

// Latencies returns the latencies since the start.
func (m *Metrics) Latencies() Latencies {
	return Latencies{m.readTime.Distribution(), m.scanTime.Distribution(), m.writeTime.Distribution(), m.tablesPerRead.Distribution()}
}

// CountWrite counts a write. It returns a number that rises by one with each write, so that the caller can pick every n-th write.
func (m *Metrics) CountWrite() int64 { return m.writes.Add(1) }

// Writes returns the number of writes since the start.
func (m *Metrics) Writes() int64 { return m.writes.Load() }

// SamplesWrite reports whether the next write should be timed, and its duration passed to WriteTook.
func (m *Metrics) SamplesWrite() bool { return m.writes.Own()%sampleWrites == 0 }

// WriteTook records the duration of a sampled write.
func (m *Metrics) WriteTook(d time.Duration) { m.writeTime.Add(int64(d)) }

// CountLookup records how many SSTables had the partition of a lookup.
func (m *Metrics) CountLookup(sstables int64) { m.tablesPerRead.Add(sstables) }

// Scanned records the live rows and the tombstones of a sampled read.
func (m *Metrics) Scanned(live, tombstones int64, at time.Time) {
	m.liveRows.add(live, at)
	m.tombstones.add(tombstones, at)
	if m.scanned.Load() == nil {
		m.scanned.CompareAndSwap(nil, new(scanCounts))
	}
	m.scanned.Load().live.Add(live)
	m.scanned.Load().tombstones.Add(tombstones)
}
