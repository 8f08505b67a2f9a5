package storage

import (
	"cmp"
	"context"
	"errors"
	"math"
	"os"
	"path"
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/testutil/cputime"
	"github.com/helenusdb/helenus/storage/archive"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/snapshot"
	"github.com/helenusdb/helenus/storage/transfer"
	"github.com/helenusdb/helenus/storage/undo"
	"github.com/helenusdb/helenus/storage/vfs"
)

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

// overwrite writes the rows "from" to "to", scattered over a table of the given number of rows.
func overwrite(b *testing.B, e *Engine, t *schema.Table, from, to, rows int) {
	for i := from; i < to; i++ {
		_, err := e.Apply([]request.Mutation{kv(t, int(int64(i)*7919%int64(rows)), 0, i, int64(i))})
		check(b, err)
	}
	check(b, e.Sync())
}

// BenchmarkUndoWrites compares the processor time of an engine's writes, flushes and compactions with and without an undo window. The
// engines take turns, so that other work on the machine hits both alike.
func BenchmarkUndoWrites(b *testing.B) {
	const turns, writes = 6, 500_000
	t := kvTable("t")
	for b.Loop() {
		var took [2]time.Duration
		for turn := range 2 * turns {
			on, dir := (turn+turn/2)%2, b.TempDir()
			runtime.GC()
			began := cputime.Used()
			e, _ := mustOpen(b, dir, Options{MemtableSpace: 32 << 20, SegmentSize: 8 << 20, Undo: undo.Options{Window: time.Duration(on) * time.Hour}}, t)
			overwrite(b, e, t, 0, writes, writes)
			check(b, errors.Join(e.Flush(b.Context()), e.compactions.Major(b.Context(), t.ID, false)))
			if on == 1 && e.undo.Status().Bytes == 0 {
				b.Fatal("the disk has no room for the window")
			}
			check(b, e.Close())
			took[on] += cputime.Used() - began
			check(b, os.RemoveAll(dir))
		}
		b.ReportMetric(float64(took[0])/turns/writes, "cpu-ns/write-off")
		b.ReportMetric(float64(took[1])/float64(took[0]), "on/off")
	}
}

// BenchmarkUndoCopy compares a copy from the undo window with the import of a backup on the same disk, plus the replay of an archived log.
// The table has ten million rows, or HELENUS_ROWS. The log has 36 % as many writes, which is an hour of 1,000 writes a second.
func BenchmarkUndoCopy(b *testing.B) {
	rows, err := strconv.Atoi(cmp.Or(os.Getenv("HELENUS_ROWS"), "10000000"))
	check(b, err)
	t, ctx, disk, dir, archived := kvTable("t"), b.Context(), vfs.OS{}, b.TempDir(), b.TempDir()
	o := Options{MemtableSpace: 128 << 20, Compaction: CompactionOptions{Paused: true}}
	e, _ := mustOpen(b, dir, o, t)
	overwrite(b, e, t, 0, rows, rows)
	check(b, errors.Join(e.snapshots.Take(ctx, "backup", snapshot.Options{Now: time.Now()}, t.ID), e.Drain(ctx), e.Close()))

	with := o
	with.Undo.Window = 24 * time.Hour
	var segments []string
	with.Archive = func(ctx context.Context, from, name string) error {
		segments = append(segments, path.Join(archived, name))
		return vfs.CopyFile(ctx, disk, from, path.Join(archived, name))
	}
	e, _ = mustOpen(b, dir, with, t)
	overwrite(b, e, t, rows, rows+rows*36/100, rows)
	e.undo.Mark()
	at := time.Now()
	check(b, errors.Join(e.Drain(ctx), e.Close()))
	with.Archive = nil

	for b.Loop() {
		copied, err := t.Moved(t.Keyspace, "copy", schema.UUID{1, 15: byte(b.N)})
		check(b, err)
		e, _ = mustOpen(b, dir, with, t, copied)
		window := measure(func() {
			area, err := e.transfers.Staging(copied.ID, "undo", "all", 0)
			check(b, err)
			_, _, err = area.Begin(ctx)
			wish := undo.Wish{Keyspace: t.Keyspace, Table: t.Name, ID: t.ID, At: at, Ranges: token.Union(token.Murmur3{}, token.Range{})}
			check(b, errors.Join(err, area.Fill(ctx, func(dir string) error { return e.undo.Copy(ctx, wish, dir) })))
			check(b, errors.Join(area.Import(ctx, func() error { return nil }), area.End(ctx)))
		})
		check(b, errors.Join(e.Truncate(copied.ID, nil), e.Close()))

		e, _ = mustOpen(b, b.TempDir(), o, t)
		backup := measure(func() {
			_, err := e.transfers.ImportFolder(ctx, t.ID, path.Join(folder.Dir(dir, t), folder.SnapshotsDir, "backup"), transfer.ImportOptions{Copy: true})
			check(b, err)
			stats, err := e.Restore(ctx, archive.Point{Time: math.MaxInt64, Until: math.MaxInt64}, nil, func(yield func(string, error) bool) {
				for i := 0; i < len(segments) && yield(segments[i], nil); i++ {
				}
			})
			check(b, err)
			if stats.Mutations < rows*36/100 {
				b.Fatalf("%d writes were replayed", stats.Mutations)
			}
		})
		check(b, e.Close())
		b.ReportMetric(window.cpu.Seconds(), "cpu-s/copy")
		b.ReportMetric(window.cpu.Seconds()/backup.cpu.Seconds(), "cpu-copy/backup")
		b.ReportMetric(window.wall.Seconds()/backup.wall.Seconds(), "time-copy/backup")
	}
}

// cost is the time that some work has taken, by the clock and on the processors.
type cost struct{ wall, cpu time.Duration }

func measure(work func()) cost {
	runtime.GC()
	began, used := time.Now(), cputime.Used()
	work()
	return cost{time.Since(began), cputime.Used() - used}
}
