package storage

import (
	"errors"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestStreamsByColumn checks that the files of ColumnCompressor go to another node only while the table has that compressor.
func TestStreamsByColumn(t *testing.T) {
	table := kvTable("a")
	table.Options = schema.DefaultOptions()
	table.Options.Compression = map[string]string{"class": schema.ColumnCompressor}
	e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem(), Compaction: CompactionOptions{Paused: true}}, table)
	for i := range 500 {
		mustApply(t, e, kv(table, 1, i, i, 1))
	}
	mustFlush(t, e, table.ID)
	if mustMajor(t, e, table); e.Stats().Columns.ByFields.Load() == 0 {
		t.Error("the compaction has counted no chunk")
	}
	back := *table
	back.Options = schema.DefaultOptions()
	for _, now := range []*schema.Table{table, &back} {
		e.SetSchema(snapshotOf(now))
		at := token.Murmur3{}.Token(int32Value(1))
		o, err := e.transfers.Outgoing(t.Context(), table.ID, token.Ranges{{End: at}}, true, 0)
		if err != nil || len(o.Parts) != 1 {
			t.Fatal(o, err)
		}
		fs, d := vfs.NewMem(), o.Parts[0].Descriptor
		err = errors.Join(fs.MkdirAll("/in"), o.Send(0, func(component string, offset int64, b []byte) error {
			if offset > 0 {
				return nil
			}
			return vfs.WriteFile(fs, "/in/"+d.File(component), b)
		}))
		o.Release()
		if by, failed := sstable.IsByColumn(fs, "/in", d); err != nil || failed != nil || by != (now == table) || o.Parts[0].Whole != by {
			t.Errorf("%v: sent by column: %v, %+v, %v, %v", now.Options.Compression, by, o.Parts[0], err, failed)
		}
	}
}
