package origin

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/socket"
)

// lingers is how long the origin may still list a connection that was closed here.
const lingers = 10 * time.Second

// longestSilence is how long a connection may receive nothing. gocql asks for a sign of life every five seconds.
const longestSilence = 10 * time.Second

// Dialer remembers from where this node has connected, to tell its connections from those of the origin's other
// clients. It also closes a connection whose node has fallen silent, as after a power cut, so that gocql sends its
// requests to other nodes. The zero value is ready, and safe for concurrent use.
type Dialer struct {
	conns sync.Map
	// silence replaces longestSilence, unless it is 0.
	silence time.Duration
	// wrap, unless nil, lets a test stand between this node and the origin.
	wrap func(net.Conn) net.Conn
}

// DialContext implements gocql.Dialer.
func (d *Dialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	nc, err := (&net.Dialer{Timeout: 5 * time.Second}).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	c := &conn{Conn: socket.Quick(nc), d: d}
	if d.wrap != nil {
		c.Conn = d.wrap(c.Conn)
	}
	c.closeWhenSilent(0)
	from := nc.LocalAddr().(*net.TCPAddr).AddrPort()
	d.conns.Store(c, netip.AddrPortFrom(from.Addr().Unmap(), from.Port()))
	return c, nil
}

// Addresses returns the local ends of the connections.
func (d *Dialer) Addresses() (out []netip.AddrPort) {
	for _, from := range d.conns.Range {
		out = append(out, from.(netip.AddrPort))
	}
	return out
}

type conn struct {
	net.Conn
	d      *Dialer
	heard  atomic.Bool // a byte has come since the last check
	closed atomic.Bool
}

// checks is the number of checks in longestSilence. A pause of this process counts as one, however long it was.
const checks = 10

// closeWhenSilent checks the connection until it is closed. quiet counts the checks in a row that have heard nothing.
func (c *conn) closeWhenSilent(quiet int) {
	time.AfterFunc(cmp.Or(c.d.silence, longestSilence)/checks, func() {
		switch {
		case c.closed.Load():
		case c.heard.Swap(false):
			c.closeWhenSilent(0)
		case quiet+1 < checks:
			c.closeWhenSilent(quiet + 1)
		default:
			_ = c.Close() // gocql learns of it by its next read
		}
	})
}

// Read implements net.Conn.
func (c *conn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.heard.Store(true)
	}
	return n, err
}

// Close implements net.Conn.
func (c *conn) Close() error {
	if c.closed.Swap(true) {
		return nil
	}
	time.AfterFunc(lingers, func() { c.d.conns.Delete(c) })
	return c.Conn.Close()
}
