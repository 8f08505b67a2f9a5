// Package binread decodes the fields of Helenus's own binary formats, whose integers are those of the package encoding/binary.
package binread

import "encoding/binary"

// Reader decodes fields from the front of B. Errors are sticky: after a malformed field Bad is true, B is empty and all
// further fields are zero, so a caller can read everything first and check once. Byte fields share B's memory.
type Reader struct {
	B   []byte
	Bad bool
}

// Fail marks the input as malformed.
func (r *Reader) Fail() { r.B, r.Bad = nil, true }

// Uvarint reads an unsigned integer.
func (r *Reader) Uvarint() uint64 {
	if len(r.B) > 0 && r.B[0] < 0x80 {
		v := uint64(r.B[0])
		r.B = r.B[1:]
		return v
	}
	v, n := binary.Uvarint(r.B)
	if n <= 0 {
		r.Fail()
		return 0
	}
	r.B = r.B[n:]
	return v
}

// UvarintUpTo reads an unsigned integer that must not exceed the limit.
func (r *Reader) UvarintUpTo(limit uint64) uint64 {
	v := r.Uvarint()
	if v > limit {
		r.Fail()
		return 0
	}
	return v
}

// Varint reads a signed integer.
func (r *Reader) Varint() int64 {
	v := r.Uvarint()
	return int64(v>>1) ^ -int64(v&1)
}

// Count reads the number of elements that follow. Each element takes at least "size" bytes.
func (r *Reader) Count(size int) int {
	n := r.Uvarint()
	if n > uint64(len(r.B)/size) {
		r.Fail()
		return 0
	}
	return int(n)
}

// Byte reads a byte.
func (r *Reader) Byte() byte {
	if len(r.B) == 0 {
		r.Fail()
		return 0
	}
	v := r.B[0]
	r.B = r.B[1:]
	return v
}

// Int64 reads eight bytes, little-endian.
func (r *Reader) Int64() int64 {
	if len(r.B) < 8 {
		r.Fail()
		return 0
	}
	v := int64(binary.LittleEndian.Uint64(r.B))
	r.B = r.B[8:]
	return v
}

// Take reads n bytes. The result is nil if the input is malformed.
func (r *Reader) Take(n uint64) []byte {
	if r.Bad || n > uint64(len(r.B)) {
		r.Fail()
		return nil
	}
	v := r.B[:n:n]
	r.B = r.B[n:]
	return v
}

// Bytes reads a length, and then that many bytes. The result is never nil unless the input is malformed.
func (r *Reader) Bytes() []byte { return r.Take(r.Uvarint()) }
