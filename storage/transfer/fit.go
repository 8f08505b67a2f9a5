package transfer

import (
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// checkFit returns an error unless an SSTable can belong to the table t. Its user types may be those of another keyspace. Unless the
// parameter sameTable is true, their fields must have the same names as in t. Deviation: Cassandra takes the fields by their positions.
func checkFit(r *sstable.Reader, t *schema.Table, sameTable bool) error {
	own, err := sstable.Union(r)
	if err != nil {
		return err
	}
	stored := slices.Concat(own.PartitionKey, own.Clustering, own.Static, own.Regular)
	if err := r.Fits(withTypesOf(t, stored)); err != nil || sameTable {
		return err
	}
	for _, s := range stored {
		c := t.ByName[s.Name]
		switch s.Kind {
		case schema.PartitionKey:
			c = t.PartitionKey[s.Position]
		case schema.Clustering:
			c = t.Clustering[s.Position]
		case schema.Static, schema.Regular:
			// The values may be those of an earlier column with this name.
			if c == nil || (c.DroppedAt != row.NoTimestamp && r.Statistics().Stats.MinTimestamp <= c.DroppedAt) {
				continue
			}
		}
		if err := c.Type.CheckStoredFields(s.Type); err != nil {
			return fmt.Errorf("in column %s, %w. Give the type the fields of the values, in their order", c.Name, err)
		}
	}
	return nil
}

// withTypesOf returns t, or a copy of it whose user types are in the same keyspace as those of the given columns.
func withTypesOf(t *schema.Table, columns []*schema.Column) *schema.Table {
	for _, c := range columns {
		if u := c.Type.FirstUserType(); u != nil && u.Keyspace != t.Keyspace {
			moved, _ := t.Moved(u.Keyspace, t.Name, t.ID) // the error is about the length of the names, which does not matter here
			moved.Keyspace = t.Keyspace
			return moved
		}
	}
	return t
}
