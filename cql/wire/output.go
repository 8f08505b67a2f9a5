package wire

import (
	"io"
	"slices"

	"github.com/helenusdb/helenus/cql"
)

// Output collects envelopes for one write. In v3 and v4 they are written one after another, and each body is compressed if the connection
// uses compression. In v5 they are packed into segments. An Output is not safe for concurrent use.
//
// To write a message, append its body to the result of Begin and pass that to End:
//
//	buf := out.Begin()
//	buf = wire.AppendVoid(buf)
//	out.End(buf, wire.Header{...}, nil)
//
// Calling Begin again without End starts over. The zero value is ready for uncompressed envelopes without segments.
type Output struct {
	compression Compression
	framed      bool
	b           []byte // finished data, followed by the open segment (uncompressed v5) or the open envelope
	raw         []byte // payload of the open segment if it will be compressed (v5 with lz4)
	seg         int    // start of the open segment's payload in cur(); -1 if none is open
	scratch     []byte // a compressed body
	// tail, unless nil, has the last tailBytes of the only message. b then holds the start of that message, without a segment.
	tail      io.ReadCloser
	tailBytes int
}

// Prefix is the optional data before the message in a response. v3 has no warnings.
type Prefix struct {
	Tracing   bool
	TracingID [16]byte
	Warnings  []string
	Payload   string // an encoded [bytes map]
}

// Reset empties o and sets its format: whether it writes v5 segments, and which compression it uses. It releases each buffer whose
// capacity exceeds the given number of bytes.
func (o *Output) Reset(framed bool, c Compression, keep int) {
	o.framed, o.compression = framed, c
	o.Clear(keep)
}

// Clear empties o. It releases each buffer whose capacity exceeds the given number of bytes.
func (o *Output) Clear(keep int) {
	o.dropTail()
	if o.b = o.b[:0]; cap(o.b) > keep {
		o.b = nil
	}
	if o.raw = o.raw[:0]; cap(o.raw) > keep {
		o.raw = nil
	}
	if cap(o.scratch) > keep {
		o.scratch = nil
	}
	o.seg = -1
}

// CopyTo makes dst a copy of o. The copy leaves out the unfinished message that the last call of Begin has started. Another goroutine may
// be appending to that message meanwhile.
func (o *Output) CopyTo(dst *Output) {
	dst.compression, dst.framed, dst.seg = o.compression, o.framed, o.seg
	dst.b, dst.raw = append(dst.b[:0], o.b...), append(dst.raw[:0], o.raw...)
}

// Len returns the number of bytes collected. A v5 segment that is still being filled counts with its uncompressed size.
func (o *Output) Len() int { return len(o.b) + len(o.raw) + o.tailBytes }

// Cap returns the total capacity of o's buffers, in bytes.
func (o *Output) Cap() int { return cap(o.b) + cap(o.raw) + cap(o.scratch) }

// cur returns the buffer with the open segment or envelope.
func (o *Output) cur() *[]byte {
	if o.framed && o.compression == LZ4 {
		return &o.raw
	}
	return &o.b
}

// Begin returns the buffer to which the caller must append a message's body. The buffer already holds other bytes, so the body starts at
// its current length, not at offset 0.
func (o *Output) Begin() []byte {
	buf := *o.cur()
	if o.framed && o.seg < 0 {
		if o.compression == NoCompression {
			buf = append(buf, make([]byte, plainHeaderSize)...)
		}
		o.seg = len(buf)
		*o.cur() = buf
	}
	return append(buf, make([]byte, HeaderSize)...)
}

// End completes a message. The parameter buf is the buffer that Begin returned, with the body appended, and h is the message's header. End
// fills in the header's length, and sets the flags for compression and for the prefix p, which may be nil.
func (o *Output) End(buf []byte, h Header, p *Prefix) {
	cur := o.cur()
	env := len(*cur)
	if p != nil {
		buf, h.Flags = insertPrefix(buf, env+HeaderSize, h, p)
	}
	if o.compression != NoCompression && !o.framed {
		o.scratch = appendCompressedBody(o.scratch[:0], buf[env+HeaderSize:], o.compression)
		buf = append(buf[:env+HeaderSize], o.scratch...)
		h.Flags |= FlagCompressed
	}
	h.Length = int32(len(buf) - env - HeaderSize)
	putHeader(buf[env:], h)
	*cur = buf
	if o.framed && len(buf)-o.seg > MaxPayload {
		o.split(env)
	}
}

// Add copies a complete envelope. It must have the connection's version, with a compressed body if necessary.
func (o *Output) Add(envelope []byte) {
	buf := o.Begin()
	buf = append(buf[:len(buf)-HeaderSize], envelope...)
	cur := o.cur()
	env := len(*cur)
	*cur = buf
	if o.framed && len(buf)-o.seg > MaxPayload {
		o.split(env)
	}
}

// Single returns the only envelope in o, in the form that Add accepts. It returns nil if o does not hold exactly one envelope, or if the
// envelope does not fit into a segment. The result is valid until the next call.
func (o *Output) Single() []byte {
	b := *o.cur()
	if o.framed {
		if o.seg < 0 || o.compression == LZ4 && len(o.b) > 0 || o.compression != LZ4 && o.seg != plainHeaderSize {
			return nil
		}
		b = b[o.seg:]
	}
	if len(b) < HeaderSize || len(b) != HeaderSize+int(DecodeHeader(b).Length) {
		return nil
	}
	return b
}

// AddRaw copies bytes that are sent unchanged. In v5 they must be complete segments.
func (o *Output) AddRaw(b []byte) {
	o.seal()
	o.b = append(o.b, b...)
}

// Bytes completes the v5 segment that is being filled, and returns all collected bytes. The result is valid until the next call.
func (o *Output) Bytes() []byte {
	o.seal()
	return o.b
}

// insertPrefix inserts tracing id, warnings and custom payload before the message, which begins at buf[at].
func insertPrefix(buf []byte, at int, h Header, p *Prefix) ([]byte, Flags) {
	n := 0
	if p.Tracing {
		n = len(p.TracingID)
		h.Flags |= FlagTracing
	}
	warn := len(p.Warnings) > 0 && h.Version >= cql.V4
	if warn {
		h.Flags |= FlagWarning
		n += 2
		for _, w := range p.Warnings {
			n += 2 + len(clip(w))
		}
	}
	if p.Payload != "" {
		n += len(p.Payload)
		h.Flags |= FlagCustomPayload
	}
	if n == 0 {
		return buf, h.Flags
	}
	buf = slices.Grow(buf, n)
	end := len(buf)
	buf = buf[:end+n]
	copy(buf[at+n:], buf[at:end])
	dst := buf[at:at]
	if p.Tracing {
		dst = append(dst, p.TracingID[:]...)
	}
	if warn {
		AppendStringList(dst, p.Warnings)
	}
	copy(buf[at+n-len(p.Payload):], p.Payload)
	return buf, h.Flags
}

// seal closes the open segment, if there is one.
func (o *Output) seal() {
	if !o.framed || o.seg < 0 {
		return
	}
	if o.compression == LZ4 {
		if len(o.raw) > o.seg {
			o.b = AppendSegment(o.b, o.raw[o.seg:], true, true)
		}
		o.raw = o.raw[:0]
	} else if len(o.b) > o.seg {
		putSegmentHeader(o.b[o.seg-plainHeaderSize:], segmentHeader{wire: len(o.b) - o.seg, selfContained: true}, false)
		o.b = appendCRC32(o.b, o.b[o.seg:])
	} else {
		o.b = o.b[:o.seg-plainHeaderSize]
	}
	o.seg = -1
}

// This method handles an envelope that does not fit into the v5 segment that is being filled. The parameter env is the envelope's offset
// in the buffer. The method closes the segment just before that offset, and gives the envelope one or more segments of its own.
func (o *Output) split(env int) {
	if o.compression == LZ4 {
		if env > o.seg {
			o.b = AppendSegment(o.b, o.raw[o.seg:env], true, true)
		}
		rest := o.raw[env:]
		o.raw = o.raw[:0]
		whole := len(rest) <= MaxPayload
		for len(rest) > 0 {
			n := min(len(rest), MaxPayload)
			o.b = AppendSegment(o.b, rest[:n], whole, true)
			rest = rest[n:]
		}
		o.seg = -1
		return
	}
	const gap = trailerSize + plainHeaderSize
	if env > o.seg {
		n := len(o.b)
		o.b = append(o.b, make([]byte, gap)...)
		copy(o.b[env+gap:], o.b[env:n])
		putSegmentHeader(o.b[o.seg-plainHeaderSize:], segmentHeader{wire: env - o.seg, selfContained: true}, false)
		putCRC32(o.b[env:], o.b[o.seg:env])
		o.seg = env + gap
	}
	size := len(o.b) - o.seg
	if size <= MaxPayload {
		return
	}
	// Spread the parts out to make room for the segment headers and checksums between them. Begin with the last part, so that no part
	// overwrites one that has not been moved yet.
	parts := (size + MaxPayload - 1) / MaxPayload
	o.b = slices.Grow(o.b, (parts-1)*gap+trailerSize)
	o.b = o.b[:len(o.b)+(parts-1)*gap+trailerSize]
	for i := parts - 1; i >= 0; i-- {
		from := o.seg + i*MaxPayload
		n := min(MaxPayload, o.seg+size-from)
		to := from + i*gap
		copy(o.b[to:to+n], o.b[from:from+n])
		putSegmentHeader(o.b[to-plainHeaderSize:], segmentHeader{wire: n}, false)
		putCRC32(o.b[to+n:], o.b[to:to+n])
	}
	o.seg = -1
}
