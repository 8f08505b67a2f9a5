package server

import (
	"errors"
	"os"
	"time"
)

// These constants control how connections are closed when the server stops. The protocol has no message that announces this. Requests that
// a client sends before it notices the closed connection are lost, and many drivers do not retry a request that may have been executed. So
// the server closes a connection at a moment when the client is silent.
//
// A driver receives events on one of its connections. If it loses that one, it closes all its connections to the server. So connections
// that are registered for events are closed last.
const (
	// restTime is how long a connection must have been silent before it is closed. It must also have no unanswered requests.
	restTime = 2 * time.Millisecond
	// silenceTime is how long all connections from the client's address must have been silent before one of them is closed. The other
	// connections matter because a client that gets an answer on one connection may send its next request on another. Once a connection
	// has waited for othersTime, only its own silence counts.
	silenceTime = 10 * time.Millisecond
	othersTime  = 100 * time.Millisecond
	// partTime is the longest time that a connection is still served during a shutdown. A connection that never falls silent is closed
	// after this time.
	partTime = 500 * time.Millisecond
)

// past is a deadline that interrupts a read at once.
var past = time.Unix(1, 0)

// drain tells the connection to end gracefully. The connection closes once it has answered all received requests and its client is silent.
func (c *Conn) drain() {
	c.ending.Store(true)
	c.speak()
	_ = c.net.SetReadDeadline(past)
}

// This method reads more data from a connection that is about to end. It returns errDraining once the connection can be closed.
func (c *Conn) part() error {
	if c.parting.IsZero() {
		c.parting = time.Now()
		c.group.heard.Store(new(c.parting))
	}
	for {
		now := time.Now()
		took := now.Sub(c.parting)
		if took > partTime {
			return errDraining
		}
		if err := c.net.SetReadDeadline(now.Add(restTime)); err != nil {
			return err
		}
		n, err := c.read()
		switch {
		case n > 0:
			c.arrived = time.Now()
			c.group.heard.Store(new(c.arrived))
			return nil
		case !errors.Is(err, os.ErrDeadlineExceeded):
			return err
		case c.flying.Load() > 0 || c.w > c.r || c.dec.InFrame():
		case took < othersTime && time.Since(*c.group.heard.Load()) < silenceTime:
		case c.events.Load() == 0 || c.last:
			return errDraining
		default:
			c.last = c.srv.deaf.Load() == 0
		}
	}
}
