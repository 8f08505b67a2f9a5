package lastbackup

import (
	"errors"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

func TestRecord(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		disk, now := vfs.NewMem(), time.Now()
		open := func() *Record { return Open(disk, "d", slog.New(slog.DiscardHandler)) }
		if err := errors.Join(disk.MkdirAll("d"), open().Note(admin.BackupNote{Snapshot: now.Add(time.Hour), Key: "a"}),
			open().Note(admin.BackupNote{Snapshot: now.Add(-time.Hour), Key: "a"}), open().Note(admin.BackupNote{Key: "b"})); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		if r := open(); r.Age() == nil || *r.Age() != 60 || !slices.Equal(r.Keys(), []string{"a", "b"}) {
			t.Errorf("the record is %+v", r.state.Load())
		}
		text, err := vfs.ReadFile(disk, "d/"+smallfile.LastBackup.Name, smallfile.LastBackup.Limit)
		if err != nil {
			t.Fatal(err)
		}
		text[len(`{"snapshot":"20`)] ^= 1
		if err := vfs.WriteFile(disk, "d/"+smallfile.LastBackup.Name, text); err != nil || open().Age() != nil {
			t.Errorf("a damaged record is believed: %v", err)
		}
	})
}
