package messaging

import (
	"errors"
	"net"
	"net/netip"
)

// streamLane is the lane number in the handshake of a connection that carries files. Such a connection has the same handshake and
// encryption as the other connections, and is then handed to cluster/topology/stream.
const streamLane Lane = lanes

// adminLane is like streamLane, for a connection that carries calls to a node's admin endpoint.
const adminLane = streamLane + 1

// adminAnswer is the answer to a hello for adminLane. The numbers are part of the protocol.
type adminAnswer uint8

const (
	adminUnknown adminAnswer = iota
	adminOpen
	adminClosed
)

var errAdminClosed = errors.New("it is starting, or its admin endpoint is off")

// HandleStreams sets the function f, which must serve a stream connection and then close the connection. Call HandleStreams before Start.
// Messenger.Close waits for f to return.
func (m *Messenger) HandleStreams(f func(from netip.AddrPort, c net.Conn)) { m.streams = f }

// DialStream opens a stream connection to the host at an address. It fails if another host answers there.
func (m *Messenger) DialStream(to netip.AddrPort, host [16]byte) (net.Conn, error) {
	return m.dialHost(to, host, streamLane)
}

// HandleAdmin sets the function that takes over the connections of DialAdmin. It may be called after Start.
func (m *Messenger) HandleAdmin(f func(from netip.AddrPort, c net.Conn)) { m.admin.Store(&f) }

// DialAdmin is like DialStream, for a connection to the host's admin endpoint.
func (m *Messenger) DialAdmin(to netip.AddrPort, host [16]byte) (net.Conn, error) {
	return m.dialHost(to, host, adminLane)
}

func (m *Messenger) dialHost(to netip.AddrPort, host [16]byte, lane Lane) (net.Conn, error) {
	l, err := m.dial(to, lane)
	if err != nil {
		return nil, err
	}
	if l.host != host {
		// An error from Close does not matter, because the connection was never used.
		_ = l.Close()
		return nil, errOtherHost
	}
	return l.Conn, nil
}

func (m *Messenger) serveStream(c *inbound) {
	serve := &m.streams
	if c.hello.lane == adminLane {
		serve = m.admin.Load()
	}
	if !c.member || serve == nil || *serve == nil {
		c.hangUp()
		return
	}
	(*serve)(c.hello.addr, c.Conn)
}

// allowStalls keeps a connection open while its receiver reads nothing, as a backup does that waits for its store.
func allowStalls(c net.Conn) {
	if t, ok := c.(*net.TCPConn); ok {
		setUserTimeout(t, 0)
	}
}
