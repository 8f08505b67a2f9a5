package storage

import (
	"errors"
	"path"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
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
				n, err := importSnapshot(t, e, from, to)
				refused := errors.Is(err, sstable.ErrOtherOrder)
				if (i == j && n != 1) || (i != j && !refused) {
					t.Errorf("%v column, from order %d to order %d: %d imported, %v", in, i, j, n, err)
				}
				e.Close()
			}
		}
	}
}

// TestImportOfWhatDependsOnOrder imports single rows and deletions, which are in order either way, but may mean something else.
func TestImportOfWhatDependsOnOrder(t *testing.T) {
	own, err := types.ParseJavaName("CompositeType(Int32Type)")
	errorsOf(t, err)
	orders := []*types.Type{own, {Kind: types.Custom, Class: own.Class}}
	low, high := []byte{0, 4, 0, 0, 0, 1, 0}, []byte{0, 4, 255, 255, 255, 255, 0} // in the order of the bytes
	bound := func(values ...[]byte) row.Bound { return row.Bound{Values: values, Inclusive: true} }
	deletion := func(start, end row.Bound) func(*request.Builder, *types.Type) {
		return func(b *request.Builder, _ *types.Type) {
			b.DeleteRange(row.Slice{Start: start, End: end}, row.Deletion{Timestamp: 1, Local: time.Now().Unix()})
		}
	}
	for name, c := range map[string]struct {
		write   func(*request.Builder, *types.Type)
		depends bool
	}{
		"open range":            {deletion(bound(high), bound()), true},
		"prefix":                {deletion(bound(high), bound(high)), false},
		"range within a prefix": {deletion(bound(high, int32Value(1)), bound(high)), false},
		"frozen set": {func(b *request.Builder, order *types.Type) {
			set := types.SetOf(order, true)
			v, _ := set.Normalize(set.AppendCollection(nil, [][]byte{low, high})) // both elements are valid
			b.Row([][]byte{low, int32Value(1)})
			b.Cell(row.Cell{Column: 4, Value: v, Timestamp: 1, Local: row.NoLocal})
		}, true},
	} {
		tableOf := func(name string, order *types.Type) *schema.Table {
			return newTable(name, col{"p", schema.PartitionKey, types.TInt, false}, col{"c", schema.Clustering, order, false},
				col{"d", schema.Clustering, types.TInt, false}, col{"v", schema.Regular, types.SetOf(order, true), false})
		}
		for i, written := range orders {
			for j, wanted := range orders {
				from, to := tableOf("from", written), tableOf("to", wanted)
				e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem(), SegmentSize: minSegment, Sync: SyncBatch}, from, to)
				var b request.Builder
				b.Reset(from, int32Value(1), token.Murmur3{}.Token(int32Value(1)))
				c.write(&b, written)
				mustApply(t, e, b.Mutation())
				n, err := importSnapshot(t, e, from, to)
				if refuses := c.depends && i != j; errors.Is(err, sstable.ErrOtherOrder) != refuses || (n == 1) == refuses {
					t.Errorf("%s, from order %d to order %d: %d imported, %v", name, i, j, n, err)
				}
				e.Close()
			}
		}
	}
}

// importSnapshot imports a snapshot of one table into another, without asking for a verification.
func importSnapshot(t *testing.T, e *Engine, from, to *schema.Table) (int, error) {
	errorsOf(t, e.Snapshots().Take(t.Context(), "s", snapshotOptions(), from.ID))
	dir := path.Join(e.tables.Get(from.ID).Dir, folder.SnapshotsDir, "s")
	return e.Transfers().ImportFolder(t.Context(), to.ID, dir, transfer.ImportOptions{Copy: true, NoVerify: true})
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
