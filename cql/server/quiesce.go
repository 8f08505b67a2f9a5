package server

// quiesceBytes limits how much Server.Quiesce holds back. Once a connection has this many bytes of queued answers, they are sent anyway. A
// client that reads such large answers rarely sends requests, so it does not need to be paused.
const quiesceBytes = 64 << 10

// Quiesce holds back all answers if its argument is true, and releases them if its argument is false. Clients that wait for an answer send
// no new requests. So another node can use this pause to close its own client connections without losing requests.
func (s *Server) Quiesce(on bool) {
	if s.quiesced.Swap(on); on {
		return
	}
	for _, c := range s.all() {
		c.speak()
	}
}

// quiesced reports whether the connection's answers are held back.
func (c *Conn) quiesced() bool {
	return c.srv.quiesced.Load() && stage(c.stage.Load()) == stageReady && !c.ending.Load()
}

// speak writes the answers that were held back.
func (c *Conn) speak() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.startFlushLocked()
}
