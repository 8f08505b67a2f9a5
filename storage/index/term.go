package index

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math"
	"math/big"
	"strconv"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
)

// A term is the short byte string under which an index stores a value. Equal values have equal terms. If the type supports range queries,
// a greater value never has a smaller term. Different values may share a term. That is safe, because the engine tests each row that the
// index finds against the query.

const (
	// MaxTerm is the maximum length of a term in bytes. A longer term is cut to KeptBytes, followed by a checksum of the whole term.
	MaxTerm = 64
	// KeptBytes is the part of a long term that stays as it is.
	KeptBytes = MaxTerm - 4
	// maxDigits is the number of leading digits of a decimal or varint that go into its term.
	maxDigits = 18
)

// AppendTerm appends the index term of a value to dst. The result "exact" is true if no other value has the same term.
func AppendTerm(dst []byte, t *types.Type, v []byte) (out []byte, exact bool) {
	n := len(dst)
	if len(v) == 0 {
		return dst, true
	}
	switch t.Kind {
	case types.Boolean:
		return append(dst, min(v[0], 1)), true
	case types.Tinyint, types.Smallint, types.Int, types.Bigint, types.Timestamp:
		dst = append(dst, v...)
		dst[n] ^= 0x80
	case types.Float, types.Double:
		dst = appendFloat(dst, v)
	case types.UUID, types.Timeuuid:
		dst = appendUUID(dst, v, t.Kind)
	case types.Varint:
		return appendDecimal(dst, v, 0), false
	case types.Decimal:
		if len(v) > 4 {
			return appendDecimal(dst, v[4:], int64(types.Int32(v[:4]))), false
		}
	case types.List, types.Set, types.Map, types.Tuple, types.UDT, types.Vector:
		return Shorten(appendElements(dst, t, v), n), false
	default:
		dst = append(dst, v...)
	}
	return Shorten(dst, n), len(v) < MaxTerm
}

// Shorten limits the term b[start:] to MaxTerm bytes.
func Shorten(b []byte, start int) []byte {
	if len(b)-start < MaxTerm {
		return b
	}
	return binary.BigEndian.AppendUint32(b[:start+KeptBytes], crc32.Checksum(b[start:], crc32.MakeTable(crc32.Castagnoli)))
}

// appendFloat appends the term of a floating-point number. The terms sort as in Java: -0 comes before 0, and every NaN comes last.
func appendFloat(dst, v []byte) []byte {
	n := len(dst)
	switch dst = append(dst, v...); {
	case len(v) == 4 && math.IsNaN(float64(types.Float32(v))), len(v) == 8 && math.IsNaN(types.Float64(v)):
		return append(dst[:n], 0xff, 0xff, 0xff)
	case v[0] < 0x80:
		dst[n] ^= 0x80
	default:
		invert(dst[n:])
	}
	return dst
}

func invert(b []byte) {
	for i := range b {
		b[i] = ^b[i]
	}
}

// appendUUID appends the term of a UUID. The terms sort in the order of types.Type.Compare.
func appendUUID(dst, v []byte, k types.Kind) []byte {
	if len(v) != 16 {
		return dst
	}
	high, low := binary.BigEndian.Uint64(v), binary.BigEndian.Uint64(v[8:])
	version := high >> 12 & 0xf
	if k == types.Timeuuid {
		low ^= 0x8080808080808080
	}
	if k == types.Timeuuid || version == 1 {
		high = high<<48 | high<<16&0xffff00000000 | high>>32
	} else {
		high = version<<60 | high>>16<<12 | high&0xfff
	}
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(dst, high), low)
}

// appendDecimal appends the sign, the exponent and the first digits of unscaled / 10^scale.
func appendDecimal(dst, unscaled []byte, scale int64) []byte {
	n, negative := new(big.Int).SetBytes(unscaled), unscaled[0] >= 0x80
	if negative {
		n.Sub(new(big.Int).Lsh(big.NewInt(1), uint(8*len(unscaled))), n)
	}
	if n.Sign() == 0 {
		return append(dst, 0x80)
	}
	digits := n.Append(nil, 10)
	exponent := int64(len(digits)) - scale
	digits = bytes.TrimRight(digits, "0")
	first, _ := strconv.ParseUint((string(digits[:min(len(digits), maxDigits)]) + "000000000000000000")[:maxDigits], 10, 64)
	// The exponent takes the low 34 bits of head. The constant 0xc0 sets the top bits, so that a positive number sorts after the term for
	// zero.
	start, head := len(dst), uint64(exponent+1<<33)|0xc0<<32
	dst = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(append(dst, byte(head>>32)), uint32(head)), first)
	if negative {
		invert(dst[start:])
	}
	return dst
}

// appendElements appends the terms of the elements or fields of a value. A null adds nothing, so a missing field gives the same term as a
// null field.
func appendElements(dst []byte, t *types.Type, v []byte) []byte {
	if t.IsCollection() {
		_, v, _ = types.Elements(v)
	}
	for i := 0; len(v) > 0 && (i < len(t.Elems) || t.IsCollection() || t.Kind == types.Vector); i++ {
		var element []byte
		ok := false
		if t.Kind == types.Vector {
			element, v, ok = t.NextItem(v)
		} else {
			element, v, ok, _ = types.NextField(v)
		}
		if !ok {
			break
		}
		n := len(dst)
		if dst, _ = AppendTerm(dst, t.Elems[i%len(t.Elems)], element); len(dst) > n {
			dst = append(dst, byte(i))
		}
	}
	return dst
}

// ValueType returns the type of the indexed values. For an index on map entries, it returns the type of the map's values.
func ValueType(def *schema.Index) *types.Type {
	switch t := def.Column.Type; def.Target {
	case schema.TargetKeys:
		return t.Elems[0]
	case schema.TargetValues, schema.TargetEntries:
		return t.Elems[len(t.Elems)-1]
	default:
		return t
	}
}

// AppendEntryTerm appends the term of a map entry, for an index on the entries of that map.
func AppendEntryTerm(dst []byte, def *schema.Index, key, value []byte) []byte {
	n := len(dst)
	dst, _ = AppendTerm(dst, def.Column.Type.Elems[0], key)
	dst, _ = AppendTerm(append(dst, 0), ValueType(def), value)
	return Shorten(dst, n)
}
