package server

import (
	"errors"
	"math/bits"
	"os"
	"time"
)

var (
	errDraining = errors.New("the server is shutting down")
	errOver     = errors.New("the connection was closed")
)

// mostRead is the maximum number of bytes per read from a socket. It is limited because other connections on the same thread have to wait
// while the bytes are copied.
const mostRead = 256 << 10

// This method writes the buffered answers and then reads at least one byte. It may discard the input that has already been processed, but
// keeps the rest.
func (c *Conn) fill() error {
	c.backlog = backlog{}
	if !c.flush() {
		return errOver
	}
	if c.checkAfterStall(); c.dropStale() {
		return errOver
	}
	if err := c.makeRoom(); err != nil {
		return err
	}
	c.dec.Trim(busyChunk) // a small segment can decompress to a large one, and thousands of connections may be waiting
	for {
		if c.ending.Load() {
			return c.part()
		}
		n, err := c.read()
		if n > 0 {
			if c.arrived = time.Now(); c.throw && n >= backlogBytes && stage(c.stage.Load()) == stageReady {
				c.readBacklog()
			}
			c.crowded = c.mayShare(n)
			c.arrive(n)
			return nil
		}
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			return err
		}
		// The read was interrupted on purpose: the goroutine that checks timeouts, Conn.drain or Server.CatchUp has set a deadline.
		// The deadline may also have been meant for the previous read. In any case, remove the deadline and go on.
		if err := c.net.SetReadDeadline(noDeadline); err != nil {
			return err
		}
		if c.caughtUp.Load() != nil {
			c.catchUp()
		} else {
			c.shrink()
		}
	}
}

// shrink releases memory that an idle connection does not need. It also releases the connection's Request, because the data that the
// handler keeps in the Request may refer to a read buffer.
func (c *Conn) shrink() {
	if c.r == c.w && !c.in.shared() && len(c.in.b) > 1<<minChunkBits {
		c.in.release()
		c.in, c.r, c.w = newChunk(1), 0, 0
		c.holdChunk(0)
	}
	c.previous = 0
	c.dec.Trim(0)
	c.trim()
	if c.req != nil {
		requests.Put(c.req)
		c.req = nil
	}
}

// read reads once from the socket into the free part of the input buffer. Before that, it sets c.inFrame and c.parked, so that the janitor
// can see what the read is waiting for.
func (c *Conn) read() (int, error) {
	now := c.srv.now()
	if c.w > c.r || c.dec.InFrame() {
		if c.mark == 0 {
			c.mark, c.got = now, 0
		}
		c.inFrame.Store(c.mark)
	} else {
		c.mark = 0
		c.inFrame.Store(0)
	}
	if len(c.in.b) > 1<<minChunkBits || c.dec.Held() > 0 {
		c.parked.Store(now)
	}
	end := min(len(c.in.b), c.w+mostRead)
	if rest := c.r + c.dec.Need(); c.dec.Need() > busyChunk && rest > c.w {
		// Read only to the end of this large message. The start of the next message would otherwise have to be moved to another buffer.
		end = min(end, rest)
	}
	n, err := c.net.Read(c.in.b[c.w:end])
	c.inFrame.Store(0)
	c.parked.Store(0)
	c.w += n
	if c.got += n; c.got >= frameStep {
		c.mark = 0
	}
	return n, err
}

// makeRoom makes free space in the input buffer after the offset c.w. If the next message does not fit, the buffer grows. Its new size is
// at most twice the size of the data received so far, or twice the size of the previous message, whichever is larger.
func (c *Conn) makeRoom() error {
	need := c.dec.Need()
	if c.in == nil {
		c.in = newChunk(1)
		return nil
	}
	if c.w == len(c.in.b) && len(c.in.b) < c.srv.busySize() && !c.dec.Limited {
		c.replace(c.srv.busySize()) // more data arrives than fits, so the client is busy
		return nil
	}
	if c.w == len(c.in.b) && len(c.in.b) == busyChunk && c.crowded && c.previous <= mostShared {
		c.replace(largeMemory) // other cores help more if they get more requests at once
		return nil
	}
	have := c.w - c.r
	if have == 0 && !c.in.shared() {
		c.r, c.w = 0, 0
		if len(c.in.b) > keptChunk {
			c.replace(busyChunk)
			c.holdChunk(0)
		}
		return nil
	}
	free := len(c.in.b) - c.w
	if have == 0 && free >= len(c.in.b)/4 || have > 0 && free > 0 && c.r+need <= len(c.in.b) {
		return nil
	}
	if have > 0 && free > 0 && len(c.in.b)-c.r > busyChunk {
		return nil // the message is larger than the chunk, which only grows as data arrives
	}
	if !c.in.shared() && c.r > 0 && (need <= len(c.in.b) || c.w == len(c.in.b)) {
		copy(c.in.b, c.in.b[c.r:c.w])
		c.r, c.w = 0, have
		if need <= len(c.in.b) {
			return nil
		}
	}
	size := 1
	if have > 0 {
		size = max(have+1, min(need, 2*max(len(c.in.b), have, c.previous)))
	}
	if !c.dec.Limited {
		size = max(size, c.srv.busySize(), min(len(c.in.b), largeMemory))
	}
	if size = 1 << bits.Len(uint(size-1)); !c.holdChunk(size) {
		return errOver
	}
	c.replace(size)
	return nil
}

// replace moves the unprocessed data to a chunk of size bytes.
func (c *Conn) replace(size int) {
	next := newChunk(size)
	c.w = copy(next.b, c.in.b[c.r:c.w])
	c.r = 0
	c.in.release()
	c.in = next
}
