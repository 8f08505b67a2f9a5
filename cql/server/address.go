package server

import (
	"sync/atomic"
	"time"
)

// address holds the state that all connections from one client address share. Server.mu guards the count of connections.
type address struct {
	conns int
	slots chan struct{}             // one for each connection in its handshake
	heard atomic.Pointer[time.Time] // last time when data arrived on a connection that is about to be closed
}

// This method waits for a handshake slot. It returns false if the channel "done" is closed before a slot is free.
func (a *address) enter(done <-chan struct{}) bool {
	select {
	case a.slots <- struct{}{}:
		return true
	default:
	}
	select {
	case a.slots <- struct{}{}:
		return true
	case <-done:
		return false
	}
}

// leaveHandshake ends the connection's handshake. The connection's goroutine calls it when the client is READY or the connection ends.
func (c *Conn) leaveHandshake() {
	c.leaveSeat()
	c.srv.leave(c)
}

// leaveSeat lets another connection from the client's address begin its handshake.
func (c *Conn) leaveSeat() {
	if c.seated {
		c.seated = false
		<-c.group.slots
	}
}
