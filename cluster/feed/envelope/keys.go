package envelope

import (
	"math"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// A consumer tells rows apart by the bytes of their keys. Plain keys, which have the values of SELECT JSON, fail at that in three ways. Exact
// keys do not.
//
//   - The clustering values 1.50 and 1.5 name the same row. In a partition key they do not, because a table compares its bytes.
//   - JSON has null for NaN and for both infinities.
//   - A tuple or a user type that lacks its last fields, as after ALTER TYPE, names another partition than one that has nulls there.

// NeedsExactKeys reports whether the exact keys of a table's rows can differ from their plain keys.
func NeedsExactKeys(t *schema.Table, envelope string) bool {
	return hasDecimals(t) || slices.ContainsFunc(slices.Concat(t.PartitionKey, t.Clustering), func(c *schema.Column) bool {
		return c.Kind == schema.PartitionKey && contains(c.Type, types.Tuple, types.UDT) ||
			contains(c.Type, types.Float, types.Double) && (envelope == Debezium || !c.Type.IsFloating())
	})
}

func hasDecimals(t *schema.Table) bool {
	return slices.ContainsFunc(t.Clustering, func(c *schema.Column) bool { return contains(c.Type, types.Decimal) })
}

// contains reports whether a type, or any type within it, is of one of the given kinds.
func contains(t *types.Type, kinds ...types.Kind) bool {
	return slices.Contains(kinds, t.Kind) || slices.ContainsFunc(t.Elems, func(e *types.Type) bool { return contains(e, kinds...) })
}

// rowKey returns the key of a row's message, and the value for Message.Ambiguous.
func (e *Encoder) rowKey(c *Change, s *shape) (key []byte, ambiguous bool) {
	plain, exact := appendKey, appendExactKey
	if e.Envelope == Debezium {
		plain, exact = appendConnect, appendExactConnect
	}
	if key = appendRow(make([]byte, 0, 32), c, s.key, plain); s.needsExact {
		if exactKey := appendRow(nil, canonical(c), s.key, exact); s.exact {
			key = exactKey
		} else {
			ambiguous = !slices.Equal(key, exactKey) || c.Op == Deleted && !c.Static && hasDecimals(c.Table)
		}
	}
	if e.Envelope == Debezium {
		key = withSchema(s.keySchema, key)
	}
	return key, ambiguous
}

// HasOddKey reports whether the partition key of a change has other bytes than drivers make of its values. A table tells the two partitions
// apart, but not even exact keys do.
func HasOddKey(c *Change) bool {
	return len(c.Key) > 0 && slices.ContainsFunc(c.Table.PartitionKey, func(column *schema.Column) bool {
		return isOdd(column.Type, request.KeyComponent(c.Table, c.Key, column.Position))
	})
}

func isOdd(t *types.Type, v []byte) bool {
	const scaleBytes = 4
	padded := func(n []byte) bool { return len(n) > 1 && int8(n[0]) == int8(n[1])>>7 }
	switch {
	case len(v) == 0 || !contains(t, types.Varint, types.Decimal, types.Boolean):
		return false
	case t.Kind == types.Varint:
		return padded(v)
	case t.Kind == types.Decimal:
		return padded(v[min(scaleBytes, len(v)):])
	case t.Kind == types.Boolean:
		return v[0] > 1
	}
	for i, part := range partsOf(t, v) {
		if isOdd(t.Elems[i%len(t.Elems)], part) {
			return true
		}
	}
	return false
}

// AppendClustering appends bytes that are the same for all spellings of a row's clustering, and differ from row to row.
func AppendClustering(b []byte, c *Change) []byte {
	for i, v := range c.Row.Clustering {
		if t := c.Table.Clustering[i].Type; contains(t, types.Decimal, types.Varint, types.Boolean, types.Float, types.Double, types.Tuple, types.UDT) {
			v = appendExactKey(nil, t, normal(t, v))
		}
		b = types.AppendField(b, v)
	}
	return b
}

// canonical returns the primary key of a change, with its clustering in the normal form.
func canonical(c *Change) *Change {
	values := make([][]byte, len(c.Row.Clustering))
	for i, v := range c.Row.Clustering {
		values[i] = normal(c.Table.Clustering[i].Type, v)
	}
	return &Change{Table: c.Table, Key: c.Key, Row: &row.Row{Clustering: values}}
}

// normal returns a value whose decimals have no zeros at the end of their fractions, and whose tuples and user types have all fields.
func normal(t *types.Type, v []byte) (out []byte) {
	if len(v) == 0 || !contains(t, types.Decimal, types.Tuple, types.UDT) {
		return v
	}
	if t.Kind == types.Decimal {
		return shortestDecimal(v)
	}
	parts := partsOf(t, v)
	if t.IsCollection() {
		out = types.AppendCount(out, len(parts)/len(t.Elems))
	}
	for i, part := range parts {
		if part = normal(t.Elems[i%len(t.Elems)], part); t.Kind == types.Vector {
			out = t.AppendItem(out, part)
		} else {
			out = types.AppendField(out, part)
		}
	}
	return out
}

func shortestDecimal(v []byte) []byte {
	d, ok := types.ParseDecimalBytes(v)
	if !ok {
		return v
	}
	all := d.Unscaled.String()
	digits := strings.TrimRight(all, "0")
	// An integer is written out, as 100 and not as 1E+2, unless it ends in more than so many zeros.
	const mostZeros = 30
	scale := int64(d.Scale) - int64(len(all)-len(digits))
	switch {
	case digits == "":
		digits, scale = "0", 0
	case scale < 0 && scale >= -mostZeros:
		digits, scale = digits+strings.Repeat("0", int(-scale)), 0
	case scale < math.MinInt32:
		digits, scale = digits+strings.Repeat("0", int(math.MinInt32-scale)), math.MinInt32
	}
	d.Unscaled.SetString(digits, 10)
	return types.AppendDecimal(nil, types.BigDecimal{Unscaled: d.Unscaled, Scale: int32(scale)})
}

// appendExactKey is appendKey, except that a collection, a tuple or a user type that is not plain becomes a list of its parts.
func appendExactKey(b []byte, t *types.Type, v []byte) []byte {
	if t.IsFloating() || isPlain(t, v) {
		return appendKey(b, t, v)
	}
	b = append(b, '[')
	for i, part := range storedParts(t, v) {
		b = append(appendExactKey(b, t.Elems[i%len(t.Elems)], part), ',')
	}
	return append(b[:len(b)-1], ']')
}

// isPlain reports whether a value has no NaN and no infinity in it, and lacks no field.
func isPlain(t *types.Type, v []byte) bool {
	if len(v) == 0 || !contains(t, types.Float, types.Double, types.Tuple, types.UDT) {
		return true
	}
	if t.IsFloating() {
		return string(t.AppendJSON(nil, v)) != "null"
	}
	parts := storedParts(t, v)
	for i, part := range parts {
		if !isPlain(t.Elems[i%len(t.Elems)], part) {
			return false
		}
	}
	return t.IsCollection() || len(parts) >= len(t.Elems)
}

// storedParts is partsOf, without the fields that a tuple or a user type lacks.
func storedParts(t *types.Type, v []byte) [][]byte {
	parts := partsOf(t, v)
	for i := 0; i < len(parts) && (t.Kind == types.Tuple || t.Kind == types.UDT); i++ {
		if _, v, _, _ = types.NextField(v); len(v) == 0 {
			return parts[:i+1]
		}
	}
	return parts
}

// appendExactConnect is appendConnect, except that the infinities become numbers which Kafka's converter reads as infinite. NaN stays null,
// and a field that the value lacks is left out.
func appendExactConnect(b []byte, t *types.Type, v []byte) []byte {
	if isPlain(t, v) {
		return appendConnect(b, t, v)
	}
	if !t.IsFloating() {
		return appendParts(b, t, storedParts(t, v), appendExactConnect)
	}
	if sign, infinite := strings.CutSuffix(string(t.AppendText(nil, v)), "Infinity"); infinite {
		return append(b, sign+"1e999"...)
	}
	return append(b, "null"...)
}

// KeyText returns a primary key for an operator. The clustering may be nil.
func KeyText(t *schema.Table, key []byte, clustering [][]byte) []byte {
	c := &Change{Table: t, Key: key, Row: &row.Row{Clustering: clustering}}
	return appendRow(nil, c, slices.Concat(t.PartitionKey, t.Clustering[:len(clustering)]), appendKey)
}
