// Package sicknet gives tests the faults of a network that reports no errors: lost packets, links that work in one direction, and
// firewalls that forget connections. It imitates what TCP makes of them. Data stay in order, so one packet that cannot pass holds up all
// later packets until the fault ends. Both directions of a connection are handled at the end that has dialled.
package sicknet

import (
	"bytes"
	"context"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"github.com/helenusdb/helenus/internal/dialer"
)

const (
	packetSize = 1400
	// retransmitAfter is the shortest retransmission timeout of Linux. It doubles with each further loss of the packet.
	retransmitAfter = 200 * time.Millisecond
)

// Fault describes what is wrong with the links of one host. The zero value is a sound network.
type Fault struct {
	// Host is the IP address of the sick node. If Peer is set, only the link to that address is affected.
	Host, Peer string
	// NoInbound and NoOutbound stop the connections that others have opened to the host, and those that the host has opened.
	NoInbound, NoOutbound bool
	// Deaf stops all data on their way to the host.
	Deaf bool
	// Forgotten stops the connections that are older than the fault.
	Forgotten bool
	// NoLargePackets stops each write of more than 1,400 bytes.
	NoLargePackets bool
	// Delay is added in each direction, and Loss is the share of packets that must be sent again.
	Delay time.Duration
	Loss  float64
}

// Network applies a Fault to connections. It is safe for concurrent use.
type Network struct {
	mu      sync.Mutex // guards the rest
	fault   Fault
	since   time.Time
	changed chan struct{} // closed when the fault is replaced
	random  *rand.Rand
}

// New returns a sound network. The seed decides which packets get lost.
func New(seed uint64) *Network {
	return &Network{changed: make(chan struct{}), random: rand.New(rand.NewPCG(seed, 0))}
}

// Set replaces the fault.
func (n *Network) Set(f Fault) {
	n.mu.Lock()
	defer n.mu.Unlock()
	close(n.changed)
	n.fault, n.since, n.changed = f, time.Now(), make(chan struct{})
}

// Dialer wraps the function with which the given host opens connections.
func (n *Network) Dialer(host string, dial dialer.Func) dialer.Func {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		outer, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		own, inner := net.Pipe()
		c := &conn{Conn: own, outer: outer, network: n, from: host, opened: time.Now(), closed: make(chan struct{})}
		c.to, _, _ = net.SplitHostPort(address)
		go c.carry(inner, outer, c.to)
		go c.carry(outer, inner, c.from)
		return c, nil
	}
}

// conn is the dialling end of a connection.
type conn struct {
	net.Conn
	outer    net.Conn
	network  *Network
	from, to string
	opened   time.Time
	closing  sync.Once
	closed   chan struct{}
}

func (c *conn) LocalAddr() net.Addr  { return c.outer.LocalAddr() }
func (c *conn) RemoteAddr() net.Addr { return c.outer.RemoteAddr() }

func (c *conn) Close() error {
	c.closing.Do(func() { close(c.closed) })
	return c.Conn.Close()
}

// carry copies one direction of the connection. An empty write stands for the end of the data, which has to cross the network too.
func (c *conn) carry(from, to net.Conn, receiver string) {
	type write struct {
		data []byte
		at   time.Time
	}
	window := make(chan write, 256)
	defer close(window)
	go func() {
		open := true
		for w := range window {
			if open = open && c.pass(receiver, len(w.data), w.at) && len(w.data) > 0; open {
				_, _ = to.Write(w.data) // the other direction notices a closed connection
			} else {
				_ = to.Close()
			}
		}
	}()
	for buf := make([]byte, 16<<10); ; {
		n, _ := from.Read(buf)
		if window <- (write{bytes.Clone(buf[:n]), time.Now()}); n == 0 {
			return
		}
	}
}

// pass waits until a write has arrived. It returns false if the connection is closed while the write is held up.
func (c *conn) pass(receiver string, size int, sent time.Time) bool {
	for {
		delay, stopped := c.fate(receiver, size)
		if stopped == nil {
			if delay > 0 {
				<-time.After(time.Until(sent.Add(delay)))
			}
			return true
		}
		select {
		case <-stopped:
		case <-c.closed:
			return false
		}
	}
}

// fate returns how long a write travels. If it cannot pass at all, fate returns a channel that is closed when the fault changes.
func (c *conn) fate(receiver string, size int) (delay time.Duration, stopped <-chan struct{}) {
	n := c.network
	n.mu.Lock()
	defer n.mu.Unlock()
	f := &n.fault
	switch {
	case f.Host != c.from && f.Host != c.to, f.Peer != "" && f.Peer != c.from && f.Peer != c.to:
		return 0, nil
	case f.NoInbound && c.to == f.Host, f.NoOutbound && c.from == f.Host, f.Deaf && receiver == f.Host,
		f.Forgotten && c.opened.Before(n.since), f.NoLargePackets && size > packetSize:
		return 0, n.changed
	}
	for range size/packetSize + 1 {
		var waited time.Duration
		for n.random.Float64() < f.Loss && waited < 10*time.Second {
			waited = 2*waited + retransmitAfter
		}
		delay = max(delay, waited)
	}
	return f.Delay + delay, nil
}
