// Package memnet is a network in memory whose connections behave like those of TCP. Tests in a synctest bubble need it, because a bubble's
// time stands still while a goroutine waits for a real socket. Unlike those of net.Pipe, the connections have buffers, addresses and
// CloseWrite. Each Network has all IP addresses and ports to itself.
package memnet

import (
	"context"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"
)

const (
	// firstFreePort is the first port that a Network chooses by itself.
	firstFreePort = 32768
	// backlog is the number of connections that may wait for Accept. A listener refuses further ones.
	backlog = 1024
)

var localhost = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// Network connects dialers to listeners. The zero value is ready for use, and its methods may be called from any goroutine.
type Network struct {
	mu        sync.Mutex // guards the rest
	listeners map[netip.AddrPort]*listener
	// chosen counts the ports that the network has chosen by itself.
	chosen int
	link   Link
}

// Link describes how a connection carries bytes.
type Link struct {
	// Delay is the time from a write until its bytes can be read.
	Delay time.Duration
	// Window makes a writer wait while that many of its bytes are unread. With 0, a writer never waits.
	Window int
}

// SetLink applies to the connections that are opened later.
func (n *Network) SetLink(l Link) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.link = l
}

// Listen opens a port at an IP address. The port 0 stands for any free port.
func (n *Network) Listen(address string) (net.Listener, error) {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if at.Port() == 0 {
		at = n.freePortLocked(at.Addr())
	}
	if n.listeners[at] != nil {
		return nil, failure("listen", at, os.NewSyscallError("bind", syscall.EADDRINUSE))
	}
	if n.listeners == nil {
		n.listeners = map[netip.AddrPort]*listener{}
	}
	l := &listener{network: n, at: at, waiting: make(chan net.Conn, backlog)}
	n.listeners[at] = l
	return l, nil
}

// Dial connects from 127.0.0.1 to an IP address and a port. It has the signature of net.Dialer.DialContext.
func (n *Network) Dial(ctx context.Context, _, address string) (net.Conn, error) {
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	if err := ctx.Err(); err != nil {
		return nil, failure("dial", to, err)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.listeners[to]
	if l == nil || len(l.waiting) == backlog {
		return nil, failure("dial", to, os.NewSyscallError("connect", syscall.ECONNREFUSED))
	}
	from, up, down := n.freePortLocked(localhost), newStream(n.link), newStream(n.link)
	l.waiting <- &conn{local: to, remote: from, in: up, out: down}
	return &conn{local: from, remote: to, in: down, out: up}, nil
}

func (n *Network) freePortLocked(host netip.Addr) netip.AddrPort {
	for {
		n.chosen++
		if at := netip.AddrPortFrom(host, uint16(firstFreePort+n.chosen%(1<<16-firstFreePort))); n.listeners[at] == nil {
			return at
		}
	}
}

// failure wraps an error as package net does, and returns nil for nil.
func failure(op string, at netip.AddrPort, err error) error {
	if err == nil {
		return nil
	}
	return &net.OpError{Op: op, Net: "tcp", Addr: net.TCPAddrFromAddrPort(at), Err: err}
}

type listener struct {
	network *Network
	at      netip.AddrPort
	// waiting holds the connections that are not accepted yet. It is filled and closed under the network's lock.
	waiting chan net.Conn
}

func (l *listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.at) }

func (l *listener) Accept() (net.Conn, error) {
	if c, open := <-l.waiting; open {
		return c, nil
	}
	return nil, failure("accept", l.at, net.ErrClosed)
}

func (l *listener) Close() error {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	if l.network.listeners[l.at] != l {
		return failure("close", l.at, net.ErrClosed)
	}
	delete(l.network.listeners, l.at)
	close(l.waiting)
	for c := range l.waiting {
		_ = c.Close() // closing a connection in memory cannot fail
	}
	return nil
}
