package storage

import (
	"path"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/transfer"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestImportOfThriftOrders imports between tables whose composites sort by their bytes, as before format 15, and tables in Cassandra's
// order. Each takes the files of its own kind, and refuses the others, even without verification.
func TestImportOfThriftOrders(t *testing.T) {
	own, err := types.ParseJavaName("CompositeType(Int32Type)")
	errorsOf(t, err)
	orders := []*types.Type{own, {Kind: types.Custom, Class: own.Class}}
	key := col{"p", schema.PartitionKey, types.TInt, false}
	for _, in := range []schema.ColumnKind{schema.Clustering, schema.Regular, schema.Static} {
		tableOf := func(name string, order *types.Type) *schema.Table {
			if in == schema.Clustering {
				return newTable(name, key, col{"c", in, order, false}, col{"v", schema.Regular, types.TInt, false})
			}
			return newTable(name, key, col{"c", schema.Clustering, types.TInt, false}, col{"v", in, types.SetOf(order, false), false})
		}
		for i, written := range orders {
			for j, wanted := range orders {
				from, to := tableOf("from", written), tableOf("to", wanted)
				e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem(), SegmentSize: minSegment, Sync: SyncBatch}, from, to)
				for _, text := range []string{"-1", "1"} {
					v, err := own.FromString(text)
					errorsOf(t, err)
					element := row.Cell{Column: 3, Path: v, Value: []byte{}, Timestamp: 1, Local: row.NoLocal}
					switch in {
					case schema.Clustering:
						mustApply(t, e, put(from, int32Value(1), [][]byte{v}, number(3, 1, 1)))
					case schema.Regular:
						mustApply(t, e, put(from, int32Value(1), [][]byte{int32Value(1)}, element))
					default:
						mustApply(t, e, put(from, int32Value(1), nil, element))
					}
				}
				errorsOf(t, e.Snapshots().Take(t.Context(), "s", snapshotOptions(), from.ID))
				dir := path.Join(e.tables.Get(from.ID).Dir, folder.SnapshotsDir, "s")
				n, err := e.Transfers().ImportFolder(t.Context(), to.ID, dir, transfer.ImportOptions{Copy: true, NoVerify: true})
				refused := err != nil && strings.Contains(err.Error(), "out of order")
				if (i == j && n != 1) || (i != j && !refused) {
					t.Errorf("%v column, from order %d to order %d: %d imported, %v", in, i, j, n, err)
				}
				e.Close()
			}
		}
	}
}

func TestPartitionKeyMustKeepItsBytes(t *testing.T) {
	pair, single := types.TupleOf(types.TInt, types.TInt), types.TupleOf(types.TInt)
	for _, c := range []struct {
		live, stored *types.Type
		fits         bool
	}{
		{types.TVarint, types.TInt, false}, {pair, single, false}, {types.ListOf(types.TVarint, true), types.ListOf(types.TBigint, true), false},
		{types.TVarint, types.TVarint, true}, {types.TBlob, pair, true}, {types.TText, types.TAscii, true}, {pair, pair, true},
	} {
		if err := transfer.CheckKeyType(c.live, c.stored); (err == nil) != c.fits {
			t.Errorf("keys of type %v as %v: %v", c.stored, c.live, err)
		}
	}
}
