package messaging

import (
	"encoding/binary"
	"sync"

	"github.com/pierrec/lz4/v4"
)

// These constants are the sizes of frames and messages, in bytes.
const (
	// maxPayload is the largest payload of a frame, both on the wire and after decompression.
	maxPayload   = 1<<17 - 1
	frameHeader  = 8
	frameTrailer = 4
	clockSize    = 4
	// largeMessage is a size limit. A larger body gets its own frames, and is sent on the connection for large messages.
	largeMessage = 64 << 10
	// smallestPacked is the size of the smallest payload that is compressed. Compressing a smaller payload costs more than it saves.
	smallestPacked = 256
	// writeStep is the number of buffered bytes at which the encoder's output is written to the connection.
	writeStep = 256 << 10
)

// encoder puts messages into frames. Its caller gets the frames from encoder.bytes, writes them to the connection, and then calls
// encoder.reset.
type encoder struct {
	buf []byte
	// This field is the offset in buf at which the unfinished frame begins, or -1 if there is no such frame.
	open     int
	clock    uint32
	compress bool
	headers  headerCodec
	// packed is the scratch buffer for compression.
	packed []byte
}

// encoders pools encoders between writes, so that an idle connection holds no buffer.
var encoders = sync.Pool{New: func() any { return &encoder{open: -1} }}

// newEncoder returns an encoder for one write to a link. The parameter "clock" is the sender's time in microseconds, counted from an
// arbitrary start.
func newEncoder(clock uint32, c *link) *encoder {
	e := encoders.Get().(*encoder)
	e.clock, e.compress, e.headers = clock, c.compress, headerCodec{}
	return e
}

// free returns the encoder to the pool.
func (e *encoder) free() {
	e.reset()
	if cap(e.buf) <= 2*writeStep {
		encoders.Put(e)
	}
}

// reset empties the encoder's buffer.
func (e *encoder) reset() { e.buf, e.open = e.buf[:0], -1 }

// begin opens a frame.
func (e *encoder) begin() {
	e.open = len(e.buf)
	e.headers.reset()
	e.buf = append(e.buf, make([]byte, frameHeader)...)
	e.buf = binary.LittleEndian.AppendUint32(e.buf, e.clock)
}

// message adds a message of at most largeMessage bytes.
func (e *encoder) message(h *header, body []byte) {
	if e.open >= 0 && len(e.buf)-e.open-frameHeader+maxHeader+len(body) > maxPayload {
		e.seal(true)
	}
	if e.open < 0 {
		e.begin()
	}
	e.buf = append(e.headers.append(e.buf, h), body...)
}

// This method adds a frame that holds the next part of a large message, and returns the rest of the body. h is the message's header for
// the first part, and nil for all later parts.
func (e *encoder) part(h *header, body []byte) (rest []byte) {
	if e.open >= 0 {
		e.seal(true)
	}
	e.begin()
	if h != nil {
		e.buf = e.headers.append(e.buf, h)
	}
	n := min(len(body), maxPayload-(len(e.buf)-e.open-frameHeader))
	e.buf = append(e.buf, body[:n]...)
	e.seal(false)
	return body[n:]
}

// seal finishes the open frame by writing its header and checksum.
func (e *encoder) seal(whole bool) {
	at := e.open + frameHeader
	size, raw := len(e.buf)-at, 0
	if e.compress && size >= smallestPacked {
		if n := e.pack(e.buf[at:]); n > 0 {
			raw, size = size, n
			e.buf = append(e.buf[:at], e.packed[:n]...)
		}
	}
	putFrameHeader(e.buf[e.open:], size, raw, whole)
	e.buf = binary.LittleEndian.AppendUint32(e.buf, crc32c(e.buf[at:]))
	e.open = -1
}

// lz4Compressors pools the compressors, because their tables are too large to keep one for each connection.
var lz4Compressors = sync.Pool{New: func() any { return new(lz4.Compressor) }}

// pack compresses payload into e.packed and returns the compressed size. It returns 0 if compression does not make the payload smaller.
func (e *encoder) pack(payload []byte) int {
	if cap(e.packed) < len(payload) {
		e.packed = make([]byte, maxPayload)
	}
	c := lz4Compressors.Get().(*lz4.Compressor)
	n, err := c.CompressBlock(payload, e.packed[:len(payload)-1])
	lz4Compressors.Put(c)
	// The compressed payload would not be smaller than the original.
	if err != nil {
		return 0
	}
	return n
}

// full reports whether the encoder has buffered enough bytes for a write.
func (e *encoder) full() bool { return len(e.buf) >= writeStep }

// bytes seals the open frame and returns all frames. They are valid until reset.
func (e *encoder) bytes() []byte {
	if e.open >= 0 {
		e.seal(true)
	}
	return e.buf
}

// putFrameHeader writes a frame's header to the first 8 bytes of b. The header begins with two sizes of 17 bits each. "size" is the
// payload's size on the wire, and "raw" is its uncompressed size, or 0 if the payload is not compressed. The next bit is "whole", which is
// set if the frame holds whole messages. Then come 5 zero bits and a 24-bit checksum.
func putFrameHeader(b []byte, size, raw int, whole bool) {
	v := uint64(size) | uint64(raw)<<17
	if whole {
		v |= 1 << 34
	}
	binary.LittleEndian.PutUint64(b, v)
	c := headerChecksum(b[:5])
	b[5], b[6], b[7] = byte(c), byte(c>>8), byte(c>>16)
}
