package envelope

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"slices"
	"strconv"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// The envelope Debezium is read by the JsonConverter of Kafka Connect. Each message carries its schema, and values have the forms that this
// converter expects.

// connectSchema is a schema of Kafka Connect.
type connectSchema struct {
	Type     string          `json:"type"`
	Name     string          `json:"name,omitempty"`
	Version  int             `json:"version,omitempty"`
	Optional bool            `json:"optional"`
	Field    string          `json:"field,omitempty"`
	Fields   []connectSchema `json:"fields,omitempty"`
	Items    *connectSchema  `json:"items,omitempty"`
	Keys     *connectSchema  `json:"keys,omitempty"`
	Values   *connectSchema  `json:"values,omitempty"`
}

// connectTypes holds the schemas of the native types. All other native types are strings, so that no digit of a decimal or a varint is lost.
var connectTypes = map[types.Kind]connectSchema{
	types.Tinyint: {Type: "int8"}, types.Smallint: {Type: "int16"}, types.Int: {Type: "int32"}, types.Bigint: {Type: "int64"}, types.Counter: {Type: "int64"},
	types.Float: {Type: "float"}, types.Double: {Type: "double"}, types.Boolean: {Type: "boolean"}, types.Blob: {Type: "bytes"}, types.Custom: {Type: "bytes"},
	types.Timestamp: {Type: "int64", Name: "org.apache.kafka.connect.data.Timestamp", Version: 1},
	types.Date:      {Type: "int32", Name: "io.debezium.time.Date", Version: 1},
	types.Time:      {Type: "int64", Name: "io.debezium.time.NanoTime", Version: 1},
	types.UUID:      {Type: "string", Name: "io.debezium.data.Uuid", Version: 1},
	types.Timeuuid:  {Type: "string", Name: "io.debezium.data.Uuid", Version: 1},
}

// connectType returns the schema of a type. Each one is optional, because even a key can have the empty value, which becomes null.
func connectType(t *types.Type, field string) connectSchema {
	s := connectTypes[t.Kind]
	switch t.Kind {
	case types.List, types.Set, types.Vector:
		s = connectSchema{Type: "array", Items: new(connectType(t.Elems[0], ""))}
	case types.Map:
		s = connectSchema{Type: "map", Keys: new(connectType(t.Elems[0], "")), Values: new(connectType(t.Elems[1], ""))}
	case types.Tuple, types.UDT:
		s.Type = "struct"
		for i, e := range t.Elems {
			s.Fields = append(s.Fields, connectType(e, fieldName(t, i)))
		}
	}
	s.Type, s.Optional, s.Field = cmp.Or(s.Type, "string"), true, field
	return s
}

func fieldName(t *types.Type, i int) string {
	if t.Kind == types.UDT {
		return t.Fields[i]
	}
	return "field" + strconv.Itoa(i+1)
}

// connectSchemas returns the schemas of a row's key, of a range's key, and of a value. Debezium's transforms unwrap only a value whose schema
// has a name that ends in ".Envelope".
func connectSchemas(s *shape) (key, ofRange, value []byte) {
	columns := func(list []*schema.Column, name, field string) connectSchema {
		fields := sliceutil.Map(list, func(c *schema.Column) connectSchema { return connectType(c.Type, c.Name) })
		return connectSchema{Type: "struct", Name: s.topic + name, Optional: field != "", Field: field, Fields: fields}
	}
	source := connectSchema{Type: "struct", Name: "io.helenus.Source", Field: "source", Fields: []connectSchema{
		{Type: "string", Field: "keyspace"}, {Type: "string", Field: "table"}, {Type: "int64", Field: "term"}, {Type: "int64", Field: "seq"},
		{Type: "boolean", Field: "static", Optional: true}, {Type: "int64", Field: "expires", Optional: true},
		{Type: "int64", Field: "row_expires", Optional: true}, connectType(types.MapOf(types.TText, types.TBigint, true), "column_expires"),
		{Type: "string", Field: "cluster", Optional: true}, {Type: "int64", Field: "ts_us", Optional: true}, {Type: "string", Field: "key", Optional: true},
	}}
	whole := connectSchema{Type: "struct", Name: s.topic + ".Envelope", Fields: []connectSchema{
		columns(s.columns, ".Value", "before"), columns(s.columns, ".Value", "after"), source, {Type: "string", Field: "op"}, {Type: "string", Field: "range", Optional: true},
	}}
	key, _ = json.Marshal(columns(s.key, ".Key", "")) // these structs always encode
	ofRange, _ = json.Marshal(columns(s.key, ".Range", ""))
	value, _ = json.Marshal(whole)
	return key, ofRange, value
}

func withSchema(schema, payload []byte) []byte {
	return slices.Concat([]byte(`{"schema":`), schema, []byte(`,"payload":`), payload, []byte("}"))
}

// appendConnect appends a value in the form that its connectType has.
func appendConnect(b []byte, t *types.Type, v []byte) []byte {
	isBytes := t.Kind == types.Blob || t.Kind == types.Custom
	if v == nil || len(v) == 0 && !isBytes && !t.IsString() || len(t.Elems) == 0 && !t.IsString() && t.Validate(v) != nil {
		return append(b, "null"...)
	}
	switch t.Kind {
	case types.Blob, types.Custom:
		return append(base64.StdEncoding.AppendEncode(append(b, '"'), v), '"')
	case types.Timestamp, types.Time:
		return strconv.AppendInt(b, types.Int64(v), 10)
	case types.Date:
		return strconv.AppendInt(b, int64(types.Days(v)), 10)
	case types.Decimal, types.Varint:
		return types.AppendJSONString(b, string(t.AppendText(nil, v)))
	case types.List, types.Set, types.Vector, types.Map, types.Tuple, types.UDT:
		return appendParts(b, t, partsOf(t, v), appendConnect)
	}
	return appendValue(b, t, v)
}

// partsOf returns the elements of a collection or a vector, the keys and values of a map, or all fields of a tuple or a user type.
func partsOf(t *types.Type, v []byte) (parts [][]byte) {
	switch t.Kind {
	case types.Tuple, types.UDT:
		parts = make([][]byte, len(t.Elems))
		for i := range parts {
			parts[i], v, _, _ = types.NextField(v) // a missing field is null
		}
	case types.Vector:
		for item, rest, ok := t.NextItem(v); ok && len(parts) < t.Dim; item, rest, ok = t.NextItem(rest) {
			parts = append(parts, item)
		}
	default:
		parts, _ = types.AllElements(v, len(t.Elems)) // stored values have been validated
	}
	return parts
}

func appendParts(b []byte, t *types.Type, parts [][]byte, value valueFormat) []byte {
	// The converter expects an object for a map whose keys are strings, and a list of pairs for any other map.
	isStruct := t.Kind == types.Tuple || t.Kind == types.UDT
	isObject := isStruct || t.Kind == types.Map && connectType(t.Elems[0], "").Type == "string"
	brackets := map[bool]string{true: "{}", false: "[]"}[isObject]
	b = append(b, brackets[0])
	for i := 0; i < len(parts); i++ {
		if i > 0 {
			b = append(b, ',')
		}
		switch {
		case isStruct:
			b = value(append(types.AppendJSONString(b, fieldName(t, i)), ':'), t.Elems[i], parts[i])
		case t.Kind != types.Map:
			b = value(b, t.Elems[0], parts[i])
		case isObject && len(parts[i]) == 0:
			b, i = value(append(b, `"":`...), t.Elems[1], parts[i+1]), i+1
		case isObject:
			b, i = value(append(value(b, t.Elems[0], parts[i]), ':'), t.Elems[1], parts[i+1]), i+1
		default:
			b = append(value(append(b, '['), t.Elems[0], parts[i]), ',')
			b, i = append(value(b, t.Elems[1], parts[i+1]), ']'), i+1
		}
	}
	return append(b, brackets[1])
}
