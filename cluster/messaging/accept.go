package messaging

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/socket"
)

// accept takes connections from l until the messenger is closed.
func (m *Messenger) accept(l net.Listener) {
	pause := backoff.Pause{First: 5 * time.Millisecond, Most: time.Second}
	for {
		c, err := l.Accept()
		if err == nil {
			pause.Reset()
			if m.enter(c) {
				m.running.Go(func() { m.greet(c) })
			}
			continue
		}
		if m.ctx.Err() != nil || errors.Is(err, net.ErrClosed) {
			return
		}
		// The error is temporary, such as too many open files, or a peer that hung up at once.
		m.log.Warn("accepting a node failed", slog.String("error", err.Error()))
		_ = backoff.Sleep(m.ctx, pause.Next())
	}
}

// This method registers a connection that has not finished its handshake. If there are too many such connections, it closes one: the
// oldest from the IP address that has the most. The result is false if the Messenger is closed.
func (m *Messenger) enter(c net.Conn) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		// An error from Close does not matter, because the connection was never used.
		_ = c.Close()
		return false
	}
	if len(m.greeting) >= maxGreeting {
		i := crowd(m.greeting)
		// Closing the connection ends the goroutine that runs its handshake.
		_ = m.greeting[i].Close()
		m.greeting = slices.Delete(m.greeting, i, i+1)
	}
	m.greeting = append(m.greeting, c)
	return true
}

// This function finds the remote IP address that has the most connections, and returns the index of the first connection from that
// address.
func crowd(all []net.Conn) (first int) {
	machine := func(c net.Conn) netip.Addr {
		a, _ := c.RemoteAddr().(*net.TCPAddr)
		return a.AddrPort().Addr().Unmap()
	}
	count, most := map[netip.Addr]int{}, 0
	for _, c := range all {
		a := machine(c)
		count[a]++
		most = max(most, count[a])
	}
	return slices.IndexFunc(all, func(c net.Conn) bool { return count[machine(c)] == most })
}

// This method removes a connection from the list of those that are still in their handshake. It returns false if the connection or the
// Messenger was closed meanwhile.
func (m *Messenger) leave(c net.Conn) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	i := slices.Index(m.greeting, c)
	if i >= 0 {
		m.greeting = slices.Delete(m.greeting, i, i+1)
	}
	return i >= 0 && !m.closed
}

// greet does the handshake with a peer that connected, and then serves the connection until it ends.
func (m *Messenger) greet(nc net.Conn) {
	cluster := m.id.Load().cluster
	c, err := m.receiveHello(nc)
	if !m.leave(nc) || err != nil {
		// An error from Close does not matter, because the connection is already refused.
		_ = nc.Close()
		if err != nil {
			m.refused(nc.RemoteAddr(), err)
		}
		return
	}
	if c.hello.lane >= streamLane {
		m.serveStream(c)
		return
	}
	if !m.enlist(c) {
		c.hangUp()
		return
	}
	// The peer may have been down until now, so reset the backoff for connecting to it.
	if c.member {
		c.p.retry()
		m.watch(c.p.addr, false)
	} else if m.id.Load().cluster != cluster { // Join ran during the handshake, so this peer wrongly counts as a non-member
		c.hangUp()
	}
	if err := c.run(); m.broken(nc, err) {
		c.count.CorruptFramesUnrecovered++
	}
	m.delist(c)
}

// receiveHello reads a hello and answers it. The error says why the peer is refused.
func (m *Messenger) receiveHello(nc net.Conn) (*inbound, error) {
	m.tune(nc)
	if err := nc.SetDeadline(time.Now().Add(greetingTime)); err != nil {
		return nil, err
	}
	plain := nc
	nc, first, err := m.unwrap(m.ctx, nc)
	if err != nil {
		return nil, err
	}
	b, err := readSigned(after(first, nc))
	if err != nil {
		return nil, err
	}
	h, err := parseHello(b)
	if err != nil {
		return nil, err
	}
	answer := welcome{version: agree(minVersion, Version, h.min, h.max), host: m.id.Load().host}
	if h.lane == adminLane {
		allowStalls(plain)
		if answer.admin = adminClosed; m.admin.Load() != nil {
			answer.admin = adminOpen
		}
	}
	member, err := m.judge(nc, &h, answer.version)
	if r, ok := errors.AsType[*refusal](err); ok {
		answer = welcome{verdict: r.verdict}
	}
	if _, werr := nc.Write(answer.append(nil)); werr != nil && err == nil {
		err = werr
	}
	if err != nil {
		return nil, err
	}
	if err := nc.SetDeadline(time.Time{}); err != nil {
		return nil, err
	}
	return m.newInbound(&link{Conn: socket.Restful(nc, &m.rest.on), host: h.host, compress: h.compress}, h, member), nil
}

// judge decides whether to accept a peer, and whether it is a member of the cluster.
func (m *Messenger) judge(c net.Conn, h *hello, version uint8) (member bool, err error) {
	if err := m.allowed(c, h.addr); err != nil {
		return false, err
	}
	ours := m.id.Load()
	strange := h.cluster == [16]byte{} || ours.cluster == [16]byte{}
	if h.cluster != [16]byte{} && h.cluster != ours.cluster && m.opts.Knocked != nil {
		m.opts.Knocked(h.addr, h.name == nameSum(m.opts.ClusterName))
	}
	switch {
	case h.max < minVersion:
		return false, &refusal{wrongVersion, fmt.Sprintf("node %v runs Helenus 0.4.0 or earlier: %s", h.addr, upgradeStep)}
	case version == 0:
		return false, &refusal{wrongVersion, fmt.Sprintf("node %v is more than one release ahead: upgrade by one release at a time", h.addr)}
	case !strange && h.cluster != ours.cluster:
		return false, &refusal{wrongCluster, wrongCluster.String()}
	case h.addr == m.opts.Address:
		return false, &refusal{refusedHost, "it has this node's address"}
	case strange, h.host == ours.host: // a process that runs from a copy of this node's folder may ask whether this node is up
		return false, nil
	}
	if len(*m.peers.Load()) >= maxPeers && (*m.peers.Load())[h.addr] == nil {
		return false, &refusal{refusedHost, "there are too many nodes"}
	}
	if m.peer(h.addr).isOther(h.host) {
		return false, &refusal{refusedHost, "its address is that of another host, which is there"}
	}
	return true, nil
}

// isOther reports whether the peer's address is in use by a node whose host id differs from "host".
func (p *peer) isOther(host [16]byte) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.from {
		if c != nil && c.hello.host != host && p.m.clock()-p.heard.Load() < int64(addressWait) {
			return true
		}
	}
	return false
}

// newInbound wraps an accepted connection. A connection from a node that is not a member of the cluster shares no state with other
// connections.
func (m *Messenger) newInbound(l *link, h hello, member bool) *inbound {
	c := &inbound{link: l, m: m, hello: h, member: member, r: m.newReader(l), done: make(chan struct{})}
	if member {
		c.p = m.peer(h.addr)
	} else {
		c.p = m.newPeer(h.addr)
		// Nothing confirms the address that a non-member claims to have. So the peer is marked as closed, and nothing is ever sent to that
		// address.
		c.p.closed = true
		c.p.heard.Store(m.clock())
	}
	c.room = capacity{own: m.limits.Receive, peer: &c.p.receive, all: &m.receive}
	c.replies.room = capacity{own: m.limits.Send, peer: &c.p.send, all: &m.send}
	return c
}

// enlist registers an inbound connection, and reports whether it is allowed. A peer opens only one connection for each class of traffic
// (see Lane). So an older connection of the same class must be dead, and is closed.
func (m *Messenger) enlist(c *inbound) bool {
	m.mu.Lock()
	if !c.member && m.strangers >= maxStrangers || m.closed {
		m.mu.Unlock()
		return false
	}
	m.inbound[c] = struct{}{}
	if !c.member {
		m.strangers++
		m.mu.Unlock()
		return true
	}
	m.mu.Unlock()
	c.p.mu.Lock()
	old := c.p.from[c.hello.lane]
	c.p.from[c.hello.lane] = c
	// The same peer may have replaced a silent connection, on which it still hopes for answers. Only one such connection is kept.
	if old != nil && old.host == c.host {
		old.closeAt.Store(m.clock() + int64(lingerTime))
		old, c.p.superseded[c.hello.lane] = c.p.superseded[c.hello.lane], old
	}
	c.p.mu.Unlock()
	if old != nil {
		old.hangUp()
	}
	return true
}

// delist forgets a connection that has ended.
func (m *Messenger) delist(c *inbound) {
	c.end()
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.inbound, c)
	if !c.member {
		m.strangers--
		return
	}
	c.p.mu.Lock()
	c.p.past[c.hello.lane].merge(&c.total)
	if c.p.superseded[c.hello.lane] == c {
		c.p.superseded[c.hello.lane] = nil
	}
	if c.p.from[c.hello.lane] == c {
		c.p.from[c.hello.lane] = nil
	}
	c.p.mu.Unlock()
}
