// Package tables builds table definitions for programs that use the storage engine or its SSTables as a library.
package tables

import (
	"math"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
)

// Column is a column of a table. Key columns must be listed in the order of the key.
type Column struct {
	Name string
	Kind schema.ColumnKind
	Type *types.Type
}

// New returns a table with default options. Its columns get the ids 1, 2 and so on, and its own id begins with its
// name.
func New(keyspace, name string, columns ...Column) *schema.Table {
	t := &schema.Table{
		Keyspace: keyspace, Name: name, ByName: map[string]*schema.Column{}, ByID: map[schema.ColumnID]*schema.Column{},
		Dropped: map[string]schema.DroppedColumn{}, NextColumn: schema.ColumnID(len(columns) + 1), Options: schema.DefaultOptions(),
	}
	copy(t.ID[:], name)
	for i, c := range columns {
		x := &schema.Column{
			Keyspace: keyspace, Table: name, Name: c.Name, ID: schema.ColumnID(i + 1), Kind: c.Kind, Position: -1, Type: c.Type,
			DroppedAt: math.MinInt64,
		}
		switch c.Kind {
		case schema.PartitionKey:
			x.Position, t.PartitionKey = len(t.PartitionKey), append(t.PartitionKey, x)
		case schema.Clustering:
			x.Position, t.Clustering = len(t.Clustering), append(t.Clustering, x)
		default:
			t.Regular = append(t.Regular, x)
		}
		t.ByName[c.Name], t.ByID[x.ID] = x, x
	}
	return t
}

// Snapshot returns a schema with these tables, as the storage engine expects it.
func Snapshot(list ...*schema.Table) *schema.Snapshot {
	return schema.SnapshotOf(list...)
}
