package certs

import (
	"crypto/tls"
	"net"
	"sync/atomic"
)

// ClientHello is the first byte of a TLS connection.
const ClientHello = 0x16

// Conn wraps an accepted connection in TLS. The parameter "first" holds the bytes that were already read from the connection. The
// handshake happens in the first Read or Write.
func (t *Store) Conn(nc net.Conn, first []byte) *tls.Conn {
	if len(first) > 0 {
		nc = &prefixed{nc, first}
	}
	c := t.Server()
	verify := c.VerifyConnection
	c.VerifyConnection = func(s tls.ConnectionState) error {
		err := verify(s)
		if err != nil && t.o.Refused != nil && len(s.PeerCertificates) > 0 {
			t.o.Refused(nc.RemoteAddr(), s.PeerCertificates[0], err)
		}
		return err
	}
	return tls.Server(nc, c)
}

// prefixed is a connection from which some bytes were already read.
type prefixed struct {
	net.Conn
	first []byte
}

// Read implements net.Conn.
func (p *prefixed) Read(b []byte) (int, error) {
	if len(p.first) > 0 {
		n := copy(b, p.first)
		p.first = p.first[n:]
		return n, nil
	}
	return p.Conn.Read(b)
}

// NetConn returns the underlying connection.
func (p *prefixed) NetConn() net.Conn { return p.Conn }

// Either returns a connection that is encrypted if the client starts with TLS. Nothing can be written before the first
// read.
func (t *Store) Either(nc net.Conn) net.Conn { return &either{Conn: nc, store: t} }

type either struct {
	net.Conn // the original connection
	store    *Store
	now      atomic.Pointer[net.Conn] // the connection in use; nil before the first byte
}

// Read implements net.Conn.
func (e *either) Read(b []byte) (int, error) {
	if c := e.now.Load(); c != nil {
		return (*c).Read(b)
	}
	if len(b) == 0 {
		return 0, nil
	}
	n, err := e.Conn.Read(b[:1])
	if n == 0 {
		return 0, err
	}
	if b[0] != ClientHello {
		e.now.Store(&e.Conn)
		return n, err
	}
	c := net.Conn(e.store.Conn(e.Conn, []byte{ClientHello}))
	e.now.Store(&c)
	return c.Read(b)
}

// NetConn returns the underlying connection.
func (e *either) NetConn() net.Conn { return e.Conn }

// current returns the connection in use.
func (e *either) current() net.Conn {
	if c := e.now.Load(); c != nil {
		return *c
	}
	return e.Conn
}

// Write implements net.Conn.
func (e *either) Write(b []byte) (int, error) { return e.current().Write(b) }

// Close implements net.Conn.
func (e *either) Close() error { return e.current().Close() }

// CloseWrite closes the sending direction; receiving still works.
func (e *either) CloseWrite() error {
	if c, ok := e.current().(interface{ CloseWrite() error }); ok {
		return c.CloseWrite()
	}
	return nil
}

// ConnectionState returns the TLS state, which is zero for an unencrypted connection.
func (e *either) ConnectionState() tls.ConnectionState {
	if c, ok := e.current().(*tls.Conn); ok {
		return c.ConnectionState()
	}
	return tls.ConnectionState{}
}
