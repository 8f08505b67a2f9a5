package storage

import (
	"context"
	"errors"
	"math/rand/v2"
	"path"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/cdc"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestEmptiedLog empties the commit log after each kind of end. The engine must start, tell of a loss exactly once if
// there was one, and keep later writes and their captured changes through a power cut.
func TestEmptiedLog(t *testing.T) {
	table := kvTable("a")
	table.Options.CDC = new(true)
	for _, v := range []struct {
		name           string
		flush, drained bool
		want           string
	}{{"drained", true, true, "1/1=1 1/2=1 1/3=1"}, {"killed", true, false, "1/1=1 1/3=1"}, {"killed before the first flush", false, false, "1/3=1"}} {
		mem, told := vfs.NewMem(), 0
		o := Options{FS: mem, Sync: SyncBatch, CDC: &cdc.Options{}, LogLost: func() error { told++; return nil }}
		e, _ := mustOpen(t, "/d", o, table)
		cut := func() {
			mem = mem.CrashClone(rand.New(rand.NewPCG(1, 1)))
			errorsOf(t, e.Close())
			o.FS = mem
		}
		mustApply(t, e, kv(table, 1, 1, 1, 1))
		if v.flush {
			mustFlush(t, e)
		}
		mustApply(t, e, kv(table, 1, 2, 1, 1))
		errorsOf(t, e.Changes().Flush())
		if v.drained {
			errorsOf(t, e.Drain(t.Context()))
		}
		cut()
		errorsOf(t, vfs.RemoveAll(mem, "/d/commitlog"))
		e, stats := mustOpen(t, "/d", o, table)
		if stats.LogLost == v.drained || (told == 1) != stats.LogLost {
			t.Errorf("%s: lost %v, told %d times", v.name, stats.LogLost, told)
		}
		errorsOf(t, e.Close()) // a log without any record
		e, _ = mustOpen(t, "/d", o, table)
		mustApply(t, e, kv(table, 1, 3, 1, 1))
		cut()
		e, stats = mustOpen(t, "/d", o, table)
		if got, changes := values(t, e, table), capturedKeys(t, e); got != v.want || len(changes) != 3 || stats.LogLost || told > 1 {
			t.Errorf("%s: rows %q, changes %v, lost %v, told %d times", v.name, got, changes, stats.LogLost, told)
		}
		errorsOf(t, e.Close())
	}
}

// TestQuietLogIsArchived checks that a write reaches the archive without further writes: after a while, at a drain, and
// at the start after a crash. Segments of an emptied log must not replace the archived ones.
func TestQuietLogIsArchived(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		table, mem := kvTable("a"), vfs.NewMem()
		errorsOf(t, mem.MkdirAll("/backup"))
		var ahead atomic.Int64
		o := Options{FS: mem, Archive: func(ctx context.Context, from, name string) error {
			return copyWhole(mem, from, path.Join("/backup", name))
		}}
		o.Compaction.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Add(int64(10 * time.Second)))) }
		archived := func() (writes int) {
			names, _ := mem.List("/backup")
			for _, name := range names {
				_, _ = commitlog.ReadSegment(mem, path.Join("/backup", name), func(r commitlog.Record) error {
					return request.SplitMutations(r.Body, func(int, int, uint64, []byte) error { writes++; return nil })
				})
			}
			return writes
		}
		e, _ := mustOpen(t, "/d", o, table)
		mustApply(t, e, kv(table, 1, 1, 1, 1))
		harness.Await(t, "a segment is archived", func() bool { return archived() == 1 })
		errorsOf(t, e.Close())

		o.Compaction.Now = func() time.Time { return time.Unix(4e9, 0) } // nothing is due any more
		e, _ = mustOpen(t, "/d", Options{FS: mem}, table)
		mustApply(t, e, kv(table, 1, 2, 1, 1))
		errorsOf(t, e.Close())
		e, _ = mustOpen(t, "/d", o, table)
		harness.Await(t, "a second segment is archived", func() bool { return archived() == 2 })

		for want := 3; want <= 4; want++ {
			mustApply(t, e, kv(table, 1, want, 1, 1))
			errorsOf(t, e.Drain(t.Context()))
			if got := archived(); got != want {
				t.Errorf("%d writes are archived after a drain, want %d", got, want)
			}
			errorsOf(t, errors.Join(e.Close(), vfs.RemoveAll(mem, "/d/commitlog")))
			e, _ = mustOpen(t, "/d", o, table)
		}
		errorsOf(t, e.Close())
	})
}
