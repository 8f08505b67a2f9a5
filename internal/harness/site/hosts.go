package site

import (
	"context"
	"net"
	"sync"
	"syscall"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

// Hosts is a network on which each test has all addresses to itself, because it opens a free port in place of each. So tests that copy
// data folders, which store the nodes' addresses, can run side by side.
type Hosts struct {
	T testing.TB
	// ports maps the address that the nodes know a node by to the port on which it really listens.
	ports sync.Map
	// links has the connections that were dialed.
	links sync.Map
}

// Listen opens a free port for an address. The listener's own address is that of the port.
func (h *Hosts) Listen(address string) (net.Listener, error) {
	l, err := harness.Listen(h.T, "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	h.ports.Store(address, l.Addr().String())
	return &hostListener{l, sync.OnceFunc(func() { h.ports.Delete(address) })}, nil
}

// hostListener gives up its address when it is closed, because another program may get its port.
type hostListener struct {
	net.Listener
	leave func()
}

func (l *hostListener) Close() error {
	l.leave()
	return l.Listener.Close()
}

// Dial connects to an address that was given to Listen.
func (h *Hosts) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	port, ok := h.ports.Load(address)
	if !ok {
		return nil, &net.OpError{Op: "dial", Net: network, Err: syscall.ECONNREFUSED}
	}
	c, err := harness.Dialer(h.T)(ctx, network, port.(string))
	if err == nil {
		h.links.Store(c, nil)
	}
	return c, err
}

// HangUp ends all connections that were dialed.
func (h *Hosts) HangUp() {
	for c := range h.links.Range {
		_ = c.(net.Conn).Close() // it may have ended before
		h.links.Delete(c)
	}
}
