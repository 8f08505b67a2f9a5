package report

import (
	"fmt"
	"math"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/latency"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
)

// This function returns "part" as a percentage of "all", rounded to one decimal. It returns 100 if "all" is 0.
func percent(part, all int64) float64 {
	if all == 0 {
		return 100
	}
	return math.Round(float64(part)/float64(all)*1000) / 10
}

// TableStats implements admin.Reporter.
func (rep *Reporter) TableStats(t *schema.Table) (operations.TableStats, error) {
	s, err := rep.tableStats(t)
	if err != nil && rep.opts.Store.UnlessGone(t, err) == nil {
		err = admin.ErrDropped
	}
	return s, err
}

func (rep *Reporter) tableStats(t *schema.Table) (operations.TableStats, error) {
	e, err := rep.opts.Engine.TableStats(t.ID)
	if err != nil {
		return operations.TableStats{}, fmt.Errorf("%s.%s: %w", t.Keyspace, t.Name, err)
	}
	s := operations.TableStats{
		Keyspace: t.Keyspace, Table: t.Name, SSTables: e.LiveSSTableCount, SpaceLive: e.LiveDiskSpaceUsed, SpaceTotal: e.TotalDiskSpaceUsed,
		Partitions: e.EstimatedPartitionCount, MemtableSize: e.MemtableLiveDataSize, MemtableSwitches: e.MemtableSwitchCount,
		Reads: e.ReadCount, ReadLatency: -1, Writes: e.WriteCount, WriteLatency: -1, PendingFlushes: e.PendingFlushes,
		FilterFalse: e.BloomFilterFalsePositives, CompressionRatio: -1,
		FilterOffHeap: e.Resident.Filter, SummaryOffHeap: e.Resident.Summary, CompressionOffHeap: e.Resident.Chunks, OffHeap: e.Resident.Bytes(),
		LiveMean: mean(e.LiveScanned), LiveMax: e.LiveScanned.Max, TombstoneMean: mean(e.TombstoneScanned), TombstoneMax: e.TombstoneScanned.Max,
	}
	l, err := rep.opts.Engine.Latencies(t.ID)
	if err != nil {
		return s, err
	}
	if l.Read.Count > 0 {
		s.ReadLatency = l.Read.Mean / 1e6
	}
	if l.Write.Count > 0 {
		s.WriteLatency = l.Write.Mean / 1e6
	}
	if asked := e.BloomFilterFalsePositives + e.BloomFilterTrue; asked > 0 {
		s.FilterFalseRatio = float64(e.BloomFilterFalsePositives) / float64(asked)
	}
	x := tableSums{now: time.Now().Unix() - int64(t.Options.GCGraceSeconds)}
	if err := rep.opts.Store.EachLive(t, func(f *table.File) { x.add(&s, f) }); err != nil {
		return s, err
	}
	x.finish(&s)
	return s, nil
}

// SnapshotSpace implements admin.Reporter.
func (rep *Reporter) SnapshotSpace() (map[[2]string]int64, error) {
	snapshots, err := rep.opts.Engine.Snapshots().List()
	space := map[[2]string]int64{}
	for i := range snapshots {
		s := &snapshots[i]
		space[[2]string{s.Keyspace, s.Table}] += s.TablesFreed
	}
	return space, err
}

// mean returns the mean, or -1 if there are no samples.
func mean(r table.Recent) float64 {
	if r.Count == 0 {
		return -1
	}
	return r.Mean
}

// tableSums adds up the statistics of a table's SSTables.
type tableSums struct {
	// Despite its name, the field "now" is the current time minus gc_grace_seconds, in Unix seconds. Older tombstones count as droppable.
	now              int64
	compressed       bool
	stored, length   int64 // bytes of compressed SSTables, after and before compression
	partitions       float64
	partitionBytes   float64
	cells, droppable float64
	levels           map[int]int64
	highest          int
}

func (x *tableSums) add(s *operations.TableStats, f *table.File) {
	st := &f.Reader().Statistics().Stats
	length := f.Reader().DataLength()
	s.MaxSSTable = max(s.MaxSSTable, f.Size())
	if f.Outdated() {
		s.OldSSTables++
	}
	if f.RepairedAt() != 0 {
		s.BytesRepaired += length
	} else {
		s.BytesUnrepaired += length
	}
	if f.Reader().Compression() != nil {
		x.compressed = true
		x.stored += f.Reader().DataSize()
		x.length += length
	}
	sizes := st.Partitions()
	if low := sizes.Min(); s.PartitionMin == 0 || low < s.PartitionMin {
		s.PartitionMin = low
	}
	s.PartitionMax = max(s.PartitionMax, sizes.Max())
	x.partitions += float64(sizes.Count())
	x.partitionBytes += math.Ceil(sizes.Mean()) * float64(sizes.Count())
	cells := st.Cells()
	x.cells += math.Ceil(cells.Mean()) * float64(cells.Count())
	x.droppable += st.Droppable(x.now)
	s.FilterSpace += f.Reader().FilterSize()
	if x.levels == nil {
		x.levels = map[int]int64{}
	}
	x.levels[f.Level()]++
	x.highest = max(x.highest, f.Level())
}

func (x *tableSums) finish(s *operations.TableStats) {
	s.PercentRepaired = percent(s.BytesRepaired, s.BytesRepaired+s.BytesUnrepaired)
	if x.compressed && x.length > 0 {
		s.CompressionRatio = float64(x.stored) / float64(x.length)
	}
	if x.partitions > 0 {
		s.PartitionMean = int64(x.partitionBytes / x.partitions)
	}
	if x.cells > 0 {
		s.DroppableTombstones = x.droppable / x.cells
	}
	if x.highest > 0 {
		for l := range x.highest + 1 {
			s.SSTablesPerLevel = append(s.SSTablesPerLevel, x.levels[l])
		}
	}
}

// TableHistograms implements admin.Reporter.
func (rep *Reporter) TableHistograms(t *schema.Table) (admin.TableHistograms, error) {
	h := admin.TableHistograms{Keyspace: t.Keyspace, Table: t.Name}
	sizes, cells := sstable.NewSpread(), sstable.NewSpread()
	err := rep.opts.Store.EachLive(t, func(f *table.File) {
		sizes.Merge(f.Reader().Statistics().Stats.Partitions())
		cells.Merge(f.Reader().Statistics().Stats.Cells())
	})
	if sizes.Count() > 0 {
		h.PartitionSize, h.CellCount = percentiles(sizes), percentiles(cells)
	}
	if err != nil {
		return h, err
	}
	l, err := rep.opts.Engine.Latencies(t.ID)
	h.ReadLatency, h.WriteLatency, h.SSTables = distributed(l.Read, 1e3), distributed(l.Write, 1e3), distributed(l.SSTablesPerRead, 1)
	return h, err
}

// This function returns the percentiles of d in the given unit, or nil if d is empty.
func distributed(d latency.Distribution, unit float64) *operations.Percentiles {
	if d.Count == 0 {
		return nil
	}
	var p operations.Percentiles
	for i, v := range [...]int64{d.P50, d.P75, d.P95, d.P98, d.P99, d.Min, d.Max} {
		p[i] = float64(v) / unit
	}
	return &p
}

func percentiles(s *sstable.Spread) *operations.Percentiles {
	var p operations.Percentiles
	for i, share := range []float64{0.5, 0.75, 0.95, 0.98, 0.99} {
		p[i] = float64(s.Percentile(share))
	}
	p[5], p[6] = float64(s.Min()), float64(s.Max())
	return &p
}
