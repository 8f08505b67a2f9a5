package storage

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/transfer"
	"github.com/helenusdb/helenus/storage/undo"
	"github.com/helenusdb/helenus/storage/vfs"
)

// undoRig is an engine with one table and an undo window of 100 seconds, whose clock the test sets.
type undoRig struct {
	*Engine
	t     *testing.T
	table *schema.Table
	o     Options
	// seconds is the clock, and "free" is the free space of a volume of 1 GiB, without the history.
	seconds, free atomic.Int64
	written       int
}

// spaceFS is a file system whose free space a test sets.
type spaceFS struct {
	vfs.FS
	free func() int64
}

func (f spaceFS) Space(string) (free, total int64, err error) { return f.free(), 1 << 30, nil }

func newUndoRig(t *testing.T) *undoRig {
	r := &undoRig{t: t, table: kvTable("t")}
	r.seconds.Store(1000)
	r.free.Store(1 << 30)
	mem := vfs.NewMem()
	free := func() int64 {
		bytes := r.free.Load()
		for _, name := range undoFiles(mem) {
			info, _ := mem.Stat(name) // a file that is gone has no size
			bytes -= info.Size
		}
		return bytes
	}
	now := func() time.Time { return time.Unix(r.seconds.Load(), 0) }
	r.o = Options{FS: spaceFS{mem, free}, SegmentSize: 4096, manualUndo: true, Undo: undo.Options{Window: 100 * time.Second, Now: now}}
	r.o.Compaction = CompactionOptions{Paused: true, Now: now}
	r.Engine, _ = mustOpen(t, "/data", r.o, r.table)
	t.Cleanup(func() { r.must(r.Close()) })
	return r
}

func (r *undoRig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *undoRig) reopen() {
	r.must(r.Close())
	r.Engine, _ = mustOpen(r.t, "/data", r.o, r.table)
}

// run lets seconds pass. In each, it writes and takes a mark. In each tenth, it also replaces all files.
func (r *undoRig) run(seconds int) {
	for range seconds {
		for range 10 {
			r.written++
			_, err := r.Apply([]request.Mutation{kv(r.table, r.written%50, 0, r.written, int64(r.written))})
			r.must(err)
		}
		if r.seconds.Add(1)%10 == 0 {
			ctx := context.Background()
			r.must(errors.Join(r.Flush(ctx), r.compactions.Major(ctx, r.table.ID, false), r.releaseLog()))
			r.tables.DeleteObsolete()
		}
		if r.undo != nil {
			r.undo.Mark()
			r.must(errors.Join(r.undo.Save(), r.undo.Trim()))
		}
	}
}

// expect checks for each given second whether a copy is offered.
func (r *undoRig) expect(offered bool, seconds ...int64) {
	r.t.Helper()
	eras, err := r.undo.Eras(r.table.Keyspace, r.table.Name)
	r.must(err)
	for _, s := range seconds {
		has := func(p undo.Period) bool { return p.Contains(time.Unix(s, 0)) }
		if got := slices.ContainsFunc(eras, func(e undo.Era) bool { return slices.ContainsFunc(e.Periods, has) }); got != offered {
			r.t.Errorf("second %d is offered: %v, want %v", s, got, offered)
		}
	}
}

func TestUndoWindowExpires(t *testing.T) {
	r := newUndoRig(t)
	r.run(130)
	full := r.undo.Status().Bytes
	r.run(270)
	r.expect(true, 1300, 1350, 1400)
	r.expect(false, 1270, 1401)
	if s := r.undo.Status(); s.Reach < 100*time.Second || s.Crowded || s.Bytes == 0 || s.Bytes > full*3/2 {
		t.Errorf("the status is %+v, and the first full window took %d bytes", s, full)
	}
}

func TestUndoWindowOutlastsStartInThePast(t *testing.T) {
	r := newUndoRig(t)
	for _, step := range []int64{-900, 900} {
		r.run(10)
		r.must(r.Close())
		r.seconds.Add(step)
		r.Engine, _ = mustOpen(t, "/data", r.o, r.table)
	}
	r.run(10)
	r.expect(true, 1005, 1025)
	r.run(200)
	r.expect(false, 1005, 1025)
}

// TestUndoWindowExpiresAfterJumpAhead dates a chapter far into the future. It must not keep the later ones.
func TestUndoWindowExpiresAfterJumpAhead(t *testing.T) {
	r := newUndoRig(t)
	r.run(10)
	r.seconds.Add(9000)
	r.undo.Mark()
	r.seconds.Add(-9000)
	r.run(300)
	if s := r.undo.Status(); s.Reach > 150*time.Second {
		t.Errorf("the status is %+v", s)
	}
}

func TestUndoWindowGivesWay(t *testing.T) {
	r := newUndoRig(t)
	r.run(100)
	kept := r.undo.Status().Bytes
	r.free.Store((1<<30)/5 + kept/2)
	r.run(1)
	r.expect(true, 1100)
	r.expect(false, 1010)
	if s := r.undo.Status(); s.Bytes == 0 || s.Bytes > kept/2 {
		t.Errorf("%d of %d bytes are left", s.Bytes, kept)
	}
	r.free.Store((1 << 30) / 6)
	r.run(20)
	r.expect(false, 1100, 1120)
	if files := undoFiles(r.o.FS); len(files) > 0 || !r.undo.Status().Crowded {
		t.Errorf("a crowded disk has %v, and the status %+v", files, r.undo.Status())
	}
	r.free.Store(1 << 30)
	r.run(60)
	r.expect(true, 1125, 1180)
	if r.undo.Status().Crowded {
		t.Error("the window is still crowded")
	}
}

// TestUndoWindowWaitsForFreedSpace has a volume that goes on counting deleted files, as Btrfs does until its next commit.
func TestUndoWindowWaitsForFreedSpace(t *testing.T) {
	r := newUndoRig(t)
	r.o.FS = spaceFS{r.o.FS, r.free.Load}
	r.reopen()
	r.run(100)
	r.free.Store((1<<30)/5 - r.undo.Status().Bytes/10)
	r.run(5)
	r.expect(false, 1005)
	r.expect(true, 1090)
	r.run(45) // the space never comes
	r.free.Store((1 << 30) / 6)
	r.run(1)
	r.expect(false, 1090, 1150)
}

func TestUndoWindowKeepsItsLimit(t *testing.T) {
	r := newUndoRig(t)
	r.run(100)
	r.o.Undo.MaxBytes = r.undo.Status().Bytes / 2
	r.reopen()
	for range 100 {
		r.run(1)
		if r.undo.Status().Bytes > r.o.Undo.MaxBytes {
			t.Fatalf("the status is %+v, and the limit %d", r.undo.Status(), r.o.Undo.MaxBytes)
		}
	}
	r.expect(true, 1199)
}

func TestUndoWindowRefusesUnknownTimes(t *testing.T) {
	r := newUndoRig(t)
	r.run(10)
	r.seconds.Add(5) // the node stalls while it has writes
	r.run(10)
	r.expect(true, 1010, 1016, 1020, 1025)
	r.expect(false, 1012, 1015)
	r.seconds.Add(-6) // the clock shows some seconds a second time
	r.run(10)
	r.expect(true, 1019, 1026, 1029)
	r.expect(false, 1020, 1024)
}

func TestUndoWindowIsDeletedWhenOff(t *testing.T) {
	r := newUndoRig(t)
	r.run(50)
	r.reopen()
	r.expect(true, 1005, 1050)
	if len(undoFiles(r.o.FS)) == 0 {
		t.Fatal("nothing is kept")
	}
	r.o.Undo.Window = 0
	r.reopen()
	r.run(20)
	if len(undoFiles(r.o.FS)) > 0 || undo.Exists(r.o.FS, "/data/commitlog") {
		t.Errorf("these files stay: %v", undoFiles(r.o.FS))
	}
}

// An operator who empties the commit log gives its sequence numbers to other writes.
func TestUndoWindowBeginsAnewWithTheLog(t *testing.T) {
	r := newUndoRig(t)
	r.run(15)
	r.must(r.Close())
	names, err := r.o.FS.List("/data/commitlog")
	r.must(err)
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return name == folder.UndoDir }) {
		r.must(r.o.FS.Remove("/data/commitlog/" + name))
	}
	r.Engine, _ = mustOpen(t, "/data", r.o, r.table)
	r.run(15)
	r.expect(false, 1005, 1014)
	r.expect(true, 1016, 1030)
}

// TestHistoryCountsAsFree checks that the history is free space on its own volume, and on no other.
func TestHistoryCountsAsFree(t *testing.T) {
	r := newUndoRig(t)
	r.run(50)
	kept := r.undo.Status().Bytes
	really, total, err := r.o.FS.Space("/data")
	r.must(err)
	for _, dir := range []string{"/data", "/data/commitlog", "/hints"} {
		if free, _, _ := r.Space(dir); kept == 0 || free != really+kept {
			t.Errorf("%s has %d bytes free, want %d and %d of history", dir, free, really, kept)
		}
	}
	if bytes := r.undo.Yielding("/hints", total/2); bytes != 0 {
		t.Errorf("another volume would get %d bytes", bytes)
	}
}

// TestCopySkipsSegmentsOfOtherTables copies a table that has one write before, and one after, many writes to another table.
func TestCopySkipsSegmentsOfOtherTables(t *testing.T) {
	r := newUndoRig(t)
	var opened atomic.Int64
	r.o.FS = &vfs.Faulty{FS: r.o.FS, Hook: func(op vfs.Op, name string) error {
		if op == vfs.OpOpen && strings.HasSuffix(name, ".log") {
			opened.Add(1)
		}
		return nil
	}}
	quiet := kvTable("quiet")
	r.must(r.Close())
	r.Engine, _ = mustOpen(t, "/data", r.o, r.table, quiet)
	for key := range 2 {
		_, err := r.Apply([]request.Mutation{kv(quiet, key, 0, key, 1)})
		r.must(err)
		r.run(40)
	}
	r.must(r.o.FS.MkdirAll("/copy"))
	opened.Store(0)
	wish := undo.Wish{Keyspace: quiet.Keyspace, Table: quiet.Name, ID: quiet.ID, At: time.Unix(1080, 0), Ranges: token.Union(token.Murmur3{}, token.Range{})}
	r.must(r.undo.Copy(t.Context(), wish, "/copy"))
	segments := slices.DeleteFunc(undoFiles(r.o.FS), func(name string) bool { return !strings.HasSuffix(name, ".log") })
	if read := int(opened.Load()); read == 0 || read > len(segments)*2/3 {
		t.Errorf("the copy has read %d of %d segments", read, len(segments))
	}
	r.must(r.Truncate(quiet.ID, nil))
	_, err := r.transfers.ImportFolder(t.Context(), quiet.ID, "/copy", transfer.ImportOptions{})
	r.must(err)
	open := request.KeyBound{Open: true}
	if rows := readAllOf(t, r.Engine, &request.Read{Table: quiet, Range: request.KeyRange{Start: open, End: open}}, nil); len(rows) != 2 {
		t.Errorf("the copy has %d rows", len(rows))
	}
}
