package wire

import (
	"errors"
	"fmt"

	"github.com/helenusdb/helenus/cql"
)

// DefaultMaxFrame is the default of native_transport_max_frame_size, in bytes.
const DefaultMaxFrame = 16 << 20

// These constants limit what a client may send. The limits maxStartupBody and maxAuthResponseBody apply until the connection is READY. An
// oversized frame is skipped if it has at most maxSkip bytes; otherwise the connection is closed.
const (
	maxStartupBody      = 8 << 10
	maxAuthResponseBody = 4 << 10
	maxSkip             = 64 << 20
	maxEmptySegments    = 64
)

// ErrMore is returned by Decoder.Next if the input ends before the next envelope does.
var ErrMore = errors.New("more bytes are needed")

// Fault is a protocol error. It holds the error to send to the client, and says whether the connection must be closed.
type Fault struct {
	Err    *cql.Error
	Stream int16
	Close  bool
	// Version is the version of the faulty message if it is supported, else 0.
	Version cql.Version
	// Legacy is 1 or 2 if the client speaks that protocol version, and 0 otherwise. The answer to such a client needs the old 8-byte
	// header (see AppendLegacyError).
	Legacy cql.Version
	// Usual is true for an error that even a correct client can cause. For example, drivers that support DataStax Enterprise first try
	// that product's protocol versions 65 and 66.
	Usual bool
}

// Error returns the message of the answer.
func (f *Fault) Error() string { return f.Err.Message }

// Decoder decodes envelopes from a stream of bytes that its caller reads. It checks versions, directions, opcodes, lengths and checksums,
// unpacks v5 segments, assembles large messages, and decompresses. It does no I/O. It never allocates more than twice the number of bytes
// received. For responses and for compressed input it may allocate MaxFrame bytes more.
//
// After ErrMore the caller must provide more input and call again. Need returns the minimum length of the input.
type Decoder struct {
	// KeepPayloads makes the decoder store a request's custom payload in Envelope.Payload.
	KeepPayloads bool
	// Responses makes the decoder accept responses instead of requests, for clients.
	Responses bool
	// MaxFrame is the maximum frame size in bytes. 0 means DefaultMaxFrame. In v3 and v4 the size includes the header. In v5 it covers
	// only the body.
	MaxFrame int
	// Limited restricts a connection that has not logged in to the small bodies of a handshake.
	Limited bool
	// Oldest, unless 0, is the lowest accepted version.
	Oldest cql.Version
	// Channel identifies the connection in checksum errors.
	Channel string
	// Reserve is an optional callback that accounts for the decoder's memory. The decoder calls it before its buffers grow to n bytes in
	// total, if n exceeds ReserveFrom. The callback may block. If it returns false, the connection ends. The decoder's owner should count
	// both the memory that Held reports and the bodies of envelopes that have Copied set.
	Reserve func(n int) bool

	version     cql.Version // 0 until STARTUP is accepted
	compression Compression
	framed      bool

	need    int    // minimum length of the input
	skip    int    // bytes of the stream still to be skipped
	after   *Fault // error to return after skipping
	seg     []byte // rest of the current self-contained segment
	copied  bool   // seg is in scratch
	scratch []byte // decompressed segment or body
	large   []byte // parts of a message that spans several segments
	dropped int    // remaining bytes of an oversized message in segments
	empties int    // consecutive empty segments
}

// SetReady switches the decoder to the format that STARTUP has negotiated: the compression c and, from v5 on, segments. The new format
// applies to all bytes after the message that Next returned last, which is the STARTUP or READY.
func (d *Decoder) SetReady(v cql.Version, c Compression) {
	d.version, d.compression, d.framed = v, c, v >= cql.V5
}

// Need returns the minimum length of the input with which Next can succeed.
func (d *Decoder) Need() int { return max(d.need, 1) }

// Held returns the total capacity of the decoder's buffers, in bytes.
func (d *Decoder) Held() int { return cap(d.large) + cap(d.scratch) }

// InFrame reports whether the decoder has consumed part of a message, and is waiting for the rest.
func (d *Decoder) InFrame() bool { return len(d.large) > 0 || d.skip > 0 || d.dropped > 0 }

// Abandon hands the buffer with the last envelope's body over to the caller, so that the decoder never reuses it. This is needed only for
// an envelope whose field Copied is set.
func (d *Decoder) Abandon() { d.scratch = nil }

// Trim releases each buffer whose capacity exceeds the given number of bytes, so that other decoders can use the memory. Call it between
// messages.
func (d *Decoder) Trim(keep int) {
	if len(d.seg) == 0 && cap(d.scratch) > keep {
		dropLarge(d.scratch)
		d.scratch = nil
	}
	if len(d.large) == 0 && cap(d.large) > keep {
		d.large = nil
	}
}

func (d *Decoder) maxFrame() int {
	if d.MaxFrame > 0 {
		return d.MaxFrame
	}
	return DefaultMaxFrame
}

// Next decodes the next envelope from the given bytes, and also returns how many bytes it consumed. The error is ErrMore or a *Fault. If
// the Fault does not have Close set, the faulty message has been skipped and decoding can go on. The bodies of this envelope and of later
// ones may point into the consumed bytes. So the caller must not change those bytes until Next returns ErrMore.
func (d *Decoder) Next(in []byte) (e Envelope, n int, err error) {
	if d.skip > 0 {
		n = min(len(in), d.skip)
		if d.skip -= n; d.skip > 0 {
			d.need = 1
			return e, n, ErrMore
		}
		if f := d.after; f != nil {
			d.after = nil
			return e, n, f
		}
	}
	if !d.framed {
		var k int
		e, k, err = d.fromStream(in[n:])
		return e, n + k, err
	}
	for {
		if len(d.seg) > 0 {
			e, err = d.fromSegment()
			return e, n, err
		}
		k, done, err := d.segment(in[n:])
		n += k
		if err != nil {
			return e, n, err
		}
		if done {
			e, err = d.fromLarge()
			return e, n, err
		}
	}
}

// more records the number of bytes needed and returns ErrMore.
func (d *Decoder) more(need int) error {
	d.need = need
	return ErrMore
}

// fatal returns a Fault that closes the connection. The Fault has no stream id.
func fatal(err *cql.Error) *Fault { return &Fault{Err: err, Close: true} }

// fromStream decodes an envelope that is not wrapped in a segment. That is the format of v3 and v4, and of v5 until the connection is
// READY.
func (d *Decoder) fromStream(in []byte) (e Envelope, n int, err error) {
	if len(in) == 0 {
		return e, 0, d.more(1)
	}
	if f := d.checkVersion(in); f != nil {
		return e, 0, f
	}
	if len(in) < HeaderSize {
		return e, 0, d.more(HeaderSize)
	}
	h := DecodeHeader(in)
	f := d.checkLength(&h)
	switch {
	case f != nil && f.Close:
		return e, 0, f
	case f != nil: // too big, but small enough to be skipped
		return d.skipBody(in, h, f)
	}
	if f = d.checkHeader(&h); f != nil {
		if f.Close {
			return e, 0, f
		}
		return d.skipBody(in, h, f)
	}
	end := HeaderSize + int(h.Length)
	if len(in) < end {
		return e, 0, d.more(end)
	}
	e = Envelope{Header: h, Body: in[HeaderSize:end:end]}
	return e, end, d.open(&e)
}

// skipBody discards the body of the faulty message with the header h, and returns the fault f. If the body has not arrived completely,
// skipBody returns ErrMore instead. Next then returns f later, once the rest of the body is skipped.
func (d *Decoder) skipBody(in []byte, h Header, f *Fault) (Envelope, int, error) {
	end := HeaderSize + int(h.Length)
	if len(in) >= end {
		return Envelope{}, end, f
	}
	d.skip, d.after = end-len(in), f
	return Envelope{}, len(in), d.more(1)
}

// checkVersion returns a Fault if the next message has a protocol version that is not accepted. Like Cassandra, it needs only the
// message's first byte, because an old client or a client of another protocol may never send a complete header. If the stream id has
// already arrived, the Fault includes that id.
func (d *Decoder) checkVersion(in []byte) *Fault {
	v := cql.Version(in[0] & 0x7f)
	if v.Supported() && v >= d.Oldest {
		return nil
	}
	f := fatal(versionError(v, d.Oldest))
	f.Usual = v == 65 || v == 66
	if (v == 1 || v == 2) && !d.framed { // a client that uses segments does not understand the old header any more
		f.Legacy = v
	} else if len(in) >= 4 {
		f.Stream = DecodeHeader(append(in[:4:4], make([]byte, HeaderSize-4)...)).Stream
	}
	return f
}

// fault returns a Fault for the message with header h.
func (h *Header) fault(close bool, err *cql.Error) *Fault {
	return &Fault{Err: err, Stream: h.Stream, Version: h.Version, Close: close}
}

// checkLength returns a Fault if the header declares a body length that is negative or too large.
func (d *Decoder) checkLength(h *Header) *Fault {
	n, limit := int(h.Length), d.maxFrame()
	switch {
	case n < 0:
		return h.fault(true, cql.Protocolf("Invalid value for envelope header body length field: %d", n))
	case d.Limited:
		if limit = maxStartupBody; h.Opcode == OpAuthResponse {
			limit = maxAuthResponseBody
		}
		if n > limit {
			return h.fault(true, tooBig(n+HeaderSize, limit+HeaderSize))
		}
	case d.framed && n > limit:
		return h.fault(n > maxSkip, cql.Invalidf("CQL Message of size %d bytes exceeds allowed maximum of %d bytes", n, limit))
	case !d.framed && n+HeaderSize > limit:
		return h.fault(n > maxSkip, tooBig(n+HeaderSize, limit))
	}
	return nil
}

func tooBig(n, limit int) *cql.Error {
	return cql.Invalidf("Request is too big: length %d exceeds maximum allowed length %d.", n, limit)
}

// checkHeader returns an error with Cassandra's text for a wrong version, direction or opcode.
func (d *Decoder) checkHeader(h *Header) *Fault {
	switch {
	case h.Version.Beta() && h.Flags&FlagBeta == 0:
		return h.fault(false, cql.Protocolf("Beta version of the protocol used (%s), but USE_BETA flag is unset", h.Version))
	case d.version != 0 && h.Version != d.version:
		blank := " "
		if d.framed {
			blank = ""
		}
		return h.fault(false, cql.Protocolf("Invalid message version. Got %s but previous%smessages on this connection had version %s",
			h.Version, blank, d.version))
	case !h.Opcode.Known():
		return h.fault(false, cql.Protocolf("Unknown opcode %d", int(h.Opcode)))
	case h.Response != d.Responses:
		return h.fault(true, directionError(d.Responses, h.Opcode))
	case h.Opcode == OpCredentials:
		return h.fault(false, cql.Protocolf("Unsupported message"))
	case h.Opcode.IsRequest() == d.Responses:
		return h.fault(false, directionError(!d.Responses, h.Opcode))
	case h.Flags&FlagCustomPayload != 0 && h.Version < cql.V4:
		return h.fault(false, cql.Protocolf("Received frame with CUSTOM_PAYLOAD flag for native protocol version < 4"))
	}
	return nil
}

// directionError returns Cassandra's error for a request that arrives in place of a response, or the reverse. The parameter expectResponse
// is true if the opcode or the receiver requires a response.
func directionError(expectResponse bool, o Opcode) *cql.Error {
	want, got := "REQUEST", "RESPONSE"
	if expectResponse {
		want, got = got, want
	}
	return cql.Protocolf("Wrong protocol direction (expected %s, got %s) for opcode %d (%s)", want, got, int(o), o)
}

// This method decompresses the body of e. For a request, it also removes the custom payload from the body.
func (d *Decoder) open(e *Envelope) error {
	if e.Flags&FlagCompressed != 0 && e.Version < cql.V5 {
		switch {
		case d.compression != NoCompression:
			size, err := compressedBodySize(e.Body, d.compression, d.maxFrame())
			if err == nil && size > cap(d.scratch) {
				err = d.reserve(roomSize(size) + cap(d.large))
			}
			if err != nil {
				return e.fault(true, err)
			}
			if d.scratch, err = decodeCompressedBody(d.scratch, e.Body, d.compression, size); err != nil {
				return e.fault(true, err)
			}
			e.Body, e.Copied = d.scratch, true
		case e.Opcode != OpOptions: // old versions of gocql set the flag on OPTIONS, which has no body
			return e.fault(true, cql.Protocolf("Compressed frame, but no compression was agreed on"))
		}
	}
	if e.Flags&FlagCustomPayload != 0 && !d.Responses {
		r := NewReader(e.Body)
		r.SkipBytesMap()
		if r.err != nil {
			return e.fault(false, r.err)
		}
		rest := r.Rest()
		if d.KeepPayloads {
			e.Payload = string(e.Body[:len(e.Body)-len(rest)])
		}
		e.Body = rest
	}
	return nil
}

// This method decodes a v5 segment. The result "done" is true if the segment completes a message that spans several segments. That message
// is then in d.large.
func (d *Decoder) segment(in []byte) (n int, done bool, err error) {
	lz4 := d.compression == LZ4
	size := headerSizeOf(lz4)
	if len(in) < size {
		return 0, false, d.more(size)
	}
	h, bad := decodeSegmentHeader(in, lz4, d.Channel)
	if bad != nil {
		return 0, false, fatal(bad)
	}
	if d.Limited && max(h.wire, h.raw) > maxStartupBody+HeaderSize {
		return 0, false, fatal(tooBig(max(h.wire, h.raw), maxStartupBody+HeaderSize))
	}
	end := size + h.wire + trailerSize
	if len(in) < end {
		return 0, false, d.more(end)
	}
	if bad = checkPayload(in[size:end], h.wire, d.Channel); bad != nil {
		return 0, false, fatal(bad)
	}
	payload, copied := in[size:size+h.wire:size+h.wire], false
	if h.raw > 0 {
		if d.scratch, bad = decodeLZ4Block(d.scratch, payload, h.raw); bad != nil {
			return 0, false, fatal(bad)
		}
		payload, copied = d.scratch, true
	}
	if len(payload) == 0 {
		if d.empties++; d.empties >= maxEmptySegments {
			return 0, false, fatal(cql.Protocolf("Too many empty segments"))
		}
		return end, false, nil
	}
	d.empties = 0
	if h.selfContained {
		d.seg, d.copied = payload, copied
		return end, false, nil
	}
	done, bad2 := d.gather(payload)
	if bad2 != nil {
		return end, false, bad2
	}
	return end, done, nil
}

// ReserveFrom is the size of one segment, in bytes. The decoder may allocate this much memory without calling Decoder.Reserve.
const ReserveFrom = MaxPayload + 1

// reserve calls Reserve before the decoder's memory grows to n bytes.
func (d *Decoder) reserve(n int) *cql.Error {
	if n <= ReserveFrom || d.Reserve == nil || d.Reserve(n) {
		return nil
	}
	return &cql.Error{Code: cql.CodeOverloaded, Message: "Not enough memory for a large message"}
}

// gather adds one segment's part of a message that spans several segments. Even the message's header may be split between two parts.
func (d *Decoder) gather(part []byte) (done bool, err error) {
	if d.dropped > 0 {
		if len(part) > d.dropped {
			return false, fatal(cql.Protocolf("Segment is longer than the message that it ends"))
		}
		if d.dropped -= len(part); d.dropped == 0 {
			f := d.after
			d.after = nil
			return false, f
		}
		return false, nil
	}
	before := len(d.large)
	if n := before + len(part); n > cap(d.large) {
		size := max(n, 2*cap(d.large))
		if d.Responses && before >= HeaderSize { // a client trusts the length, because doubling would take up to three times the memory
			size = max(n, HeaderSize+int(DecodeHeader(d.large).Length))
		}
		if bad := d.reserve(size + cap(d.scratch)); bad != nil {
			return false, fatal(bad)
		}
		d.large = append(make([]byte, 0, size), d.large...)
	}
	d.large = append(d.large, part...)
	if len(d.large) < HeaderSize {
		return false, nil
	}
	h := DecodeHeader(d.large)
	total := HeaderSize + int(h.Length)
	if before < HeaderSize {
		f := d.checkVersion(d.large)
		if f == nil {
			f = d.checkLength(&h)
		}
		if f == nil {
			f = d.checkHeader(&h)
		}
		if f != nil {
			d.dropped, d.after = total-len(d.large), f
			d.large = nil
			if f.Close || d.dropped < 0 {
				f.Close = true
				return false, f
			}
			if d.dropped == 0 {
				d.after = nil
				return false, f
			}
			return false, nil
		}
	}
	if len(d.large) > total {
		return false, fatal(cql.Protocolf("Segment is longer than the message that it ends"))
	}
	return len(d.large) == total, nil
}

// fromLarge returns the message that Decoder.gather has assembled from several segments. The caller owns the message's memory.
func (d *Decoder) fromLarge() (Envelope, error) {
	b := d.large
	d.large = nil
	e := Envelope{Header: DecodeHeader(b), Body: b[HeaderSize:], Copied: true}
	return e, d.open(&e)
}

// fromSegment returns the next envelope of a self-contained segment.
func (d *Decoder) fromSegment() (e Envelope, err error) {
	if f := d.checkVersion(d.seg); f != nil {
		return e, f
	}
	if len(d.seg) < HeaderSize {
		return e, fatal(cql.Protocolf("Segment ends inside of an envelope's header"))
	}
	h := DecodeHeader(d.seg)
	f := d.checkLength(&h)
	if f != nil {
		f.Close = true
		return e, f
	}
	end := HeaderSize + int(h.Length)
	if end > len(d.seg) {
		return e, fatal(cql.Protocolf("Envelope of %d bytes is longer than the rest of its self-contained segment, %d bytes", end,
			len(d.seg)))
	}
	e = Envelope{Header: h, Body: d.seg[HeaderSize:end:end], Copied: d.copied}
	d.seg = d.seg[end:]
	if f = d.checkHeader(&h); f != nil {
		return Envelope{}, f
	}
	return e, d.open(&e)
}

// String describes the decoder's state for tests and logs.
func (d *Decoder) String() string {
	return fmt.Sprintf("version %s, compression %q, framed %t, need %d, skip %d", d.version, d.compression, d.framed, d.need, d.skip)
}
