package instance

import (
	"context"
	"net"
	"net/netip"
	"sync"
)

// pipeListener accepts connections from this process.
type pipeListener struct {
	conns  chan net.Conn
	once   sync.Once
	closed chan struct{}
}

func newPipeListener() *pipeListener {
	return &pipeListener{conns: make(chan net.Conn), closed: make(chan struct{})}
}

// connect opens a connection. The server sees from as the client's address, if that is valid.
func (l *pipeListener) connect(ctx context.Context, from netip.AddrPort) (net.Conn, error) {
	near, far := net.Pipe()
	if from.IsValid() {
		far = relayed{far, from}
	}
	select {
	case l.conns <- far:
		return near, nil
	case <-l.closed:
		return nil, net.ErrClosed
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Accept implements net.Listener.
func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (l *pipeListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

// Addr implements net.Listener.
func (l *pipeListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)} }

// relayed is a pipe that stands for a client elsewhere.
type relayed struct {
	net.Conn
	from netip.AddrPort
}

// RemoteAddr implements net.Conn.
func (r relayed) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(r.from) }
