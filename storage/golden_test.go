//go:build golden

package storage

import (
	"context"
	"os"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/transfer"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestImportOldFrozen imports tables of Cassandra 3.0, whose headers do not say that a user type is frozen.
func TestImportOldFrozen(t *testing.T) {
	const root = "../../shared/golden-sstables/legacy-3.0"
	if _, err := os.Stat(root); err != nil {
		t.Fatal(err)
	}
	addr := &types.Type{Kind: types.UDT, Keyspace: "u", Name: "addr", Fields: []string{"street", "no"}, Elems: []*types.Type{types.TText, types.TInt}, Frozen: true}
	for _, version := range []string{"mc", "me"} {
		table := newTable("t", col{"k", schema.PartitionKey, types.TInt, false}, col{"a", schema.Regular, addr, false},
			col{"n", schema.Regular, types.TText, false})
		fs := vfs.NewMem()
		opts := Options{FS: fs, SegmentSize: minSegment, Sync: SyncBatch}
		e, _ := mustOpen(t, "/d", opts, table)
		place(t, fs, root+"/"+version+"/t", "/in", nil)
		if n, err := e.Transfers().ImportFolder(context.Background(), table.ID, "/in", transfer.ImportOptions{}); n != 1 || err != nil {
			t.Fatal(version, n, err)
		}
		for range 2 {
			it, err := e.Read(context.Background(), everythingOf(table))
			if err != nil {
				t.Fatal(err)
			}
			n := 0
			for it.NextPartition() {
				for x := it.NextRow(); x != nil; x = it.NextRow() {
					if string(x.Cells[0].Value) == "\x00\x00\x00\x01x\x00\x00\x00\x04\x00\x00\x00\x03" {
						n++
					}
				}
			}
			if it.Close(); n != 1000 || it.Err() != nil {
				t.Errorf("%s: %d rows with their address, %v", version, n, it.Err())
			}
			e.Close()
			e, _ = mustOpen(t, "/d", opts, table)
		}
		e.Close()
	}
}
