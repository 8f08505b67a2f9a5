package origin

import (
	"strings"

	"github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/request"
)

// text is a statement under construction, with the values of its markers.
type text struct {
	b      []byte
	values []any
	// joint comes before the next term of a list.
	joint string
}

func (x *text) add(words ...string) *text {
	for _, w := range words {
		x.b = append(x.b, w...)
	}
	return x
}

// term begins a term of a list. Later terms follow after next.
func (x *text) term(next string, words ...string) *text {
	x.add(x.joint).joint = next
	return x.add(words...)
}

// isTuple reports whether gocql would miscount a marker of a type, which may be nil.
func isTuple(t *types.Type) bool { return t != nil && t.Kind == types.Tuple && len(t.Elems) > 1 }

// value adds a marker, or one for each field of a tuple.
func (x *text) value(t *types.Type, v []byte) *text {
	if !isTuple(t) {
		x.values = append(x.values, (*raw)(&v))
		return x.add("?")
	}
	if v == nil {
		return x.add("null")
	}
	x.add("(")
	for i := 0; i < len(t.Elems) && len(v) > 0; i++ {
		field, tail, _, _ := types.NextField(v) // the value was validated
		if i > 0 {
			x.add(", ")
		}
		x.value(t.Elems[i], field)
		v = tail
	}
	return x.add(")")
}

// bound is value for what a client may have left unset.
func (x *text) bound(t *types.Type, v planner.Value) *text {
	if v.Unset && !isTuple(t) {
		x.values = append(x.values, gocql.UnsetValue)
		return x.add("?")
	}
	return x.value(t, v.Bytes)
}

// quoted always quotes, because the origin's version may reserve other words.
func quoted(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

func nameOf(c *schema.Column) string { return quoted(c.Name) }

func tableName(t *schema.Table) string { return quoted(t.Keyspace) + "." + quoted(t.Name) }

// where begins a WHERE clause with a partition key, unless it is nil, and with relations on clustering columns.
func (x *text) where(t *schema.Table, key []byte, rows []request.Filter) *text {
	x.joint = " WHERE "
	for i := 0; key != nil && i < len(t.PartitionKey); i++ {
		x.relation(request.Filter{Column: t.PartitionKey[i], Value: request.KeyComponent(t, key, i)})
	}
	for _, f := range rows {
		x.relation(f)
	}
	return x
}

func (x *text) relation(f request.Filter) {
	t := f.Column.Type
	if x.term(" AND ", nameOf(f.Column)); f.Op == request.OpMapEntry {
		x.add("[").value(t.Elems[0], f.Key).add("]")
	}
	x.add(" ", f.Op.String(), " ").value(operandType(t, f.Op), f.Value)
}

// operandType returns the type with which an operator compares a value of type t.
func operandType(t *types.Type, op request.Op) *types.Type {
	switch op {
	case request.OpContainsKey:
		return t.Elems[0]
	case request.OpContains, request.OpMapEntry:
		return t.Elems[len(t.Elems)-1]
	}
	return t
}
