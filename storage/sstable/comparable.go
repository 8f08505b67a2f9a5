package sstable

import (
	"bytes"
	"encoding/binary"
	"math/big"
	"math/bits"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/vint"
)

// The bytes that separate and end the components of a byte-comparable sequence. Source:
// org.apache.cassandra.utils.bytecomparable.ByteSource.
const (
	nextComponent     = 0x40
	nextNull          = 0x3e
	nextEmpty         = 0x3f
	nextEmptyReversed = 0x41
	endOfSequence     = 0x38
	endBefore         = 0x20
	endAfter          = 0x60
)

// appendKey appends the byte-comparable form of a partition key and its token.
func appendKey(dst []byte, order *partitioned, key []byte, tok token.Token) []byte {
	if order.partitioner == nil {
		dst = appendLocalKey(append(dst, nextComponent), order.local, key)
	} else {
		dst = appendToken(dst, order.partitioner, tok)
	}
	dst = append(dst, nextComponent)
	dst = appendEscaped(dst, key)
	return append(dst, endOfSequence)
}

// appendToken appends the byte-comparable form of a token, which comes before the key.
func appendToken(dst []byte, p token.Partitioner, t token.Token) []byte {
	dst = append(dst, nextComponent)
	switch p.(type) {
	case token.Murmur3:
		return binary.BigEndian.AppendUint64(dst, t.Prefix)
	case token.RandomPartitioner:
		return appendVarint(dst, p.Append(nil, t))
	}
	return appendEscaped(dst, p.Append(nil, t))
}

// appendLocalKey appends the byte-comparable form of a key that is ordered by its value and not by its token. As in Cassandra, a composite
// key begins with an empty component, which is reserved for a static marker. The end-of-component byte after each value is encoded as a
// component of its own.
func appendLocalKey(dst []byte, local []*types.Type, key []byte) []byte {
	if len(local) == 1 {
		return appendValue(dst, local[0], key)
	}
	dst = append(dst, nextComponent)
	for i, part := range keyParts(key, len(local)) {
		dst = appendComponent(dst, local[i], part, false)
		dst = append(dst, nextComponent, 0x80)
	}
	return append(dst, endOfSequence)
}

// appendPath appends the byte-comparable form of a clustering or of a bound. The parameter "side" is 0 for a clustering. It is -1 for the
// bound before all rows that start with the given values, and 1 for the bound after them.
func (v *Projection) appendPath(dst []byte, values [][]byte, side int) []byte {
	for i, value := range values {
		col := v.table.Clustering[i]
		start := len(dst) + 1
		if v.ring != nil && v.ring[i] != nil && value != nil {
			dst = appendKey(append(dst, nextComponent), &partitioned{partitioner: v.ring[i]}, value, v.ring[i].Token(value))
		} else {
			dst = appendComponent(dst, col.Type, value, col.Desc)
		}
		if col.Desc {
			for j := start; j < len(dst); j++ {
				dst[j] = ^dst[j]
			}
		}
	}
	return append(dst, [...]byte{endBefore, endOfSequence, endAfter}[side+1])
}

// appendComponent appends a separator byte, followed by the byte-comparable form of a value. For a column in descending order, the caller
// inverts the value's bytes afterwards.
func appendComponent(dst []byte, t *types.Type, v []byte, reversed bool) []byte {
	switch {
	case v == nil:
		return append(dst, nextNull)
	case len(v) == 0 && !hasEmptyBytes(t):
		if reversed {
			return append(dst, nextEmptyReversed)
		}
		return append(dst, nextEmpty)
	}
	return appendValue(append(dst, nextComponent), t, v)
}

// hasEmptyBytes reports whether an empty value of type t has a byte-comparable form, instead of counting as null.
func hasEmptyBytes(t *types.Type) bool {
	switch t.Kind {
	case types.Text, types.Ascii, types.Blob, types.Inet, types.Custom, types.Tuple, types.UDT:
		return true
	}
	return false
}

// appendValue appends the byte-comparable form of a value.
func appendValue(dst []byte, t *types.Type, v []byte) []byte {
	if len(v) == 0 && !hasEmptyBytes(t) {
		return dst
	}
	switch t.Kind {
	case types.Tinyint, types.Smallint, types.Int, types.Timestamp:
		return appendFlipped(dst, v)
	case types.Boolean, types.Date, types.Time:
		return append(dst, v...)
	case types.Bigint, types.Counter:
		if len(v) == 8 {
			return appendLong(dst, types.Int64(v))
		}
	case types.Float, types.Double:
		return appendFloat(dst, v)
	case types.UUID, types.Timeuuid:
		if len(v) == 16 {
			return appendUUID(dst, v, t.Kind == types.Timeuuid)
		}
	case types.Varint:
		return appendVarint(dst, v)
	case types.Decimal:
		return appendDecimal(dst, v)
	case types.List, types.Set, types.Map, types.Tuple, types.UDT, types.Vector:
		return appendElements(dst, t, v)
	}
	return appendEscaped(dst, v)
}

// appendFlipped appends a signed number of fixed length, with its sign bit inverted.
func appendFlipped(dst, v []byte) []byte {
	n := len(dst)
	dst = append(dst, v...)
	if len(v) > 0 {
		dst[n] ^= 0x80
	}
	return dst
}

// appendFloat appends the byte-comparable form of a floating point number. It inverts all bits of a negative number, and sets the sign bit
// of a positive number.
func appendFloat(dst, v []byte) []byte {
	if len(v) > 0 && v[0] < 0x80 {
		return appendFlipped(dst, v)
	}
	for _, b := range v {
		dst = append(dst, ^b)
	}
	return dst
}

// appendEscaped appends the byte-comparable form of a byte string. In that form, a string sorts before all longer strings that start with
// it. Zero bytes are escaped. In a run of zeros, the first zero stays and each further one becomes 0xFE. The run is followed by 0xFF if
// more bytes follow, and otherwise by another 0xFE. A string that does not end in a zero is terminated with a zero byte.
func appendEscaped(dst, v []byte) []byte {
	zeros := false
	for _, b := range v {
		switch {
		case b == 0 && zeros:
			dst = append(dst, 0xfe)
		case b == 0:
			dst, zeros = append(dst, 0), true
		case zeros:
			dst, zeros = append(dst, 0xff, b), false
		default:
			dst = append(dst, b)
		}
	}
	if zeros {
		return append(dst, 0xfe)
	}
	return append(dst, 0)
}

// appendLong appends the byte-comparable form of a number, in 1 to 9 bytes. The first bit is the sign. It is followed by a 1 bit for each
// additional byte, a 0 bit, and the bits of the value. For a negative number, all bits are inverted.
func appendLong(dst []byte, v int64) []byte {
	mask := uint64(v >> 63)
	u := uint64(v) ^ mask
	n := min(bits.Len64(u)/7+1, 9)
	start := len(dst)
	switch {
	case n == 9:
		dst = binary.BigEndian.AppendUint64(append(dst, 0xff), u|1<<63)
	default:
		u |= ^uint64(0) << (64 - n) >> (64 - 8*n)
		for i := n - 1; i >= 0; i-- {
			dst = append(dst, byte(u>>(8*i)))
		}
	}
	for i := start; i < len(dst); i++ {
		dst[i] ^= byte(mask)
	}
	return dst
}

// A varint of longVarint or more bytes is written with its length.
const longVarint = 7

// appendVarint appends an integer of any length.
func appendVarint(dst, v []byte) []byte {
	for len(v) > 1 && (v[0] == 0 && v[1] < 0x80 || v[0] == 0xff && v[1] >= 0x80) {
		v = v[1:]
	}
	sign, magnitude := byte(int8(v[0])>>7), v
	if v[0] == sign {
		magnitude = v[1:]
	}
	if len(magnitude) < longVarint {
		n := int64(int8(v[0]))
		for _, b := range v[1:] {
			n = n<<8 | int64(b)
		}
		return appendLong(dst, n)
	}
	dst = append(dst, ^sign)
	start := len(dst)
	dst = vint.Append(dst, uint64(len(magnitude)-longVarint))
	for i := start; i < len(dst); i++ {
		dst[i] ^= sign
	}
	return append(dst, magnitude...)
}

// appendUUID appends a UUID with its version first. The time of a version 1 UUID starts with its most significant bits.
func appendUUID(dst, v []byte, timeuuid bool) []byte {
	high, low := binary.BigEndian.Uint64(v), binary.BigEndian.Uint64(v[8:])
	version := high >> 12 & 15
	if version == 1 || timeuuid {
		high = version<<60 | high&0xfff<<48 | high>>16&0xffff<<32 | high>>32
	} else {
		high = version<<60 | high>>4&0x0ffffffffffff000 | high&0xfff
	}
	if timeuuid {
		low ^= 0x8080808080808080
	}
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(dst, high), low)
}

// appendDecimal appends a decimal as an exponent of 100 and a fraction with base-100 digits. The digits of a negative
// fraction are rounded down.
func appendDecimal(dst, v []byte) []byte {
	if len(v) < 5 {
		return appendEscaped(dst, v)
	}
	scale := int64(types.Int32(v))
	u := types.ParseVarintBytes(v[4:])
	negative := u.Sign() < 0
	if u.Sign() == 0 {
		return append(dst, 0x80)
	}
	digits := new(big.Int).Abs(u).Append(nil, 10)
	exponent := int64(len(digits)) - scale // the value is 0.digits times 10 to the exponent
	if exponent&1 != 0 {
		digits = append([]byte{'0'}, digits...)
		exponent++
	}
	digits = bytes.TrimRight(digits, "0")
	if len(digits)%2 != 0 {
		digits = append(digits, '0')
	}
	exponent /= 2
	header := byte(0x80 + nextComponent)
	if negative {
		exponent, header = -exponent, nextComponent
	}
	n := (bits.Len64(uint64(max(exponent, -exponent))) + 7) / 8
	if exponent < 0 {
		header -= byte(n)
	} else {
		header += byte(n)
	}
	dst = append(dst, header)
	for i := n - 1; i >= 0; i-- {
		dst = append(dst, byte(exponent>>(8*i)))
	}
	start := len(dst)
	for i := 0; i < len(digits); i += 2 {
		dst = append(dst, 0x80+(digits[i]-'0')*10+digits[i+1]-'0')
	}
	if negative {
		complementDigits(dst[start:])
	}
	return append(dst, 0)
}

// complementDigits negates, in place, a fraction that is given as base-100 digits, each offset by 0x80. In the result, only the first
// digit is negative. For example, the digits 12, 34 become -13, 66.
func complementDigits(digits []byte) {
	borrow := byte(0)
	for i := len(digits) - 1; i > 0; i-- {
		d := digits[i] - 0x80
		if d+borrow > 0 {
			digits[i], borrow = 0x80+100-d-borrow, 1
		}
	}
	digits[0] = 0x80 - (digits[0] - 0x80) - borrow
}

// appendElements appends the byte-comparable form of a collection, vector, tuple or user type. It writes each element after a separator
// byte, and then the byte that ends the sequence. It leaves out nulls at the end of a tuple.
func appendElements(dst []byte, t *types.Type, v []byte) []byte {
	switch t.Kind {
	case types.Vector:
		for range t.Dim {
			elem, tail, ok := t.NextItem(v)
			if !ok {
				break
			}
			dst, v = appendComponent(dst, t.Elems[0], elem, false), tail
		}
	case types.Tuple, types.UDT:
		end := len(dst)
		for _, et := range t.Elems {
			field, tail, more, err := types.NextField(v)
			if err != nil || !more {
				break
			}
			if dst, v = appendComponent(dst, et, field, false), tail; field != nil {
				end = len(dst)
			}
		}
		dst = dst[:end]
	default:
		n, rest, err := types.Elements(v)
		for i := 0; i < n*len(t.Elems) && err == nil; i++ {
			var elem []byte
			if elem, rest, err = types.NextElement(rest); err == nil {
				dst = appendComponent(dst, t.Elems[i%len(t.Elems)], elem, false)
			}
		}
	}
	return append(dst, endOfSequence)
}
