package origin

import (
	"context"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql/socket"
)

// lingers is how long the origin may still list a connection that was closed here.
const lingers = 10 * time.Second

// Dialer remembers from where this node has connected, to tell its connections from those of the origin's other
// clients. The zero value is ready, and safe for concurrent use.
type Dialer struct{ conns sync.Map }

// DialContext implements gocql.Dialer.
func (d *Dialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	nc, err := (&net.Dialer{Timeout: 5 * time.Second}).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	c := &conn{socket.Quick(nc), d}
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
	d *Dialer
}

// Close implements net.Conn.
func (c *conn) Close() error {
	time.AfterFunc(lingers, func() { c.d.conns.Delete(c) })
	return c.Conn.Close()
}
