package report

import (
	"context"
	"time"

	"github.com/helenusdb/helenus/cluster/operations/checkup"
	"github.com/helenusdb/helenus/cluster/operations/metrics"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/table"
)

// sampleTime limits how long a checkup reads samples of the SSTables.
const sampleTime = time.Second

// noteDisks adds the free space to the facts, and where the bytes are. It leaves out the latter if ctx ends first, because measuring many
// snapshots takes long.
func (rep *Reporter) noteDisks(ctx context.Context, f *checkup.Facts) (err error) {
	if rep.opts.Dir == "" {
		return nil
	}
	f.Disks = sliceutil.Map(rep.diskMetrics(), func(d metrics.Disk) checkup.Disk { return checkup.Disk(d) })
	if f.Room, _, err = rep.opts.Engine.Space(rep.opts.Dir); err != nil {
		return err
	}
	sampling, cancel := context.WithTimeout(ctx, sampleTime)
	defer cancel()
	usage := rep.opts.Engine.Compactions().Usage(sampling)
	f.Largest, f.LargestBytes = usage.Largest.Table, usage.Largest.Bytes
	var tables int64
	for _, t := range rep.opts.Engine.Tables() {
		if err := rep.opts.Store.EachLive(t, func(file *table.File) { tables += file.SizeWithoutIndexes() }); err != nil {
			return err
		}
	}
	stats := rep.opts.Engine.Stats()
	use := &checkup.DiskUse{Indexes: max(usage.Tables-tables, 0), Hints: rep.hintBytes(), CommitLog: stats.CommitLogBytes, Refusing: stats.WritesRefused != nil}
	use.Freeable = int64(float64(usage.Freeable) / float64(max(usage.Tables, 1)) * float64(tables))
	if use.Live = tables - use.Freeable; usage.Oversized {
		use.Oversized, use.Missing = usage.Largest.Path, usage.Largest.Bytes-usage.Room
	}
	measured := make(chan bool, 1)
	go func() {
		kept, err := rep.opts.Engine.Snapshots().Kept()
		use.Snapshots, use.LargestSnapshot = kept.Bytes, kept.Largest
		measured <- err == nil
	}()
	select {
	case ok := <-measured:
		if ok && usage.Sampled {
			f.Use = use
		}
	case <-ctx.Done():
	}
	return nil
}

// hintBytes returns the size of the stored hints, or 0 while the node's disk is suspected of being slow.
func (rep *Reporter) hintBytes() int64 {
	if rep.opts.Suspects.Suspect(rep.opts.Self) { // counting the hints writes them to the disk
		return 0
	}
	return rep.opts.Hints.PendingBytes()
}
