package config

import (
	"errors"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/storage/vfs"
)

func TestUndoWindowStaysOn(t *testing.T) {
	disk := vfs.NewMem()
	if err := disk.MkdirAll("/data"); err != nil {
		t.Fatal(err)
	}
	for i, start := range []struct {
		file string
		want time.Duration
	}{
		{"", 0}, {"undo_window: 24h", 24 * time.Hour}, {"", 24 * time.Hour}, {"", 24 * time.Hour},
		{"undo_window: 90m", 90 * time.Minute}, {"", 90 * time.Minute}, {"undo_window: 0s", 0}, {"", 0},
	} {
		c := Default()
		_, unread := c.parse("cassandra.yaml", []byte(start.file), false)
		_, refusal := c.KeepProtections(disk, "/data")
		if err := errors.Join(unread, refusal, c.RememberProtections(disk, "/data")); err != nil {
			t.Fatal(err)
		}
		if got := c.Tuning.Duration(tuning.UndoWindow); got != start.want {
			t.Errorf("start %d with %q has a window of %v, want %v", i, start.file, got, start.want)
		}
	}
}
