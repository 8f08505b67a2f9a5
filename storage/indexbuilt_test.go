package storage

import (
	"context"
	"errors"
	"math/rand/v2"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/snapshot"
	"github.com/helenusdb/helenus/storage/transfer"
	"github.com/helenusdb/helenus/storage/vfs"
)

// In these tests rows come without a write. An index that counts as built must find them.

// interrupted is a restoring whose file operations can be watched.
type interrupted struct {
	*restoring
	hook atomic.Pointer[func(vfs.Op, string) error]
}

func newInterrupted(t *testing.T) *interrupted {
	r := &interrupted{restoring: newRestoring(t)}
	errorsOf(t, r.e.Close())
	r.opts.FS = &vfs.Faulty{FS: r.fs, Hook: func(op vfs.Op, name string) error {
		if h := r.hook.Load(); h != nil {
			return (*h)(op, name)
		}
		return nil
	}}
	r.reopen()
	return r
}

// on calls f before each operation of a kind whose path contains part.
func (r *interrupted) on(kind vfs.Op, part string, f func() error) {
	r.hook.Store(new(func(op vfs.Op, name string) error {
		if op == kind && strings.Contains(name, part) {
			return f()
		}
		return nil
	}))
}

// replaceFiles stops the engine, and puts the snapshot in place of other SSTables with the same names and one more.
func (r *interrupted) replaceFiles() {
	r.e.SetSchema(snapshotOf())
	r.table = withIndex(kvTable("a"))
	r.table.ID[15] = 9
	r.dir = folder.Dir("/d", r.table)
	r.e.SetSchema(snapshotOf(r.table))
	for k := range 3 {
		mustApply(r.t, r.e, kv(r.table, 4+k, 1, 40, 1))
		mustFlush(r.t, r.e)
	}
	errorsOf(r.t, r.e.Close())
	clearTables(r.t, r.fs, r.dir)
	copyTables(r.t, r.fs, r.from, r.dir, "")
	errorsOf(r.t, vfs.WriteFile(r.fs, path.Join(r.dir, folder.RestoredMark), nil))
}

// importing imports a folder, and calls live whenever the import asks for its context's error after the SSTables are live.
func (r *interrupted) importing(ctx context.Context, dir string, live func()) error {
	before := r.liveCount()
	_, err := r.e.Transfers().ImportFolder(askedContext{ctx, func() {
		if r.liveCount() > before {
			live()
		}
	}}, r.table.ID, dir, transfer.ImportOptions{Copy: true})
	return err
}

func (r *interrupted) liveCount() int { return len(r.e.tables.Get(r.table.ID).Current().SSTables) }

// goOnFrom closes the engine, and starts one on the files that a crash has left.
func (r *interrupted) goOnFrom(crashed *vfs.Mem) {
	errorsOf(r.t, r.e.Close())
	r.fs, r.opts.FS = crashed, crashed
	r.reopen()
}

func (r *interrupted) crash() *vfs.Mem { return r.fs.CrashClone(rand.New(rand.NewPCG(1, 1))) }

// recreateIndex drops the index and creates it again, without building it.
func (r *interrupted) recreateIndex() {
	r.e.SetSchema(snapshotOf(kvTable("a")))
	r.e.SetSchema(snapshotOf(r.table))
}

// pausedBuild starts a build of the index that waits at a file operation. resume returns when the build has ended.
func (r *interrupted) pausedBuild(kind vfs.Op, part string) (resume func()) {
	reached, goOn, done := make(chan struct{}), make(chan struct{}), make(chan error)
	r.on(kind, part, func() error {
		r.hook.Store(nil)
		close(reached)
		<-goOn
		return nil
	})
	go func() { done <- r.e.BuildIndex(r.t.Context(), r.table.ID, r.table.Indexes[0].Name) }()
	<-reached
	return func() {
		close(goOn)
		if err := <-done; !errors.Is(err, ErrUnknownTable) { // the drop of an index ends its build
			errorsOf(r.t, err)
		}
	}
}

// askedContext calls asked before each Err.
type askedContext struct {
	context.Context //nolint:containedctx // it is a context
	asked           func()
}

func (c askedContext) Err() error {
	c.asked()
	return c.Context.Err()
}

var errInterrupted = errors.New("interrupted")

// TestOverwrittenWithOldTime replaces an SSTable by another of its name, as cp -p does: the manifest stays the newer file.
func TestOverwrittenWithOldTime(t *testing.T) {
	r := newInterrupted(t)
	r.replaceFiles()
	name := path.Join("/d", manifest.Name)
	errorsOf(t, errors.Join(copyWhole(r.fs, name, name+".new"), r.fs.Rename(name+".new", name)))
	if stats := r.reopen(); len(stats.Overwritten) != 2 {
		t.Errorf("the start finds %v overwritten, want two SSTables", stats.Overwritten)
	}
	r.has("overwritten files", wasThen)
	errorsOf(t, r.e.Close())
	if stats := r.reopen(); len(stats.Overwritten) > 0 {
		t.Errorf("a later start finds %v overwritten", stats.Overwritten)
	}
}

func TestStopDuringRebuild(t *testing.T) {
	r := newInterrupted(t)
	r.replaceFiles()
	var flushing atomic.Bool
	r.on(vfs.OpCreate, r.dir+"/.", func() error {
		flushing.Store(true)
		return errInterrupted
	})
	r.reopen()
	harness.Await(t, "the flush begins", flushing.Load)
	errorsOf(t, r.e.Close())
	r.hook.Store(nil)
	r.reopen()
	r.has("replaced files", wasThen)
}

func TestFailedStartAfterRestore(t *testing.T) {
	r := newInterrupted(t)
	r.replaceFiles()
	r.on(vfs.OpRemove, folder.RestoredMark, func() error { return errInterrupted })
	e, err := Open("/d", r.opts)
	errorsOf(t, err)
	if _, err := e.Replay(snapshotOf(r.table)); !errors.Is(err, errInterrupted) {
		t.Fatalf("the start ends with %v", err)
	}
	errorsOf(t, e.Close())
	r.hook.Store(nil)
	r.reopen()
	r.has("replaced files", wasThen)
}

func TestImportCanceledWhileIndexing(t *testing.T) {
	r := newInterrupted(t)
	errorsOf(t, r.e.Truncate(r.table.ID, nil))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if err := r.importing(ctx, r.from, cancel); !errors.Is(err, context.Canceled) {
		t.Fatalf("the import ends with %v", err)
	}
	r.has("a canceled import", wasThen)
}

func TestTruncationDuringImport(t *testing.T) {
	r := newInterrupted(t)
	errorsOf(t, r.e.Truncate(r.table.ID, nil))
	r.on(vfs.OpOpen, r.dir+"/nb-", sync.OnceValue(func() error { return r.e.Truncate(r.table.ID, nil) }))
	var crashed *vfs.Mem
	errorsOf(t, r.importing(t.Context(), r.from, sync.OnceFunc(func() { crashed = r.crash() })))
	r.goOnFrom(crashed)
	r.has("a crash in the import", wasThen)
}

func TestBuildEndsDuringImport(t *testing.T) {
	r := newInterrupted(t)
	errorsOf(t, r.e.Truncate(r.table.ID, nil))
	r.later()
	r.recreateIndex()
	resume := r.pausedBuild(vfs.OpRead, "Data.db")
	var crashed *vfs.Mem
	errorsOf(t, r.importing(t.Context(), r.from, sync.OnceFunc(func() {
		resume()
		crashed = r.crash()
	})))
	r.goOnFrom(crashed)
	r.has("a crash in the import", wasThen+" 3/1=30")
}

func TestBuildOfDroppedIndex(t *testing.T) {
	r := newInterrupted(t)
	r.recreateIndex()
	resume := r.pausedBuild(vfs.OpRead, "Data.db")
	r.recreateIndex()
	resume()
	r.goOnFrom(r.crash())
	r.has("a crash before the second build", wasThen)
}

// TestCleanUpDuringImport lets a read find an entry stale while an import gives the row that value again.
func TestCleanUpDuringImport(t *testing.T) {
	for turn, reached := 1, true; reached; turn++ {
		r := newInterrupted(t)
		errorsOf(t, r.e.Truncate(r.table.ID, nil))
		mustApply(t, r.e, kv(r.table, 1, 1, 10, 3))
		errorsOf(t, r.e.Snapshots().Take(t.Context(), "new", snapshot.Options{Now: time.Unix(1, 0)}, r.table.ID))
		errorsOf(t, r.e.Truncate(r.table.ID, nil))
		mustApply(t, r.e, kv(r.table, 1, 1, 10, 1))
		mustApply(t, r.e, kv(r.table, 1, 1, 11, 2))
		mustFlush(t, r.e)

		indexed, goOn, done := make(chan struct{}), make(chan struct{}), make(chan error)
		asked, seen := 0, 0
		start := func() {
			go func() {
				done <- r.importing(t.Context(), path.Join(r.dir, folder.SnapshotsDir, "new"), func() {
					if seen++; seen == 2 { // after its only partition
						close(indexed)
						<-goOn
					}
				})
			}()
			<-indexed
		}
		rd := everythingOf(r.table)
		rd.Index, rd.Term = r.table.Indexes[0], int32Value(10)
		it, err := r.e.Read(askedContext{t.Context(), func() {
			if asked++; asked == turn {
				start()
			}
		}}, rd)
		errorsOf(t, err)
		it.NextPartition()
		it.Close()
		if reached = asked >= turn; !reached {
			start()
		}
		close(goOn)
		errorsOf(t, <-done)
		r.has("an import beside a read", "1/1=10")
	}
}
