// Package cable simulates a node's network cable, which can be pulled and plugged in while the node runs. Tests and
// helenus demo use it. Pipes connects to a server within the process, without any network.
//
// Floor: below all.
package faultnet

import (
	"cmp"
	"context"
	"net"
	"sync"
	"time"
)

// Network carries the connections between one node and all others. Its methods may be called from any goroutine.
type Network struct {
	mu    sync.Mutex         // guards the rest
	in    chan struct{}      // closed while the cable is plugged in
	cut   bool               // for good
	conns map[*conn]struct{} // that are open
	// slow is the delay of incoming data. turned is closed when it changes.
	slow   time.Duration
	turned chan struct{}
}

// New returns a cable that is plugged in.
func New() *Network {
	c := &Network{in: make(chan struct{}), conns: map[*conn]struct{}{}, turned: make(chan struct{})}
	close(c.in)
	return c
}

// Pull stops what goes through the cable, in both directions. As with a real one nobody is told: connections stay, and wait.
func (c *Network) Pull() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pluggedLocked() {
		c.in = make(chan struct{})
	}
}

// Plug resumes traffic, including data that was held up.
func (c *Network) Plug() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.pluggedLocked() {
		close(c.in)
	}
}

// Plugged reports whether something goes through the cable.
func (c *Network) Plugged() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.pluggedLocked() && !c.cut
}

func (c *Network) pluggedLocked() bool {
	select {
	case <-c.in:
		return true
	default:
		return false
	}
}

// Slow delays incoming data by d. Data that is already delayed arrives at once.
func (c *Network) Slow(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	close(c.turned)
	c.slow, c.turned = d, make(chan struct{})
}

// Cut ends all connections at once, as the end of a process does, and lets nothing through any more.
func (c *Network) Cut() {
	c.mu.Lock()
	c.cut = true
	if !c.pluggedLocked() { // wake all waiters
		close(c.in)
	}
	close(c.turned)
	c.slow, c.turned = 0, make(chan struct{})
	open := c.conns
	c.conns = nil
	c.mu.Unlock()
	for x := range open {
		_ = x.Close() // the other end is told by the system
	}
}

// Dial connects to a peer, or waits until ctx ends when the cable is pulled.
func (c *Network) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	if !c.delay(ctx.Done()) || !c.wait(ctx.Done()) {
		return nil, cmp.Or(context.Cause(ctx), net.ErrClosed)
	}
	var d net.Dialer
	nc, err := d.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return c.wrap(nc)
}

// Listener returns a listener whose connections go through the cable.
func (c *Network) Listener(l net.Listener) net.Listener { return &listener{l, c} }

// wait returns when the cable is plugged in, or with false when end comes first or the cable is cut.
func (c *Network) wait(end <-chan struct{}) bool {
	c.mu.Lock()
	in := c.in
	c.mu.Unlock()
	select {
	case <-in:
	case <-end:
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return !c.cut
}

// delay returns when the time of a slow cable is over, or with false when end comes first.
func (c *Network) delay(end <-chan struct{}) bool {
	c.mu.Lock()
	d, turned := c.slow, c.turned
	c.mu.Unlock()
	if d <= 0 {
		return true
	}
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-turned:
		return true
	case <-end:
		return false
	}
}

// wrap puts a connection through the cable.
func (c *Network) wrap(nc net.Conn) (net.Conn, error) {
	x := &conn{Conn: nc, faultnet: c, closed: make(chan struct{})}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cut {
		_ = nc.Close() // it was never used
		return nil, net.ErrClosed
	}
	c.conns[x] = struct{}{}
	return x, nil
}

type listener struct {
	net.Listener
	faultnet *Network
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	nc, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return l.faultnet.wrap(nc)
}

// conn is a connection through a cable. What has come while it is pulled is handed over when it is back.
type conn struct {
	net.Conn
	faultnet *Network
	once     sync.Once
	closed   chan struct{}
}

// Read implements net.Conn.
func (x *conn) Read(b []byte) (int, error) {
	n, err := x.Conn.Read(b)
	if n > 0 && !x.faultnet.delay(x.closed) || !x.faultnet.wait(x.closed) {
		return 0, net.ErrClosed
	}
	return n, err
}

// Write implements net.Conn.
func (x *conn) Write(b []byte) (int, error) {
	if !x.faultnet.wait(x.closed) {
		return 0, net.ErrClosed
	}
	return x.Conn.Write(b)
}

// Close implements net.Conn.
func (x *conn) Close() error {
	x.once.Do(func() {
		close(x.closed)
		x.faultnet.mu.Lock()
		delete(x.faultnet.conns, x)
		x.faultnet.mu.Unlock()
	})
	return x.Conn.Close()
}
