package storage

import (
	"errors"
	"path"
	"testing"

	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestRefreshOverLiveSSTable copies files over those of a live SSTable. A copy with the same content is harmless.
func TestRefreshOverLiveSSTable(t *testing.T) {
	table, fs := plainTable(), vfs.NewMem()
	e, _ := mustOpen(t, "/d", Options{FS: fs, SegmentSize: minSegment, Sync: SyncBatch}, table)
	defer e.Close()
	dir := folder.Dir("/d", table)
	place(t, fs, "sstable/testdata/nb/plain", dir, nil)
	if _, err := e.Transfers().Refresh(t.Context(), table.ID); err != nil {
		t.Fatal(err)
	}
	live, err := sstable.List(fs, dir)
	if err != nil {
		t.Fatal(err)
	}
	name := path.Join(dir, live[0].File(sstable.CompDigest))
	same, err := vfs.ReadFile(fs, name, 100)
	if err != nil {
		t.Fatal(err)
	}
	for digest, want := range map[string]error{string(same): nil, "12345": folder.ErrOverwritten} {
		if err := errors.Join(fs.Remove(name), vfs.WriteFile(fs, name, []byte(digest))); err != nil {
			t.Fatal(err)
		}
		if _, err := e.Transfers().Refresh(t.Context(), table.ID); !errors.Is(err, want) {
			t.Errorf("with the digest %s: %v, want %v", digest, err, want)
		}
	}
}
