package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/snapshot"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// A smallDisk has smallVolume bytes, and each of its rows has smallValue bytes that cannot be compressed.
const smallVolume, smallValue = 16 << 20, 8000

// smallDisk is an engine with one table on a small volume, in virtual time. Its writer is four times as fast as its compaction.
type smallDisk struct {
	t      *testing.T
	fs     *vfs.Mem
	e      *Engine
	table  *schema.Table
	random *rand.Rand
	// written holds the timestamp of the last write of each partition that is not deleted.
	written map[int]int64
	clock   int64
	// syncTime is how long the sync of a data file takes, from the next start on.
	syncTime time.Duration
	// compaction holds the options for the next start.
	compaction CompactionOptions
	// shared, unless nil, holds the files that a snapshot of the file system has from the next start on.
	shared map[string]bool
}

// onSmallDisk runs a test on a table of the given compaction strategy.
func onSmallDisk(t *testing.T, strategy string, test func(*smallDisk)) {
	random := harness.Rand(1)
	synctest.Test(t, func(t *testing.T) {
		d := &smallDisk{t: t, fs: vfs.NewMem(), random: random, written: map[int]int64{}, compaction: CompactionOptions{Throughput: 1 << 20, Concurrent: 2}}
		d.table = newTable("a", col{"p", schema.PartitionKey, types.TInt, false}, col{"v", schema.Regular, types.TBlob, false})
		d.table.Options.Compaction = map[string]string{"class": strategy + "CompactionStrategy"}
		d.fs.SetCapacity(smallVolume)
		d.open()
		defer func() { d.e.Close() }()
		synctest.Wait() // compaction now rests, so the test may change the table's options
		test(d)
	})
}

func (d *smallDisk) open() {
	syncTime := d.syncTime
	fs := &vfs.Faulty{FS: d.fs, Hook: func(op vfs.Op, name string) error {
		if op == vfs.OpSync && strings.Contains(name, "-Data.db") {
			time.Sleep(syncTime)
		}
		return nil
	}}
	d.e, _ = mustOpen(d.t, "/d", Options{
		FS: sharing{fs, d.shared}, SegmentSize: 64 << 10, MemtableSpace: 512 << 10, scaled: scaledDisk{leastStripe: 384 << 10}, Compaction: d.compaction,
	}, d.table)
}

// sharing is a file system that knows which files its snapshot has.
type sharing struct {
	vfs.FS
	shared map[string]bool
}

func (s sharing) Shared(name string) bool { return s.shared[name] }

func (d *smallDisk) restart() {
	d.e.Close()
	d.open()
}

// rowsIn returns the number of rows that take the given percentage of the volume.
func rowsIn(percent int) int { return smallVolume / 100 * percent / smallValue }

// write writes the partitions from..to-1 in random order, and returns the first refusal.
func (d *smallDisk) write(from, to int) error {
	value := make([]byte, smallValue)
	for _, i := range d.random.Perm(to - from) {
		for j := 0; j < len(value); j += 8 {
			binary.LittleEndian.PutUint64(value[j:], d.random.Uint64())
		}
		d.clock++
		cell := row.Cell{Column: d.table.ByName["v"].ID, Value: value, Timestamp: d.clock, Local: row.NoLocal}
		if _, err := d.e.Apply([]request.Mutation{put(d.table, int32Value(from+i), nil, cell)}); err != nil {
			return err
		}
		d.written[from+i] = d.clock
		time.Sleep(2 * time.Millisecond)
	}
	return nil
}

func (d *smallDisk) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatalf("after %d writes, with %d %% of the volume in %d SSTables: %v", d.clock, d.percent(), len(d.files()), err)
	}
}

func (d *smallDisk) files() []*table.File { return d.e.tables.Get(d.table.ID).Current().Files() }

// percent returns the share of the volume that the live SSTables take.
func (d *smallDisk) percent() int64 {
	return table.Compactable{Store: d.e.tables.Get(d.table.ID)}.Size() * 100 / smallVolume
}

// check compares the rows with what was written.
func (d *smallDisk) check() {
	d.t.Helper()
	open := request.KeyBound{Open: true}
	got := readAllOf(d.t, d.e, &request.Read{Table: d.table, Now: time.Now().Unix(), Range: request.KeyRange{Start: open, End: open}}, nil)
	for _, p := range got {
		if key := intOf([]byte(p.key)); p.rows[0].cells[0].Timestamp != d.written[key] {
			d.t.Fatalf("partition %d has the timestamp %d, want %d", key, p.rows[0].cells[0].Timestamp, d.written[key])
		}
	}
	if len(got) != len(d.written) {
		d.t.Fatalf("%d partitions, want %d", len(got), len(d.written))
	}
}

// rests checks that compaction comes to an end, and that neither time nor a restart makes it begin again.
func (d *smallDisk) rests() {
	d.t.Helper()
	mustFlush(d.t, d.e)
	time.Sleep(10 * time.Minute)
	before := d.e.Compactions().Stats()
	time.Sleep(time.Hour)
	if after := d.e.Compactions().Stats(); after != before || d.e.Behind() {
		d.t.Errorf("compaction goes on from %+v to %+v, and slows writes: %v", before, after, d.e.Behind())
	}
	// The first restart frees a segment of the commit log, which can be just the room that a waiting cut has lacked.
	for i, most := range []int64{smallVolume / 4, 0} {
		d.restart()
		if time.Sleep(time.Hour); d.e.Compactions().Written(d.table.ID) > most {
			d.t.Errorf("compaction writes %d bytes after restart %d", d.e.Compactions().Written(d.table.ID), i+1)
		}
	}
}

// large writes one SSTable for each percentage of the volume, as a version without stripes has left them. They all begin with the first key.
func (d *smallDisk) large(percents ...int) {
	d.t.Helper()
	for _, percent := range percents {
		d.uncut(0, rowsIn(percent))
	}
}

// uncut writes the partitions from..to-1 into one SSTable, and leaves background compaction off.
func (d *smallDisk) uncut(from, to int) {
	d.t.Helper()
	d.fs.SetCapacity(0)
	d.e.Compactions().SetAuto(d.table.ID, false)
	old := map[*table.File]bool{}
	for _, f := range d.files() {
		old[f] = true
	}
	d.must(d.write(from, to))
	mustFlush(d.t, d.e)
	var ids []string
	for _, f := range d.files() {
		if !old[f] {
			ids = append(ids, f.Descriptor().String())
		}
	}
	d.must(d.e.Compactions().UserDefined(d.t.Context(), d.table.ID, ids))
	time.Sleep(time.Minute)
	d.fs.SetCapacity(smallVolume)
}

// TestOverwritesOnCrowdedDisk overwrites rows that take 70 % of the volume. No write may be refused, also during the operator's commands.
func TestOverwritesOnCrowdedDisk(t *testing.T) {
	harness.Tier2(t)
	for _, strategy := range []string{"SizeTiered", "Leveled", "Unified"} {
		t.Run(strategy, func(t *testing.T) {
			t.Parallel()
			onSmallDisk(t, strategy, func(d *smallDisk) {
				d.must(errors.Join(d.write(0, rowsIn(70)), d.write(0, rowsIn(70))))
				m, id := d.e.Compactions(), d.table.ID
				if written := m.Written(id); written > 15*d.clock*smallValue || d.e.Stats().DiskDelay == 0 || d.e.Stats().WritesDelayed > 0 {
					d.t.Errorf("compaction has written %d bytes for %d rows, and writes were delayed by %v", written, d.clock, d.e.Stats().DiskDelay)
				}
				done := make(chan error, 1)
				go func() {
					done <- errors.Join(m.GarbageCollect(d.t.Context(), id, compaction.ProvideCell, 0),
						m.Rewrite(d.t.Context(), id, 0, func(*compaction.Table) bool { return true }), m.Major(d.t.Context(), id, false))
				}()
				d.must(errors.Join(d.write(0, rowsIn(20)), <-done))
				d.rests()
				if d.must(d.e.Compactions().Major(d.t.Context(), id, false)); d.percent() > 76 {
					d.t.Errorf("a major compaction leaves %d %% of the volume", d.percent())
				}
				d.check()
			})
		})
	}
}

// TestMajorNearThreshold compacts a table with less room than its splits would take together, and less than one of its merges borrows.
// Small writes must be accepted at every moment, also while the outputs are synced.
func TestMajorNearThreshold(t *testing.T) {
	harness.Tier2(t)
	onSmallDisk(t, "SizeTiered", func(d *smallDisk) {
		d.fs.SetCapacity(smallVolume * 4 / 5) // so the table gets stripes
		d.must(d.write(0, rowsIn(60)))
		d.settle()
		d.must(d.e.Compactions().Major(d.t.Context(), d.table.ID, false))
		d.fs.SetCapacity(smallVolume)
		d.syncTime = 50 * time.Millisecond
		d.restart()
		d.e.Compactions().SetAuto(d.table.ID, false)
		d.must(d.write(0, rowsIn(12)))
		mustFlush(d.t, d.e)
		time.Sleep(time.Minute)
		space, err := d.e.limits.space(0)
		d.must(err)
		d.fs.SetCapacity(smallVolume - space.Spare + 300<<10)
		done := make(chan error, 1)
		go func() { done <- d.e.Compactions().Major(d.t.Context(), d.table.ID, false) }()
		for ; len(done) == 0; time.Sleep(40 * time.Millisecond) {
			d.clock++
			_, err := d.e.Apply([]request.Mutation{gone(d.table, -1, d.clock)})
			d.must(err)
		}
		d.must(<-done)
		d.check()
	})
}

// TestBurstLeavesRoomForCuts has the large SSTables that the flushes of a burst leave, and a writer that is faster than their cuts. All must
// be cut while they fit, because no later overwrite could free their rows.
func TestBurstLeavesRoomForCuts(t *testing.T) {
	harness.Tier2(t)
	onSmallDisk(t, "SizeTiered", func(d *smallDisk) {
		for i := range 5 {
			d.uncut(i*rowsIn(11), (i+1)*rowsIn(11))
		}
		d.restart()
		d.must(d.write(rowsIn(55), rowsIn(78)))
		time.Sleep(10 * time.Minute)
		for _, f := range d.files() {
			if f.Size() > smallVolume/16 {
				d.t.Errorf("an SSTable of %d bytes is left", f.Size())
			}
		}
		d.check()
	})
}

// TestDiskFullOfLiveData appends until the node refuses. Compaction must then rest, and a cleanup must still work.
func TestDiskFullOfLiveData(t *testing.T) {
	harness.Tier2(t)
	onSmallDisk(t, "SizeTiered", func(d *smallDisk) {
		if err := d.write(0, rowsIn(100)); !errors.Is(err, errDiskFull) || len(d.written) < rowsIn(80) {
			d.t.Fatalf("after %d of %d rows: %v", len(d.written), rowsIn(100), err)
		}
		d.rests()
		own := token.Range{Start: token.Token{Prefix: 1 << 60}, End: token.Token{Prefix: 1<<63 + 1<<50}}
		d.must(d.e.Compactions().CleanupBy(d.t.Context(), d.table.ID, func() []token.Range { return []token.Range{own} }, 0))
		for p := range d.written {
			if !own.Contains(token.Murmur3{}.Token(int32Value(p))) {
				delete(d.written, p)
			}
		}
		time.Sleep(time.Second)
		d.must(d.write(0, rowsIn(10)))
		d.check()
	})
}

// TestDeletionsMakeRoom deletes half of the rows of one table on a tight disk. The few bytes of the tombstones must free those of the rows.
func TestDeletionsMakeRoom(t *testing.T) {
	harness.Tier2(t)
	onSmallDisk(t, "SizeTiered", func(d *smallDisk) {
		d.must(d.write(0, rowsIn(80)))
		mustFlush(d.t, d.e)
		time.Sleep(10 * time.Minute)
		d.fs.SetCapacity(smallVolume * 97 / 100) // the disk is now tight
		time.Sleep(10 * time.Minute)
		before := d.percent()
		for p := range rowsIn(40) {
			d.clock++
			mustApply(d.t, d.e, gone(d.table, p, d.clock))
			delete(d.written, p)
		}
		mustFlush(d.t, d.e)
		if time.Sleep(10 * time.Minute); d.percent() >= before {
			d.t.Errorf("the SSTables shrink from %d to %d %% of the volume", before, d.percent())
		}
		d.must(d.write(rowsIn(80), rowsIn(110)))
		d.check()
	})
}

// TestStuckNodeRecovers starts on a disk that is full of old versions in SSTables, of which none could be copied.
func TestStuckNodeRecovers(t *testing.T) {
	harness.Tier2(t)
	onSmallDisk(t, "SizeTiered", func(d *smallDisk) {
		d.large(31)
		d.uncut(rowsIn(1), rowsIn(32)) // so the rest of the oldest SSTable needs some room
		d.uncut(rowsIn(1), rowsIn(32))
		d.restart()
		time.Sleep(time.Minute)
		d.must(d.write(0, rowsIn(50)))
		d.check()
	})
}

// TestSSTableThatNeverFits has an SSTable of live data that is larger than the room. The node must try only a few times, serve on, and name
// the SSTable. The operator's command must fail without making writes fail.
func TestSSTableThatNeverFits(t *testing.T) {
	harness.Tier2(t)
	onSmallDisk(t, "SizeTiered", func(d *smallDisk) {
		d.large(60)
		name := d.files()[0].Descriptor().String()
		d.restart()
		done := make(chan error, 1)
		go func() { done <- d.e.Compactions().Major(d.t.Context(), d.table.ID, false) }()
		time.Sleep(3 * time.Second)
		d.must(d.write(rowsIn(60), rowsIn(86)))
		if err := <-done; !errors.Is(err, compaction.ErrSpace) || !strings.Contains(err.Error(), name+": about ") {
			d.t.Errorf("the major compaction ends with %v", err)
		}
		time.Sleep(5 * time.Minute)
		if stats := d.e.Compactions().Stats(); stats.Aborted < 2 || stats.Aborted > 6 {
			d.t.Fatalf("%+v", stats)
		}
		if u := d.e.Compactions().Usage(d.t.Context()); !strings.HasSuffix(u.Largest.Path, name+"-Data.db") || u.Largest.Bytes <= u.Room {
			d.t.Errorf("%+v", u)
		}
		d.rests()
		d.check()
	})
}

// TestSnapshotIsNotCopied checks that the node does not cut SSTables whose snapshot would then fill the disk, until the snapshot is gone.
func TestSnapshotIsNotCopied(t *testing.T) {
	harness.Tier2(t)
	onSmallDisk(t, "SizeTiered", func(d *smallDisk) {
		d.large(44)
		d.must(d.e.Snapshots().Take(d.t.Context(), "kept", snapshot.Options{Now: time.Now()}, d.table.ID))
		d.restart()
		if time.Sleep(time.Hour); len(d.files()) != 1 {
			d.t.Errorf("the SSTable is cut into %d", len(d.files()))
		}
		d.must(d.e.Snapshots().Clear(func(*snapshot.Snapshot) bool { return true }))
		if time.Sleep(time.Hour); len(d.files()) < 4 {
			d.t.Errorf("without the snapshot there are %d SSTables", len(d.files()))
		}
		d.check()
	})
}

// TestRoomyDiskCompactsAsBefore runs the same writes on a volume that they fill to a ninth, and on one without a limit.
func TestRoomyDiskCompactsAsBefore(t *testing.T) {
	harness.Tier2(t)
	for _, strategy := range []string{"SizeTiered", "Leveled", "Unified", "TimeWindow"} {
		var histories [2]string
		for i, capacity := range []int64{smallVolume, 0} {
			onSmallDisk(t, strategy, func(d *smallDisk) {
				d.fs.SetCapacity(capacity)
				for n := range 11 {
					d.must(d.write(n*rowsIn(1), (n+1)*rowsIn(1)))
					mustFlush(d.t, d.e)
					time.Sleep(time.Minute)
				}
				for _, x := range d.e.Compactions().History() {
					histories[i] += fmt.Sprintln(x.Inputs, x.Outputs, x.Merged)
				}
				if d.e.Stats().DiskDelay > 0 {
					d.t.Errorf("%s: writes were delayed", strategy)
				}
			})
		}
		if histories[0] == "" || histories[0] != histories[1] {
			t.Errorf("%s compacts\n%sand without a limit\n%s", strategy, histories[0], histories[1])
		}
	}
}

// TestUsage checks the estimate of the bytes that a compaction can free.
func TestUsage(t *testing.T) {
	for _, c := range []struct {
		percents    []int
		least, most int64
	}{{[]int{4}, 0, 0}, {[]int{2, 2, 2, 2}, 70, 80}, {[]int{6, 2}, 15, 35}} {
		onSmallDisk(t, "SizeTiered", func(d *smallDisk) {
			d.large(c.percents...)
			if u := d.e.Compactions().Usage(d.t.Context()); !u.Sampled || u.Freeable*100 < c.least*u.Tables || u.Freeable*100 > c.most*u.Tables {
				d.t.Errorf("SSTables of %v %%: %+v", c.percents, u)
			}
		})
	}
}
