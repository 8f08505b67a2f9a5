package messaging

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/helenusdb/helenus/internal/socket"
)

// errNotStarted is returned before Start.
var errNotStarted = errors.New("the messenger is not started")

// dial connects to a peer and does the handshake.
func (m *Messenger) dial(to netip.AddrPort, lane Lane) (*link, error) {
	l, err := m.dialWith(m.opts.Encryption, to, lane)
	if _, failed := errors.AsType[tlsError](err); failed && m.opts.Encryption.o.Fallback {
		return m.dialWith(nil, to, lane)
	}
	return l, err
}

func (m *Messenger) dialWith(e *Encryption, to netip.AddrPort, lane Lane) (*link, error) {
	ctx, cancel := context.WithTimeout(m.ctx, m.Patience().Connect)
	defer cancel()
	if m.id.Load().host == [16]byte{} {
		return nil, errNotStarted
	}
	// Port 0 marks a node whose current address is unknown.
	if to.Port() == 0 {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: ErrUnreachable}
	}
	dial := m.opts.Dial
	if dial == nil {
		dial = new(net.Dialer).DialContext
	}
	c, err := dial(ctx, "tcp", to.String())
	if err != nil {
		return nil, err
	}
	m.tune(c)
	if lane == adminLane {
		allowStalls(c)
	}
	stop := context.AfterFunc(ctx, func() { _ = c.Close() }) // unblocks the handshake
	var l *link
	s, err := m.wrap(ctx, e, c, to)
	if err == nil {
		l, err = m.sendHello(s, to, lane)
	}
	if !stop() && err == nil {
		err = ctx.Err()
	}
	if err != nil {
		_ = c.Close() // it may be closed already
		return nil, err
	}
	return l, nil
}

// sendHello sends the hello and reads the peer's verdict.
func (m *Messenger) sendHello(c net.Conn, to netip.AddrPort, lane Lane) (*link, error) {
	id := m.id.Load()
	h := hello{
		min: minVersion, max: Version, lane: lane, cluster: id.cluster, host: id.host, addr: m.opts.Address,
		name: nameSum(m.opts.ClusterName), compress: m.opts.Compression.covers(m.distance(to)),
	}
	if _, err := c.Write(h.append(nil)); err != nil {
		return nil, err
	}
	b, err := readSigned(c)
	if err != nil {
		return nil, err
	}
	w, err := parseWelcome(b)
	switch {
	case err != nil:
		return nil, err
	case w.verdict != accepted:
		return nil, fmt.Errorf("the node refuses this one: %v", w.verdict)
	case w.version < minVersion || w.version > Version:
		return nil, fmt.Errorf("the node speaks version %d", w.version)
	case lane == adminLane && w.admin != adminOpen:
		return nil, errAdminClosed
	}
	return &link{Conn: socket.Restful(c, &m.rest.on), host: w.host, compress: h.compress}, nil
}

// tune sets a connection's timeouts and buffer sizes. It skips options that the system lacks.
func (m *Messenger) tune(c net.Conn) {
	t, ok := c.(*net.TCPConn)
	if !ok {
		return
	}
	_ = t.SetKeepAliveConfig(net.KeepAliveConfig{Enable: true, Idle: keepAliveTime, Interval: keepAliveTime / 2, Count: 3})
	if n := m.limits.SendBuffer; n > 0 {
		_ = t.SetWriteBuffer(n)
	}
	if n := m.limits.ReceiveBuffer; n > 0 {
		_ = t.SetReadBuffer(n)
	}
	setUserTimeout(t, m.Patience().User)
}
