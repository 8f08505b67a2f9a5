package storage

import (
	"sync/atomic"
	"testing"

	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/snapshot"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestDeletionListsFolderOnce counts the listings of a truncation. One for each SSTable would cost the square of their number.
func TestDeletionListsFolderOnce(t *testing.T) {
	const sstables = 60
	var lists atomic.Int64
	table := blobTable("t")
	fs := &vfs.Faulty{FS: vfs.NewMem(), Hook: func(op vfs.Op, name string) error {
		if op == vfs.OpList && name == folder.Dir("/d", table) {
			lists.Add(1)
		}
		return nil
	}}
	e, _ := mustOpen(t, "/d", Options{FS: fs, Compaction: CompactionOptions{Paused: true}}, table)
	for i := range sstables {
		mustApply(t, e, put(table, int32Value(i), nil, row.Cell{Column: 2, Value: []byte{1}, Timestamp: 1, Local: row.NoLocal}))
		if err := e.Flush(t.Context(), table.ID); err != nil {
			t.Fatal(err)
		}
	}
	lists.Store(0)
	if err := e.Truncate(table.ID, nil); err != nil || lists.Load() > sstables/3 {
		t.Errorf("%d listings, %v", lists.Load(), err)
	}
}

// TestDroppedKeyspaceLeavesNoFolder drops the only table of a keyspace, with and without a snapshot.
func TestDroppedKeyspaceLeavesNoFolder(t *testing.T) {
	for _, saved := range []bool{false, true} {
		table, fs := kvTable("t"), vfs.NewMem()
		e, _ := openAt(t, Options{FS: fs}, schemaAt(1, table))
		mustApply(t, e, kv(table, 1, 1, 1, 1))
		if mustFlush(t, e, table.ID); saved {
			errorsOf(t, e.Snapshots().Take(t.Context(), "s", snapshotOptions(), table.ID))
		}
		e.SetSchema(schemaAt(2))
		if _, err := fs.Stat("/d/" + table.Keyspace); err == nil != saved {
			t.Errorf("snapshot %t: %v", saved, err)
		}
		errorsOf(t, e.Snapshots().Clear(func(*snapshot.Snapshot) bool { return true }))
		if _, err := fs.Stat("/d/" + table.Keyspace); err == nil {
			t.Errorf("snapshot %t: the folder is left", saved)
		}
		errorsOf(t, e.Close())
	}
}
