package enginetest

import (
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/row"
)

// Column returns a column for NewTable.
func Column(name string, kind schema.ColumnKind, typ *types.Type) *schema.Column {
	return &schema.Column{Name: name, Kind: kind, Type: typ, Position: -1, DroppedAt: row.NoTimestamp}
}

// NewTable returns a table of the keyspace "ks". Its columns get the ids 1, 2, ... in their order.
func NewTable(name string, columns ...*schema.Column) *schema.Table {
	t := &schema.Table{
		Keyspace: "ks", Name: name, NextColumn: schema.ColumnID(len(columns) + 1),
		ByName: map[string]*schema.Column{}, ByID: map[schema.ColumnID]*schema.Column{},
	}
	copy(t.ID[:], name)
	lists := map[schema.ColumnKind]*[]*schema.Column{
		schema.PartitionKey: &t.PartitionKey, schema.Clustering: &t.Clustering, schema.Static: &t.Static, schema.Regular: &t.Regular,
	}
	for i, c := range columns {
		c.Keyspace = t.Keyspace
		c.Table = name
		c.ID = schema.ColumnID(i + 1)
		list := lists[c.Kind]
		if c.IsPrimaryKey() {
			c.Position = len(*list)
		}
		*list = append(*list, c)
		t.ByName[c.Name] = c
		t.ByID[c.ID] = c
	}
	return t
}

// SchemaAt returns a schema with the given epoch and tables.
func SchemaAt(epoch uint64, tables ...*schema.Table) *schema.Snapshot {
	s := schema.SnapshotOf(tables...)
	s.Epoch = epoch
	return s
}

// AttachedOn returns a storage-attached index. options are names and values.
func AttachedOn(t *schema.Table, column string, target schema.IndexTarget, options ...string) *schema.Index {
	x := &schema.Index{Name: column + target.String(), Kind: "CUSTOM", Column: t.ByName[column], Target: target, Options: map[string]string{"class_name": "sai"}}
	for pair := range slices.Chunk(options, 2) {
		x.Options[pair[0]] = pair[1]
	}
	return x
}

// IndexedBy returns a copy of t that has just the given indexes.
func IndexedBy(t *schema.Table, list ...*schema.Index) *schema.Table {
	next := *t
	next.Indexes = slices.Clone(list)
	next.Finish()
	return &next
}
