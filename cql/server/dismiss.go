package server

// Dismiss ends the connections that have completed their handshakes, while the server goes on listening. It does not wait for them.
//
// A connection on which the server still owes an answer stays open, unless "force" is true. Some drivers repeat any request whose
// connection is lost, so a counter update that has been applied would count twice.
func (s *Server) Dismiss(force bool) {
	for _, c := range s.all() {
		switch {
		case stage(c.stage.Load()) != stageReady || c.ctx.Err() != nil:
		case force:
			go c.Close() // closing a TLS connection may wait for the client
		case !c.ending.Load() && c.flying.Load() == 0 && c.queued.Load() == 0:
			c.drain()
		}
	}
}
