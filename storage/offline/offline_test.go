package offline_test

import (
	"errors"
	"io/fs"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/internal/tabletest"
	"github.com/helenusdb/helenus/storage/offline"
	"github.com/helenusdb/helenus/storage/vfs"
)

type undeletable struct{ vfs.FS }

func (undeletable) Remove(string) error { return fs.ErrPermission }

// TestExchangeKeepsTime leaves the files of a replaced SSTable behind. Only their recorded time tells them from an operator's
// copy after the clock has gone back.
func TestExchangeKeepsTime(t *testing.T) {
	x := tabletest.New(t, false)
	x.Flushed(1, 7)
	disk := x.Root.FS.(*vfs.Mem).KillClone()
	o, err := offline.Open(undeletable{disk}, x.Root.Dir, x.Root.Mode, schema.UUID{}, x.Store.Schema())
	x.Must(err)
	old := o.Live()[0].Descriptor
	if err := o.Exchange(nil, old); !errors.Is(err, fs.ErrPermission) {
		t.Fatal(err)
	}
	root := &folder.Root{FS: disk, Dir: x.Root.Dir}
	x.Must(errors.Join(o.Close(), root.Open(nil)))
	if root.Manifest.Entry(x.Store.ID).Dead[old] == 0 {
		t.Error("the manifest does not know when the SSTable was written")
	}
}
