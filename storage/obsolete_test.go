package storage

import (
	"sync/atomic"
	"testing"

	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestDeletionListsFolderOnce counts the listings of a truncation. One for each SSTable would cost the square of their number.
func TestDeletionListsFolderOnce(t *testing.T) {
	const sstables = 60
	var lists atomic.Int64
	table := blobTable("t")
	fs := &vfs.Faulty{FS: vfs.NewMem(), Hook: func(op vfs.Op, name string) error {
		if op == vfs.OpList && name == tableDir("/d", table) {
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
	if err := e.Truncate(table.ID); err != nil || lists.Load() > sstables/3 {
		t.Errorf("%d listings, %v", lists.Load(), err)
	}
}
