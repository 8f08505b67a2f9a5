package storage

import (
	"errors"
	"slices"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestPurgeIsAnnounced purges a tombstone by a rewrite, and by dropping its SSTable unread. Neither may happen before Hooks.Purging has
// succeeded.
func TestPurgeIsAnnounced(t *testing.T) {
	for _, withLiveRow := range []bool{false, true} {
		table := blobTable("t")
		e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem(), Compaction: CompactionOptions{Paused: true}}, table)
		if mustApply(t, e, put(table, int32Value(1), nil, row.Cell{Column: 2, Timestamp: 7, Local: 100})); withLiveRow {
			mustApply(t, e, put(table, int32Value(2), nil, row.Cell{Column: 2, Value: []byte{1}, Timestamp: 9, Local: row.NoLocal}))
		}
		mustFlush(t, e, table.ID)
		var announced []int64
		for _, result := range []error{errors.New("no record"), nil, nil} {
			e.SetHooks(Hooks{Purging: func(_ *schema.Table, timestamp int64) error {
				announced = append(announced, timestamp)
				return result
			}})
			if err := e.Compactions().Major(t.Context(), table.ID, false); (err == nil) != (result == nil) {
				t.Errorf("the hook has returned %v, and the compaction %v", result, err)
			}
		}
		if !slices.Equal(announced, []int64{7, 7}) {
			t.Errorf("with a live row: %t: the hook has got %v", withLiveRow, announced)
		}
	}
}
