package types

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

// AppendJSON appends v in the form that SELECT JSON and to_json return. Null, NaN and the infinities become null. An empty value becomes
// "" if its type gives it no meaning. A blob becomes "0x...". A timestamp has a blank between the date and the time. Invalid values are
// appended as blobs. Source: the toJSONString methods of org.apache.cassandra.db.marshal.
func (t *Type) AppendJSON(dst, v []byte) []byte {
	if v == nil {
		return append(dst, "null"...)
	}
	switch t.Kind {
	case Text, Ascii:
		return AppendJSONString(dst, string(v))
	case List, Set, Vector:
		return t.appendJSONArray(dst, v)
	case Map:
		return t.appendJSONMap(dst, v)
	case Tuple, UDT:
		return t.appendJSONFields(dst, v)
	}
	if t.Kind != Blob && len(v) == 0 {
		return append(dst, `""`...)
	}
	// Deviation: Cassandra writes "" for a duration of zero, and reads that back as an empty value.
	if t.IsZeroDuration(v) {
		return append(dst, `"0s"`...)
	}
	// Deviation: Cassandra leaves out the era, and reads the text back as another time.
	if t.Kind == Timestamp && t.wellFormed(v) && Int64(v) < firstYearMillis {
		return strconv.AppendInt(dst, Int64(v), 10)
	}
	bare := false
	switch t.Kind {
	case Boolean, Tinyint, Smallint, Int, Bigint, Counter, Varint, Decimal:
		bare = t.wellFormed(v)
	case Float, Double:
		bare = t.wellFormed(v)
		if bare && t.isNotFinite(v) {
			return append(dst, "null"...)
		}
	}
	if bare {
		return t.appendNative(dst, v, ' ')
	}
	dst = append(dst, '"')
	if t.Kind == Blob || t.Kind == Custom || t.Kind == Empty {
		dst = appendHex(dst, v)
	} else {
		dst = t.appendNative(dst, v, ' ')
	}
	return append(dst, '"')
}

// isNotFinite reports whether the float or double v is NaN or infinite.
func (t *Type) isNotFinite(v []byte) bool {
	f := 0.0
	if t.Kind == Float {
		f = float64(Float32(v))
	} else {
		f = Float64(v)
	}
	return f-f != 0
}

// appendJSONBlob appends v as a JSON string of the form "0x...". It is used for invalid values.
func appendJSONBlob(dst, v []byte) []byte { return append(appendHex(append(dst, '"'), v), '"') }

// appendJSONArray appends a list, set or vector.
func (t *Type) appendJSONArray(dst, v []byte) []byte {
	start, n, rest := len(dst), t.Dim, v
	if t.Kind != Vector {
		var err error
		if n, rest, err = Elements(v); err != nil {
			return appendJSONBlob(dst, v)
		}
	}
	dst = append(dst, '[')
	for i := range n {
		elem, tail, ok := cutValue(rest)
		if t.Kind == Vector {
			elem, tail, ok = t.NextItem(rest)
		}
		if !ok {
			return appendJSONBlob(dst[:start], v)
		}
		if i > 0 {
			dst = append(dst, ", "...)
		}
		dst = t.Elems[0].AppendJSON(dst, elem)
		rest = tail
	}
	return append(dst, ']')
}

// appendJSONMap appends a map. Keys whose JSON is not a string are quoted.
func (t *Type) appendJSONMap(dst, v []byte) []byte {
	start := len(dst)
	n, rest, err := Elements(v)
	if err != nil {
		return appendJSONBlob(dst, v)
	}
	dst = append(dst, '{')
	for i := range n {
		key, tail, ok := cutValue(rest)
		value, tail, ok2 := cutValue(tail)
		if !ok || !ok2 {
			return appendJSONBlob(dst[:start], v)
		}
		if i > 0 {
			dst = append(dst, ", "...)
		}
		at := len(dst)
		dst = t.Elems[0].AppendJSON(dst, key)
		if dst[at] != '"' {
			text := string(dst[at:])
			dst = AppendJSONString(dst[:at], text)
		}
		dst = append(dst, ": "...)
		dst = t.Elems[1].AppendJSON(dst, value)
		rest = tail
	}
	return append(dst, '}')
}

// appendJSONFields appends a tuple as an array, or a UDT as an object. Fields that are missing at the end are null.
func (t *Type) appendJSONFields(dst, v []byte) []byte {
	start, whole, brackets := len(dst), v, "[]"
	if t.Kind == UDT {
		brackets = "{}"
	}
	dst = append(dst, brackets[0])
	for i, e := range t.Elems {
		field, tail, _, err := NextField(v)
		if err != nil {
			return appendJSONBlob(dst[:start], whole)
		}
		if i > 0 {
			dst = append(dst, ", "...)
		}
		if t.Kind == UDT {
			dst = append(AppendJSONName(dst, t.Fields[i]), ": "...)
		}
		dst = e.AppendJSON(dst, field)
		v = tail
	}
	return append(dst, brackets[1])
}

// AppendJSONName appends the name of a column or field as a JSON key. A name with capital letters gets an additional pair of CQL quotes
// inside the JSON string. JSONName is the inverse.
func AppendJSONName(dst []byte, name string) []byte {
	if name != strings.ToLower(name) {
		name = `"` + name + `"`
	}
	return AppendJSONString(dst, name)
}

// JSONName converts a JSON key to the name of a column or field. The name is converted to lower case unless the key contains CQL quotes
// around it. Source: JsonUtils.handleCaseSensitivity.
func JSONName(key string) string {
	if len(key) > 1 && key[0] == '"' && key[len(key)-1] == '"' {
		return key[1 : len(key)-1]
	}
	return strings.ToLower(key)
}

// AppendJSONString appends s in quotes, with only those escapes that JSON requires.
func AppendJSONString(dst []byte, s string) []byte {
	const digits = "0123456789ABCDEF"
	dst = append(dst, '"')
	for i := 0; i < len(s); {
		c := s[i]
		if c >= utf8.RuneSelf {
			r, size := utf8.DecodeRuneInString(s[i:])
			dst = utf8.AppendRune(dst, r)
			i += size
			continue
		}
		i++
		switch c {
		case '"', '\\':
			dst = append(dst, '\\', c)
		case '\b':
			dst = append(dst, `\b`...)
		case '\f':
			dst = append(dst, `\f`...)
		case '\n':
			dst = append(dst, `\n`...)
		case '\r':
			dst = append(dst, `\r`...)
		case '\t':
			dst = append(dst, `\t`...)
		default:
			if c < ' ' {
				dst = append(dst, `\u00`...)
				dst = append(dst, digits[c>>4], digits[c&0xf])
				continue
			}
			dst = append(dst, c)
		}
	}
	return append(dst, '"')
}

// firstYearMillis is the beginning of the year 1, in Unix milliseconds.
const firstYearMillis = -62135596800000
