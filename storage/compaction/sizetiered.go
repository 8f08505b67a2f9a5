package compaction

import "slices"

// sizeTiered merges SSTables of similar size. Source: SizeTieredCompactionStrategy.
type sizeTiered struct{ o *options }

// splitMin is the size, in bytes, at which a major compaction with --split-output stops halving its outputs. Source:
// org.apache.cassandra.db.compaction.writers.SplittingSizeTieredCompactionWriter.
const splitMin = 50 << 20

func (s *sizeTiered) Next(v *Inventory) *Task {
	candidates := v.free()
	if pick := s.o.interesting(s.o.buckets(candidates), s.o.minThreshold, s.o.maxThreshold); pick != nil {
		return s.o.task(v, Compact, pick)
	}
	return s.o.tombstoneTask(v, candidates, func(a, b *Table) bool { return bySize(a, b) > 0 })
}

func (s *sizeTiered) Major(v *Inventory, split bool) []*Task {
	tables := v.free()
	if len(tables) == 0 {
		return nil
	}
	t := s.o.task(v, Major, tables)
	if split {
		t.Sizes = halves(totalSize(without(tables, t.Expired)))
	}
	return []*Task{t}
}

// halves returns the output sizes for a major compaction with --split-output: half of the given total, a quarter, and so on down to
// splitMin. One further output takes the remaining data.
func halves(total int64) []int64 {
	var out []int64
	for size := total / 2; size >= splitMin && len(out) < 19; size /= 2 {
		out = append(out, size)
	}
	return out
}

func (s *sizeTiered) Rewrite(v *Inventory, tables []*Table) *Task {
	return s.o.task(v, Compact, tables)
}

func (s *sizeTiered) Pending(v *Inventory) int {
	n := 0
	for _, b := range s.o.buckets(v.free()) {
		if len(b.tables) >= s.o.minThreshold {
			n += (len(b.tables) + s.o.maxThreshold - 1) / s.o.maxThreshold
		}
	}
	return n
}

// bucket is a group of SSTables of similar size.
type bucket struct {
	average int64
	tables  []*Table
}

// buckets groups SSTables by size. An SSTable joins the first bucket whose average size is close to its own size. It also joins a bucket
// if both sizes are below min_sstable_size. The bucket's average is updated after each SSTable. Source:
// SizeTieredCompactionStrategy.getBuckets.
func (o *options) buckets(tables []*Table) []*bucket {
	sorted := slices.Clone(tables)
	slices.SortFunc(sorted, bySize)
	var out []*bucket
next:
	for _, t := range sorted {
		for _, b := range out {
			size, avg := float64(t.Size), float64(b.average)
			if size > avg*o.bucketLow && size < avg*o.bucketHigh || t.Size < o.minSize && b.average < o.minSize {
				n := int64(len(b.tables))
				b.average = (b.average*n + t.Size) / (n + 1)
				b.tables = append(b.tables, t)
				continue next
			}
		}
		out = append(out, &bucket{t.Size, []*Table{t}})
	}
	return out
}

// This method chooses a bucket to compact, and returns up to "most" of its SSTables. A bucket is eligible if it has "least" or more
// SSTables. Among the eligible buckets, the one with the smallest SSTables is chosen. The result is nil if no bucket is eligible. Source:
// SizeTieredCompactionStrategy.mostInterestingBucket. Deviation: how often an SSTable is read does not count.
func (o *options) interesting(buckets []*bucket, least, most int) []*Table {
	var best []*Table
	var bestAverage int64
	for _, b := range buckets {
		if len(b.tables) < least {
			continue
		}
		tables := b.tables[:min(len(b.tables), most)]
		if average := totalSize(tables) / int64(len(tables)); best == nil || average < bestAverage {
			best, bestAverage = tables, average
		}
	}
	return slices.Clone(best)
}

func (s *sizeTiered) Backlog(v *Inventory) int {
	return depth(s.o.mergeable(v.free(), s.o.minThreshold))
}

// mergeable returns the SSTables of all buckets that are large enough to compact. A bucket is large enough if it has at least the given
// number of SSTables.
func (o *options) mergeable(tables []*Table, least int) (out []*Table) {
	for _, b := range o.buckets(tables) {
		if len(b.tables) >= least {
			out = append(out, b.tables...)
		}
	}
	return out
}
