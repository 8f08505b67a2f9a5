package columnar

import (
	"encoding/binary"

	"github.com/helenusdb/helenus/internal/vint"
)

// input reads bytes that may be cut short or damaged. After a failure it stands at its end, and every method returns zero values.
type input struct {
	b      []byte
	at     int
	failed bool
}

// require fails unless ok is true, and reports whether nothing has failed so far.
func (in *input) require(ok bool) bool {
	if !ok {
		in.failed, in.at = true, len(in.b)
	}
	return !in.failed
}

func (in *input) byte() byte {
	if at := in.at; at < len(in.b) {
		in.at++
		return in.b[at]
	}
	in.failed = true
	return 0
}

func (in *input) take(n int) []byte {
	if !in.require(uint(n) <= uint(len(in.b)-in.at)) {
		return nil
	}
	in.at += n
	return in.b[in.at-n : in.at]
}

func (in *input) uvarint() uint64 {
	if in.at < len(in.b) && in.b[in.at] < 0x80 {
		return uint64(in.byte())
	}
	v, n := binary.Uvarint(in.b[in.at:])
	if !in.require(n > 0) {
		return 0
	}
	in.at += n
	return v
}

// count reads an unsigned varint that must not exceed most.
func (in *input) count(most int) int {
	v := in.uvarint()
	if !in.require(most >= 0 && v <= uint64(most)) {
		return 0
	}
	return int(v)
}

// vint reads Cassandra's unsigned variable-length integer.
func (in *input) vint() uint64 {
	if v, next := vint.At(in.b, in.at); next <= len(in.b) {
		in.at = next
		return v
	}
	v, tail, ok := vint.Read(in.b[in.at:])
	in.at = len(in.b) - len(tail)
	in.require(ok)
	return v
}

// vintCount reads a vint that counts bytes, or things of at least one byte, that are still to come.
func (in *input) vintCount() int {
	v := in.vint()
	if !in.require(v <= uint64(len(in.b)-in.at)) {
		return 0
	}
	return int(v)
}

// short reads two big-endian bytes.
func (in *input) short() int { return int(in.byte())<<8 | int(in.byte()) }

func zigzag(v uint64) uint64   { return v<<1 ^ uint64(int64(v)>>63) }
func unzigzag(v uint64) uint64 { return v>>1 ^ -(v & 1) }
