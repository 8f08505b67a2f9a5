package wire

import (
	"encoding/binary"
	"encoding/hex"
	"net/netip"
	"unicode/utf8"

	"github.com/helenusdb/helenus/cql"
)

// Reader decodes a message body. After the first error all calls return zero values, so a caller can read all fields
// and check Err once. Returned byte slices share the memory of the body. Every size is checked against the remaining
// bytes before memory is allocated.
//
// Errors are ProtocolExceptions (0x000A). Deviation: Cassandra answers some short bodies with 0x0000 and the text of a
// Java exception.
type Reader struct {
	b   []byte
	off int
	err *cql.Error
}

// NewReader returns a Reader of body.
func NewReader(body []byte) Reader { return Reader{b: body} }

// Err returns the first error, or nil.
func (r *Reader) Err() error {
	if r.err == nil {
		return nil
	}
	return r.err
}

// Len returns the number of remaining bytes, 0 after an error.
func (r *Reader) Len() int { return len(r.b) - r.off }

// Rest reads all remaining bytes.
func (r *Reader) Rest() []byte {
	b := r.b[r.off:]
	r.off = len(r.b)
	return b
}

// Fail sets the reader's error unless it already has one.
func (r *Reader) Fail(err *cql.Error) {
	if r.err == nil {
		r.err = err
		r.b, r.off = nil, 0
	}
}

// missing records that a field is incomplete.
func (r *Reader) missing(what string) {
	r.Fail(cql.Protocolf("Not enough bytes to read %s", what))
}

// This method returns the next n bytes. If fewer remain, it returns nil and records an error. The parameter "what" names the missing field
// in that error.
func (r *Reader) take(n int, what string) []byte {
	if n < 0 || n > len(r.b)-r.off {
		r.missing(what)
		return nil
	}
	b := r.b[r.off : r.off+n : r.off+n]
	r.off += n
	return b
}

// Byte reads one byte.
func (r *Reader) Byte() byte {
	if len(r.b)-r.off < 1 {
		r.missing("a byte")
		return 0
	}
	r.off++
	return r.b[r.off-1]
}

// Short reads a [short].
func (r *Reader) Short() uint16 {
	if len(r.b)-r.off < 2 {
		r.missing("a short")
		return 0
	}
	r.off += 2
	return binary.BigEndian.Uint16(r.b[r.off-2:])
}

// Int reads an [int].
func (r *Reader) Int() int32 {
	if len(r.b)-r.off < 4 {
		r.missing("an int")
		return 0
	}
	r.off += 4
	return int32(binary.BigEndian.Uint32(r.b[r.off-4:]))
}

// Long reads a [long].
func (r *Reader) Long() int64 {
	if len(r.b)-r.off < 8 {
		r.missing("a long")
		return 0
	}
	r.off += 8
	return int64(binary.BigEndian.Uint64(r.b[r.off-8:]))
}

// UUID reads 16 bytes.
func (r *Reader) UUID() (id [16]byte) {
	copy(id[:], r.take(16, "a UUID"))
	return id
}

const (
	shortStringText = "an UTF8 serialized string preceded by its 2 bytes length"
	longStringText  = "an UTF8 serialized string preceded by its 4 bytes length"
	shortBytesText  = "a byte array preceded by its 2 bytes length"
	bytesText       = "a byte array preceded by its 4 bytes length"
)

// StringBytes reads a [string], which is valid UTF-8 and shares the memory of the body.
func (r *Reader) StringBytes() []byte {
	if r.Len() < 2 {
		return r.take(2, shortStringText)
	}
	return r.utf8(r.take(int(r.Short()), shortStringText))
}

// String reads a [string] and copies it.
func (r *Reader) String() string { return string(r.StringBytes()) }

// LongString reads a [long string], which is valid UTF-8 and shares the memory of the body.
func (r *Reader) LongString() []byte {
	if r.Len() < 4 {
		return r.take(4, longStringText) // Cassandra checks length and content at once
	}
	return r.utf8(r.take(int(r.Int()), longStringText))
}

// utf8 sets an error with Cassandra's text if b is not valid UTF-8. The error quotes only some of the bytes, to keep the answer small.
func (r *Reader) utf8(b []byte) []byte {
	if utf8.Valid(b) {
		return b
	}
	for { // as in Cassandra, the quoted bytes begin at the first invalid one
		c, n := utf8.DecodeRune(b)
		if c == utf8.RuneError && n <= 1 {
			break
		}
		b = b[n:]
	}
	r.Fail(cql.Protocolf("Cannot decode string as UTF8: '%s'; java.nio.charset.MalformedInputException: Input length = 1",
		hex.EncodeToString(b[:min(len(b), 1024)])))
	return nil
}

// Bytes reads [bytes]: nil for a negative length, otherwise a non-nil slice that shares the memory of the body.
func (r *Reader) Bytes() []byte {
	n := r.Int()
	if n < 0 {
		return nil
	}
	return r.take(int(n), bytesText)
}

// ShortBytes reads [short bytes].
func (r *Reader) ShortBytes() []byte {
	if r.Len() < 2 {
		return r.take(2, shortBytesText)
	}
	return r.take(int(r.Short()), shortBytesText)
}

// Value reads a [value]. v3 has no unset values, so any negative length means null; in later versions a length below -2
// is an error. Source: CBUtil.readBoundValue.
func (r *Reader) Value(version cql.Version) Value {
	n := r.Int()
	if n >= 0 {
		return Value{Bytes: r.take(int(n), bytesText)}
	}
	switch {
	case n == -1 || version < cql.V4:
		return Value{}
	case n == -2:
		return Value{Unset: true}
	}
	r.Fail(cql.Protocolf("Invalid ByteBuf length %d", n))
	return Value{}
}

// This method reads a [short] number of elements, and checks that the rest of the body can hold that many. The parameter "size" is the
// minimum length of one element. The parameter "what" names the field with which each element begins. If the body is too short, the error
// reports that field as missing.
func (r *Reader) count(size int, what string) int {
	n := int(r.Short())
	if n*size > r.Len() {
		r.missing(what)
		return 0
	}
	return n
}

// StringList reads a [string list].
func (r *Reader) StringList() []string {
	n := r.count(2, shortStringText)
	if n == 0 {
		return nil
	}
	list := make([]string, 0, n)
	for range n {
		list = append(list, r.String())
	}
	return list
}

// StringMap reads a [string map]. Duplicate keys keep the last value.
func (r *Reader) StringMap() map[string]string {
	n := r.count(4, shortStringText)
	m := make(map[string]string, n)
	for range n {
		k := r.String()
		v := r.String()
		if r.err != nil {
			return nil
		}
		m[k] = v
	}
	return m
}

// SkipBytesMap skips a [bytes map], the format of a custom payload.
func (r *Reader) SkipBytesMap() {
	for range r.count(6, shortStringText) {
		r.StringBytes()
		r.Bytes()
		if r.err != nil {
			return
		}
	}
}

// BytesMap reads a [bytes map]. Values share the memory of the body.
func (r *Reader) BytesMap() map[string][]byte {
	n := r.count(6, shortStringText)
	m := make(map[string][]byte, n)
	for range n {
		k := r.String()
		v := r.Bytes()
		if r.err != nil {
			return nil
		}
		m[k] = v
	}
	return m
}

// InetAddr reads an [inetaddr].
func (r *Reader) InetAddr() netip.Addr {
	n := int(r.Byte())
	b := r.take(n, "an inet address")
	if b == nil && r.err != nil {
		return netip.Addr{}
	}
	a, ok := netip.AddrFromSlice(b)
	if !ok {
		r.Fail(cql.Protocolf("Invalid address length %d", n))
	}
	return a
}

// Consistency reads a [consistency] and rejects unknown codes.
func (r *Reader) Consistency() cql.Consistency {
	c := cql.Consistency(r.Short())
	if !c.Valid() {
		r.Fail(cql.Protocolf("Unknown code %d for a consistency level", int(c)))
		return 0
	}
	return c
}
