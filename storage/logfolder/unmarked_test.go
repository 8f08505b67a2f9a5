package logfolder

import (
	"errors"
	"log/slog"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/vfs"
)

// killedOld leaves a killed node of version 0.4.0, with one write in the log beside its data folder.
func (d disk) killedOld() {
	d.run("data", Name, true)
	d.empty(Name)
	d.touch("data/founded-in-small.mark")
	d.writeOld()
}

// writeOld adds a segment with one write to the log beside the data folder.
func (d disk) writeOld() {
	log := commitlog.Open(d.fs, d.path(Name), commitlog.Options{})
	_, err := log.ReplayInto(func(size int) []byte { return make([]byte, size) }, func(commitlog.Record) error { return nil })
	d.must(err)
	log.Start()
	_, _, err = log.Append([]byte("a write"))
	d.must(errors.Join(err, log.Close()))
	time.Sleep(20 * time.Millisecond) // the times of files follow a coarse clock
}

func (d disk) replaceByCopy(name string) {
	d.copy(name, "saved")
	d.remove(name)
	d.rename("saved", name)
}

func TestUnmarkedLogOfOriginal(t *testing.T) {
	harness.Need(t, harness.BirthTimes, !timesOf(t.TempDir()).born.IsZero())
	for name, v := range map[string]struct {
		copied  []string
		refused bool
	}{
		"the original":         {nil, false},
		"a copy of the data":   {[]string{"data"}, true},
		"a copy of the log":    {[]string{Name}, false},
		"a copy of both":       {[]string{Name, "data"}, false},
		"following the advice": {[]string{"data", Name}, false},
	} {
		for _, log := range []string{inside, Name} {
			d := disk{t, unsynced{vfs.OS{}}, vfs.Slashed(t.TempDir())}
			d.killedOld()
			for _, folder := range v.copied {
				d.replaceByCopy(folder)
			}
			if log == inside {
				d.must(os.Symlink("../"+Name, d.path(inside)))
			}
			if err := d.folders("data", log).Check(); (err != nil) != v.refused || v.refused && !strings.Contains(err.Error(), replayAdvice) {
				t.Errorf("%s, with the log in %s: %v", name, log, err)
			}
		}
	}
}

// TestLinkedLogOfOriginal puts back a copy whose files are older than the log's last segment.
func TestLinkedLogOfOriginal(t *testing.T) {
	harness.Need(t, harness.Linux, runtime.GOOS == "linux")
	setMode := func(d disk, folders ...string) {
		for _, folder := range folders {
			for _, name := range append(d.files(folder), folder) {
				d.must(os.Chmod(d.path(name), 0o770))
			}
		}
	}
	for name, v := range map[string]struct {
		change  func(disk)
		refused bool
	}{
		"the original":                {func(disk) {}, false},
		"the original has a new file": {func(d disk) { d.touch("data/new") }, false},
		"the volume has a new mode":   {func(d disk) { setMode(d, Name, "data") }, false},
		"the copy is renamed":         {func(d disk) { d.remove("data"); d.rename("saved", "data") }, true},
		"the copy overwrites the files": {func(d disk) {
			for _, name := range d.files("data") {
				content, err := os.ReadFile(d.path(strings.Replace(name, "data", "saved", 1)))
				d.must(errors.Join(err, os.WriteFile(d.path(name), content, 0o600)))
			}
		}, true},
	} {
		d := disk{t, unsynced{vfs.OS{}}, vfs.Slashed(t.TempDir())}
		d.killedOld()
		d.must(os.Symlink("../"+Name, d.path(inside)))
		d.copy("data", "saved")
		time.Sleep(20 * time.Millisecond)
		d.writeOld()
		v.change(d)
		d.remove("saved")
		if err := d.folders("data", inside).Check(); (err != nil) != v.refused {
			t.Errorf("%s: %v", name, err)
		}
		if v.refused {
			d.touch("data/" + lostName)
			if moved, err := d.folders("data", inside).Take(slog.New(slog.DiscardHandler)); moved || err != nil {
				t.Errorf("%s: the log that was given up is taken: %t, %v", name, moved, err)
			}
		}
	}
}

// files returns the paths of the regular files in a folder.
func (d disk) files(folder string) (names []string) {
	entries, err := os.ReadDir(d.path(folder))
	d.must(err)
	for _, e := range entries {
		if e.Type().IsRegular() {
			names = append(names, folder+"/"+e.Name())
		}
	}
	return names
}
