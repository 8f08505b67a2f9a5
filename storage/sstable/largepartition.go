package sstable

import (
	"github.com/helenusdb/helenus/internal/cost"
	"github.com/helenusdb/helenus/storage/internal/cache"
	"github.com/helenusdb/helenus/storage/row"
)

// noteIfLarge tells the Finder's meter the size of a very large partition. That takes a search of the partition's block index, so it is
// called only for an SSTable that has such a partition.
func (f *Finder) noteIfLarge(v *Projection, e cache.Entry) {
	r, m := v.r, f.d.meter
	if m == nil || m.Cost == nil || r.data.length-e.Position < cost.LargePartition {
		return
	}
	f.e = e
	blocks, err := r.index.blocks(f, v, &f.e)
	if err != nil || blocks == nil {
		return // a read that needs the block index reports the damage
	}
	if last, err := blocks.floor(row.Cut{After: true}); err == nil && last.start >= cost.LargePartition {
		m.Cost.Count(cost.PartitionMiB, last.start>>20)
	}
}

func (r *Reader) hasLargePartition() bool {
	return r.data.length >= cost.LargePartition && r.largestPartition() >= cost.LargePartition
}

// largestPartition returns an upper bound of the size of the SSTable's partitions, in bytes.
func (r *Reader) largestPartition() int64 {
	if r.largestMiB.Load() == 0 {
		sizes := r.stats.Stats.Partitions()
		r.largestMiB.Store(int32(min(sizes.Max()>>20, 1<<30)) + 1)
	}
	return int64(r.largestMiB.Load()) << 20
}
