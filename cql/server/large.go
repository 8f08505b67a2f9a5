package server

// largeMemory is the size in bytes above which the buffer for an incoming message counts as large. Such a buffer is charged to the
// server's budget for large messages. Smaller buffers need no budget, because the number of connections limits their total. Large messages
// have their own budget, so that connections with incomplete large messages cannot block the connections with small ones.
const largeMemory = frameStep

// holding is the memory for large messages that a connection holds. It belongs to the connection's goroutine.
type holding struct {
	chunk, decoder int64 // bytes
	charged        int64 // the part that counts against the budget
	draft          bool  // has exceeded the budget
}

// holdChunk counts a read buffer of n bytes against the budget for large messages, and waits until the budget allows that. A small buffer
// counts as 0. It returns false if the connection has ended.
func (c *Conn) holdChunk(n int) bool {
	if n <= largeMemory {
		n = 0
	}
	return c.hold(int64(n), c.held.decoder)
}

// reserve counts n bytes for the decoder and waits until they are available. It returns false if the connection has ended. The decoder
// calls it as its Reserve function.
func (c *Conn) reserve(n int) bool { return c.hold(c.held.chunk, int64(n)) }

// trim releases the decoder's large buffers after a message was handled, and returns their memory to the budget.
func (c *Conn) trim() {
	if c.held.decoder == 0 || c.dec.InFrame() || c.ahead != nil {
		return
	}
	c.dec.Trim(largeMemory)
	n := c.dec.Held()
	if n <= largeMemory {
		n = 0
	}
	c.hold(c.held.chunk, int64(n))
}

// This method sets how much a connection takes from the budget for large messages. The parameter "chunk" is the number of bytes for the
// connection's read buffer, and "decoder" is the number for its decoder. If the budget is exhausted, the method waits, and the socket is
// not read meanwhile.
func (c *Conn) hold(chunk, decoder int64) bool {
	h, b := &c.held, &c.srv.large
	more := chunk + decoder - h.charged
	switch {
	case more < 0:
		if h.draft && b.used.Load()+more <= b.limit || chunk+decoder == 0 {
			c.endDraft()
		}
		if c.ctx.Err() == nil {
			c.srv.largeRead.Store(c.srv.now())
		}
		b.give(-more)
	case h.draft:
		b.take(more)
	case more > 0 && !b.tryTake(more) && !c.awaitMemory(more):
		return false
	}
	h.chunk, h.decoder, h.charged = chunk, decoder, chunk+decoder
	return true
}

// awaitMemory takes n bytes from the budget for large messages. It waits until the bytes are free, or until this connection gets the
// permission to exceed the budget. Only one connection at a time can have that permission.
//
// The wait is not the client's fault. So the timeout for receiving the client's message restarts whenever any other large message is
// complete. A waiting connection is therefore closed only if all connections that hold memory stall for FrameTimeout.
func (c *Conn) awaitMemory(n int64) bool {
	if !c.flush() {
		return false
	}
	if c.mark == 0 {
		c.mark, c.got = c.srv.now(), 0
	}
	defer c.inFrame.Store(0)
	b := &c.srv.large
	return b.wait(func() bool {
		c.mark = max(c.mark, c.srv.largeRead.Load())
		c.inFrame.Store(c.mark)
		if b.tryTake(n) {
			return true
		}
		if c.srv.draft.take() {
			c.held.draft = true
			b.take(n)
			return true
		}
		return false
	}, nil, c.ctx.Done())
}

func (c *Conn) endDraft() {
	if c.held.draft {
		c.held.draft = false
		c.srv.draft.give()
	}
}
