// Package vint encodes and decodes Cassandra's variable-length integers of 1 to 9 bytes. The first byte begins with as many one bits as
// there are further bytes, and the number is big-endian. Source: org.apache.cassandra.utils.vint.VIntCoding.
//
// Append, Put, Len and At are small enough to be inlined into the loops that read and write rows.
package vint

import (
	"encoding/binary"
	"math/bits"
)

// Append appends an unsigned number. It may overwrite up to six bytes of the spare capacity after the result.
func Append(dst []byte, v uint64) []byte {
	if v < 0x80 {
		return append(dst, byte(v))
	}
	n := (639 - 9*bits.LeadingZeros64(v)) >> 6 // total number of bytes
	if n == 9 {
		return binary.BigEndian.AppendUint64(append(dst, 0xff), v)
	}
	// The encoding begins with n-1 bits set to 1 and one bit set to 0, followed by the value. Shift it left, so that it starts in the
	// first of the eight bytes.
	v |= uint64(1<<(n-1)-1) << (7*n + 1)
	return binary.BigEndian.AppendUint64(dst, v<<(64-8*n))[:len(dst)+n]
}

// AppendSigned appends a signed number, which is its zigzag encoding as an unsigned number.
func AppendSigned(dst []byte, v int64) []byte { return Append(dst, uint64(v<<1)^uint64(v>>63)) }

// Len returns the length of an unsigned number's encoding.
func Len(v uint64) int { return (639 - 9*bits.LeadingZeros64(v|1)) >> 6 }

// form describes the vints of one length. Multiplying a value by "scale" moves it to the top of a word.
type form struct {
	scale, marks uint64
	length       int
}

// forms holds the form for each length of a value in bits, up to those that fit into eight bytes.
var forms = func() (all [57]form) {
	for width := range all {
		n := max((width+6)/7, 1)
		all[width] = form{1 << (64 - 8*n), ^(^uint64(0) >> (n - 1)), n}
	}
	return all
}()

// Put is Append for a caller that has room for any number, and needs no branch for the length, which it returns.
// It may overwrite all nine bytes.
func Put(b *[9]byte, v uint64) int {
	if width := bits.Len64(v); width < len(forms) {
		f := &forms[width]
		binary.BigEndian.PutUint64(b[:], v*f.scale|f.marks)
		return f.length
	}
	b[0] = 0xff
	binary.BigEndian.PutUint64(b[1:], v)
	return 9
}

// Size returns the length of the encoding that begins with the given byte.
func Size(first byte) int { return 1 + bits.LeadingZeros8(^first) }

// Read decodes the unsigned number at the start of b, and returns the bytes after it. The result ok is false if b is too short.
func Read(b []byte) (v uint64, tail []byte, ok bool) {
	if len(b) == 0 {
		return 0, nil, false
	}
	size := Size(b[0])
	if len(b) < size {
		return 0, nil, false
	}
	v = uint64(b[0] & (0xff >> size))
	for _, x := range b[1:size] {
		v = v<<8 | uint64(x)
	}
	return v, b[size:], true
}

// ReadSigned is Read for the result of AppendSigned.
func ReadSigned(b []byte) (v int64, tail []byte, ok bool) {
	u, tail, ok := Read(b)
	return int64(u>>1) ^ -int64(u&1), tail, ok
}

// At is the fast path of Read. It decodes the number at b[i], and returns it with the position after it. It loads eight bytes at once. If
// fewer than eight bytes remain, or the number is nine bytes long, it returns a position beyond the end of b.
func At(b []byte, i int) (uint64, int) {
	if i > len(b)-8 || b[i] == 0xff {
		return 0, len(b) + 1
	}
	v := binary.BigEndian.Uint64(b[i:])
	if int64(v) >= 0 {
		return v >> 56, i + 1
	}
	n := bits.LeadingZeros64(^v) + 1
	return v << (n & 63) >> (-7 * n & 63), i + n
}
