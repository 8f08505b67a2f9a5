package sstable

import (
	"fmt"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
)

// Fits returns nil if the SSTable can belong to the table t. Otherwise the error gives the reason: keys or columns that t does not have,
// or incompatible types. Fits ignores columns that were dropped from t. Source: org.apache.cassandra.db.SSTableImporter,
// SerializationHeader.
func (r *Reader) Fits(t *schema.Table) error {
	refuse := func(what, got string, want *types.Type) error {
		return fmt.Errorf("%s has %s of type %s, but in %s.%s it has type %s", r.desc, what, got, t.Keyspace, t.Name, want)
	}
	if r.order.partitioner == nil {
		return fmt.Errorf("%s is an index table", r.desc)
	}
	header := &r.stats.Header
	key, err := parseColumnType(header.KeyType)
	if err != nil {
		return err
	}
	parts := key.parts
	if parts == nil {
		parts = []*types.Type{key.typ}
	}
	if len(parts) != len(t.PartitionKey) {
		return fmt.Errorf("%s has a partition key of type %s, which does not match the %d partition key columns of %s.%s", r.desc, header.KeyType,
			len(t.PartitionKey), t.Keyspace, t.Name)
	}
	for i, c := range t.PartitionKey {
		if !c.Type.IsValueCompatibleWith(parts[i]) {
			return refuse("a partition key", header.KeyType, c.Type)
		}
	}
	if _, err := r.Project(t); err != nil {
		return err
	}
	for i, c := range t.Clustering {
		ct, err := parseColumnType(header.ClusteringTypes[i])
		if err != nil {
			return err
		}
		if !c.Type.IsValueCompatibleWith(ct.typ) {
			return refuse("a clustering", header.ClusteringTypes[i], c.Type)
		}
	}
	for _, list := range [][]HeaderColumn{header.Static, header.Regular} {
		for i := range list {
			h := &list[i]
			c := t.ByName[h.Name]
			if _, again := t.Readded[h.Name]; c == nil || again && !c.Type.IsValueCompatibleWith(h.typ) {
				continue
			}
			if !c.Type.IsValueCompatibleWith(h.typ) {
				return refuse(fmt.Sprintf("a column %q", h.Name), h.Type, c.Type)
			}
		}
	}
	return nil
}
