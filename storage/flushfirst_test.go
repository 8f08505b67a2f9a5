package storage

import (
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/vfs"
)

// described has a table of records, followed by two tables whose rows each get a record first.
type described struct {
	t      *testing.T
	tables []*schema.Table
	// broken is set while the records cannot be flushed.
	broken atomic.Bool

	mu sync.Mutex // guards crashes
	// crashes holds what a power cut would have left at each sync of the manifest.
	crashes []*vfs.Mem
}

func (d *described) open(disk *vfs.Mem, o Options) *Engine {
	o.SegmentSize, o.Log = minSegment, slog.New(slog.DiscardHandler)
	o.FS = &vfs.Faulty{FS: disk, Hook: func(op vfs.Op, name string) error {
		if op == vfs.OpCreate && strings.Contains(name, "/records-") && d.broken.Load() {
			return syscall.ENOSPC
		}
		if op == vfs.OpSync && strings.Contains(name, "manifest") {
			d.crash(disk)
		}
		return nil
	}}
	e, err := Open("/d", o)
	errorsOf(d.t, err)
	e.SetHooks(Hooks{FlushFirst: func(t *schema.Table) []schema.UUID {
		if t.ID == d.tables[0].ID {
			return nil
		}
		return []schema.UUID{d.tables[0].ID}
	}})
	_, err = e.Replay(snapshotOf(d.tables...))
	errorsOf(d.t, err)
	return e
}

func (d *described) crash(disk *vfs.Mem) *vfs.Mem {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.crashes = append(d.crashes, disk.CrashClone(harness.Rand(1)))
	return disk.CrashClone(harness.Rand(1))
}

func (d *described) write(e *Engine, key, size int) {
	mustApply(d.t, e, blobWrite(d.tables[0], key, 1)...)
	for _, t := range d.tables[1:] {
		mustApply(d.t, e, blobWrite(t, key, size)...)
	}
}

// check opens each crashed disk without its commit log, and returns the most rows that a table had.
func (d *described) check() (most int) {
	for i, disk := range d.crashes {
		errorsOf(d.t, vfs.RemoveAll(disk, "/d/commitlog"))
		e, _ := mustOpen(d.t, "/d", Options{FS: disk, SegmentSize: minSegment, Log: slog.New(slog.DiscardHandler)}, d.tables...)
		count := func(table int) int { return readAll(d.t, e, everythingOf(d.tables[table])) }
		records, rows := count(0), max(count(1), count(2))
		if errorsOf(d.t, e.Close()); rows > records {
			d.t.Fatalf("crash %d has left %d rows and only %d records", i, rows, records)
		}
		most = max(most, rows)
	}
	return most
}

// TestFlushFirst checks that no crash leaves flushed rows without flushed records, whether flushes overlap, fail or run during a replay.
func TestFlushFirst(t *testing.T) {
	const before, replayed = 12, 200
	for seed := range harness.Seeds(t, harness.ByTier(2, 4, 100)) {
		harness.Bubble(t, func(t *testing.T) {
			r, disk := harness.Rand(seed), vfs.NewMem()
			d := &described{t: t, tables: []*schema.Table{blobTable("records"), blobTable("a"), blobTable("b")}}
			o := Options{FlushWriters: 1 + int(seed%2)}
			e := d.open(disk, o)
			for key := range before {
				d.broken.Store(r.IntN(3) == 0)
				d.write(e, key, 1)
				e.tables.Freeze(e.tables.Get(d.tables[r.IntN(3)].ID))
				if r.IntN(2) == 0 {
					<-time.After(time.Second)
				}
			}
			d.broken.Store(false)
			harness.Await(t, "flushes succeed again", func() bool { return e.Flush(t.Context(), d.tables[1].ID) == nil })
			for key := range replayed {
				d.write(e, before+key, minSegment/4)
			}
			errorsOf(t, e.Sync())
			disk = d.crash(disk)
			o.MemtableSpace = minReplayBatch * 2
			errorsOf(t, e.Close())
			errorsOf(t, d.open(disk, o).Close())
			d.crash(disk)
			if d.check() <= before {
				t.Error("the replay has flushed no rows")
			}
		})
	}
}
