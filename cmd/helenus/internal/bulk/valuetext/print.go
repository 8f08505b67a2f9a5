package valuetext

import (
	"encoding/hex"
	"math"
	"net/netip"
	"strconv"
	"time"

	"github.com/helenusdb/helenus/cql/types"
)

// IsNull reports whether a file shows v as null. Cassandra's "empty" value of a type such as int has no other spelling.
func IsNull(t *types.Type, v []byte) bool {
	return v == nil || len(v) == 0 && !t.IsString() && t.Kind != types.Blob && t.Kind != types.Custom
}

// AppendField appends the valid value v as the content of a CSV field. A compound value becomes JSON, and null appends nothing.
func AppendField(dst []byte, t *types.Type, v []byte) []byte {
	if IsNull(t, v) {
		return dst
	}
	switch t.Kind {
	case types.Text, types.Ascii:
		return append(dst, v...)
	case types.Blob, types.Custom:
		return hex.AppendEncode(append(dst, "0x"...), v)
	case types.Counter:
		return strconv.AppendInt(dst, types.Int64(v), 10)
	case types.Float:
		return appendFloat(dst, float64(types.Float32(v)), 32)
	case types.Double:
		return appendFloat(dst, types.Float64(v), 64)
	case types.Timestamp:
		return appendTimestamp(dst, types.Int64(v))
	case types.Inet:
		address, _ := netip.AddrFromSlice(v)
		return address.AppendTo(dst)
	case types.Duration:
		if t.IsZeroDuration(v) {
			return append(dst, "0s"...)
		}
	case types.List, types.Set, types.Map, types.Vector, types.Tuple, types.UDT:
		return AppendJSON(dst, t, v)
	}
	return t.AppendText(dst, v)
}

// appendFloat appends the shortest text that gives x again. A whole number gets a point, so that other tools detect the type.
func appendFloat(dst []byte, x float64, bits int) []byte {
	switch size := math.Abs(x); {
	case math.IsInf(x, 1):
		return append(dst, "Infinity"...)
	case math.IsInf(x, -1):
		return append(dst, "-Infinity"...)
	case size >= 1e21 || size < 1e-6 && size > 0:
		return strconv.AppendFloat(dst, x, 'e', -1, bits)
	case x == math.Trunc(x):
		return strconv.AppendFloat(dst, x, 'f', 1, bits)
	}
	return strconv.AppendFloat(dst, x, 'f', -1, bits)
}

// appendTimestamp appends a time in ISO 8601. Outside the years 1 to 9999, it appends the number with the unit ms.
func appendTimestamp(dst []byte, ms int64) []byte {
	const first, last = -62135596800000, 253402300799999
	if ms < first || ms > last {
		return append(strconv.AppendInt(dst, ms, 10), "ms"...)
	}
	t := time.UnixMilli(ms).UTC()
	dst, n := t.AppendFormat(dst, time.RFC3339), t.Nanosecond()/1e6 // package time is much faster with this layout
	return append(dst[:len(dst)-1], '.', '0'+byte(n/100), '0'+byte(n/10%10), '0'+byte(n%10), 'Z')
}

// AppendJSON appends the valid value v as JSON. Unlike SELECT JSON, it keeps NaN and the infinities, which become strings.
func AppendJSON(dst []byte, t *types.Type, v []byte) []byte {
	switch {
	case IsNull(t, v):
		return append(dst, "null"...)
	case t.IsString():
		return types.AppendJSONString(dst, string(v))
	case len(t.Elems) > 0:
		return appendCompound(dst, t, v)
	case t.IsNumeric() || t.Kind == types.Boolean:
		if bare := AppendField(dst, t, v); !t.IsFloating() || isDigit(bare[len(bare)-1]) {
			return bare
		}
	}
	return append(AppendField(append(dst, '"'), t, v), '"')
}

func appendCompound(dst []byte, t *types.Type, v []byte) []byte {
	brackets := "[]"
	if t.Kind == types.Map || t.Kind == types.UDT {
		brackets = "{}"
	}
	dst = append(dst, brackets[0])
	for i, part := range Parts(t, v) {
		of := t.Elems[i%len(t.Elems)]
		if t.Kind == types.Map && i%2 == 0 {
			dst = append(types.AppendJSONString(dst, string(AppendField(nil, of, part))), ':')
			continue
		}
		if t.Kind == types.UDT {
			dst = append(types.AppendJSONString(dst, t.Fields[i]), ':')
		}
		dst = append(AppendJSON(dst, of, part), ',')
	}
	return CloseJSON(dst, brackets[1])
}

// Parts splits a valid compound value. Part i has the type t.Elems[i%len(t.Elems)], so the keys and values of a map alternate.
func Parts(t *types.Type, v []byte) [][]byte {
	if t.IsCollection() {
		parts, _ := types.AllElements(v, len(t.Elems))
		return parts
	}
	parts := make([][]byte, max(t.Dim, len(t.Elems)))
	for i := range parts {
		if t.Kind == types.Vector {
			parts[i], v, _ = t.NextItem(v)
		} else {
			parts[i], v, _, _ = types.NextField(v)
		}
	}
	return parts
}
