package attached

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math"
	"math/big"
	"slices"
	"strconv"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// A term is the short byte string under which an index stores a value. Equal values have equal terms. If the type supports range queries,
// a greater value never has a smaller term. Different values may share a term. That is safe, because the engine tests each row that the
// index finds against the query.

const (
	// maxTerm is the maximum length of a term in bytes. A longer term is cut to keptBytes, followed by a checksum of the whole term.
	maxTerm   = 64
	keptBytes = maxTerm - 4
	// gram is the length in bytes of the n-grams in an index for substring search. A text longer than maxGrammed has too many n-grams. It
	// gets the empty term instead, and is a candidate for every search.
	gram, maxGrammed = 4, 4 << 10
	// maxDigits is the number of leading digits of a decimal or varint that go into its term.
	maxDigits = 18
)

// appendTerm appends the index term of a value to dst. The result "exact" is true if no other value has the same term.
func appendTerm(dst []byte, t *types.Type, v []byte) (out []byte, exact bool) {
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
		return shorten(appendElements(dst, t, v), n), false
	default:
		dst = append(dst, v...)
	}
	return shorten(dst, n), len(v) < maxTerm
}

// shorten limits the term b[start:] to maxTerm bytes.
func shorten(b []byte, start int) []byte {
	if len(b)-start < maxTerm {
		return b
	}
	return binary.BigEndian.AppendUint32(b[:start+keptBytes], crc32.Checksum(b[start:], castagnoli))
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
		if dst, _ = appendTerm(dst, t.Elems[i%len(t.Elems)], element); len(dst) > n {
			dst = append(dst, byte(i))
		}
	}
	return dst
}

// prefixOf returns the first bytes of a term as a number, which decides most comparisons.
func prefixOf(term []byte) uint64 {
	var b [8]byte
	copy(b[:], term)
	return binary.BigEndian.Uint64(b[:])
}

// termKind is the kind of index that keeps a sorted dictionary from terms to rows. It serves equality and range restrictions, searches for
// elements of collections, and text searches.
type termKind struct{ *Index }

// valueType returns the type of the indexed values. For an index on map entries, it returns the type of the map's values.
func (k termKind) valueType() *types.Type {
	switch t := k.Def.Column.Type; k.Def.Target {
	case schema.TargetKeys:
		return t.Elems[0]
	case schema.TargetValues, schema.TargetEntries:
		return t.Elems[len(t.Elems)-1]
	default:
		return t
	}
}

func (k termKind) appendEntry(dst, key, value []byte) []byte {
	n := len(dst)
	dst, _ = appendTerm(dst, k.Def.Column.Type.Elems[0], key)
	dst, _ = appendTerm(append(dst, 0), k.valueType(), value)
	return shorten(dst, n)
}

// This method calls yield with each term of a row. A term is valid only during that call, and the same term may be passed several times.
func (k termKind) each(r *written, yield func(term []byte)) {
	var one [1]row.Cell
	def, cells := k.Def, k.cells(r, &one)
	for i := range cells {
		c := &cells[i]
		v := c.Value
		if def.Target == schema.TargetKeys || def.Target == schema.TargetValues && def.Column.Type.Kind == types.Set {
			v = c.Path
		}
		switch {
		case c.IsTombstone():
		case def.Target == schema.TargetEntries:
			r.terms = k.appendEntry(r.terms[:0], c.Path, v)
			yield(r.terms)
		case def.Analysis == nil:
			k.eachOfValue(r, v, yield)
		default:
			for text := range def.Analysis.Terms(v) {
				k.eachOfValue(r, text, yield)
			}
		}
	}
}

func (k termKind) eachOfValue(r *written, v []byte, yield func([]byte)) {
	switch {
	case !request.HasGrams(k.Def):
		r.terms, _ = appendTerm(r.terms[:0], k.valueType(), v)
		yield(r.terms)
	case len(v) == 0 || len(v) > maxGrammed:
		yield(nil)
	default:
		for i := range v {
			yield(v[i:min(i+gram, len(v))])
		}
	}
}

// span is the range of terms [low, high). If high is nil, the range has no upper limit.
type span struct{ low, high []byte }

// This function returns the smallest term that is greater than the given one.
func after(term []byte) []byte { return append(slices.Clip(term), 0) }

func only(term []byte) span { return span{term, after(term)} }

func (s span) isPoint() bool {
	return len(s.high) == len(s.low)+1 && s.high[len(s.low)] == 0 && bytes.HasPrefix(s.high, s.low)
}

func (s span) endsBefore(term []byte) bool { return s.high != nil && bytes.Compare(s.high, term) <= 0 }

// This function returns the range of all terms that start with the given prefix.
func beginning(prefix []byte) span {
	prefix = prefix[:min(len(prefix), keptBytes)]
	for n, b := range slices.Backward(prefix) {
		if b < 0xff {
			return span{prefix, append(slices.Clip(prefix[:n]), b+1)}
		}
	}
	return span{low: prefix}
}
