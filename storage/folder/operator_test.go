package folder

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestDeadAfterStepBack has a crash leave the files of a truncated SSTable, after the clock has gone back. They are newer than
// the manifest then, as an operator's copy is.
func TestDeadAfterStepBack(t *testing.T) {
	for _, copied := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			mem, id, d := vfs.NewMem(), schema.UUID{1}, sstable.Descriptor{Version: "nb", ID: "1", Format: "big"}
			root, data := &Root{FS: mem, Dir: "/d"}, "/d/k/t/"+d.File(sstable.CompData)
			err := errors.Join(mem.MkdirAll("/d/k/t"), vfs.WriteFile(mem, data, nil), root.Open(nil))
			f := root.Folder(id, "/d/k/t", false)
			err = errors.Join(err, root.Manifest.Commit(manifest.Edit(nil).Add(id, manifest.Written{Descriptor: d})))
			err = errors.Join(err, root.Manifest.Commit(f.RetireAll(nil)), root.Manifest.Close())
			if time.Sleep(time.Minute); copied {
				err = errors.Join(err, vfs.WriteFile(mem, data, nil))
			}
			if err = errors.Join(err, root.Open(nil)); err != nil {
				t.Fatal(err)
			}
			root.ended = root.ended.Add(-time.Hour)
			if here, _, err := f.sweep(false, &Findings{}); here[d] != copied || err != nil {
				t.Errorf("copied %t, kept %t, %v", copied, here[d], err)
			}
		})
	}
}
