package exec

import (
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
)

// maxIndexed is the length in bytes at which a value becomes too long for an index. entryBytes is the overhead that an index on map
// entries adds to each entry, on top of its key and value.
const (
	maxIndexed = 1<<16 - 1
	entryBytes = 6
)

// checkIndexes returns an error if a cell is too long for an index on its column. Cell tombstones are checked too. Source:
// org.apache.cassandra.index.internal.CassandraIndex.validateIndexedValue.
func checkIndexes(t *schema.Table, c *schema.Column, path, v []byte) error {
	for _, x := range t.Indexes {
		if x.Column != c || !x.IsClassic() {
			continue
		}
		if size := indexedSize(x, path, v); size >= maxIndexed {
			return cql.Invalidf("Cannot index value of size %d for index %s on %s.%s(%s) (maximum allowed size=%d)",
				size, x.Name, t.Keyspace, t.Name, c.Name, maxIndexed)
		}
	}
	return nil
}

// indexedSize returns how many bytes of a cell the index x stores.
func indexedSize(x *schema.Index, path, v []byte) int {
	switch {
	case x.Target == schema.TargetKeys, x.Target == schema.TargetValues && x.Column.Type.Kind == types.Set:
		return len(path)
	case x.Target == schema.TargetEntries:
		return len(path) + len(v) + entryBytes
	}
	return len(v)
}
