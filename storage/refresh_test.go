package storage

import (
	"context"
	"errors"
	"math/rand/v2"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/snapshot"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/transfer"
	"github.com/helenusdb/helenus/storage/vfs"
)

// copyTables copies SSTable files like an operator, except those whose names end in but.
func copyTables(t testing.TB, fs vfs.FS, from, to, but string) {
	t.Helper()
	names, err := fs.List(from)
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range names {
		if _, _, err := sstable.ParseFile(n); err == nil && (but == "" || !strings.HasSuffix(n, but)) {
			errorsOf(t, copyWhole(fs, path.Join(from, n), path.Join(to, n)))
		}
	}
}

// clearTables deletes the SSTable files of a folder like an operator.
func clearTables(t testing.TB, fs vfs.FS, dir string) {
	t.Helper()
	names, err := fs.List(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range names {
		if _, _, err := sstable.ParseFile(n); err == nil {
			errorsOf(t, fs.Remove(path.Join(dir, n)))
		}
	}
}

// restoring is a table with a snapshot of the rows "1/1=10 2/1=20" and with later writes.
type restoring struct {
	t     *testing.T
	fs    *vfs.Mem
	opts  Options
	table *schema.Table
	e     *Engine
	dir   string // the table's folder
	from  string // the snapshot's folder
}

// withIndex adds an index on v to a table.
func withIndex(t *schema.Table) *schema.Table {
	return withIndexes(t, indexOn(t, "v", schema.TargetSimple))
}

// withValue returns the rows that the index returns for a value.
func withValue(t testing.TB, e *Engine, table *schema.Table, v int) string {
	t.Helper()
	r := everythingOf(table)
	r.Index, r.Term = table.Indexes[0], int32Value(v)
	return valuesOf(t, e, r)
}

const wasThen = "1/1=10 2/1=20"

func newRestoring(t *testing.T) *restoring {
	r := &restoring{t: t, fs: vfs.NewMem(), table: withIndex(kvTable("a"))}
	r.opts = Options{FS: r.fs, SegmentSize: minSegment, Sync: SyncBatch, Compaction: CompactionOptions{Paused: true}}
	r.dir = folder.Dir("/d", r.table)
	r.from = path.Join(r.dir, folder.SnapshotsDir, "s")
	r.e, _ = mustOpen(t, "/d", r.opts, r.table)
	mustApply(t, r.e, kv(r.table, 1, 1, 10, 1))
	mustFlush(t, r.e)
	mustApply(t, r.e, kv(r.table, 2, 1, 20, 1))
	errorsOf(t, r.e.Snapshots().Take(context.Background(), "s", snapshot.Options{Now: time.Unix(1, 0)}, r.table.ID))
	return r
}

// later writes and flushes rows that are not in the snapshot.
func (r *restoring) later() {
	mustApply(r.t, r.e, kv(r.table, 3, 1, 30, 2))
	mustFlush(r.t, r.e)
}

func (r *restoring) reopen() Stats {
	r.t.Helper()
	var stats Stats
	r.e, stats = mustOpen(r.t, "/d", r.opts, r.table)
	return stats
}

// has checks the content of the table, by scan and by index, now and after a restart.
func (r *restoring) has(what, want string) {
	r.t.Helper()
	for _, when := range []string{"", " after a restart"} {
		if got := values(r.t, r.e, r.table); got != want {
			r.t.Errorf("%s%s: %s, want %s", what, when, got, want)
		}
		harness.Await(r.t, "the index is built", func() bool { return r.e.IndexBuilt(r.table.ID, r.table.Indexes[0].Name) })
		for row := range strings.FieldsSeq(want) {
			v, _ := strconv.Atoi(row[strings.Index(row, "=")+1:])
			if got := withValue(r.t, r.e, r.table, v); got != row {
				r.t.Errorf("%s%s: the index finds %q for %d, want %s", what, when, got, v, row)
			}
		}
		errorsOf(r.t, r.e.Close())
		if s := r.reopen(); len(s.Taken)+len(s.Left)+len(s.Replaced) > 0 && when == "" {
			r.t.Errorf("%s: the second start found %+v", what, s)
		}
	}
	errorsOf(r.t, r.e.Close())
}

// TestRestore restores a snapshot in each of the ways that operators use.
func TestRestore(t *testing.T) {
	ctx := context.Background()
	for name, restore := range map[string]func(r *restoring) string{
		"after a truncation, stopped": func(r *restoring) string {
			r.later()
			errorsOf(t, errors.Join(r.e.Truncate(r.table.ID, nil), r.e.Close()))
			copyTables(t, r.fs, r.from, r.dir, "")
			r.reopen()
			return wasThen
		},
		"after a truncation, stopped, without lists of contents": func(r *restoring) string {
			errorsOf(t, errors.Join(r.e.Truncate(r.table.ID, nil), r.e.Close()))
			copyTables(t, r.fs, r.from, r.dir, sstable.CompTOC)
			r.reopen()
			return wasThen
		},
		"under names that are dead": func(r *restoring) string {
			errorsOf(t, r.e.Truncate(r.table.ID, nil))
			// The node was killed before it recorded that the files were deleted.
			errorsOf(t, r.e.manifest.Commit(manifest.Edit(nil).Remove(r.table.ID, sstable.Descriptor{Version: "nb", ID: "1", Format: "big"})))
			errorsOf(t, r.e.Close())
			time.Sleep(time.Millisecond) // for file systems with coarse timestamps
			copyTables(t, r.fs, r.from, r.dir, "")
			r.reopen()
			return wasThen
		},
		"in place of newer files": func(r *restoring) string {
			r.later()
			errorsOf(t, r.e.Close())
			clearTables(t, r.fs, r.dir)
			copyTables(t, r.fs, r.from, r.dir, "")
			if s := r.reopen(); len(s.Replaced) != 1 {
				t.Errorf("%+v", s)
			}
			return wasThen
		},
		"in place of compacted files": func(r *restoring) string {
			r.later()
			l, _ := r.e.Live(r.table.ID)
			var old []string
			for _, f := range l.Files {
				old = append(old, f.Descriptor().String())
			}
			errorsOf(t, r.e.exchange(r.table.ID, old, []manifest.Written{mergeAll(t, r.fs, r.e, l)}))
			l.Release()
			errorsOf(t, r.e.Close())
			clearTables(t, r.fs, r.dir)
			copyTables(t, r.fs, r.from, r.dir, "")
			r.reopen()
			return wasThen
		},
		"beside the files, stopped": func(r *restoring) string {
			r.later()
			errorsOf(t, r.e.Close())
			copyTables(t, r.fs, r.from, r.dir, "")
			r.reopen()
			return wasThen + " 3/1=30"
		},
		"into a table of another id": func(r *restoring) string {
			r.e.SetSchema(snapshotOf())
			again := withIndex(kvTable("a"))
			again.ID[15] = 9
			r.table = again
			r.e.SetSchema(snapshotOf(again))
			mustApply(t, r.e, kv(again, 4, 1, 40, 1))
			mustFlush(t, r.e)
			errorsOf(t, r.e.Close())
			copyTables(t, r.fs, r.from, folder.Dir("/d", again), "nothing")
			r.dir = folder.Dir("/d", again)
			r.reopen()
			return "" // checked below
		},
		"refresh after a truncation": func(r *restoring) string {
			r.later()
			errorsOf(t, r.e.Truncate(r.table.ID, nil))
			copyTables(t, r.fs, r.from, r.dir, "")
			if n, err := r.e.Transfers().Refresh(ctx, r.table.ID); n != 2 || err != nil {
				t.Errorf("%d, %v", n, err)
			}
			return wasThen
		},
		"import after a truncation": func(r *restoring) string {
			r.later()
			errorsOf(t, r.e.Truncate(r.table.ID, nil))
			if n, err := r.e.Transfers().ImportFolder(ctx, r.table.ID, r.from, transfer.ImportOptions{Copy: true}); n != 2 || err != nil {
				t.Errorf("%d, %v", n, err)
			}
			return wasThen
		},
		"snapshot and backups": func(r *restoring) string {
			r.e.SetHooks(Hooks{Flushed: func(_ *schema.Table, f *table.File) { errorsOf(t, r.e.Snapshots().Backup(f)) }})
			r.later()
			errorsOf(t, errors.Join(r.e.Truncate(r.table.ID, nil), r.e.Close()))
			copyTables(t, r.fs, r.from, r.dir, "")
			copyTables(t, r.fs, path.Join(r.dir, folder.BackupsDir), r.dir, "")
			r.reopen()
			return wasThen + " 3/1=30"
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRestoring(t)
			if want := restore(r); want != "" {
				r.has(name, want)
				return
			}
			// A snapshot file with the same name replaced a live one.
			r.has(name, wasThen)
		})
	}
}

// TestRestoreCrash cuts the power while a start adopts SSTables. No row may be lost or duplicated.
func TestRestoreCrash(t *testing.T) {
	for seed := range uint64(80) {
		r := newRestoring(t)
		errorsOf(t, errors.Join(r.e.Truncate(r.table.ID, nil), r.e.Close()))
		copyTables(t, r.fs, r.from, r.dir, "")
		errorsOf(t, r.fs.SyncDir(r.dir))
		random := rand.New(rand.NewPCG(seed, 3))
		var mu sync.Mutex // guards the variables below
		left := 1 + random.IntN(150)
		var crashed *vfs.Mem
		mem := r.fs
		r.opts.FS = &vfs.Faulty{FS: mem, Hook: func(vfs.Op, string) error {
			mu.Lock()
			defer mu.Unlock()
			if left--; left == 0 {
				crashed = mem.CrashClone(random)
			}
			return nil
		}}
		r.reopen()
		errorsOf(t, r.e.Close())
		if crashed == nil {
			crashed = mem.CrashClone(random)
		}
		r.fs, r.opts.FS = crashed, crashed
		s := r.reopen()
		if got := values(t, r.e, r.table); got != wasThen || len(s.Left) > 0 {
			t.Fatalf("seed %d: %s, %+v", seed, got, s)
		}
		if n, _ := r.e.TableStats(r.table.ID); n.LiveSSTableCount != 2 {
			t.Errorf("seed %d: %d tables on disk, want 2", seed, n.LiveSSTableCount)
		}
		errorsOf(t, r.e.Close())
	}
}

// TestFolderFromTheStart checks that a table's folder exists before the first write and is deleted with the table.
func TestFolderFromTheStart(t *testing.T) {
	fs := vfs.NewMem()
	table := kvTable("a")
	e, _ := mustOpen(t, "/d", Options{FS: fs}, table)
	defer e.Close()
	if info, err := fs.Stat(folder.Dir("/d", table)); err != nil || !info.Dir {
		t.Errorf("%+v, %v", info, err)
	}
	e.SetSchema(snapshotOf())
	if _, err := fs.Stat(folder.Dir("/d", table)); err == nil {
		t.Error("it is there after the drop")
	}
}

// TestBroughtBroken checks that a start reports the SSTables that it cannot adopt, and sets all their files aside.
func TestBroughtBroken(t *testing.T) {
	r := newRestoring(t)
	errorsOf(t, errors.Join(r.e.Truncate(r.table.ID, nil), r.e.Close()))
	copyTables(t, r.fs, r.from, r.dir, "Statistics.db")
	before, _ := r.fs.List(r.dir)
	for _, reported := range []int{2, 0} {
		if s := r.reopen(); len(s.Left) != reported || values(t, r.e, r.table) != "" {
			t.Errorf("%+v", s)
		}
		errorsOf(t, r.e.Close())
	}
	before = slices.DeleteFunc(before, func(name string) bool { return folder.IsDir(r.fs, path.Join(r.dir, name)) })
	if after, _ := r.fs.List(path.Join(r.dir, folder.UnusedDir, "1")); !slices.Equal(after, before) {
		t.Errorf("was %v, is %v", before, after)
	}
}
