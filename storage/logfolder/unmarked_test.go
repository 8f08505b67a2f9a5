package logfolder

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/vfs"
)

// killedOld leaves a killed node of version 0.4.0, with one write in the log beside its data folder.
func (d disk) killedOld() {
	d.run("data", Name, true)
	d.empty(Name)
	d.touch("data/founded-in-small.mark")
	log := commitlog.Open(d.fs, d.path(Name), commitlog.Options{})
	_, err := log.ReplayInto(nil, nil)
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
	if birth(t.TempDir()).IsZero() {
		t.Skip("this file system does not record the birth of files")
	}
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
