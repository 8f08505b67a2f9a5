// Package parquetfile maps CQL's types and values to those of Parquet, and back. The library parquet-go encodes and decodes the pages.
//
// Parquet stores each leaf of a nested value in a column of its own. Two numbers go with each stored value. The definition level counts
// the optional and repeated ancestors that exist. The repetition level says which repeated ancestor begins a new element.
package parquetfile

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/parquet-go/parquet-go"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

const (
	magic = "PAR1"
	// typesKey is the key in a file's metadata whose value lists the CQL types of the columns.
	typesKey = "cql.types"
	// omissionsKey is the key whose value says what an unload has left out of the file.
	omissionsKey = "cql.omissions"
	// MaxDigits is the precision of a DECIMAL of 16 bytes, the largest that most tools read.
	MaxDigits = 38
)

// orderedGroup is a group whose fields keep their order. A parquet.Group sorts them by name.
type orderedGroup struct {
	parquet.Group
	names []string
}

// add appends an optional field.
func (g *orderedGroup) add(name string, field parquet.Node) {
	g.Group[name], g.names = parquet.Optional(field), append(g.names, name)
}

// Fields implements parquet.Node.
func (g orderedGroup) Fields() []parquet.Field {
	fields := g.Group.Fields()
	slices.SortFunc(fields, func(a, b parquet.Field) int { return slices.Index(g.names, a.Name()) - slices.Index(g.names, b.Name()) })
	return fields
}

// groupOf returns the group for a tuple or a user type.
func (l Layout) groupOf(t *types.Type) parquet.Node {
	g := orderedGroup{Group: parquet.Group{}}
	for i, field := range t.Elems {
		name := fmt.Sprint("_", i+1)
		if t.Kind == types.UDT {
			name = t.Fields[i]
		}
		g.add(name, l.nodeOf(field))
	}
	return g
}

// nodeOf returns the Parquet type for a CQL type. Each part is optional, except for the keys of maps.
func (l Layout) nodeOf(t *types.Type) parquet.Node {
	if l.PlainTypes && isRare(t) {
		return parquet.String()
	}
	switch t.Kind {
	case types.List, types.Set, types.Vector:
		return parquet.List(parquet.Optional(l.nodeOf(t.Elems[0])))
	case types.Map:
		return parquet.Map(l.nodeOf(t.Elems[0]), parquet.Optional(l.nodeOf(t.Elems[1])))
	case types.Tuple, types.UDT:
		return l.groupOf(t)
	case types.Duration:
		return l.groupOf(valuetext.DurationFields)
	case types.Decimal, types.Varint:
		if l.Scale >= 0 {
			return parquet.Decimal(scaleOf(t, l.Scale), MaxDigits, parquet.FixedLenByteArrayType(16))
		}
	}
	return cmp.Or(map[types.Kind]parquet.Node{
		types.Boolean: parquet.Leaf(parquet.BooleanType), types.Float: parquet.Leaf(parquet.FloatType), types.Double: parquet.Leaf(parquet.DoubleType),
		types.Tinyint: parquet.Int(8), types.Smallint: parquet.Int(16), types.Int: parquet.Int(32), types.Bigint: parquet.Int(64), types.Counter: parquet.Int(64),
		types.Blob: parquet.Leaf(parquet.ByteArrayType), types.Custom: parquet.Leaf(parquet.ByteArrayType), types.UUID: parquet.UUID(), types.Timeuuid: parquet.UUID(),
		types.Timestamp: parquet.Timestamp(parquet.Millisecond), types.Date: parquet.Date(), types.Time: parquet.TimeAdjusted(parquet.Nanosecond, false),
	}[t.Kind], parquet.String())
}

// isRare reports whether Parquet's counterpart of a type is one that some tools cannot read.
func isRare(t *types.Type) bool {
	return t.Kind == types.UUID || t.Kind == types.Timeuuid || t.Kind == types.Time
}

// NeedsPlainTypes reports whether Layout.PlainTypes changes how a column of type t is written.
func NeedsPlainTypes(t *types.Type) bool {
	return isRare(t) || slices.ContainsFunc(t.Elems, NeedsPlainTypes)
}

func scaleOf(t *types.Type, scale int) int {
	if t.Kind == types.Varint {
		return 0
	}
	return scale
}

// leavesOf returns the number of Parquet's columns that a value of type t takes.
func leavesOf(t *types.Type) int {
	if t.Kind == types.Duration {
		t = valuetext.DurationFields
	}
	return max(sliceutil.Sum(t.Elems, leavesOf), 1)
}
