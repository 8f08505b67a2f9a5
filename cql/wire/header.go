package wire

import (
	"encoding/binary"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql"
)

// Opcode is the kind of a message.
type Opcode uint8

// The opcodes. Source: native_protocol_v5.spec 2.4.
const (
	OpError         Opcode = 0x00
	OpStartup       Opcode = 0x01
	OpReady         Opcode = 0x02
	OpAuthenticate  Opcode = 0x03
	OpCredentials   Opcode = 0x04 // only in version 1; rejected
	OpOptions       Opcode = 0x05
	OpSupported     Opcode = 0x06
	OpQuery         Opcode = 0x07
	OpResult        Opcode = 0x08
	OpPrepare       Opcode = 0x09
	OpExecute       Opcode = 0x0A
	OpRegister      Opcode = 0x0B
	OpEvent         Opcode = 0x0C
	OpBatch         Opcode = 0x0D
	OpAuthChallenge Opcode = 0x0E
	OpAuthResponse  Opcode = 0x0F
	OpAuthSuccess   Opcode = 0x10
)

var opcodeNames = [...]string{
	"ERROR", "STARTUP", "READY", "AUTHENTICATE", "CREDENTIALS", "OPTIONS", "SUPPORTED", "QUERY", "RESULT", "PREPARE", "EXECUTE",
	"REGISTER", "EVENT", "BATCH", "AUTH_CHALLENGE", "AUTH_RESPONSE", "AUTH_SUCCESS",
}

// Known reports whether the protocol defines o.
func (o Opcode) Known() bool { return int(o) < len(opcodeNames) }

// String returns Cassandra's name of o.
func (o Opcode) String() string {
	if o.Known() {
		return opcodeNames[o]
	}
	return "Opcode(" + strconv.Itoa(int(o)) + ")"
}

// IsRequest reports whether clients send o.
func (o Opcode) IsRequest() bool {
	switch o {
	case OpStartup, OpCredentials, OpOptions, OpQuery, OpPrepare, OpExecute, OpRegister, OpBatch, OpAuthResponse:
		return true
	}
	return false
}

// Traceable reports whether the tracing flag has a meaning for requests of this kind.
func (o Opcode) Traceable() bool {
	return o == OpQuery || o == OpPrepare || o == OpExecute || o == OpBatch
}

// Flags are the flags of an envelope's header.
type Flags uint8

// The header flags. Source: native_protocol_v5.spec 2.2.
const (
	FlagCompressed    Flags = 0x01 // v3 and v4; no meaning in v5
	FlagTracing       Flags = 0x02
	FlagCustomPayload Flags = 0x04
	FlagWarning       Flags = 0x08
	FlagBeta          Flags = 0x10
)

// HeaderSize is the size of an envelope's header in bytes.
const HeaderSize = 9

// EventStream is the stream id of events.
const EventStream int16 = -1

// Header is the header of an envelope. On the wire it has one byte for the version and the direction, and one byte for the flags. The
// stream id follows as a [short], the opcode as a byte, and the length as an [int].
type Header struct {
	Version  cql.Version
	Response bool // direction bit
	Flags    Flags
	Stream   int16
	Opcode   Opcode
	Length   int32 // length of the body as sent by the peer, so it may be negative
}

// DecodeHeader decodes the first HeaderSize bytes of b, which must have that length. It checks nothing.
func DecodeHeader(b []byte) Header {
	_ = b[HeaderSize-1]
	return Header{
		Version:  cql.Version(b[0] & 0x7f),
		Response: b[0]&0x80 != 0,
		Flags:    Flags(b[1]),
		Stream:   int16(binary.BigEndian.Uint16(b[2:])),
		Opcode:   Opcode(b[4]),
		Length:   int32(binary.BigEndian.Uint32(b[5:])),
	}
}

func putHeader(b []byte, h Header) {
	_ = b[HeaderSize-1]
	b[0] = byte(h.Version)
	if h.Response {
		b[0] |= 0x80
	}
	if h.Version.Beta() {
		h.Flags |= FlagBeta
	}
	b[1] = byte(h.Flags)
	binary.BigEndian.PutUint16(b[2:], uint16(h.Stream))
	b[4] = byte(h.Opcode)
	binary.BigEndian.PutUint32(b[5:], uint32(h.Length))
}

// Envelope is a received message, with its header and its body. The body is decompressed, and a request's custom payload is removed from
// it. If Copied is false, Body shares memory with the decoder's input. If Copied is true, Body lies in the decoder's own buffer (see
// Decoder.Abandon).
type Envelope struct {
	Header
	Body   []byte
	Copied bool
	// Payload is a request's custom payload as it was sent. It is set only if Decoder.KeepPayloads is true.
	Payload string
}

// versionError returns the error for a protocol version v that is unsupported, or that is older than the settings allow. Do not change the
// text for an unsupported version, because the Java, Python and Node.js drivers look for that text.
func versionError(v, oldest cql.Version) *cql.Error {
	if v.Supported() {
		return cql.Protocolf("Rejecting Protocol Version %s < %s.", v, oldest)
	}
	return cql.Protocolf("Invalid or unsupported protocol version (%d); supported versions are (%s)", int(v), strings.Join(cql.Versions(), ", "))
}

// AppendLegacyError appends err as an ERROR with the 8-byte header of versions 1 and 2 and stream 0.
func AppendLegacyError(dst []byte, v cql.Version, err *cql.Error) []byte {
	dst = append(dst, 0x80|byte(v), 0, 0, byte(OpError))
	at := len(dst)
	dst = AppendInt(dst, 0)
	dst = AppendString(AppendInt(dst, int32(err.Code)), err.Message)
	setInt(dst, at, int32(len(dst)-at-4))
	return dst
}
