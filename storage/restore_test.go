package storage

import (
	"context"
	"encoding/binary"
	"errors"
	"iter"
	"math"
	"path"
	"strings"
	"sync"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/archive"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestArchiveAndRestore archives the whole log and restores it on a new node to several points in time. Exactly the
// writes up to that time must be there, including deletions. At first the archive refuses all segments, which must keep
// them in the log.
func TestArchiveAndRestore(t *testing.T) {
	ctx := context.Background()
	table, other := kvTable("a"), kvTable("b")
	mem := vfs.NewMem()
	if err := mem.MkdirAll("/backup"); err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	full := true
	opts := Options{FS: mem, SegmentSize: minSegment, Archive: func(ctx context.Context, from, name string) error {
		mu.Lock()
		defer mu.Unlock()
		if full {
			return errors.New("the tape is full")
		}
		return copyWhole(mem, from, path.Join("/backup", name))
	}}
	e, _ := mustOpen(t, "/d", opts, table, other)
	const writes = 500
	for i := range writes {
		mustApply(t, e, kv(table, i%10, i, i, int64(i)), kv(other, 1, i, i, int64(i)))
		if i%100 == 99 {
			mustFlush(t, e)
		}
		if i == writes/2 {
			mustApply(t, e, gone(table, 3, writes))
		}
	}
	for i := range 2 * minSegment / 100 { // completes the segment with the last write
		mustApply(t, e, kv(other, 2, i, i, 1))
	}
	mustFlush(t, e)
	if err := e.Truncate(table.ID, nil); err != nil {
		t.Fatal(err)
	}
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
	kept, err := mem.List("/d/commitlog")
	if err != nil || len(kept) < 10 {
		t.Errorf("%d segments of a log that was not archived are there, %v", len(kept), err)
	}
	full = false
	e, _ = mustOpen(t, "/d", opts, table, other)
	mustApply(t, e, kv(other, 9, 9, 9, 9))
	if err := e.Sync(); err != nil {
		t.Fatal(err)
	}
	archived := func() []string {
		mu.Lock()
		defer mu.Unlock()
		names, _ := mem.List("/backup")
		for i := range names {
			names[i] = path.Join("/backup", names[i])
		}
		return names
	}
	harness.Await(t, "the segments are archived", func() bool { return len(archived()) >= len(kept)-2 && e.Stats().CommitLogBytes < 3*minSegment })
	e.Close()

	to, _ := mustOpen(t, "/new", Options{FS: mem}, table)
	_, err = to.Restore(ctx, pointAt(99), nil, named(archived()))
	if _, refused := errors.AsType[*archive.SchemaError](err); !refused || readAll(t, to, everythingOf(table)) > 0 {
		t.Errorf("a restore that lacks a table: %v", err)
	}
	to.Close()
	to, _ = mustOpen(t, "/new", Options{FS: mem, MemtableSpace: 1 << 20, RestoreDespiteGaps: true}, table)
	restore := func(until int64) archive.RestoreStats {
		t.Helper()
		s, err := to.Restore(ctx, pointAt(until), nil, named(archived()))
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	want := func(until int) {
		t.Helper()
		if got := readAll(t, to, everythingOf(table)); got != until {
			t.Errorf("%d rows are there, want %d", got, until)
		}
	}
	if s := restore(99); s.Mutations != 100 || s.Later != writes-100+1 || s.Unknown == 0 || s.TornBytes != 0 {
		t.Errorf("%+v", s)
	}
	want(100)
	if s := restore(99); s.Segments != 0 || s.Skipped != len(archived()) {
		t.Errorf("the second time %+v", s)
	}
	restore(299)
	want(300)
	restore(math.MaxInt64)
	want(writes - writes/10)
	if to.dirty() {
		t.Error("what was restored is not on disk")
	}
	to.Close()
	to, _ = mustOpen(t, "/new", Options{FS: mem}, table)
	want(writes - writes/10)

	if f, err := mem.Create("/backup/notes.txt"); err != nil {
		t.Fatal(err)
	} else if _, err := f.WriteAt([]byte(strings.Repeat("notes ", 20)), 0); err != nil {
		t.Fatal(err)
	}
	if _, err := to.Restore(ctx, pointAt(1), nil, named(archived())); !errors.Is(err, ErrCorrupt) || !strings.Contains(err.Error(), "notes.txt") {
		t.Errorf("a file that is not a segment: %v", err)
	}
	to.Close()
}

func pointAt(micros int64) archive.Point { return archive.Point{Until: micros, Time: micros} }

// named iterates over file names.
func named(names []string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		for _, n := range names {
			if !yield(n, nil) {
				return
			}
		}
	}
}

// TestArchivedLateExpiry archives a write that expires in 2045. No program that would cut it short may take it, and a node in the
// default mode must keep its time.
func TestArchivedLateExpiry(t *testing.T) {
	const expiry = 2_380_000_000
	table := kvTable("a")
	for _, mode := range []format.Mode{format.Cassandra4, format.NoCompatibility} {
		mem, cell, want := vfs.NewMem(), number(3, 1, 1), format.V1
		if mode == format.NoCompatibility {
			cell.TTL, cell.Local, want = 600_000_000, expiry, format.V7
		}
		var names []string
		e, _ := mustOpen(t, "/d", Options{FS: mem, Compatibility: mode, Archive: func(_ context.Context, from, name string) error {
			names = append(names, "/"+name)
			return mem.Link(from, "/"+name)
		}}, table)
		mustApply(t, e, put(table, int32Value(1), [][]byte{int32Value(1)}, cell))
		harness.Await(t, "the archive catches up", func() bool { return e.archiver.CatchUp(t.Context(), true) })
		if err := e.Close(); err != nil || len(names) == 0 {
			t.Fatal(names, err)
		}
		for _, name := range names {
			if got := segmentVersion(t, mem, name); got != want {
				t.Errorf("the archive has format %d in the mode %v, want %d", got, mode, want)
			}
		}
		// The first programs with format 7 take a live segment of that format for a torn one, and delete it.
		live, _ := mem.List("/d/commitlog")
		for _, name := range live {
			if got := segmentVersion(t, mem, "/d/commitlog/"+name); got > format.V1 {
				t.Errorf("%s has format %d", name, got)
			}
		}

		to, _ := mustOpen(t, "/new", Options{FS: mem}, table)
		if _, err := to.Restore(t.Context(), pointAt(math.MaxInt64), nil, named(names)); err != nil {
			t.Fatal(err)
		}
		later := everythingOf(table)
		if later.Now = expiry - 1; readAll(t, to, later) != 1 {
			t.Errorf("the row of the mode %v is gone before 2045", mode)
		}
		to.Close()
	}
}

// segmentVersion returns the version in the header of a segment, or 0 for anything else.
func segmentVersion(t *testing.T, fsys vfs.FS, name string) format.Version {
	if !strings.HasSuffix(name, ".log") {
		return 0
	}
	b, err := vfs.ReadFile(fsys, name, 1<<30)
	if err != nil {
		t.Fatal(err)
	}
	if len(b) < 12 {
		return 0
	}
	return format.Version(binary.LittleEndian.Uint32(b[8:]))
}
