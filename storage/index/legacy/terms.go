package legacy

import (
	"bytes"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// OfPartition reports whether the index finds partitions, not rows. This is so for static and partition key columns.
func (x *Index) OfPartition() bool {
	k := x.Definition.Column.Kind
	return k == schema.PartitionKey || k == schema.Static
}

// AddPartition adds the indexed values of a partition key.
func (x *Index) AddPartition(tok token.Token, key []byte) {
	if c := x.Definition.Column; c.Kind == schema.PartitionKey {
		x.Add(request.KeyComponent(x.table, key, c.Position), index.Entry{Token: tok, Key: key})
	}
}

// AddRow adds the indexed values of a written row. The parameter "static" is true for a static row. The clustering must be in encoded
// form.
func (x *Index) AddRow(tok token.Token, key []byte, static bool, clustering []byte, r *row.Row) {
	c := x.Definition.Column
	if c.Kind == schema.PartitionKey || static != (c.Kind == schema.Static) {
		return
	}
	e := index.Entry{Token: tok, Key: key, Clustering: clustering}
	if c.Kind == schema.Clustering {
		if c.Position < len(r.Clustering) && x.Holds(r, r.Clustering[c.Position]) {
			x.Add(r.Clustering[c.Position], e)
		}
		return
	}
	cells := r.CellsOf(c.ID)
	for i := range cells {
		if term := x.term(&cells[i]); term != nil {
			x.Add(term, e)
		}
	}
}

// term returns the indexed value of a cell, or nil.
func (x *Index) term(c *row.Cell) []byte {
	if c.IsTombstone() {
		return nil
	}
	t := x.Definition.Column.Type
	switch x.Definition.Target {
	case schema.TargetValues:
		if t.Kind == types.Set {
			return c.Path
		}
	case schema.TargetKeys:
		return c.Path
	case schema.TargetEntries:
		return request.IndexTerm(c.Path, c.Value)
	}
	return c.Value
}

// KeysByTerm reports whether an index stores its entries under the terms of the values, because equal values may differ in their bytes.
// The decimal 1.5 equals 1.50. A tuple or user type may omit its last fields if they are null, as all values do that are older than a field.
func KeysByTerm(def *schema.Index) bool {
	return hasSeveralForms(index.ValueType(def)) || def.Target == schema.TargetEntries && hasSeveralForms(def.Column.Type.Elems[0])
}

func hasSeveralForms(t *types.Type) bool {
	return t.Kind == types.Decimal || t.Kind == types.Tuple || t.Kind == types.UDT || slices.ContainsFunc(t.Elems, hasSeveralForms)
}

// key returns the bytes under which the entries of an indexed value are stored.
func (x *Index) key(value []byte) []byte {
	if !x.byTerm {
		return value
	}
	def := x.Current()
	if def.Target == schema.TargetEntries {
		k, v, _ := request.SplitIndexTerm(value)
		return index.AppendEntryTerm(nil, def, k, v)
	}
	term, _ := index.AppendTerm(nil, index.ValueType(def), value)
	return term
}

// Holds reports whether a row has the given value in the indexed column, or another value with the same key, even if the value has
// expired. For a static column, r is the static row. r may be nil.
func (x *Index) Holds(r *row.Row, term []byte) bool {
	c := x.Definition.Column
	switch {
	case r == nil:
		return false
	case c.Kind == schema.Clustering:
		return r.Liveness.Timestamp != row.NoTimestamp ||
			slices.ContainsFunc(r.Cells, func(c row.Cell) bool { return !c.IsTombstone() })
	case c.Kind == schema.PartitionKey:
		return true
	}
	cells, key := r.CellsOf(c.ID), x.key(term)
	for i := range cells {
		if t := x.term(&cells[i]); t != nil && bytes.Equal(x.key(t), key) {
			return true
		}
	}
	return false
}

// Filter returns the condition that a row must meet to match the given indexed value. It returns false if the index cannot contain that
// value.
func (x *Index) Filter(term []byte) (f request.Filter, ok bool) {
	return request.IndexFilter(x.Current(), term)
}
