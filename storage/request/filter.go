package request

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/row"
)

// Match reports whether the row r, or the partition's static row, matches the filter. Both rows must have only live cells, and either may
// be nil if the partition has no such row. A missing value never matches. A non-frozen collection can match only with an operator that
// tests its elements.
func (f *Filter) Match(t *schema.Table, key []byte, static, r *row.Row) bool {
	if f.Op == OpOr {
		return slices.ContainsFunc(f.Either, func(branch []Filter) bool { return matchAll(branch, t, key, static, r) })
	}
	var of *row.Row
	switch f.Column.Kind {
	case schema.PartitionKey:
		return f.matchValue(KeyComponent(t, key, f.Column.Position))
	case schema.Clustering:
		if r == nil || f.Column.Position >= len(r.Clustering) {
			return false
		}
		if f.Op == OpAnalyzed {
			return f.matchAnalyzed(t, row.Cell{Value: r.Clustering[f.Column.Position]})
		}
		return f.matchValue(r.Clustering[f.Column.Position])
	case schema.Static:
		of = static
	default:
		of = r
	}
	if of == nil {
		return false
	}
	if f.Op == OpAnalyzed {
		return f.matchAnalyzed(t, of.CellsOf(f.Column.ID)...)
	}
	if f.Column.Type.IsMultiCell() {
		return f.matchCells(of.CellsOf(f.Column.ID))
	}
	c := of.Cell(f.Column.ID)
	if c == nil {
		return false
	}
	if f.Op == OpTerm {
		x := t.AttachedOn(f.Column, schema.TargetSimple)
		return x != nil && x.Analysis != nil && bytes.Equal(x.Analysis.Term(c.Value), f.Value)
	}
	if f.Column.Type.Kind == types.Counter {
		return f.matchValue(binary.BigEndian.AppendUint64(nil, uint64(row.CounterTotal(c.Value))))
	}
	return f.matchValue(c.Value)
}

// OfPartition reports whether the filter depends only on the partition key or on a static column, and so not on single rows.
func (f *Filter) OfPartition() bool {
	if f.Op == OpOr {
		return sliceutil.All(f.AppendLeaves(nil), func(leaf Filter) bool { return leaf.OfPartition() })
	}
	return f.Column.Kind == schema.PartitionKey || f.Column.Kind == schema.Static
}

// matchValue compares a single-cell value.
func (f *Filter) matchValue(v []byte) bool {
	if v == nil {
		return false
	}
	t := f.Column.Type
	switch f.Op {
	case OpIN:
		if f.sorted {
			_, found := slices.BinarySearchFunc(f.Values, v, t.Compare)
			return found
		}
		for _, w := range f.Values {
			if w != nil && t.Compare(v, w) == 0 {
				return true
			}
		}
		return false
	case OpContains, OpContainsKey, OpMapEntry, OpNotMapEntry:
		return f.matchFrozen(v)
	case OpNotIN, OpNotContains, OpNotContainsKey:
		return !f.opposite().matchValue(v)
	case OpLike:
		text, how := SplitLike(f.Value)
		return how.matches(v, text)
	}
	return f.Value != nil && f.Op.holds(t.Compare(v, f.Value))
}

// fewValues is the greatest length at which a list of values is still searched linearly.
const fewValues = 8

// sort sorts a long list of IN or NOT IN values, so that many rows can be matched against it quickly.
func (f *Filter) sort() {
	if f.Op == OpOr {
		f.Either = sliceutil.Map(f.Either, func(branch []Filter) []Filter {
			return sliceutil.Map(branch, func(g Filter) Filter { g.sort(); return g })
		})
	}
	if (f.Op == OpIN || f.Op == OpNotIN) && len(f.Values) > fewValues {
		f.Values, f.sorted = slices.DeleteFunc(slices.Clone(f.Values), func(v []byte) bool { return v == nil }), true
		slices.SortFunc(f.Values, f.Column.Type.Compare)
	}
}

// This method is called on a filter with a negated operator, such as NOT IN. It returns a copy with the positive operator, such as IN.
func (f *Filter) opposite() *Filter {
	g := *f
	g.Op -= OpNotIN - OpIN
	return &g
}

// This method reports whether the result of a comparison satisfies the operator.
func (o Op) holds(c int) bool {
	switch o {
	case OpEQ:
		return c == 0
	case OpLT:
		return c < 0
	case OpLE:
		return c <= 0
	case OpGT:
		return c > 0
	case OpGE:
		return c >= 0
	case OpNEQ:
		return c != 0
	}
	return false
}

// matchCells compares the cells of a multi-cell column.
func (f *Filter) matchCells(cells []row.Cell) bool {
	if f.Op == OpNotContains || f.Op == OpNotContainsKey {
		return len(cells) > 0 && !f.opposite().matchCells(cells)
	}
	t := f.Column.Type
	for i := range cells {
		c := &cells[i]
		switch t.Kind {
		case types.List:
			if f.Op == OpContains && t.Elems[0].Compare(c.Value, f.Value) == 0 {
				return true
			}
		case types.Set:
			if f.Op == OpContains && t.Elems[0].Compare(c.Path, f.Value) == 0 {
				return true
			}
		case types.Map:
			if f.matchEntry(t, c.Path, c.Value) {
				return true
			}
		}
	}
	return false
}

// matchEntry compares one map entry.
func (f *Filter) matchEntry(t *types.Type, k, v []byte) bool {
	switch f.Op {
	case OpContains:
		return t.Elems[1].Compare(v, f.Value) == 0
	case OpContainsKey:
		return t.Elems[0].Compare(k, f.Value) == 0
	case OpMapEntry, OpNotMapEntry:
		return t.Elems[0].Compare(k, f.Key) == 0 && (t.Elems[1].Compare(v, f.Value) == 0) == (f.Op == OpMapEntry)
	}
	return false
}

// matchFrozen compares the elements of a frozen collection. If the collection is malformed, only its readable part can match.
func (f *Filter) matchFrozen(v []byte) bool {
	t := f.Column.Type
	if !t.IsCollection() {
		return false
	}
	n, rest, err := types.Elements(v)
	for ; n > 0 && err == nil; n-- {
		var k, e []byte
		if t.Kind == types.Map {
			k, rest, err = types.NextElement(rest)
		}
		if err == nil {
			e, rest, err = types.NextElement(rest)
		}
		switch {
		case err != nil:
		case t.Kind == types.Map:
			if f.matchEntry(t, k, e) {
				return true
			}
		case f.Op == OpContains && e != nil && t.Elems[0].Compare(e, f.Value) == 0:
			return true
		}
	}
	return false
}

// KeyComponent returns the i-th value of a partition key, or nil if the key is too short. The result shares the key's memory. A key of one
// column is just that column's value. In a key of several columns, each column is encoded as a uint16 length, the value and a zero byte.
// Source: org.apache.cassandra.db.marshal.CompositeType.
func KeyComponent(t *schema.Table, key []byte, i int) []byte {
	if len(t.PartitionKey) == 1 {
		if key == nil { // a view's key may be empty, and copying an empty key can give nil
			return []byte{}
		}
		return key
	}
	for ; ; i-- {
		if len(key) < 2 {
			return nil
		}
		n := int(binary.BigEndian.Uint16(key))
		if len(key) < 2+n {
			return nil
		}
		if i == 0 {
			return key[2 : 2+n : 2+n]
		}
		key = key[min(2+n+1, len(key)):]
	}
}

// JoinKey returns the partition key for the given column values, and is the inverse of KeyComponent. If there is only one value, the
// result shares that value's memory.
func JoinKey(values [][]byte) []byte {
	if len(values) == 1 {
		return values[0]
	}
	n := 0
	for _, v := range values {
		n += len(v) + 3
	}
	key := make([]byte, 0, n)
	for _, v := range values {
		key = binary.BigEndian.AppendUint16(key, uint16(len(v)))
		key = append(append(key, v...), 0)
	}
	return key
}

// IndexTerm encodes the key and the value of a map entry as one term, for an index on a map's entries.
func IndexTerm(key, value []byte) []byte {
	out := make([]byte, 0, 4+len(key)+len(value))
	out = binary.BigEndian.AppendUint32(out, uint32(len(key)))
	out = append(out, key...)
	return append(out, value...)
}

// SplitIndexTerm decodes a term that IndexTerm has encoded. The result ok is false if the term is malformed.
func SplitIndexTerm(term []byte) (key, value []byte, ok bool) {
	if len(term) < 4 {
		return nil, nil, false
	}
	n := binary.BigEndian.Uint32(term)
	if term = term[4:]; uint64(n) > uint64(len(term)) {
		return nil, nil, false
	}
	return term[:n:n], term[n:], true
}

// IndexFilter returns the filter that matches the rows which belong in the index x under the given value. An index entry whose row does
// not match is stale. The result ok is false if the index cannot contain that value.
func IndexFilter(x *schema.Index, value []byte) (f Filter, ok bool) {
	f = Filter{Column: x.Column, Op: OpEQ, Value: value}
	switch x.Target {
	case schema.TargetValues:
		f.Op = OpContains
	case schema.TargetKeys:
		f.Op = OpContainsKey
	case schema.TargetEntries:
		f.Op = OpMapEntry
		f.Key, f.Value, ok = SplitIndexTerm(value)
		return f, ok
	}
	return f, true
}
