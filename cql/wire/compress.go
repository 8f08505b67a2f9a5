package wire

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"strings"
	"sync"

	"github.com/golang/snappy"
	"github.com/pierrec/lz4/v4"

	"github.com/helenusdb/helenus/cql"
)

// Compression is the compression agreed on in STARTUP.
type Compression uint8

// The compressions.
const (
	NoCompression Compression = iota
	LZ4
	Snappy
)

// String returns the name as in SUPPORTED and STARTUP, "" for none.
func (c Compression) String() string { return [...]string{"", "lz4", "snappy"}[c] }

// ParseCompression returns the compression that a STARTUP message names, ignoring case. Protocol v5 does not support snappy. Source:
// StartupMessage.execute.
func ParseCompression(name string, v cql.Version) (Compression, error) {
	switch strings.ToLower(name) {
	case "lz4":
		return LZ4, nil
	case "snappy":
		if v >= cql.V5 {
			return 0, cql.Protocolf("Snappy compression is not supported in protocol V5")
		}
		return Snappy, nil
	}
	return 0, cql.Protocolf("Unknown compression algorithm: %s", name)
}

// lz4Compressors pools compressors, because their hash tables are too large (136 KiB) for each connection to have one.
var lz4Compressors = sync.Pool{New: func() any { return new(lz4.Compressor) }}

// lz4Smallest is the smallest input, in bytes, that LZ4 can compress. LZ4's rules for the end of a block leave no room for a match in a
// shorter input.
const lz4Smallest = 13

// appendLZ4Block appends src as an LZ4 block, without a length before it. Incompressible data becomes a single run of
// literals, and an empty src the single byte 00.
func appendLZ4Block(dst, src []byte) []byte {
	if len(src) >= lz4Smallest {
		at := len(dst)
		dst = slices.Grow(dst, lz4.CompressBlockBound(len(src)))
		c := lz4Compressors.Get().(*lz4.Compressor)
		n, err := c.CompressBlock(src, dst[at:cap(dst)])
		lz4Compressors.Put(c)
		if err == nil && n > 0 {
			return dst[:at+n]
		}
		dst = dst[:at]
	}
	n := len(src)
	if n < 15 {
		return append(append(dst, byte(n)<<4), src...)
	}
	dst = append(dst, 0xf0)
	for n -= 15; n >= 255; n -= 255 {
		dst = append(dst, 255)
	}
	return append(append(dst, byte(n)), src...)
}

// largePools holds buffers for large decompressed bodies, with one pool for each power of two from 256 KiB to 16 MiB. Allocating a new
// buffer for each body would keep the garbage collector busy, and delay requests on other connections.
var largePools [largeBits - smallBits + 1]sync.Pool

const smallBits, largeBits = 18, 24

// largeClass returns the index in largePools for a buffer of the given size, or -1 if buffers of that size are not pooled.
func largeClass(size int) int {
	if class := bits.Len(uint(size-1)) - smallBits; size > 0 && class < len(largePools) {
		return max(class, -1)
	}
	return -1
}

// roomSize returns how many bytes roomFor allocates when it is asked for the given size.
func roomSize(size int) int {
	if class := largeClass(size); class >= 0 {
		return 1 << (class + smallBits)
	}
	return size
}

// roomFor returns an empty buffer whose capacity is at least the given size. It reuses b if b is large enough.
func roomFor(b []byte, size int) []byte {
	class := largeClass(size)
	if size <= cap(b) || class < 0 {
		return slices.Grow(b[:0], size)
	}
	dropLarge(b)
	if p, ok := largePools[class].Get().(*[]byte); ok {
		return (*p)[:0]
	}
	b = make([]byte, 0, roomSize(size))
	Touch(b[:size])
	return b
}

// Touch writes to every page of b, so that the operating system maps the memory now. That takes milliseconds for the largest messages.
// Without Touch, the page faults would happen during a copy or a decompression. The garbage collector cannot interrupt those, so the whole
// process would have to wait.
func Touch(b []byte) {
	const page = 4 << 10
	for i := 0; i < len(b); i += page {
		b[i] = 0
	}
}

// dropLarge puts a buffer that roomFor has allocated back into its pool. The caller must not use the buffer afterwards.
func dropLarge(b []byte) {
	if class := largeClass(cap(b)); class >= 0 && cap(b) == roomSize(cap(b)) {
		largePools[class].Put(&b)
	}
}

// lz4Ratio and snappyRatio are the highest compression ratios that these formats can reach. In LZ4, one byte of a match expands to at most
// 255 bytes. In Snappy, a copy instruction of 3 bytes expands to at most 64 bytes. A message that declares a higher ratio is refused
// before memory is allocated for it.
const (
	lz4Ratio    = 255
	snappyRatio = 22
)

// lz4Size returns an error if the LZ4 block src cannot possibly decompress to the given size.
func lz4Size(src []byte, size int) *cql.Error {
	if size > (len(src)+1)*lz4Ratio {
		return cql.Protocolf("Invalid LZ4 length %d of a block of %d bytes", size, len(src))
	}
	return nil
}

// decodeLZ4Block decompresses src, and fails unless the result has exactly the given size. It reuses dst if dst is large enough. The
// caller must use the returned slice instead of dst from now on, even after an error.
func decodeLZ4Block(dst, src []byte, size int) ([]byte, *cql.Error) {
	if err := lz4Size(src, size); err != nil {
		return dst, err
	}
	dst = roomFor(dst, max(size, 1))[:size]
	if size == 0 {
		if len(src) == 1 && src[0] == 0 {
			return dst, nil
		}
		return dst, cql.Protocolf("Invalid LZ4 block: declared empty but is not")
	}
	if size > largeBody {
		if !unpackLZ4(dst, src) {
			return dst, cql.Protocolf("Invalid LZ4 block: it does not hold the %d bytes that it declares", size)
		}
		return dst, nil
	}
	n, err := lz4.UncompressBlock(src, dst)
	if err != nil || n != size {
		return dst, cql.Protocolf("Invalid LZ4 block: declared %d bytes, holds %d", size, max(n, 0))
	}
	return dst, nil
}

// appendCompressedBody compresses the body of a v3 or v4 envelope with c, and appends the result. For lz4, the result is the uncompressed
// length as a big-endian [int], followed by a block. For snappy, it is only a block.
func appendCompressedBody(dst, body []byte, c Compression) []byte {
	if c == LZ4 {
		return appendLZ4Block(AppendInt(dst, int32(len(body))), body)
	}
	at := len(dst)
	dst = slices.Grow(dst, snappy.MaxEncodedLen(len(body)))
	enc := snappy.Encode(dst[at:cap(dst)], body)
	return dst[:at+len(enc)]
}

// compressedBodySize returns the uncompressed length that the body of a v3 or v4 envelope declares. It returns an error if that length is
// impossible or exceeds the given maximum.
func compressedBodySize(body []byte, c Compression, max int) (int, *cql.Error) {
	if c == LZ4 {
		if len(body) < 5 {
			return 0, cql.Protocolf("Invalid LZ4 body of %d bytes", len(body))
		}
		size := int(int32(binary.BigEndian.Uint32(body)))
		if size < 0 || size > max {
			return 0, cql.Protocolf("Invalid LZ4 length %d, maximum is %d", size, max)
		}
		return size, lz4Size(body[4:], size)
	}
	size, err := snappy.DecodedLen(body)
	if err != nil || size > max || size > len(body)*snappyRatio {
		return 0, cql.Protocolf("Invalid Snappy length %d of a body of %d bytes", size, len(body))
	}
	return size, nil
}

// decodeCompressedBody decompresses the body of a v3 or v4 envelope. The given size must come from compressedBodySize. The caller must use
// the returned slice instead of dst from now on, even after an error.
func decodeCompressedBody(dst, body []byte, c Compression, size int) ([]byte, *cql.Error) {
	if c == LZ4 {
		return decodeLZ4Block(dst, body[4:], size)
	}
	dst = roomFor(dst, size)[:size]
	if !decodeSnappy(dst, body) {
		return dst, cql.Protocolf("Invalid Snappy body")
	}
	return dst, nil
}

// decodeSnappy decompresses a Snappy block and reports whether it fills dst exactly.
func decodeSnappy(dst, body []byte) bool {
	if len(dst) > largeBody {
		_, head := binary.Uvarint(body)
		return unpackSnappy(dst, body[head:])
	}
	out, err := snappy.Decode(dst, body)
	return err == nil && len(out) == len(dst)
}
