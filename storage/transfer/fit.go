package transfer

import (
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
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
	if err := r.Fits(withTypesOf(t, stored)); err != nil {
		return err
	}
	for i, c := range t.PartitionKey {
		if err := CheckKeyType(c.Type, own.PartitionKey[i].Type); err != nil {
			return fmt.Errorf("in column %s, %w", c.Name, err)
		}
	}
	if sameTable {
		return nil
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

// CheckKeyType returns an error if a column of a partition key has a type that reads the stored values, but writes equal values with other
// bytes. A token is computed from the bytes, so no statement would find the stored rows by their keys.
func CheckKeyType(t, stored *types.Type) error {
	switch {
	case t.Kind == types.Blob:
		return nil
	case len(t.Elems) > len(stored.Elems), t.Kind == types.Varint && stored.Kind != types.Varint:
		return fmt.Errorf("the type %s has more fields or another encoding than the stored partition keys, so their rows could not be found. "+
			"Give the key the type that the rows were written with", t)
	}
	for i, e := range t.Elems {
		if err := CheckKeyType(e, stored.Elems[i]); err != nil {
			return err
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
