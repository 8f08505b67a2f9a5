package server

import "sync"

// A shift is the period during which one goroutine serves a connection. Requests are answered on that goroutine, because moving a request
// to another goroutine costs more than answering a query from memory. If a request then has to wait for a disk, the goroutine is
// "relieved": a new goroutine takes over the connection, and the old goroutine finishes the request.
type shift struct {
	// mu is held by the goroutine that serves the connection, except while its request may stall. Whoever locks mu during that time may
	// hand the connection to a new goroutine.
	mu       sync.Mutex
	relieved bool // guarded by mu
	// Only the goroutine of this shift uses these two flags. The flag "open" is true while that goroutine has unlocked mu because its
	// request may stall. The flag passedOn is true if a new goroutine took over the connection, and the handler detached the request
	// afterwards. In that case, the goroutine that answers the request must also release the Request.
	open, passedOn bool
}

func newShift() *shift {
	s := new(shift)
	s.mu.Lock()
	return s
}

// MayStall declares that r, which is expected to be quick, might have to wait for a disk. From then until r is answered or detached,
// Server.Relieve may start a new goroutine that serves the connection's next requests. The handler goes on with r as usual.
func (r *Request) MayStall() {
	if !r.detached && !r.done && r.stalling == nil {
		s := r.conn.shift.Load()
		r.stalling, s.open = s, true
		s.mu.Unlock()
	}
}

// resume ends the period that MayStall has begun, in which a new goroutine may take over the connection. It returns false if no such
// period was running. The request must call resume before it touches any state that belongs to the connection's goroutine.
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

// This method is called when the handler has returned from the request r. If a new goroutine has taken over the connection meanwhile, the
// method completes r.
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

// takeOver starts a new goroutine to serve the connection, while the old goroutine goes on with the running request. The caller holds the
// lock of the current shift.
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
