package archive

import (
	"errors"
	"log/slog"
	"math"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/vfs"
)

// segmentsOf writes a commit log of three segments with one record each, and restarts the log between them.
func segmentsOf(t *testing.T, mem vfs.FS, dir string) (names []string) {
	t.Helper()
	err := mem.MkdirAll(dir)
	for range 3 {
		l := commitlog.Open(mem, dir, commitlog.Options{SegmentSize: 4096, Mode: commitlog.Batch})
		_, replayErr := l.ReplayInto(func(n int) []byte { return make([]byte, n) }, func(commitlog.Record) error { return nil })
		l.Start()
		_, _, appendErr := l.Append(request.EncodeMutations(nil, nil))
		err = errors.Join(err, replayErr, appendErr, l.Sync(), l.Close())
	}
	names, listErr := mem.List(dir)
	if err != nil || listErr != nil || len(names) != 3 {
		t.Fatal(names, err, listErr)
	}
	for i := range names {
		names[i] = dir + "/" + names[i]
	}
	return names
}

// TestSharedArchive mixes the segments of two nodes whose sequence numbers are equal, so that each could fill the other's gaps.
func TestSharedArchive(t *testing.T) {
	mem := vfs.NewMem()
	a, b := segmentsOf(t, mem, "/a"), segmentsOf(t, mem, "/b")
	for _, lost := range slices.Concat(a, b, []string{"nothing"}) {
		var said strings.Builder
		r := restore{to: Target{FS: mem, Log: slog.New(slog.NewTextHandler(&said, nil))}, goal: Point{math.MaxInt64, math.MaxInt64}}
		err := r.verify(t.Context(), func(yield func(string, error) bool) {
			for _, name := range []string{a[0], b[0], a[1], b[1], a[2], b[2]} {
				if name != lost && !yield(name, nil) {
					return
				}
			}
		})
		if errors.Is(err, commitlog.ErrCorrupt) != (lost == a[1] || lost == b[1]) ||
			strings.Contains(said.String(), "lacks the beginning") != (lost == a[0] || lost == b[0]) ||
			err == nil && strings.Count(said.String(), "last_segment=") != 2 {
			t.Errorf("without %s: %v\n%s", lost, err, &said)
		}
	}
}

// TestLogThatBeginsAfterTheGoal verifies an archive that also has the first segments of the restoring node.
func TestLogThatBeginsAfterTheGoal(t *testing.T) {
	mem, goal := vfs.NewMem(), time.Now().Add(-time.Hour).UnixMicro()
	var said strings.Builder
	r := restore{to: Target{FS: mem, Log: slog.New(slog.NewTextHandler(&said, nil))}, goal: Point{goal, goal}}
	err := r.verify(t.Context(), func(yield func(string, error) bool) { yield(segmentsOf(t, mem, "/a")[0], nil) })
	if err != nil || said.Len() > 0 {
		t.Errorf("%v\n%s", err, &said)
	}
}

// appendTo restarts the log in a folder under a name, appends one record, and returns the new segment.
func appendTo(t *testing.T, mem vfs.FS, dir, start string, released uint64) string {
	t.Helper()
	l := commitlog.Open(mem, dir, commitlog.Options{SegmentSize: 4096, Released: released, MinSequence: released})
	err := mem.MkdirAll(dir)
	_, replayErr := l.ReplayInto(func(n int) []byte { return make([]byte, n) }, func(commitlog.Record) error { return nil })
	time.Sleep(time.Millisecond)
	l.SetName(start)
	l.Start()
	_, _, appendErr := l.Append(request.EncodeMutations(nil, nil))
	if err := errors.Join(err, replayErr, appendErr, l.Close()); err != nil {
		t.Fatal(err)
	}
	return dir + "/" + commitlog.FileName(l.Newest())
}

// TestBrokenHistories verifies archives of a node whose log was emptied, or whose folder was put back from a copy.
func TestBrokenHistories(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mem := vfs.NewMem()
		first := appendTo(t, mem, "/log", "80000001", 0)
		s, err := commitlog.ReadSegment(mem, first, func(commitlog.Record) error { return nil })
		if err := errors.Join(err, mem.MkdirAll("/copy"), mem.Link(first, "/copy/"+path.Base(first))); err != nil {
			t.Fatal(err)
		}
		snapshot := &Position{Log: s.Log, Sequence: 1, Time: time.Now().UnixMicro()}
		second := appendTo(t, mem, "/log", "80000002", 0)
		between := time.Now().UnixMicro()
		emptied, putBack := appendTo(t, mem, "/emptied", "80000003", 2), appendTo(t, mem, "/copy", "80000004", 0)
		for _, c := range []struct {
			archive []string
			at      int64
			refusal string
		}{
			{[]string{first, second, emptied}, math.MaxInt64, ""},
			{[]string{first, emptied}, math.MaxInt64, "lacks the writes before " + emptied},
			{[]string{emptied}, math.MaxInt64, "lacks the writes before " + emptied},
			{[]string{first, emptied}, between, ""},
			{[]string{first, second, putBack}, math.MaxInt64, "out of the archive: " + path.Base(second)},
			{[]string{first, second, putBack}, between, ""},
			{[]string{first, putBack}, math.MaxInt64, ""},
			{[]string{first, second, first, second}, math.MaxInt64, ""},
		} {
			r := restore{to: Target{FS: mem, Log: slog.New(slog.DiscardHandler), Snapshot: snapshot}, goal: Point{c.at, c.at}}
			err := r.verify(t.Context(), func(yield func(string, error) bool) {
				for i := 0; i < len(c.archive) && yield(c.archive[i], nil); {
					i++
				}
			})
			if (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("%q up to %d: %v, want %q", c.archive, c.at, err, c.refusal)
			}
		}
	})
}
