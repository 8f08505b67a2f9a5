package storage

import (
	"context"
	"math"
	"path"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestDecidedWriteLargerThanSegment applies a decided write of several segments between two small ones. All three must outlive
// the end of the process, and reach the archive of the log.
func TestDecidedWriteLargerThanSegment(t *testing.T) {
	const rows = 500
	for _, mode := range []commitlog.Mode{SyncPeriodic, SyncBatch} {
		table, mem := kvTable("a"), vfs.NewMem()
		if err := mem.MkdirAll("/backup"); err != nil {
			t.Fatal(err)
		}
		o := Options{FS: mem, SegmentSize: minSegment, Sync: mode, Archive: func(_ context.Context, from, name string) error {
			return copyWhole(mem, from, path.Join("/backup", name))
		}}
		e, _ := mustOpen(t, "/d", o, table)
		var large []request.Mutation
		for i := range rows {
			large = append(large, kv(table, 1, i, i, 1))
		}
		mustApply(t, e, kv(table, 0, 0, 0, 1))
		if _, err := e.Apply(large); err == nil || e.Check(large) == nil {
			t.Fatal("a new write of that size is taken")
		}
		if _, err := e.ApplyDecided(large); err != nil {
			t.Fatal(err)
		}
		mustApply(t, e, kv(table, 2, 0, 0, 1))
		if err := e.Sync(); err != nil {
			t.Fatal(err)
		}

		restarted, _ := mustOpen(t, "/d", Options{FS: mem.KillClone(), SegmentSize: minSegment}, table)
		if got := readAll(t, restarted, everythingOf(table)); got != rows+2 {
			t.Errorf("%d rows are replayed", got)
		}

		harness.Await(t, "the archive catches up", func() bool { return e.archiver.CatchUp(t.Context(), true) })
		names, err := mem.List("/backup")
		if err != nil {
			t.Fatal(err)
		}
		restored, _ := mustOpen(t, "/new", Options{FS: mem, SegmentSize: minSegment}, table)
		if _, err := restored.Restore(t.Context(), pointAt(math.MaxInt64), nil, named(sliceutil.Map(names, func(name string) string { return path.Join("/backup", name) }))); err != nil {
			t.Fatal(err)
		}
		if got := readAll(t, restored, everythingOf(table)); got != rows+2 {
			t.Errorf("%d rows are restored", got)
		}
	}
}
