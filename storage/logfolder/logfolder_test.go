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

func (d disk) take(data, log string) error {
	_, err := d.folders(data, log).Take(slog.New(slog.DiscardHandler))
	return err
}

// run leaves the files of a node that has written one more segment, and was then killed or stopped.
func (d disk) run(data, log string, killed bool) {
	d.Helper()
	d.must(errors.Join(d.fs.MkdirAll(d.path(data)), d.fs.MkdirAll(d.path(log))))
	segment := fmt.Sprintf("%s/commitlog-%016x.log", log, len(d.segments(log))+1)
	runs := manifest.RunJournal{FS: d.fs, Dir: d.path(data)}
	defer runs.Close()
	d.must(errors.Join(runs.Begin(manifest.Run{}), vfs.WriteFile(d.fs, d.path(data+"/"+manifest.Name), nil),
		vfs.WriteFile(d.fs, d.path(segment), []byte(path.Base(segment))), d.fs.SyncDir(d.path(log)), d.fs.SyncDir(d.path(data))))
	if !killed {
		d.must(runs.NoteFlushed())
	}
}

// start is a run of the present version.
func (d disk) start(data, log string, killed bool) {
	d.Helper()
	d.must(errors.Join(d.fs.MkdirAll(d.path(data)), d.take(data, log)))
	d.run(data, log, killed)
}

// segments returns the segments in a folder that have their content.
func (d disk) segments(dir string) []string {
	names, _ := d.fs.List(d.path(dir))
	return slices.DeleteFunc(names, func(name string) bool {
		text, _ := vfs.ReadFile(d.fs, d.path(dir+"/"+name), 100)
		return !commitlog.IsSegment(name) || string(text) != name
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
		{"a removed log in the data folder", func(d disk) { d.start("data", inside, true); d.remove(inside) }, inside, "", 0},
		{"a missing log", func(d disk) { d.start("data", "log", true); d.remove("log") }, "log", "cannot find", 0},
		{"a log's folder is made again", func(d disk) {
			if inode(d.root) == 0 {
				d.Skip("this system has no inodes")
			}
			d.start("data", "log", true)
			d.remove("log")
			d.must(d.fs.MkdirAll(d.path("log")))
		}, "log", "", 0},
		{"a log's disk is missing", func(d disk) {
			d.start("data", "disk/log", true)
			d.rename("disk", "away")
			d.must(d.fs.MkdirAll(d.path("disk/log")))
		}, "disk/log", "cannot find", 0},
		{"a missing log of a stopped node", func(d disk) { d.start("data", "log", false); d.remove("log") }, "log", "", 0},
		{"a log that is given up", func(d disk) { d.start("data", "log", true); d.remove("log"); d.touch("data/" + lostName) }, "log", "", 0},
		{"a log is given up only once", func(d disk) {
			d.start("data", "log", true)
			d.touch("data/" + lostName)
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
		}, "log", "has not written", 0},
		{"a copy beside the running node", func(d disk) { d.start("first", "log", true); d.copy("first", "data") }, "log", "is running or was killed", 0},
		{"such a copy with its own log", func(d disk) { d.start("first", "log", true); d.copy("first", "data") }, inside, "cannot find", 0},
		{"a copy on a new disk", func(d disk) { d.start("first", "log", false); d.copy("first", "data") }, "log", "", 1},
		{"two logs", func(d disk) { d.start("data", "old", true); d.copy("old", "log") }, "log", "holds one too", 0},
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
