package wire

import (
	"net/netip"

	"github.com/helenusdb/helenus/cql"
)

// This file has the client's side of messages that no tool of the project sends or reads.

// DecodeEvent decodes the body of an EVENT.
func DecodeEvent(body []byte) (Event, error) {
	r := NewReader(body)
	e := Event{Type: readEventType(&r)}
	if e.Type == SchemaChange {
		readSchemaChange(&r, &e)
	} else {
		e.Change = r.String()
		e.Address = r.Inet()
	}
	return e, r.Err()
}

// AppendRegister appends the body of a REGISTER for a set of event kinds.
func AppendRegister(dst []byte, set EventType) []byte {
	var names []string
	for t := TopologyChange; t <= TraceComplete; t <<= 1 {
		if set&t != 0 {
			names = append(names, t.String())
		}
	}
	return AppendStringList(dst, names)
}

// DecodeSupported decodes the body of a SUPPORTED.
func DecodeSupported(body []byte) (map[string][]string, error) {
	r := NewReader(body)
	m := r.StringMultimap()
	return m, r.Err()
}

// DecodeAuthenticate decodes the body of an AUTHENTICATE.
func DecodeAuthenticate(body []byte) (class string, err error) {
	r := NewReader(body)
	class = r.String()
	return class, r.Err()
}

// AppendHeader appends h. It sets the beta flag for a beta version.
func AppendHeader(dst []byte, h Header) []byte {
	var b [HeaderSize]byte
	putHeader(b[:], h)
	return append(dst, b[:]...)
}

// StringMultimap reads a [string multimap].
func (r *Reader) StringMultimap() map[string][]string {
	n := r.count(4, shortStringText)
	m := make(map[string][]string, n)
	for range n {
		k := r.String()
		v := r.StringList()
		if r.err != nil {
			return nil
		}
		m[k] = v
	}
	return m
}

// Inet reads an [inet].
func (r *Reader) Inet() netip.AddrPort {
	a := r.InetAddr()
	port := r.Int()
	if port < 0 || port > 0xffff {
		r.Fail(cql.Protocolf("Invalid port %d", port))
	}
	return netip.AddrPortFrom(a, uint16(port))
}
