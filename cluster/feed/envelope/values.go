package envelope

import (
	"encoding/binary"
	"encoding/json"
	"fmt"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/row"
)

// valueFormat appends a value as JSON. A nil value is null.
type valueFormat func(b []byte, t *types.Type, v []byte) []byte

// appendValue appends a value as SELECT JSON does. A value for which that is not valid JSON, such as text that is not UTF-8, becomes its
// bytes in hexadecimal.
func appendValue(b []byte, t *types.Type, v []byte) []byte {
	if v == nil {
		return append(b, "null"...)
	}
	out := t.AppendJSON(b, v)
	if !t.IsInteger() && !json.Valid(out[len(b):]) {
		return fmt.Appendf(b, `"0x%x"`, v)
	}
	return out
}

// appendKey appends a value of a key. SELECT JSON prints NaN and the infinities as null, which would give different rows the same key.
func appendKey(b []byte, t *types.Type, v []byte) []byte {
	out := appendValue(b, t, v)
	if len(v) > 0 && string(out[len(b):]) == "null" {
		return types.AppendJSONString(b, string(t.AppendText(nil, v)))
	}
	return out
}

// valueOf returns the value of a column in a row that has only live cells, in the form of the wire. It returns nil for null.
func valueOf(column *schema.Column, r *row.Row) []byte {
	t, cells := column.Type, r.CellsOf(column.ID)
	switch {
	case len(cells) == 0:
		return nil
	case t.Kind == types.Counter:
		return types.AppendInt64(nil, row.CounterTotal(cells[0].Value))
	case !t.IsMultiCell():
		return cells[0].Value
	case t.Kind == types.UDT:
		fields := make([][]byte, len(t.Fields))
		for i := range cells {
			if p := cells[i].Path; len(p) == 2 && int(binary.BigEndian.Uint16(p)) < len(fields) {
				fields[binary.BigEndian.Uint16(p)] = cells[i].Value
			}
		}
		var v []byte
		for _, f := range fields {
			v = types.AppendField(v, f)
		}
		return v
	}
	v := types.AppendCount(nil, len(cells))
	for i := range cells {
		if t.Kind != types.List {
			v = types.AppendElement(v, cells[i].Path)
		}
		if t.Kind != types.Set {
			v = types.AppendElement(v, cells[i].Value)
		}
	}
	return v
}
