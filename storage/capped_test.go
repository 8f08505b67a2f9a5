package storage

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/table"
)

// These tests check that the safeguards of a crowded disk cost nothing before they are needed, and stop when they do not help.

var strategiesWithStripes = []string{"SizeTiered", "Leveled", "Unified"}

// rewritten restarts the engine, and returns the bytes that compaction then writes by itself.
func (d *smallDisk) rewritten() int64 {
	d.restart()
	time.Sleep(time.Hour)
	return d.e.Compactions().Written(d.table.ID)
}

// settle flushes the table, and gives compaction time to end.
func (d *smallDisk) settle() {
	mustFlush(d.t, d.e)
	time.Sleep(10 * time.Minute)
}

// uncutEach writes one SSTable with new rows for each percentage of the volume.
func (d *smallDisk) uncutEach(percents []int) {
	d.table.Options.Compaction["min_threshold"] = "8" // so the strategy has nothing to merge
	sum := 0
	for _, percent := range percents {
		d.uncut(rowsIn(sum), rowsIn(sum+percent))
		sum += percent
	}
}

// TestNothingIsCutThatFits starts with SSTables of an eighth of the volume or less, and with one large SSTable whose copy still fits.
func TestNothingIsCutThatFits(t *testing.T) {
	harness.Tier2(t)
	for _, percents := range [][]int{{12, 12, 12, 9}, {12, 12, 12, 12, 7}, {12, 12, 12, 12, 12, 9}, {41}} {
		onSmallDisk(t, "SizeTiered", func(d *smallDisk) {
			d.uncutEach(percents)
			if bytes := d.rewritten(); bytes > 0 || d.e.Stats().DiskStage != compaction.Capped {
				d.t.Errorf("SSTables of %v %%: %d bytes are rewritten in stage %d", percents, bytes, d.e.Stats().DiskStage)
			}
		})
	}
}

// TestTransientFilesCutNothing lets files take a tenth of the volume for ten minutes. If they stayed, the first table would be due for
// stripes, and the second for a cut.
func TestTransientFilesCutNothing(t *testing.T) {
	harness.Tier2(t)
	for name, occupy := range map[string]func(*smallDisk, *table.File){
		"a replaced SSTable is still read": func(d *smallDisk, f *table.File) {
			f.Hold()
			defer f.Release()
			d.must(d.e.Compactions().UserDefined(d.t.Context(), d.table.ID, []string{f.Descriptor().String()}))
			time.Sleep(10 * time.Minute)
		},
		"an index file is written": func(d *smallDisk, f *table.File) {
			_ = f.ReplaceIndexes(func(w io.Writer) error { // it fails, because zeros are no index
				_, err := w.Write(make([]byte, f.Size()))
				d.must(err)
				time.Sleep(10 * time.Minute)
				return io.ErrUnexpectedEOF
			})
		},
	} {
		for _, percents := range [][]int{{10, 12, 12, 12, 12, 10}, {10, 34}} {
			onSmallDisk(t, "SizeTiered", func(d *smallDisk) {
				d.uncutEach(percents)
				d.restart()
				occupy(d, slices.MinFunc(d.files(), func(a, b *table.File) int { return cmp.Compare(a.Size(), b.Size()) }))
				time.Sleep(10 * time.Minute)
				if stage, left := d.e.Stats().DiskStage, d.e.tables.TransientBytes(); len(d.files()) != len(percents) || stage != compaction.Capped || left != 0 {
					d.t.Errorf("%s beside %v %%: %d SSTables and %d transient bytes are left in stage %d", name, percents, len(d.files()), left, stage)
				}
			})
		}
	}
}

// TestAppendsCostNoMore appends rows up to 70 % of a volume, and compares the written bytes with those on a volume without a limit.
func TestAppendsCostNoMore(t *testing.T) {
	harness.Tier2(t)
	for _, strategy := range strategiesWithStripes {
		var written [2]int64
		for i, capacity := range []int64{smallVolume, 0} {
			onSmallDisk(t, strategy, func(d *smallDisk) {
				d.fs.SetCapacity(capacity)
				d.table.Options.Compaction["min_sstable_size"] = "50000"
				d.restart() // so that the strategy reads the option
				for n := range 70 {
					d.must(d.write(n*rowsIn(1), (n+1)*rowsIn(1)))
					d.settle()
				}
				written[i] = d.clock*smallValue + d.e.Compactions().Written(d.table.ID)
				for _, f := range d.files() {
					if capacity > 0 && f.Size() > smallVolume/7 {
						d.t.Errorf("%s: an SSTable has %d bytes", strategy, f.Size())
					}
				}
				d.t.Logf("%s on %d bytes: %d bytes are written, and %d SSTables are left", strategy, capacity, written[i], len(d.files()))
			})
		}
		if written[0] > written[1]+written[1]/10 {
			t.Errorf("%s writes %d bytes, and without a limit %d", strategy, written[0], written[1])
		}
	}
}

// TestStripesStayUntilJoined enlarges a volume whose table has stripes. They must stay as they are, until the operator joins them.
func TestStripesStayUntilJoined(t *testing.T) {
	harness.Tier2(t)
	for _, strategy := range strategiesWithStripes {
		onSmallDisk(t, strategy, func(d *smallDisk) {
			d.fs.SetCapacity(smallVolume * 3 / 4)
			d.must(d.write(0, rowsIn(58)))
			d.settle()
			if strategy == "Unified" { // without borders, it may merge the flushed SSTables with the pieces below them
				d.must(d.e.Compactions().Major(d.t.Context(), d.table.ID, false))
			}
			d.fs.SetCapacity(smallVolume)
			if bytes := d.rewritten(); bytes > 0 || len(d.files()) < 16 {
				d.t.Errorf("%s: %d bytes are rewritten, and %d SSTables are left", strategy, bytes, len(d.files()))
			}
			d.must(d.e.Compactions().Major(d.t.Context(), d.table.ID, false))
			if bytes := d.rewritten(); bytes > 0 || len(d.files()) > 4 {
				d.t.Errorf("%s: after a major compaction, %d bytes are rewritten, and %d SSTables are left", strategy, bytes, len(d.files()))
			}
			d.check()
		})
	}
}

// TestLargeSSTableIsCutInTime begins with one SSTable that fits, and fills the volume with rows that are then overwritten.
func TestLargeSSTableIsCutInTime(t *testing.T) {
	harness.Tier2(t)
	for _, percent := range []int{30, 41, 45} {
		t.Run(fmt.Sprint(percent), func(t *testing.T) {
			if percent != 41 {
				harness.Tier3(t)
			}
			onSmallDisk(t, "SizeTiered", func(d *smallDisk) {
				d.large(percent)
				d.restart()
				d.must(errors.Join(d.write(rowsIn(percent), rowsIn(70)), d.write(0, rowsIn(70))))
				d.check()
			})
		})
	}
}

// snapshotFileSystem keeps the space of the table's files, as a snapshot of the file system does, and returns their names.
func (d *smallDisk) snapshotFileSystem() map[string]bool {
	dir, kept := d.e.tables.Get(d.table.ID).Dir, map[string]bool{}
	names, err := d.fs.List(dir)
	d.must(errors.Join(err, d.fs.MkdirAll("/snapshot")))
	for _, name := range names {
		kept[path.Join(dir, name)] = true
		d.must(d.fs.Link(path.Join(dir, name), path.Join("/snapshot", name)))
	}
	return kept
}

// TestSharedBlocksAreNotCopied has an SSTable that is due for a cut, and a file system that tells of its snapshot.
func TestSharedBlocksAreNotCopied(t *testing.T) {
	harness.Tier2(t)
	onSmallDisk(t, "SizeTiered", func(d *smallDisk) {
		d.large(44)
		d.shared = d.snapshotFileSystem()
		if bytes := d.rewritten(); bytes > 0 {
			d.t.Errorf("%d bytes are rewritten", bytes)
		}
		d.must(d.write(rowsIn(44), rowsIn(70)))
	})
}

// TestUselessCutsStop has SSTables that are due for stripes, and a file system that does not tell of its snapshot.
func TestUselessCutsStop(t *testing.T) {
	harness.Tier3(t)
	onSmallDisk(t, "SizeTiered", func(d *smallDisk) {
		d.table.Options.Compaction["min_threshold"] = "32"
		for i := range 12 {
			d.uncut(i*rowsIn(6), (i+1)*rowsIn(6))
		}
		kept := d.snapshotFileSystem()
		d.compaction.Throughput, d.compaction.Concurrent = 4<<10, 1
		d.rewritten()
		uncut := sliceutil.Count(d.files(), func(f *table.File) bool { return f.Size() > smallVolume/20 })
		if uncut != 10 || !d.e.Stats().DiskUnfreed { // the node notices the loss during the second cut, which takes four minutes
			d.t.Errorf("%d SSTables are uncut, and the stop is shown: %v", uncut, d.e.Stats().DiskUnfreed)
		}
		for name := range kept {
			d.must(d.fs.Remove(path.Join("/snapshot", path.Base(name))))
		}
		if time.Sleep(time.Hour); d.e.Stats().DiskUnfreed || d.e.Compactions().Written(d.table.ID) < smallVolume/2 {
			d.t.Errorf("without the snapshot, %d bytes are rewritten", d.e.Compactions().Written(d.table.ID))
		}
		d.check()
	})
}

// TestStripesTurnedOff has an SSTable that is due for a cut.
func TestStripesTurnedOff(t *testing.T) {
	onSmallDisk(t, "SizeTiered", func(d *smallDisk) {
		d.large(44)
		d.compaction.NoStripes = true
		if bytes := d.rewritten(); bytes > 0 || d.e.Stats().DiskStage != compaction.Roomy {
			d.t.Errorf("%d bytes are rewritten in stage %d", bytes, d.e.Stats().DiskStage)
		}
	})
}
