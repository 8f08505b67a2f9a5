package row

import (
	"encoding/binary"
	"math/bits"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/binread"
)

// Reader is a binread.Reader that also decodes rows and their parts. It does not embed that type, so that a literal can name B.
type Reader binread.Reader

// Fail marks the input as malformed.
func (r *Reader) Fail() { (*binread.Reader)(r).Fail() }

// Uvarint reads an unsigned integer.
func (r *Reader) Uvarint() uint64 { return (*binread.Reader)(r).Uvarint() }

// Varint reads a signed integer.
func (r *Reader) Varint() int64 { return (*binread.Reader)(r).Varint() }

// Byte reads a byte.
func (r *Reader) Byte() byte { return (*binread.Reader)(r).Byte() }

// Int64 reads eight bytes, little-endian.
func (r *Reader) Int64() int64 { return (*binread.Reader)(r).Int64() }

// Bytes reads a length, and then that many bytes. The result is never nil unless the input is malformed.
func (r *Reader) Bytes() []byte { return (*binread.Reader)(r).Bytes() }

// count reads the number of elements that follow. Each element takes at least "size" bytes.
func (r *Reader) count(size int) int { return (*binread.Reader)(r).Count(size) }

// Uvarints reads a count and as many unsigned integers.
func (r *Reader) Uvarints() []uint64 {
	out := make([]uint64, r.count(1))
	for i := range out {
		out[i] = r.Uvarint()
	}
	return out
}

// AppendValues appends the values of a clustering or bound. It first writes their count. Each value is then preceded by its length plus
// one, and a nil value is written as a single 0.
func AppendValues(dst []byte, values [][]byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(values)))
	for _, v := range values {
		if v == nil {
			dst = append(dst, 0)
			continue
		}
		dst = binary.AppendUvarint(dst, uint64(len(v))+1)
		dst = append(dst, v...)
	}
	return dst
}

// Values reads a list of values and appends them to dst. The list may have at most "limit" values.
func (r *Reader) Values(dst [][]byte, limit int) [][]byte {
	n := r.count(1)
	if n > limit {
		r.Fail()
		return dst
	}
	for ; n > 0; n-- {
		dst = append(dst, r.value())
	}
	return dst
}

// value reads one value written by AppendValues.
func (r *Reader) value() []byte {
	n := r.Uvarint()
	if n == 0 {
		return nil
	}
	if n--; n > uint64(len(r.B)) {
		r.Fail()
		return nil
	}
	v := r.B[:n:n]
	r.B = r.B[n:]
	return v
}

// CompareEncoded reads an encoded clustering and compares it with the given values. The values may be just a prefix of a clustering. In
// that case, 0 means that the encoded clustering starts with them.
func (r *Reader) CompareEncoded(t *schema.Table, values [][]byte) int {
	n, result := r.count(1), 0
	for i := range n {
		v := r.value()
		if result == 0 && i < len(values) && i < len(t.Clustering) {
			result = t.Clustering[i].Compare(v, values[i])
		}
	}
	return result
}

// HasAll reports whether the row body at the front of r has a row marker and a cell in each of the given columns. It does not advance r.
// Call it only if Layout.Plain is set for the table, and the row has neither deletions nor expiring data.
func (r Reader) HasAll(columns ColumnSet) bool {
	if r.Byte() != bodyMarker || columns.Has(63) {
		return false
	}
	r.Int64()
	return r.Uvarint() == uint64(bits.OnesCount64(uint64(columns)))
}

// AppendSlice appends a slice.
func AppendSlice(dst []byte, s Slice) []byte {
	flags := byte(0)
	if s.Start.Inclusive {
		flags |= 1
	}
	if s.End.Inclusive {
		flags |= 2
	}
	dst = append(dst, flags)
	dst = AppendValues(dst, s.Start.Values)
	return AppendValues(dst, s.End.Values)
}

// Slice reads a slice. Each of its bounds may have at most "limit" values.
func (r *Reader) Slice(limit int) Slice {
	flags := r.Byte()
	return Slice{
		Start: Bound{r.Values(nil, limit), flags&1 != 0},
		End:   Bound{r.Values(nil, limit), flags&2 != 0},
	}
}
