package sstable

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/helenusdb/helenus/internal/vint"
)

func isEOF(err error) bool { return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) }

// cursor decodes bytes in memory. The first error is stored in the field err. From then on, all methods return zero values. Returned
// slices share the memory of the field b.
type cursor struct {
	b    []byte
	i    int
	file string
	base int64 // position of b[0] in the file
	data bool  // base is a position in the uncompressed data
	err  error
	// The field "need" is set together with err if the buffer b is too short. It is the length that the buffer must have, as far as that
	// is known.
	need int
	// The field "quiet" makes the cursor report missing bytes with the constant error errShort, which avoids an allocation. The caller
	// must then either provide more bytes, or call tooShort for the detailed error.
	quiet bool
}

// errShort is the error that a cursor reports when it runs out of bytes, if cursor.quiet is set.
var errShort = errors.New("more bytes are needed")

// at returns the position of the next byte in the file.
func (c *cursor) at() int64 { return c.base + int64(c.i) }

// left returns the number of remaining bytes.
func (c *cursor) left() int { return len(c.b) - c.i }

// fail sets c.err to a *CorruptError with the current position, unless the cursor already has an error.
func (c *cursor) fail(format string, args ...any) {
	if c.err == nil {
		c.err = &CorruptError{File: c.file, Offset: c.at(), Data: c.data, Reason: fmt.Sprintf(format, args...)}
	}
}

// take returns the next n bytes.
func (c *cursor) take(n int) []byte {
	if c.err != nil {
		return nil
	}
	if n < 0 || n > len(c.b)-c.i {
		c.short(n)
		return nil
	}
	c.i += n
	return c.b[c.i-n : c.i : c.i]
}

func (c *cursor) short(n int) {
	if n < 0 || n > math.MaxInt-c.i {
		c.fail("impossible length")
		return
	}
	if c.need = c.i + n; c.quiet {
		c.err = errShort
	} else {
		c.err = c.tooShort()
	}
}

// tooShort returns the error for a cursor that needs more bytes than there are.
func (c *cursor) tooShort() error {
	return &CorruptError{File: c.file, Offset: c.at(), Data: c.data,
		Reason: fmt.Sprintf("%d bytes are needed, but %d are left", c.need-c.i, c.left())}
}

func (c *cursor) u8() byte {
	if c.err != nil {
		return 0
	}
	if c.i >= len(c.b) {
		c.short(1)
		return 0
	}
	c.i++
	return c.b[c.i-1]
}

func (c *cursor) u16() int {
	if b := c.take(2); b != nil {
		return int(binary.BigEndian.Uint16(b))
	}
	return 0
}

func (c *cursor) u32() uint32 {
	if b := c.take(4); b != nil {
		return binary.BigEndian.Uint32(b)
	}
	return 0
}

func (c *cursor) i32() int32 { return int32(c.u32()) }

func (c *cursor) i64() int64 {
	if b := c.take(8); b != nil {
		return int64(binary.BigEndian.Uint64(b))
	}
	return 0
}

func (c *cursor) f64() float64 { return math.Float64frombits(uint64(c.i64())) }

// uvint reads Cassandra's unsigned variable-length integer. Source: org.apache.cassandra.utils.vint.VIntCoding.
func (c *cursor) uvint() uint64 {
	if c.err != nil {
		return 0
	}
	if c.i >= len(c.b) {
		c.short(1)
		return 0
	}
	first := c.b[c.i]
	if first < 0x80 {
		c.i++
		return uint64(first)
	}
	if v, next := vint.At(c.b, c.i); next <= len(c.b) {
		c.i = next
		return v
	}
	v, tail, ok := vint.Read(c.b[c.i:])
	if !ok {
		c.i++
		c.short(vint.Size(first) - 1)
		return 0
	}
	c.i = len(c.b) - len(tail)
	return v
}

// svint reads a signed integer in zigzag encoding.
func (c *cursor) svint() int64 {
	u := c.uvint()
	return int64(u>>1) ^ -int64(u&1)
}

// This method reads the number of elements that follow. It fails if that many elements, of at least "size" bytes each, cannot fit into the
// remaining bytes.
func (c *cursor) count(size int) int {
	v := c.uvint()
	if c.err == nil && v > uint64(c.left()/size) {
		c.short32(v, size)
		return 0
	}
	return int(v)
}

// short32 records the error that n elements of the given size do not fit into the remaining bytes.
func (c *cursor) short32(n uint64, size int) {
	if n > math.MaxInt32 {
		c.fail("impossible count %d", n)
		return
	}
	c.short(int(n) * size)
}

// count32 reads the number of elements that follow, stored as an int32. It fails if that many elements, of at least "size" bytes each,
// cannot fit into the remaining bytes.
func (c *cursor) count32(size int) int {
	v := c.i32()
	if c.err != nil {
		return 0
	}
	if v < 0 {
		c.fail("negative count %d", v)
		return 0
	}
	if int(v) > c.left()/size {
		c.short32(uint64(v), size)
		return 0
	}
	return int(v)
}

// sbytes reads a 16-bit length and as many bytes. The result is only nil after an error.
func (c *cursor) sbytes() []byte { return c.take(c.u16()) }

// vbytes reads a variable-length integer and as many bytes.
func (c *cursor) vbytes() []byte {
	n := c.uvint()
	if n > math.MaxInt32 {
		c.fail("impossible length %d", n)
		return nil
	}
	return c.take(int(n))
}

// utf reads a string that Java's writeUTF has written. Java's encoding differs from UTF-8 only for characters that SSTables do not use, so
// the bytes are treated as UTF-8.
func (c *cursor) utf() string { return string(c.sbytes()) }
