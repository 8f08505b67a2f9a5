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

// leaveHandshake releases the connection's handshake slot, once. The connection's goroutine calls it when the client is
// READY or the connection ends.
func (c *Conn) leaveHandshake() {
	if c.unadmitted {
		c.srv.leave(c)
	} else if c.seated {
		c.seated = false
		<-c.group.slots
		c.srv.leave(c)
	}
}
