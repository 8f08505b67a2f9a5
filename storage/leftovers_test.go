package storage

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/snapshot"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/transfer"
	"github.com/helenusdb/helenus/storage/vfs"
)

// scene is an engine with a host id, beside a folder with three SSTables of another host. The last of them replaces a row of the first.
type scene struct {
	t     *testing.T
	mem   *vfs.Mem
	table *schema.Table
	dir   string // the table's folder
	e     *Engine

	mu sync.Mutex // guards the rest
	// hook, unless nil, runs before each operation on the disk.
	hook func(vfs.Op, string) error
}

const (
	otherHost = "/other"
	// broughtRows are the rows of the SSTables in otherHost.
	broughtRows = "1/1=11 2/1=20"
)

func sceneOptions(fsys vfs.FS, host byte) Options {
	return Options{FS: fsys, SegmentSize: minSegment, Sync: SyncBatch, HostID: &schema.UUID{host}, Compaction: CompactionOptions{Paused: true}}
}

func newScene(t *testing.T) *scene {
	s := &scene{t: t, mem: vfs.NewMem(), table: kvTable("a")}
	s.dir = folder.Dir("/d", s.table)
	disk := vfs.NewMem()
	other, _ := mustOpen(t, "/d", sceneOptions(disk, 2), s.table)
	for i, p := range []int{1, 2, 1} {
		mustApply(t, other, kv(s.table, p, 1, 10*p+i/2, int64(i+1)))
		mustFlush(t, other)
	}
	errorsOf(t, errors.Join(other.Close(), s.mem.MkdirAll(otherHost)))
	for _, name := range s.list(disk, s.dir) {
		content, err := vfs.ReadFile(disk, path.Join(s.dir, name), 1<<20)
		errorsOf(t, errors.Join(err, vfs.WriteFile(s.mem, path.Join(otherHost, name), content), s.mem.SyncDir(otherHost)))
	}
	s.e, _ = mustOpen(t, "/d", sceneOptions(&vfs.Faulty{FS: s.mem, Hook: func(op vfs.Op, name string) error {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.hook == nil {
			return nil
		}
		return s.hook(op, name)
	}}, 1), s.table)
	t.Cleanup(func() { _ = s.e.Close() }) // the test may have closed it, or broken its disk
	return s
}

func (s *scene) list(fsys vfs.FS, dir string) []string {
	names, _ := fsys.List(dir) // a missing folder is empty
	return names
}

func (s *scene) setHook(hook func(vfs.Op, string) error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hook = hook
}

// copyIn copies the SSTables of the other host into the table's folder, as an operator does.
func (s *scene) copyIn(fsys vfs.FS) {
	copyTables(s.t, fsys, otherHost, s.dir, "")
	errorsOf(s.t, fsys.SyncDir(s.dir))
}

// crashes returns the disk as a kill and as a power cut leave it before each change that some work makes, and after that work. The callback
// "fault" may be nil.
func (s *scene) crashes(fault func(vfs.Op, string) error, work func()) (disks []*vfs.Mem) {
	random := rand.New(rand.NewPCG(1, 2))
	crash := func() { disks = append(disks, s.mem.KillClone(), s.mem.CrashClone(random)) }
	s.setHook(func(op vfs.Op, name string) error {
		if slices.Contains([]vfs.Op{vfs.OpLink, vfs.OpRemove, vfs.OpSync, vfs.OpSyncDir}, op) {
			crash()
		}
		if fault == nil {
			return nil
		}
		return fault(op, name)
	})
	work()
	s.setHook(nil)
	crash()
	return disks
}

// restart starts an engine on a disk, and returns its rows and its unused files. A second start must change neither.
func (s *scene) restart(disk *vfs.Mem, o Options) (rows string, left []folder.Leftover) {
	s.t.Helper()
	for run := range 2 {
		e, _ := mustOpen(s.t, "/d", o, s.table)
		found, err := e.Transfers().Leftovers()
		now := values(s.t, e, s.table)
		if run > 0 && (now != rows || !slices.Equal(found, left)) {
			s.t.Errorf("the first start has %q and %+v, the second %q and %+v", rows, left, now, found)
		}
		rows, left, o.OlderStart = now, found, time.Time{}
		for _, name := range s.list(disk, s.dir) {
			if d, _, notSSTable := sstable.ParseFile(name); notSSTable == nil && !e.manifest.IsLive(s.table.ID, d) {
				s.t.Errorf("the start has left %s", name)
			}
		}
		errorsOf(s.t, errors.Join(err, e.Close()))
	}
	return rows, left
}

// receive streams the SSTables of the other host into the table.
func (s *scene) receive() error {
	in, err := s.e.Transfers().Incoming(s.table.ID)
	if err != nil {
		return err
	}
	defer in.Close()
	found, err := sstable.List(s.mem, otherHost)
	errorsOf(s.t, err)
	for _, d := range found {
		r, err := sstable.Open(s.mem, otherHost, d)
		errorsOf(s.t, err)
		keep, err := in.Receive(transfer.Part{Written: manifest.Written{Descriptor: d}}, func(sink sstable.Sink) error { return r.Send(sink) })
		if r.Close(); err == nil {
			err = keep(s.t.Context())
		}
		if err != nil {
			return err
		}
	}
	return in.Commit(s.t.Context())
}

func (s *scene) importCopy() error {
	_, err := s.e.Transfers().ImportFolder(s.t.Context(), s.table.ID, otherHost, transfer.ImportOptions{Copy: true})
	return err
}

// TestArrivalsAreAllOrNothing crashes an engine at each step of the ways in which the SSTables of another host arrive.
func TestArrivalsAreAllOrNothing(t *testing.T) {
	otherVolume := func(op vfs.Op, _ string) error {
		if op == vfs.OpLink {
			return &os.LinkError{Err: syscall.EXDEV}
		}
		return nil
	}
	fullManifest := func(op vfs.Op, name string) error {
		if op == vfs.OpWrite && strings.Contains(name, manifest.Name) {
			return syscall.ENOSPC
		}
		return nil
	}
	for name, c := range map[string]struct {
		arrive func(*scene) error
		fault  func(vfs.Op, string) error
		want   string
	}{
		"stream":                      {(*scene).receive, nil, broughtRows},
		"import":                      {(*scene).importCopy, nil, broughtRows},
		"import from another volume":  {(*scene).importCopy, otherVolume, broughtRows},
		"stream without the manifest": {(*scene).receive, fullManifest, ""},
		"import without the manifest": {(*scene).importCopy, fullManifest, ""},
	} {
		t.Run(name, func(t *testing.T) {
			s, rows := newScene(t), ""
			for i, disk := range s.crashes(c.fault, func() {
				if err := c.arrive(s); (err != nil) != (c.want == "") {
					t.Errorf("the arrival ends with %v", err)
				}
			}) {
				var left []folder.Leftover
				if rows, left = s.restart(disk, sceneOptions(disk, 1)); rows != "" && rows != c.want || len(left) > 0 {
					t.Fatalf("crash %d leaves %q and %+v", i, rows, left)
				}
			}
			if rows != c.want {
				t.Errorf("in the end, the table has %q", rows)
			}
		})
	}
}

// TestImportWithViewsIsFinished crashes an engine at each step of an import whose rows go through the write path.
func TestImportWithViewsIsFinished(t *testing.T) {
	s := newScene(t)
	viewed := *s.table
	view := viewOf(&viewed, "byv", 3, "v", "p", "c")
	viewed.Views = []*schema.Table{view}
	s.e.SetSchema(snapshotOf(&viewed, view))
	mustApply(t, s.e, kv(&viewed, 2, 1, 5, 0))
	seen := map[string]bool{}
	for i, disk := range s.crashes(nil, func() { errorsOf(t, s.importCopy()) }) {
		e, stats := mustOpen(t, "/d", sceneOptions(disk, 1), &viewed, view)
		for _, x := range stats.ToRefresh {
			_, err := e.Transfers().FinishAdoption(t.Context(), x.ID)
			errorsOf(t, err)
		}
		rows := values(t, e, &viewed)
		if seen[rows] = true; rows != "2/1=5" && rows != broughtRows || len(rowsOf(t, e, view)) != len(strings.Fields(rows)) {
			t.Fatalf("crash %d leaves %q, and in the view %q", i, rows, rowsOf(t, e, view))
		}
		errorsOf(t, e.Close())
	}
	if len(seen) != 2 {
		t.Errorf("the crashes leave only %v", seen)
	}
}

// TestCopyOverUnfinished crashes an engine at each step of its work on new SSTables. An operator then copies SSTables in, some of which
// get the names of the unfinished ones. None of them may be taken for the node's own.
func TestCopyOverUnfinished(t *testing.T) {
	for name, work := range map[string]func(*scene) error{
		"stream": (*scene).receive,
		"import": (*scene).importCopy,
		"flush": func(s *scene) error {
			mustApply(t, s.e, kv(s.table, 2, 1, 5, 0))
			return s.e.Flush(t.Context())
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t)
			for i, disk := range s.crashes(nil, func() { errorsOf(t, work(s)) }) {
				m, err := manifest.Read(disk, path.Join("/d", manifest.Name))
				if errorsOf(t, err); len(m.Entry(s.table.ID).Live) > 0 {
					continue // the operator would overwrite live files
				}
				s.copyIn(disk)
				if rows, left := s.restart(disk, sceneOptions(disk, 1)); rows != broughtRows || len(left) > 0 {
					t.Fatalf("crash %d leaves %q and %+v", i, rows, left)
				}
			}
		})
	}
}

// expectLoadable checks that the SSTables of the other host are set aside together, and that an import brings their rows.
func (s *scene) expectLoadable(disk *vfs.Mem, left []folder.Leftover) {
	s.t.Helper()
	if len(left) != 1 || left[0].Kind != folder.LeftAside {
		s.t.Fatalf("the unused files are %+v", left)
	}
	e, _ := mustOpen(s.t, "/d", sceneOptions(disk, 1), s.table)
	defer e.Close()
	n, err := e.Transfers().ImportFolder(s.t.Context(), s.table.ID, left[0].Dir, transfer.ImportOptions{})
	left, _ = e.Transfers().Leftovers()
	if rows := values(s.t, e, s.table); n != 3 || err != nil || rows != broughtRows || len(left) > 0 {
		s.t.Fatalf("the import of %d SSTables brings %q, and leaves %+v: %v", n, rows, left, err)
	}
}

// TestSettingAsideSurvivesCrashes copies SSTables into the folder of a running engine, and then discards the table. After a crash at any
// step, they are all loaded or all set aside. After the last step they are set aside.
func TestSettingAsideSurvivesCrashes(t *testing.T) {
	harness.Tier2(t)
	for name, discard := range map[string]func(*scene){
		"truncate": func(s *scene) { errorsOf(t, s.e.Truncate(s.table.ID, nil)) },
		"drop":     func(s *scene) { s.e.SetSchema(snapshotOf()) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t)
			s.copyIn(s.mem)
			if left, err := s.e.Transfers().Leftovers(); len(left) != 1 || left[0].Kind != folder.LeftCopied || err != nil {
				t.Errorf("the unused files are %+v: %v", left, err)
			}
			disks := s.crashes(nil, func() { discard(s) })
			for i, disk := range disks {
				rows, left := s.restart(disk, sceneOptions(disk, 1))
				if rows == "" {
					s.expectLoadable(disk, left)
				} else if rows != broughtRows || len(left) > 0 || i >= len(disks)-2 {
					t.Fatalf("crash %d of %d leaves %q and %+v", i, len(disks), rows, left)
				}
			}
		})
	}
}

// TestRefusedFilesNeverLoad starts an engine that may not load what an operator has copied in. A later start that may must not do it
// either, even if the disk had no room to move the files.
func TestRefusedFilesNeverLoad(t *testing.T) {
	for _, full := range []bool{false, true} {
		s := newScene(t)
		errorsOf(t, s.e.Close())
		s.copyIn(s.mem)
		e, err := Open("/d", sceneOptions(&vfs.Faulty{FS: s.mem, Hook: func(op vfs.Op, name string) error {
			if full && op == vfs.OpMkdir && strings.Contains(name, folder.UnusedDir) {
				return syscall.ENOSPC
			}
			return nil
		}}, 1))
		errorsOf(t, err)
		e.SetHooks(Hooks{Admit: func(*schema.Table) error { return errors.New("a move is running") }})
		_, err = e.Replay(snapshotOf(s.table))
		errorsOf(t, errors.Join(err, e.Close()))
		rows, left := s.restart(s.mem, sceneOptions(s.mem, 1))
		if rows != "" {
			t.Errorf("full %v: the table has %q", full, rows)
		}
		s.expectLoadable(s.mem, left)
	}
}

// TestInaccessibleFilesStay starts an engine to which the system denies what an operator has copied in. The start must fail, and the next one
// must load all files.
func TestInaccessibleFilesStay(t *testing.T) {
	for _, c := range []struct {
		op   vfs.Op
		file string
		err  error
	}{
		{vfs.OpOpen, "-big-", syscall.EACCES}, {vfs.OpOpen, "-2-big-", syscall.EMFILE}, {vfs.OpRead, "-big-", syscall.EIO}, {vfs.OpLink, "-big-", syscall.EACCES},
	} {
		s := newScene(t)
		errorsOf(t, s.e.Close())
		s.copyIn(s.mem)
		e, err := Open("/d", sceneOptions(&vfs.Faulty{FS: s.mem, Hook: func(op vfs.Op, name string) error {
			if op == c.op && strings.Contains(name, c.file) {
				return c.err
			}
			return nil
		}}, 1))
		errorsOf(t, err)
		if _, err := e.Replay(snapshotOf(s.table)); !errors.Is(err, c.err) {
			t.Errorf("%+v: the start ends with %v", c, err)
		}
		errorsOf(t, e.Close())
		if rows, left := s.restart(s.mem, sceneOptions(s.mem, 1)); rows != broughtRows || len(left) > 0 {
			t.Errorf("%+v: the next start has %q, and leaves %+v", c, rows, left)
		}
	}
}

// TestLeftoversOfOlderVersions gives a start the folders that version 0.3.0 could leave, and one into which an operator has linked old files.
func TestLeftoversOfOlderVersions(t *testing.T) {
	link := func(s *scene) {
		for _, name := range s.list(s.mem, otherHost) {
			errorsOf(s.t, s.mem.Link(path.Join(otherHost, name), path.Join(s.dir, name)))
		}
	}
	for name, c := range map[string]struct {
		before, after func(*scene) // the older version's last start
		want          string
	}{
		"seen by a start": {before: link},
		"of a killed stream": {after: func(s *scene) {
			link(s)
			found, err := sstable.List(s.mem, s.dir)
			for _, d := range found {
				err = errors.Join(err, s.e.manifest.Commit(manifest.Edit(nil).Begun(s.table.ID, d, manifest.Unmarked)))
			}
			errorsOf(s.t, err)
		}},
		"copied in with their old times": {after: link, want: broughtRows},
	} {
		t.Run(name, func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				s := newScene(t)
				o := sceneOptions(s.mem, 1)
				for _, step := range []func(*scene){c.before, func(*scene) { o.OlderStart = time.Now() }, c.after} {
					if time.Sleep(time.Second); step != nil {
						step(s)
					}
				}
				errorsOf(t, s.e.Close())
				if rows, left := s.restart(s.mem, o); rows != c.want {
					t.Errorf("the table has %q", rows)
				} else if rows == "" {
					s.expectLoadable(s.mem, left)
				}
			})
		})
	}
}

// TestInterruptedSnapshot crashes an engine at each step of taking and of clearing the snapshot of two tables. The next start must have
// that snapshot whole or not at all, and must leave alone a folder that an operator has made.
func TestInterruptedSnapshot(t *testing.T) {
	s, b := newScene(t), kvTable("b")
	b.ID[15] = 9
	s.e.SetSchema(snapshotOf(s.table, b))
	mustApply(t, s.e, kv(s.table, 1, 1, 1, 1), kv(b, 1, 1, 1, 1))
	mustFlush(t, s.e)
	mine := path.Join(s.dir, folder.SnapshotsDir, "mine")
	errorsOf(t, errors.Join(s.mem.MkdirAll(mine), vfs.WriteFile(s.mem, path.Join(mine, "file"), nil), s.mem.SyncDir(mine)))
	for tables, work := range slices.Backward([]func() error{
		func() error { return s.e.Snapshots().Clear(func(x *snapshot.Snapshot) bool { return x.Tag == "s" }) },
		func() error {
			return s.e.Snapshots().Take(context.Background(), "s", snapshot.Options{Now: time.Unix(1, 0)}, s.table.ID, b.ID)
		},
	}) {
		var whole []snapshot.Snapshot
		for i, disk := range s.crashes(nil, func() { errorsOf(t, work()) }) {
			e, _ := mustOpen(t, "/d", sceneOptions(disk, 1), s.table, b)
			left, err := e.Transfers().Leftovers()
			errorsOf(t, err)
			whole, err = e.Snapshots().List()
			errorsOf(t, errors.Join(err, e.Close()))
			if root := fmt.Sprint(s.list(disk, "/d")); len(whole) == 1 || len(left) != 1 || left[0].Dir != mine || strings.Contains(root, ".pending") {
				t.Fatalf("crash %d leaves the snapshots %+v, the unused files %+v, and %s", i, whole, left, root)
			}
		}
		if len(whole) != 2*tables {
			t.Errorf("in the end, the snapshots are %+v", whole)
		}
	}
}

// TestRefreshFinishesSettingAside starts on a disk that has no room to set refused SSTables aside. A later refresh must not overlook them.
func TestRefreshFinishesSettingAside(t *testing.T) {
	s := newScene(t)
	errorsOf(t, s.e.Close())
	s.copyIn(s.mem)
	var hasRoom atomic.Bool
	e, err := Open("/d", sceneOptions(&vfs.Faulty{FS: s.mem, Hook: func(op vfs.Op, name string) error {
		if !hasRoom.Load() && op == vfs.OpMkdir && strings.Contains(name, folder.UnusedDir) {
			return syscall.ENOSPC
		}
		return nil
	}}, 1))
	errorsOf(t, err)
	e.SetHooks(Hooks{Admit: func(*schema.Table) error { return errors.New("a move is running") }})
	_, err = e.Replay(snapshotOf(s.table))
	errorsOf(t, err)
	hasRoom.Store(true)
	_, err = e.Transfers().Refresh(t.Context(), s.table.ID)
	left, unlisted := e.Transfers().Leftovers()
	errorsOf(t, errors.Join(err, unlisted, e.Close()))
	s.expectLoadable(s.mem, left)
}
