package sstable

import (
	"cmp"
	"fmt"
	"math"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/row"
)

// Projection reads an SSTable with the columns of a schema. It is immutable and safe for concurrent use.
type Projection struct {
	r *Reader
	clusteringOrder
	// values describes the encoding of the clustering values.
	values          []valueType
	static, regular columns
	// The flag "plain" allows the fast path for rows (partition.plain). The flag plainHeads allows the fast path for the heads of
	// partitions (partition.plainHead).
	plain, plainHeads bool
	shortHeads        bool // see shortLiveHead
	// thriftClustering says that a clustering column has a class from the days of Thrift. The bounds in the statistics may then be those of
	// another order, and appendPath cannot spell the paths of Rows.db. So neither is used.
	thriftClustering bool
	// clusteringBytes is the encoded size of a clustering without null or empty values, or 0 if that size varies.
	clusteringBytes int
	// chance is the table option crc_check_chance: the probability that a lookup or a Scan verifies the checksum of a
	// chunk.
	chance float64
	// The flag "keys" is true if the table's caching option enables the key cache.
	keys bool
}

// This type holds either the static or the regular columns of an SSTable, in the order in which the SSTable stores them.
type columns struct {
	list []column
	// sorted is true if the column ids ascend, so that decoded cells are already in the order that row.Row requires.
	sorted bool
	// complex says that there is a multi-cell column.
	complex bool
}

// column is a column of a file.
type column struct {
	id        schema.ColumnID // 0 for a column that is not in the schema: its cells are skipped
	value     valueType
	complex   bool
	droppedAt int64
}

// Project returns a Projection with the columns of t, without those that t has dropped. If t is nil, it uses the file's
// own header. It returns an error if a column is neither a current nor a dropped column of t.
func (r *Reader) Project(t *schema.Table) (*Projection, error) {
	of, shared := cmp.Or(t, r.table), r.stats.Header.shared
	v := shared.projection(of)
	if v == nil {
		var err error
		if v, err = r.match(of); err != nil {
			return v, err
		}
		shared.keep(*v)
	}
	v.r, v.table, v.shortHeads, v.chance, v.keys = r, of, r.desc.Version.modern(), 1, true
	if t != nil {
		v.chance, v.keys = t.Options.CRCCheckChance, t.Options.Caching["keys"] != "NONE"
	}
	return v, nil
}

// match builds a Projection by matching the columns in the SSTable's header with the columns of t. It sets only the fields that follow
// from these columns.
func (r *Reader) match(t *schema.Table) (*Projection, error) {
	v := &Projection{r: r, clusteringOrder: clusteringOrder{table: t}, thriftClustering: hasThriftClass(t.Clustering)}
	if len(v.table.Clustering) != len(r.stats.Header.ClusteringTypes) {
		return nil, fmt.Errorf("%s has %d clustering columns, the table %s.%s has %d", r.desc,
			len(r.stats.Header.ClusteringTypes), v.table.Keyspace, v.table.Name, len(v.table.Clustering))
	}
	for i, name := range r.stats.Header.ClusteringTypes {
		ct, err := parseColumnType(name)
		if err != nil {
			return nil, err
		}
		col := v.table.Clustering[i]
		if col.Desc != ct.desc || col.Type.Kind != types.Custom && valueTypeOf(col.Type) != valueTypeOf(ct.typ) {
			return nil, fmt.Errorf("%s is ordered by %s, but %s.%s by %q", r.desc, name, v.table.Keyspace, v.table.Name, col.Name)
		}
		v.values = append(v.values, valueTypeOf(ct.typ))
		v.setRing(i, ct.ring)
	}
	var err error
	if v.static, err = v.columns(r.stats.Header.Static, schema.Static); err != nil {
		return nil, err
	}
	v.regular, err = v.columns(r.stats.Header.Regular, schema.Regular)
	if len(v.values) <= groupSize && sliceutil.All(v.values, func(t valueType) bool { return t.fixed >= 0 }) {
		v.clusteringBytes = 1 + sliceutil.Sum(v.values, func(t valueType) int { return t.fixed })
	}
	v.plainHeads = len(v.static.list) == 0
	v.plain = !v.regular.complex && v.regular.sorted && len(v.regular.list) < manyColumns && len(v.values) <= groupSize
	return v, err
}

// This method matches the columns of a header with the columns of the table.
func (v *Projection) columns(header []HeaderColumn, kind schema.ColumnKind) (columns, error) {
	cs := columns{sorted: true, list: make([]column, len(header))}
	last := schema.ColumnID(0)
	for i := range header {
		h := &header[i]
		c := column{value: valueTypeOf(h.typ), complex: h.typ.IsMultiCell(), droppedAt: math.MinInt64}
		cs.complex = cs.complex || c.complex
		col := v.table.ByName[h.Name]
		_, dropped := v.table.Dropped[h.Name]
		_, readded := v.table.Readded[h.Name]
		switch {
		case col != nil && col.Kind == kind && col.Type.IsMultiCell() == c.complex:
			if !c.complex && !takes(col.Type, c.value) {
				return cs, fmt.Errorf("%s has a column %q of type %s, which has type %s in %s.%s", v.r.desc, h.Name, h.Type, col.Type,
					v.table.Keyspace, v.table.Name)
			}
			c.id, c.droppedAt = col.ID, col.DroppedAt
			cs.sorted = cs.sorted && c.id > last
			last = c.id
		case !dropped && !readded:
			return cs, fmt.Errorf("%s has a %s column %q of type %s, which %s.%s neither has nor had", v.r.desc, kind, h.Name, h.Type,
				v.table.Keyspace, v.table.Name)
		}
		cs.list[i] = c
	}
	return cs, nil
}

// This function reports whether a column's stored values, whose encoding is v, can be read as the type t. The values must have the same
// fixed length as t, unless t accepts any length. The lengths can differ if the column was dropped and added again with another type.
func takes(t *types.Type, v valueType) bool {
	switch t.Kind {
	case types.Blob, types.Varint, types.Custom:
		return true
	}
	return valueTypeOf(t) == v
}

// Table returns the schema of the projection.
func (v *Projection) Table() *schema.Table { return v.table }

// This function converts the position c to the "side" argument of clusteringOrder.compare. The result is -1 if c lies before the rows that
// start with c.Values, and 1 if it lies after them.
func side(c row.Cut) int {
	if c.After {
		return 1
	}
	return -1
}

// pathType returns the type of a multi-cell column's paths.
func pathType(t *types.Type) *types.Type {
	if t.Kind == types.UDT {
		return types.TSmallint
	}
	return row.PathType(t)
}
