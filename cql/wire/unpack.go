package wire

import (
	"encoding/binary"
	"time"
)

// largeBody is a threshold for the decompressed size of a body, in bytes. A larger body is decompressed by the code in this file, and not
// by the LZ4 or Snappy library. The libraries use assembler code, which neither the scheduler nor the garbage collector can interrupt. The
// largest bodies take up to ten milliseconds, and requests on other connections would have to wait that long.
const largeBody = 1 << 20

// unpackStep is how many bytes are decompressed between two pauses. The pauses let other goroutines run.
const unpackStep = 256 << 10

// This type is a buffer that is being filled with decompressed data.
type unpacked struct {
	b    []byte // has the final length
	n    int    // bytes written so far
	last int    // position of the last pause
	// These two fields describe a match that has not been copied yet. The field "offset" says how many bytes back the match's source lies,
	// and the field "more" is the match's length. The copy is delayed so that consecutive matches with the same offset can be copied as
	// one. A long run of equal bytes consists of many such matches.
	offset, more int
}

// yield lets other goroutines run after every unpackStep bytes. It sleeps instead of calling runtime.Gosched. If no other goroutine is
// ready, Gosched returns at once, without polling the network or giving the processor to other processes.
func (u *unpacked) yield() {
	if u.n-u.last >= unpackStep {
		u.last = u.n
		time.Sleep(time.Microsecond) //nolint:forbidigo // it waits for nothing: it lets others go first
	}
}

// This constant is the length limit, in bytes, for the fast path that copies a literal or a match of a compressed block. Most literals and
// matches are within the limit. If the buffers have room, the fast path always copies exactly this many bytes. The excess bytes are
// overwritten by the next literal or match.
const short = 16

// This method appends the first n bytes of src. The result "ok" is false if src is too short or the buffer is full.
func (u *unpacked) literal(src []byte, n int) (ok bool) {
	if u.more > 0 && !u.run() {
		return false
	}
	if n <= short && len(src) >= short && len(u.b)-u.n >= short {
		copy(u.b[u.n:][:short], src[:short])
		u.n += n
		return true
	}
	if n > len(src) || n > len(u.b)-u.n {
		return false
	}
	for b := src[:n]; len(b) > 0; u.yield() {
		n := copy(u.b[u.n:], b[:min(len(b), unpackStep)])
		u.n += n
		b = b[n:]
	}
	return true
}

// This method appends a copy of n earlier bytes. The given offset says how far before the end of the output those bytes begin. Source and
// destination may overlap. The result is false if the offset is invalid or the buffer is full.
func (u *unpacked) match(offset, n int) (ok bool) {
	if u.more > 0 {
		if offset == u.offset {
			u.more += n
			return true
		}
		if !u.run() {
			return false
		}
	}
	if n <= short && offset >= short && offset <= u.n && len(u.b)-u.n >= short {
		copy(u.b[u.n:][:short], u.b[u.n-offset:][:short])
		u.n += n
		return true
	}
	u.offset, u.more = offset, n
	return true
}

// run copies the pending match.
func (u *unpacked) run() (ok bool) {
	if u.offset <= 0 || u.offset > u.n || u.more > len(u.b)-u.n {
		return false
	}
	for from, end := u.n-u.offset, u.n+u.more; u.n < end; u.yield() {
		u.n += copy(u.b[u.n:min(end, u.n+unpackStep)], u.b[from:u.n])
	}
	u.more = 0
	return true
}

// full reports whether the buffer is completely filled.
func (u *unpacked) full() bool { return (u.more == 0 || u.run()) && u.n == len(u.b) }

// unpackSnappy decompresses a Snappy block into dst, and reports whether the block fills dst exactly. src holds only the block's elements,
// without the length that precedes them. Source: format_description.txt of Snappy.
func unpackSnappy(dst, src []byte) bool {
	u := unpacked{b: dst}
	for len(src) > 0 {
		u.yield()
		tag := src[0]
		size := [4]int{1, 2, 3, 5}[tag&3] // size of the tag with its data
		n := int(tag>>2) + 1
		if tag&3 == 0 && n > 60 {
			size += n - 60
		}
		if len(src) < size {
			return false
		}
		ok := true
		switch tag & 3 {
		case 0:
			if size > 1 {
				var b [4]byte
				copy(b[:], src[1:size])
				n = int(binary.LittleEndian.Uint32(b[:])) + 1
			}
			src = src[size:]
			ok, size = u.literal(src, n), n
		case 1:
			ok = u.match(int(tag&0xe0)<<3|int(src[1]), int(tag>>2&7)+4)
		case 2:
			ok = u.match(int(binary.LittleEndian.Uint16(src[1:])), n)
		case 3:
			ok = u.match(int(binary.LittleEndian.Uint32(src[1:])), n)
		}
		if !ok {
			return false
		}
		src = src[size:]
	}
	return u.full()
}

// unpackLZ4 decompresses an LZ4 block into dst, and reports whether the block fills dst exactly. Source: lz4_Block_format.md of LZ4.
func unpackLZ4(dst, src []byte) bool {
	u := unpacked{b: dst}
	for len(src) > 0 {
		u.yield()
		token := src[0]
		n, rest, ok := lz4Length(int(token>>4), src[1:])
		if !ok || !u.literal(rest, n) {
			return false
		}
		if src = rest[n:]; len(src) == 0 { // the last sequence can end without a match
			break
		}
		if len(src) < 2 {
			return false
		}
		offset := int(binary.LittleEndian.Uint16(src))
		if n, src, ok = lz4Length(int(token&15), src[2:]); !ok || !u.match(offset, n+4) {
			return false
		}
	}
	return u.full()
}

// lz4Length decodes the length of a literal or a match. The parameter n holds the four length bits of the LZ4 token. If n is 15, further
// bytes of src are added to it. The function returns the length and the rest of src.
func lz4Length(n int, src []byte) (int, []byte, bool) {
	if n < 15 {
		return n, src, true
	}
	for i, b := range src {
		if n += int(b); b < 255 {
			return n, src[i+1:], true
		}
	}
	return 0, nil, false
}
