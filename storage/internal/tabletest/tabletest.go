// Package tabletest gives tests a table on an in-memory file system, without an engine and without a commit log.
package tabletest

import (
	"log/slog"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/internal/background"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Table is one table with an int key k and an int column v.
type Table struct {
	Root  *folder.Root
	Set   *table.Set
	Store *table.Store
	t     testing.TB
	seq   uint64
}

// New returns an empty table that is closed when the test ends. If the parameter "indexed" is true, the column v has a storage-attached
// index named "by_v".
func New(t testing.TB, indexed bool) *Table {
	column := func(id schema.ColumnID, name string, kind schema.ColumnKind) []*schema.Column {
		return []*schema.Column{{Keyspace: "ks", Table: "t", Name: name, ID: id, Kind: kind, Type: types.TInt, DroppedAt: row.NoTimestamp}}
	}
	def := &schema.Table{Keyspace: "ks", Name: "t", ID: schema.UUID{1}, Options: schema.DefaultOptions(), NextColumn: 3,
		PartitionKey: column(1, "k", schema.PartitionKey), Regular: column(2, "v", schema.Regular)}
	if indexed {
		def.Indexes = []*schema.Index{{Name: "by_v", Kind: "CUSTOM", Column: def.Regular[0], Target: schema.TargetSimple, Options: map[string]string{"class_name": "sai"}}}
	}
	def.Finish()
	x := &Table{t: t, Root: &folder.Root{FS: vfs.NewMem(), Dir: "/d", Background: background.New(slog.New(slog.DiscardHandler))}}
	x.Must(x.Root.FS.MkdirAll("/d"))
	x.Must(x.Root.Open(nil))
	x.Set = table.NewSet(table.Options{
		Root: x.Root, TTLs: &manifest.TTLs{}, Partitioner: token.Murmur3{}, FlushWriters: 1,
		ColumnIndexSize: func() int64 { return 0 }, Sequence: func() uint64 { return x.seq }, SyncLog: func() error { return nil },
		Events: table.Events{Opened: func(*table.File, bool) {}, Flushed: func(*table.File) {}, Changed: func(*table.Store) {}, Freed: func() {}, Due: func() {}},
	})
	x.Store = x.Set.NewStore(def)
	x.Set.Replace(table.Stores{}.With(def.ID, x.Store), table.Definitions{}, table.Definitions{}, nil)
	t.Cleanup(func() {
		x.Root.Background.Stop()
		x.Set.Stop()
		x.Root.Background.Wait()
		x.Set.Close()
	})
	return x
}

// Must fails and stops the test if err is not nil.
func (x *Table) Must(err error) {
	if x.t.Helper(); err != nil {
		x.t.Fatal(err)
	}
}

// Flushed writes one row and flushes it to a new SSTable.
func (x *Table) Flushed(k, v byte) {
	x.seq++
	var b request.Builder
	key := []byte{0, 0, 0, k}
	b.Reset(x.Store.Schema(), key, token.Murmur3{}.Token(key))
	b.Row(nil)
	b.Cell(row.Cell{Column: 2, Value: []byte{0, 0, 0, v}, Timestamp: int64(x.seq), Local: row.NoLocal})
	x.Must(x.Store.Apply(new(b.Mutation()), x.seq, &table.WriteBuffers{}))
	x.Must(x.Set.Flush(x.t.Context(), []*table.Store{x.Store}))
}
