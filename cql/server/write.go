package server

import (
	"runtime"

	"github.com/helenusdb/helenus/cql/wire"
)

// output returns the buffer for answers of the connection's goroutine.
func (c *Conn) output() *wire.Output {
	if c.out == nil {
		c.out = c.newOutput()
	}
	return c.out
}

// newOutput returns an empty buffer for this connection.
func (c *Conn) newOutput() *wire.Output {
	out := outputs.Get().(*wire.Output)
	c.mu.Lock()
	out.Reset(c.framed, c.compression, keepOutput)
	c.mu.Unlock()
	return out
}

// tailLocked returns the last buffer of the queue, to which small messages are copied.
func (c *Conn) tailLocked() *wire.Output {
	if c.open {
		if last := c.queue[len(c.queue)-1]; last.Len() < flushSize {
			return last
		}
	}
	out := outputs.Get().(*wire.Output)
	out.Reset(c.framed, c.compression, keepOutput)
	c.queue = append(c.queue, out)
	c.open = true
	return out
}

// enqueue queues the answer in the given buffer, and takes ownership of the buffer. It is safe for concurrent use.
func (c *Conn) enqueue(out *wire.Output) { c.add(out, true) }

// add is enqueue. If "send" is false, it starts no goroutine that writes the queue, and the caller must call claimFlush soon.
func (c *Conn) add(out *wire.Output, send bool) {
	single := out.Single()
	if len(single) > smallReply {
		single = nil
	}
	if single == nil {
		out.Bytes() // complete the segment here, not under the lock
	}
	c.mu.Lock()
	if c.closed {
		c.mu.Unlock()
		putOutput(out)
		return
	}
	if single != nil {
		c.countLocked(len(single), 0)
		c.tailLocked().Add(single)
	} else {
		c.countLocked(out.Len(), unread(out))
		c.queue = append(c.queue, out)
		c.open = false
	}
	if send {
		c.startFlushLocked()
	}
	c.mu.Unlock()
	if single != nil {
		putOutput(out)
	}
}

// This function returns how many bytes of a queued answer count against Limits.Memory. A small answer counts as 0, because MaxConnBytes
// already bounds small answers.
func unread(out *wire.Output) int64 {
	if out.Len() <= smallReply {
		return 0
	}
	if out.HasTail() {
		return int64(out.Cap()) + tailMemory
	}
	return int64(out.Cap())
}

// countLocked adds n bytes to the size of the queued answers. They are charged to the memory pool as "pooled" bytes. If that is 0,
// they count against the same budget as running requests.
func (c *Conn) countLocked(n int, pooled int64) {
	c.queueBytes += n
	c.queued.Add(int64(n))
	if pooled > 0 && c.memory != nil {
		c.unread += pooled
		c.memory.Add(pooled)
		return
	}
	c.budgeted += int64(n)
	c.srv.budget.take(int64(n))
}

// This method records that n queued bytes have been written. It wakes the connection's goroutine if that goroutine is waiting for room.
func (c *Conn) written(n int) {
	if n == 0 {
		return
	}
	c.queued.Add(-int64(n))
	c.poke()
	if c.gated.Load() && !c.Clogged() {
		c.mu.Lock()
		if c.gated.Load() { // another goroutine may have written at the same time
			c.gated.Store(false)
			close(c.gate)
		}
		c.mu.Unlock()
	}
}

// awaitReader waits until the client has read enough of its answers, or has disconnected. Without this wait, answers could pile up,
// because thousands of requests may have been received before the first is answered.
func (c *Conn) awaitReader() {
	for c.Clogged() {
		c.mu.Lock()
		if !c.gated.Load() {
			c.gate = make(chan struct{})
			c.gated.Store(true)
		}
		gate := c.gate
		c.mu.Unlock()
		// Check again before waiting. The wake-up comes from Conn.written, which may have run before c.gated was set above, and would then
		// have woken nobody.
		if !c.Clogged() {
			return
		}
		select {
		case <-gate:
		case <-c.ctx.Done():
			return
		}
	}
}

// startFlushLocked starts a goroutine that writes the queue, unless there is one or answers are held back.
func (c *Conn) startFlushLocked() {
	if c.claimFlushLocked() {
		c.srv.workers.Go(c.drainQueue)
	}
}

// claimFlush reports whether the caller must call drainQueue. That is so if answers wait, no other goroutine writes them, and they are
// not held back.
func (c *Conn) claimFlush() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.claimFlushLocked()
}

func (c *Conn) claimFlushLocked() bool {
	if c.flushing || len(c.queue) == 0 || c.queueBytes <= quiesceBytes && c.quiesced() {
		return false
	}
	c.flushing = true
	c.flushers.Add(1)
	return true
}

// worthGathering is the least number of running requests at which the writer of a queue first yields to them. A yield wakes an idle core,
// which costs more than the writes that it could save with fewer requests.
const worthGathering = 4

// drainQueue writes the queue until it is empty.
func (c *Conn) drainQueue() {
	defer c.flushers.Done()
	for {
		if c.flying.Load() >= worthGathering {
			runtime.Gosched() // let other goroutines add their answers, so that one write sends all of them
		}
		c.wmu.Lock()
		queue, n := c.takeQueue(true)
		if len(queue) == 0 {
			c.wmu.Unlock()
			return
		}
		c.write(queue, nil)
		c.wmu.Unlock()
		c.written(n)
	}
}

// takeQueue empties the write queue. It returns the queued buffers, which are valid until the next call, and the number of bytes counted
// for them. If the parameter "last" is true and the queue is empty, takeQueue also records that the flushing goroutine has ended. The
// caller holds wmu.
func (c *Conn) takeQueue(last bool) (queue []*wire.Output, n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	queue, n = c.queue, c.queueBytes
	if len(queue) == 0 {
		if last {
			c.flushing = false
		}
		return nil, 0
	}
	c.queue, c.spare = c.spare[:0], queue
	c.open, c.eventBytes, c.queueBytes = false, 0, 0
	c.writing, c.unread = c.unread, 0
	c.writingBudget, c.budgeted = c.budgeted, 0
	return queue, n
}

// flush writes the queue and then the answers of the connection's goroutine. It reports whether the connection still
// works.
func (c *Conn) flush() bool {
	c.askForSync()
	if c.out == nil {
		return c.ctx.Err() == nil
	}
	out := c.out
	c.out = nil
	if c.quiesced() {
		c.enqueue(out)
		return c.ctx.Err() == nil
	}
	c.wmu.Lock()
	queue, n := c.takeQueue(false)
	ok := c.write(queue, out)
	c.wmu.Unlock()
	c.written(n)
	return ok
}

// flushLast writes all remaining answers. Afterwards the connection accepts no more data to write.
func (c *Conn) flushLast() {
	c.ending.Store(true)
	c.flush()
	c.speak()
	c.mu.Lock()
	c.closed = true
	c.mu.Unlock()
	c.flushers.Wait()
}

// write writes the buffers in one call, unless the client has left, and returns them to the pool. It reports whether the connection is still
// open. The caller holds wmu.
func (c *Conn) write(queue []*wire.Output, last *wire.Output) bool {
	if last != nil {
		queue = append(queue, last)
		last.Bytes() // completes the segment
		c.memory.Add(unread(last))
		c.writing += unread(last)
	}
	switch {
	case c.abandoned.Load():
	case c.srv.flushLog() != nil:
		c.Close()
	case !c.writeQueue(queue):
		c.abandon()
	}
	for i, out := range queue {
		putOutput(out)
		queue[i] = nil
	}
	c.memory.Add(-c.writing)
	if c.writingBudget > 0 {
		c.srv.budget.give(c.writingBudget)
	}
	c.writing, c.writingBudget = 0, 0
	return c.ctx.Err() == nil
}

// overtake writes answers past those that wait for Options.FlushLog, and reports whether the socket has taken them.
func (c *Conn) overtake(out *wire.Output) bool {
	c.socket.Lock()
	defer c.socket.Unlock()
	return c.writeBytes(c.unsent(out.Bytes()))
}

// writeQueue writes the buffers, and reports whether the socket has taken them.
func (c *Conn) writeQueue(queue []*wire.Output) bool {
	c.socket.Lock()
	defer c.socket.Unlock()
	if len(queue) == 1 && !queue[0].HasTail() {
		return c.writeBytes(c.unsent(queue[0].Bytes()))
	}
	return c.writeAll(queue)
}

// writeAll writes several buffers with as few system calls as possible.
func (c *Conn) writeAll(queue []*wire.Output) bool {
	c.iov = c.iov[:0]
	size := 0
	for _, out := range queue {
		if out.HasTail() {
			if (size > 0 && !c.writeVector()) || !c.writeWithTail(out) {
				return false
			}
			size = 0
			continue
		}
		b := c.unsent(out.Bytes())
		if size+len(b) > writeStep && size > 0 {
			if !c.writeVector() {
				return false
			}
			size = 0
		}
		if len(b) > writeStep {
			if !c.writeBytes(b) {
				return false
			}
			continue
		}
		c.iov = append(c.iov, b)
		size += len(b)
	}
	return size == 0 || c.writeVector()
}

// writeVector writes iov and empties it.
func (c *Conn) writeVector() bool {
	all := c.iov
	c.inWrite.Store(c.srv.now())
	_, err := c.iov.WriteTo(c.net)
	c.inWrite.Store(0)
	clear(all)
	c.iov = all[:0]
	return err == nil
}

// writeBytes writes b in pieces of at most writeStep bytes, so that Limits.WriteTimeout applies to each piece and not to all of b.
func (c *Conn) writeBytes(b []byte) bool {
	for len(b) > 0 {
		n := min(len(b), writeStep)
		c.inWrite.Store(c.srv.now())
		_, err := c.net.Write(b[:n])
		c.inWrite.Store(0)
		if err != nil {
			return false
		}
		b = b[n:]
	}
	return true
}
