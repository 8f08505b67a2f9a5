package offline

import (
	"context"
	"encoding/binary"
	"slices"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// ReadFolders reads the SSTables of one table in the given folders, without an engine and without a schema. It skips SSTables that a
// transaction log marks as unfinished or replaced. It calls f with each row that is live at the time "now", in Unix seconds.
//
// f gets the row as a map from column names to values, which is valid only during the call. The map holds the key columns, the simple
// columns and the columns of type set. The list "keys" must name the key columns: first the partition key columns, then the clustering
// columns.
func ReadFolders(ctx context.Context, fsys vfs.FS, dirs, keys []string, now int64, f func(values map[string][]byte) error) error {
	var readers []*sstable.Reader
	defer func() {
		for _, r := range readers {
			r.Close()
		}
	}()
	for _, dir := range dirs {
		found, err := folder.FindSSTables(fsys, dir)
		if err != nil {
			return err
		}
		for _, d := range found {
			r, err := sstable.Open(fsys, dir, d)
			if err != nil {
				return err
			}
			readers = append(readers, r)
		}
	}
	if len(readers) == 0 {
		return nil
	}
	t, err := sstable.Union(readers...)
	if err != nil {
		return err
	}
	var list []row.Source
	for _, r := range readers {
		v, err := r.Project(t)
		if err != nil {
			return err
		}
		list = append(list, v.Scan(sstable.All()))
	}
	l := row.NewLayout(t)
	it := row.LiveFilter(merge.Rows(ctx, l, merge.Sources(l, list)), l.Table, now)
	defer it.Close()
	for it.NextPartition() {
		parts := keyValues(it.Key(), len(t.PartitionKey))
		for x := it.NextRow(); x != nil; x = it.NextRow() {
			values := map[string][]byte{}
			for i, v := range append(slices.Clip(parts), x.Clustering...) {
				if i < len(keys) {
					values[keys[i]] = v
				}
			}
			for i := range x.Cells {
				switch c, column := &x.Cells[i], t.ByID[x.Cells[i].Column]; {
				case c.Path == nil:
					values[column.Name] = c.Value
				case column.Type.Kind == types.Set:
					if values[column.Name] == nil {
						values[column.Name] = binary.BigEndian.AppendUint32(nil, uint32(len(x.CellsOf(c.Column))))
					}
					values[column.Name] = types.AppendElement(values[column.Name], c.Path)
				}
			}
			if err := f(values); err != nil {
				return err
			}
		}
	}
	return it.Err()
}

// keyValues splits a partition key into its components. A malformed key is returned as one component.
func keyValues(key []byte, n int) [][]byte {
	if n == 1 {
		return [][]byte{key}
	}
	var parts [][]byte
	for rest := key; len(rest) >= 2; {
		size := int(binary.BigEndian.Uint16(rest))
		if len(rest) < size+3 {
			return [][]byte{key}
		}
		parts, rest = append(parts, rest[2:2+size]), rest[size+3:]
	}
	return parts
}
