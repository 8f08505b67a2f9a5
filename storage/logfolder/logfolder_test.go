package logfolder

import (
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// disk imitates what nodes and operators do to the folders on a file system.
type disk struct {
	*testing.T
	fs   vfs.FS
	root string
}

func (d disk) must(err error) {
	d.Helper()
	if err != nil {
		d.Fatal(err)
	}
}

func (d disk) path(name string) string { return path.Join(d.root, name) }

func (d disk) folders(data, log string) Folders {
	f := Folders{FS: d.fs, Stored: d.fs, Data: d.path(data)}
	if log != "" {
		f.Log = d.path(log)
	}
	return f
}

// claim takes the steps of a start, and returns its name.
func (d disk) claim(data, log string) (start string, err error) {
	hold, err := d.folders(data, log).Take(slog.New(slog.DiscardHandler))
	if err != nil {
		return "", err
	}
	start, err = hold.Claim()
	return start, errors.Join(err, hold.Close())
}

func (d disk) take(data, log string) error {
	_, err := d.claim(data, log)
	return err
}

// contentOf returns what stands for the records of a segment.
func contentOf(name string) string { return strings.Repeat(name, 3) }

// run is a run of a version whose segments have no names.
func (d disk) run(data, log string, killed bool) { d.runAs("00000000", data, log, killed) }

// runAs leaves the files of a node that has written one more segment, and was then killed or stopped.
func (d disk) runAs(start, data, log string, killed bool) {
	d.Helper()
	d.must(errors.Join(d.fs.MkdirAll(d.path(data)), d.fs.MkdirAll(d.path(log))))
	segment := fmt.Sprintf("%s/commitlog-%08x%s.log", log, len(d.segments(log))+1, start)
	runs := manifest.RunJournal{FS: d.fs, Dir: d.path(data)}
	defer runs.Close()
	d.must(errors.Join(runs.Begin(manifest.Run{}), vfs.WriteFile(d.fs, d.path(data+"/"+manifest.Name), nil),
		vfs.WriteFile(d.fs, d.path(segment), []byte(contentOf(path.Base(segment)))), d.fs.SyncDir(d.path(log)), d.fs.SyncDir(d.path(data))))
	if !killed {
		d.must(runs.NoteFlushed())
	}
}

// start is a run of the present version.
func (d disk) start(data, log string, killed bool) {
	d.Helper()
	d.must(d.fs.MkdirAll(d.path(data)))
	start, err := d.claim(data, log)
	d.must(err)
	d.runAs(start, data, log, killed)
}

// marked is a run of version 0.5.0, which is killed.
func (d disk) marked(data, log, start string) {
	d.run(data, log, true)
	d.must(errors.Join(smallfile.LogPlace.SaveJSON(d.fs, d.path(data), place{Dir: d.path(log), Relative: "../" + log, Starts: []string{start}}),
		smallfile.LogMark.SaveJSON(d.fs, d.path(log), mark{start, d.path(data)})))
}

// release leaves only the headers of a log's segments.
func (d disk) release(log string) {
	for _, name := range d.segments(log) {
		d.must(vfs.WriteFile(d.fs, d.path(log+"/"+name), []byte("a header")))
	}
}

// segments returns the segments in a folder that have their content.
func (d disk) segments(dir string) []string {
	names, _ := d.fs.List(d.path(dir))
	return slices.DeleteFunc(names, func(name string) bool {
		text, _ := vfs.ReadFile(d.fs, d.path(dir+"/"+name), 100)
		return !commitlog.IsSegment(name) || string(text) != contentOf(name)
	})
}

func (d disk) copy(from, to string) {
	d.must(os.CopyFS(d.path(to), os.DirFS(d.path(from))))
}

func (d disk) remove(names ...string) {
	for _, name := range names {
		d.must(os.RemoveAll(d.path(name)))
	}
}

func (d disk) rename(from, to string) { d.must(os.Rename(d.path(from), d.path(to))) }

func (d disk) empty(dir string) {
	for _, name := range d.segments(dir) {
		d.remove(dir + "/" + name)
	}
}

func (d disk) touch(name string) { d.must(vfs.WriteFile(d.fs, d.path(name), nil)) }

// link leaves a killed node as an image of version 0.4.0 does.
func (d disk) link() {
	harness.Need(d, harness.Unix, runtime.GOOS != "windows") // the images run on Linux, and Windows restricts symbolic links
	d.run("data", Name, true)
	d.run("data", Name, true)
	d.touch("data/founded-in-small.mark")
	d.must(os.Symlink("../"+Name, d.path("data/"+Name)))
}

const inside = "data/" + Name

// TestStarts prepares folders, and then starts the node in "data".
func TestStarts(t *testing.T) {
	for _, v := range []struct {
		name    string
		prepare func(d disk)
		log     string
		// refusal is a part of the error. Without one, the log has this number of segments.
		refusal  string
		segments int
	}{
		{"a setting is added", func(d disk) { d.start("data", inside, true) }, "log", "", 1},
		{"a setting is removed", func(d disk) { d.start("data", "log", true) }, inside, "", 1},
		{"the volume has another path", func(d disk) {
			d.start("old/data", "old/log", true)
			d.rename("old/data", "data")
			d.rename("old/log", "log")
		}, inside, "", 1},
		{"the operator has moved the segments", func(d disk) {
			d.start("data", "old", true)
			d.rename("old", "log")
			d.remove("log/" + vfs.LogMarkName)
		}, "log", "", 1},
		{"a copy has its log", func(d disk) { d.start("first", "first/"+Name, true); d.copy("first", "data") }, inside, "", 1},
		{"an emptied log", func(d disk) { d.start("data", "log", true); d.empty("log") }, "log", "", 0},
		{"a removed log in the data folder", func(d disk) { d.start("data", inside, true); d.remove(inside) }, inside, "cannot find", 0},
		{"a missing log", func(d disk) { d.start("data", "log", true); d.remove("log") }, "log", "cannot find", 0},
		{"a log's folder is made again", func(d disk) {
			d.start("data", "log", true)
			d.remove("log")
			d.must(d.fs.MkdirAll(d.path("log")))
		}, "log", "cannot find", 0},
		{"the emptied disk of another node", func(d disk) {
			d.start("data", "log", true)
			d.rename("log", "away")
			d.start("other", "log", false)
			d.empty("log")
		}, "log", "cannot find", 0},
		{"a volume has hidden the log for a while", func(d disk) {
			d.start("data", inside, false)
			d.release(inside)
			d.rename(inside, "hidden")
			d.start("data", inside, false)
			d.remove(inside)
			d.rename("hidden", inside)
		}, inside, "", 0},
		{"a log that another container has locked", func(d disk) {
			d.start("data", "log", true)
			lock, err := d.fs.Lock(d.path("log/" + smallfile.LogLockName))
			d.must(err)
			d.Cleanup(func() { d.must(lock.Close()) })
		}, "log", "in use by another process", 0},
		{"a move into the log's own history", func(d disk) { d.start("data", "log", true) }, "log/undo", "a part of it", 0},
		{"a copy with a new setting", func(d disk) { d.start("first", "first/"+Name, true); d.copy("first", "data") }, "log", "", 1},
		{"version 0.5.0", func(d disk) { d.marked("data", "log", "a") }, "log", "", 1},
		{"version 0.5.0, and a new setting", func(d disk) { d.marked("data", "log", "a") }, inside, "", 1},
		{"version 0.5.0, and two logs", func(d disk) { d.marked("data", "old", "a"); d.copy("old", "log") }, "log", "has not written", 0},
		{"version 0.5.0, and a later log", func(d disk) {
			d.marked("data", "log", "a")
			d.rename("data", "saved")
			d.marked("data", "log", "b")
			d.remove("data")
			d.rename("saved", "data")
		}, "log", "cannot find", 0},
		{"a linked log beside a copy", func(d disk) { d.link(); d.copy("data", "data.bak") }, inside, "", 2},
		{"a log's disk is missing", func(d disk) {
			d.start("data", "disk/log", true)
			d.rename("disk", "away")
			d.must(d.fs.MkdirAll(d.path("disk/log")))
		}, "disk/log", "cannot find", 0},
		{"a missing log of a stopped node", func(d disk) { d.start("data", "log", false); d.remove("log") }, "log", "", 0},
		{"a log that is given up", func(d disk) { d.start("data", "log", true); d.remove("log"); d.touch("data/" + smallfile.LostLogMark) }, "log", "", 0},
		{"a log is given up only once", func(d disk) {
			d.start("data", "log", true)
			d.touch("data/" + smallfile.LostLogMark)
			d.start("data", "log", true)
			d.remove("log")
		}, "log", "cannot find", 0},
		{"a later log", func(d disk) {
			d.start("data", "log", false)
			d.copy("data", "saved")
			d.start("data", "log", true)
			d.remove("data")
			d.rename("saved", "data")
		}, "log", "has not written", 0},
		{"an earlier log", func(d disk) {
			d.start("data", "log", false)
			d.copy("log", "saved")
			d.start("data", "log", true)
			d.remove("log")
			d.rename("saved", "log")
		}, "log", "cannot find", 0},
		{"a copy beside the running node", func(d disk) { d.start("first", "log", true); d.copy("first", "data") }, "log", "is running or was killed", 0},
		{"such a copy with its own log", func(d disk) { d.start("first", "log", true); d.copy("first", "data") }, inside, "cannot find", 0},
		{"a copy on a new disk", func(d disk) { d.start("first", "log", false); d.copy("first", "data") }, "log", "", 1},
		{"a copy beside a stopped node with a history", func(d disk) {
			d.start("first", "log", false)
			d.must(d.fs.MkdirAll(d.path("log/undo")))
			d.copy("first", "data")
		}, "log", "undo history", 0},
		{"a moved node with a history", func(d disk) {
			d.start("first", "log", false)
			d.must(d.fs.MkdirAll(d.path("log/undo")))
			d.rename("first", "data")
		}, "log", "", 1},
		{"two logs", func(d disk) { d.start("data", "old", true); d.copy("old", "log") }, "log", "", 1},
		{"a copied log of a stopped node", func(d disk) { d.start("data", "old", false); d.copy("old", "log") }, "log", "", 1},
		{"a damaged record", func(d disk) { d.start("data", "log", true); d.touch("data/" + smallfile.LogPlace.Name) }, "log", "", 1},
		{"a damaged mark", func(d disk) { d.start("data", "log", true); d.touch("log/" + vfs.LogMarkName) }, "log", "", 1},
		{"an earlier version", func(d disk) { d.run("data", "log", true) }, "log", "", 1},
		{"an earlier version, and a new setting", func(d disk) { d.run("data", inside, true) }, "log", "", 1},
		{"an earlier version, and a lost setting", func(d disk) { d.run("data", "log", true) }, inside, "cannot find", 0},
		{"a linked log", disk.link, inside, "", 2},
		{"a linked log that a setting names", disk.link, Name, "", 2},
		{"a linked log that is missing", func(d disk) { d.link(); d.remove(Name) }, inside, "cannot find", 0},
	} {
		t.Run(v.name, func(t *testing.T) {
			d := disk{t, unsynced{vfs.OS{}}, vfs.Slashed(t.TempDir())}
			v.prepare(d)
			err := d.folders("data", v.log).Check()
			if (err == nil) != (v.refusal == "") || err != nil && !strings.Contains(err.Error(), v.refusal) {
				t.Fatalf("%v, want %q", err, v.refusal)
			}
			if err != nil {
				return
			}
			for range 2 {
				if d.must(d.take("data", v.log)); len(d.segments(v.log)) != v.segments {
					t.Fatalf("the log has %v, want %d segments", d.segments(v.log), v.segments)
				}
			}
		})
	}
}

// dying returns a file system whose changes fail from the given one on. It can lack hard links, as between two volumes.
func dying(fsys vfs.FS, steps int, links bool, died *bool) vfs.FS {
	changes := []vfs.Op{vfs.OpCreate, vfs.OpRemove, vfs.OpRename, vfs.OpLink, vfs.OpMkdir, vfs.OpSyncDir, vfs.OpWrite, vfs.OpSync}
	return &vfs.Faulty{FS: fsys, Hook: func(op vfs.Op, _ string) error {
		if op == vfs.OpLink && !links {
			return syscall.EXDEV
		}
		if slices.Contains(changes, op) {
			steps--
		}
		if *died = steps < 0; *died {
			return syscall.EIO
		}
		return nil
	}}
}

// TestPowerCuts cuts the power at each step of a start. The next start has the whole log. With the old setting, it may also refuse.
func TestPowerCuts(t *testing.T) {
	for _, logs := range [][2]string{{"log", "log"}, {"log", inside}, {inside, "log"}} {
		for steps, died := 0, true; died; steps++ {
			for seed := range uint64(8) {
				mem := vfs.NewMem()
				d := disk{t, mem, "/"}
				d.start("data", logs[0], true)
				d.start("data", logs[0], true)
				_ = disk{t, dying(mem, steps, seed%2 == 0, &died), "/"}.take("data", logs[1])
				d.fs = mem.CrashClone(rand.New(rand.NewPCG(seed, 0)))
				next := logs[seed/2%2]
				err := d.take("data", next)
				if next != logs[1] && err != nil { // the old log may be outdated already
					next, err = logs[1], d.take("data", logs[1])
				}
				if err != nil || len(d.segments(next)) != 2 {
					t.Fatalf("from %s to %s, step %d, seed %d: %s has %v: %v", logs[0], logs[1], steps, seed, next, d.segments(next), err)
				}
			}
		}
	}
}

// TestKilledWhileUnlinking kills the first start after version 0.4.0 at each of its steps.
func TestKilledWhileUnlinking(t *testing.T) {
	for steps, died := 0, true; died; steps++ {
		d := disk{t, unsynced{vfs.OS{}}, vfs.Slashed(t.TempDir())}
		d.link()
		_ = disk{t, dying(d.fs, steps, true, &died), d.root}.take("data", "")
		if err := d.take("data", ""); err != nil || len(d.segments(inside)) != 2 || linkedLog(d.path("data")) != "" {
			t.Fatalf("step %d: the log has %v: %v", steps, d.segments(inside), err)
		}
	}
}

// unsynced is a file system that saves the time of syncs, which a kill does not need.
type unsynced struct{ vfs.FS }

func (unsynced) SyncDir(string) error { return nil }

func (u unsynced) Create(name string) (vfs.File, error) {
	f, err := u.FS.Create(name)
	return unsyncedFile{f}, err
}

type unsyncedFile struct{ vfs.File }

func (unsyncedFile) Sync() error { return nil }

// TestLogsOfLoad judges the folders that somebody may give to helenus sstable load beside the folder of a killed node.
func TestLogsOfLoad(t *testing.T) {
	d := disk{t, unsynced{vfs.OS{}}, vfs.Slashed(t.TempDir())}
	d.start("data", "log", false)
	d.copy("log", "earlier")
	d.start("data", "log", true)
	d.start("other", "strange", true)
	for log, want := range map[string][2]bool{"log": {false, false}, "earlier": {true, false}, "strange": {true, true}} {
		got := [2]bool{IsForeign(d.fs, d.path("data"), d.path(log)), HasForeignWrites(d.fs, d.path("data"), d.path(log))}
		if got != want {
			t.Errorf("%s is foreign, and has foreign writes: %v, want %v", log, got, want)
		}
	}
}

// TestRestoreTakesNoLog restores a snapshot beside a separate log, in the place of the log's data folder and into an empty one.
func TestRestoreTakesNoLog(t *testing.T) {
	for _, data := range []string{"data", "empty"} {
		d := disk{t, vfs.OS{}, vfs.Slashed(t.TempDir())}
		d.start("data", "log", true)
		if data == "empty" {
			d.rename("data", "aside")
			d.must(d.fs.MkdirAll(d.path(data)))
		}
		f := d.folders(data, "log")
		f.Restoring = true
		if err := f.Check(); err == nil || !strings.Contains(err.Error(), "mixed into the snapshot") {
			t.Errorf("%s: a log with writes: %v", data, err)
		}
		d.release("log")
		if err := f.Check(); err != nil {
			t.Errorf("%s: a log without writes: %v", data, err)
		}
	}
}
