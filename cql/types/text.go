package types

import (
	"encoding/hex"
	"strings"
)

// wellFormed reports whether v has a valid length for the native type t. A value that fails this test is printed as a blob.
func (t *Type) wellFormed(v []byte) bool {
	switch t.Kind {
	case Boolean, Tinyint:
		return len(v) == 1
	case Smallint:
		return len(v) == 2
	case Int, Float, Date:
		return len(v) == 4
	case Bigint, Counter, Double, Timestamp, Time:
		return len(v) == 8
	case UUID, Timeuuid:
		return len(v) == 16
	case Inet:
		return len(v) == 4 || len(v) == 16
	case Decimal:
		return len(v) >= 4
	case Varint:
		return len(v) > 0
	case Duration:
		_, err := ParseDurationBytes(v)
		return err == nil
	}
	return true
}

// appendHex appends v in hexadecimal with 0x.
func appendHex(dst, v []byte) []byte { return hex.AppendEncode(append(dst, "0x"...), v) }

// AppendText appends v in the form that CAST(v AS text) returns. Warnings show keys in this form too. Strings have no quotes, blobs and
// collections are hexadecimal, and tuples have colons between their fields. Null and empty values append nothing. Invalid values are
// appended in hexadecimal. Source: AbstractType.getString.
func (t *Type) AppendText(dst, v []byte) []byte {
	if len(v) == 0 {
		return dst
	}
	switch t.Kind {
	case Text, Ascii:
		return append(dst, v...)
	case Tuple, UDT:
		return t.appendTupleText(dst, v)
	case Blob, Custom, Empty, List, Set, Map, Vector:
		return hex.AppendEncode(dst, v)
	}
	return t.appendNative(dst, v, 'T')
}

// appendNative appends a non-empty value of a native type other than strings and blobs. separator is the character
// between date and time of a timestamp.
func (t *Type) appendNative(dst, v []byte, separator byte) []byte {
	if !t.wellFormed(v) {
		return appendHex(dst, v)
	}
	switch t.Kind {
	case Boolean:
		if Bool(v) {
			return append(dst, "true"...)
		}
		return append(dst, "false"...)
	case Tinyint, Smallint, Int, Bigint, Counter, Varint:
		return appendVarintText(dst, v)
	case Decimal:
		d, _ := ParseDecimalBytes(v)
		return d.AppendText(dst)
	case Float:
		return appendFloat(dst, float64(Float32(v)), 32)
	case Double:
		return appendFloat(dst, Float64(v), 64)
	case Timestamp:
		return appendTimestamp(dst, Int64(v), separator)
	case Date:
		return appendDate(dst, Days(v))
	case Time:
		return appendTime(dst, Int64(v))
	case Duration:
		d, _ := ParseDurationBytes(v)
		return d.Append(dst)
	case Inet:
		return appendInet(dst, v)
	case UUID, Timeuuid:
		return AppendUUIDText(dst, v)
	}
	return appendHex(dst, v)
}

// appendTupleText appends fields separated by colons, with @ for null. Both characters are escaped with backslashes
// within fields. Source: TupleType.getString.
func (t *Type) appendTupleText(dst, v []byte) []byte {
	for i, e := range t.Elems {
		field, tail, more, err := NextField(v)
		if err != nil {
			return appendHex(dst, v)
		}
		if !more {
			break
		}
		if i > 0 {
			dst = append(dst, ':')
		}
		if field == nil {
			dst = append(dst, '@')
		} else {
			text := string(e.AppendText(nil, field))
			dst = append(dst, tupleEscapes.Replace(text)...)
		}
		v = tail
	}
	return dst
}

// tupleEscapes escapes the characters with a special meaning in appendTupleText.
var tupleEscapes = strings.NewReplacer(":", `\:`, "@", `\@`)

// AppendCQL appends v as a CQL literal, for DESCRIBE and traces. Strings get quotes, and blobs get the prefix 0x. An empty value that has
// no meaning for its type is printed as null, like a null value. Invalid values are appended as blobs. Source:
// org.apache.cassandra.cql3.CQL3Type.toCQLLiteral.
func (t *Type) AppendCQL(dst, v []byte) []byte {
	if v == nil {
		return append(dst, "null"...)
	}
	switch t.Kind {
	case Text, Ascii:
		return appendQuoted(dst, string(v))
	case Blob, Custom:
		return appendHex(dst, v)
	case List, Set, Map:
		return t.appendCollectionCQL(dst, v)
	case Tuple, UDT:
		return t.appendFieldsCQL(dst, v)
	case Vector:
		return t.appendVectorCQL(dst, v)
	}
	if len(v) == 0 {
		return append(dst, "null"...)
	}
	switch t.Kind {
	case Timestamp, Date, Time, Inet:
		if t.wellFormed(v) {
			dst = t.appendNative(append(dst, '\''), v, 'T')
			return append(dst, '\'')
		}
	}
	return t.appendNative(dst, v, 'T')
}

// appendQuoted appends s in quotes and doubles the quotes in it.
func appendQuoted(dst []byte, s string) []byte {
	dst = append(dst, '\'')
	dst = append(dst, strings.ReplaceAll(s, "'", "''")...)
	return append(dst, '\'')
}

// appendCollectionCQL appends [a, b], {a, b} or {k: v}.
func (t *Type) appendCollectionCQL(dst, v []byte) []byte {
	open, closing := byte('{'), byte('}')
	if t.Kind == List {
		open, closing = '[', ']'
	}
	start := len(dst)
	dst = append(dst, open)
	n, rest, err := Elements(v)
	for i := 0; i < n*len(t.Elems) && err == nil; i++ {
		var elem []byte
		if elem, rest, err = NextElement(rest); err == nil {
			if i%len(t.Elems) == 1 {
				dst = append(dst, ": "...)
			} else if i > 0 {
				dst = append(dst, ", "...)
			}
			dst = t.Elems[i%len(t.Elems)].AppendCQL(dst, elem)
		}
	}
	if err != nil {
		return appendHex(dst[:start], v)
	}
	return append(dst, closing)
}

// appendFieldsCQL appends (a, b) or {field: a}, without fields missing at the end of v.
func (t *Type) appendFieldsCQL(dst, v []byte) []byte {
	open, closing := byte('('), byte(')')
	if t.Kind == UDT {
		open, closing = '{', '}'
	}
	start, whole := len(dst), v
	dst = append(dst, open)
	for i, e := range t.Elems {
		field, tail, more, err := NextField(v)
		if err != nil {
			return appendHex(dst[:start], whole)
		}
		if !more {
			break
		}
		if i > 0 {
			dst = append(dst, ", "...)
		}
		if t.Kind == UDT {
			dst = append(dst, QuoteIdent(t.Fields[i])...)
			dst = append(dst, ": "...)
		}
		dst = e.AppendCQL(dst, field)
		v = tail
	}
	return append(dst, closing)
}

// appendVectorCQL appends [a, b].
func (t *Type) appendVectorCQL(dst, v []byte) []byte {
	start, whole := len(dst), v
	dst = append(dst, '[')
	for i := range t.Dim {
		item, tail, ok := t.NextItem(v)
		if !ok {
			return appendHex(dst[:start], whole)
		}
		if i > 0 {
			dst = append(dst, ", "...)
		}
		dst = t.Elems[0].AppendCQL(dst, item)
		v = tail
	}
	return append(dst, ']')
}
