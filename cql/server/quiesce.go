package server

// quiesceBytes is the amount of queued answers from which a connection's answers are no longer held back by Quiesce. A client that reads
// that much rarely sends requests.
const quiesceBytes = 64 << 10

// Quiesce with true holds back all answers, until it is called with false. Clients that wait for an answer send nothing, so another node can
// use this pause to close its own client connections without losing requests.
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
	if len(c.queue) > 0 {
		c.startFlushLocked()
	}
}
