package server

import "sync"

// shift is the time in which one goroutine serves a connection. Requests are answered on that goroutine, because a move to
// another one costs more than a read from memory. If a request then has to wait for a disk, a new goroutine takes over the
// connection, and the request keeps the old one.
type shift struct {
	// mu is held by the goroutine, except while its request may stall. Whoever gets it meanwhile may relieve the goroutine.
	mu       sync.Mutex
	relieved bool // guarded by mu
	// Only the goroutine uses these. open says that it does not hold mu. passedOn says that the handler has detached the
	// request after the relief, so that another goroutine ends it.
	open, passedOn bool
}

func newShift() *shift {
	s := new(shift)
	s.mu.Lock()
	return s
}

// MayStall says that r, which is expected to be quick, might have to wait for a disk. Until r is answered or detached,
// Server.Relieve can then let the connection go on with its next requests. For the handler nothing else changes.
func (r *Request) MayStall() {
	if !r.detached && !r.done && r.stalling == nil {
		s := r.conn.shift.Load()
		r.stalling, s.open = s, true
		s.mu.Unlock()
	}
}

// resume ends what MayStall has begun, and reports whether there was any. It comes before each use of what belongs to the
// connection's goroutine.
func (r *Request) resume() bool {
	s := r.stalling
	if s == nil {
		return false
	}
	s.mu.Lock()
	if r.stalling, s.open = nil, false; s.relieved {
		r.relieved, r.detached, r.mixed = s, true, r.out != nil
	}
	return true
}

// end is called when the handler has returned from a request. It completes the request if the goroutine was relieved.
func (s *shift) end(r *Request) {
	if s.open {
		r.resume()
	}
	if !s.relieved || s.passedOn {
		return
	}
	if !r.done {
		r.Error(errUnanswered)
	}
	c := r.conn
	r.leave()
	c.left()
}

// Relieve gives a new goroutine to each connection whose request has called MayStall and is still running. Call it when
// a disk has stalled. It does no harm to a request that was not waiting.
func (s *Server) Relieve() {
	for _, c := range s.all() {
		if old := c.shift.Load(); old.mu.TryLock() {
			if !old.relieved {
				old.relieved = true
				c.takeOver()
			}
			old.mu.Unlock()
		}
	}
}

// takeOver starts the next shift while the connection's request runs. The caller holds the lock of the current one.
func (c *Conn) takeOver() {
	r := c.req
	c.req = nil
	c.letGo(r)
	if r.out != nil { // the request is appending to the buffer that has the earlier answers
		c.out = c.newOutput()
		r.out.CopyTo(c.out)
	}
	c.shift.Store(newShift())
	c.srv.running.Go(func() {
		c.trim()
		c.work()
	})
}
