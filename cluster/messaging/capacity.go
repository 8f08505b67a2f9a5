package messaging

import (
	"sync"
	"sync/atomic"
)

// reserve is a byte budget that several queues share.
type reserve struct {
	limit int64
	used  atomic.Int64
}

// This method reserves n bytes, or reserves nothing and returns false. A request for more than a quarter of the limit succeeds if any room
// at all is left. So even a small reserve can admit a message of any size.
func (r *reserve) take(n int64) bool {
	if used := r.used.Add(n); used <= r.limit || n > r.limit/4 && used-n < r.limit {
		return true
	}
	r.used.Add(-n)
	return false
}

// capacity is the byte budget of one queue. A queue that has used up its own share borrows more bytes. Borrowed bytes count against both
// the reserve of the queue's peer and the global reserve, so one peer cannot starve the others. The queue's lock guards the struct.
// Source: org.apache.cassandra.net.OutboundConnection.acquireCapacity, ResourceLimits.EndpointAndGlobal.
type capacity struct {
	own       int64
	used      int64
	peer, all *reserve
}

// beyond returns how many of n bytes exceed the queue's own share. Those bytes must come from the shared reserves.
func (c *capacity) beyond(n int64) int64 { return max(0, n-c.own) }

// take reserves n bytes, all or nothing.
func (c *capacity) take(n int64) bool {
	if more := c.beyond(c.used+n) - c.beyond(c.used); more > 0 {
		if !c.peer.take(more) {
			return false
		}
		if !c.all.take(more) {
			c.peer.used.Add(-more)
			return false
		}
	}
	c.used += n
	return true
}

// give releases n bytes.
func (c *capacity) give(n int64) {
	if less := c.beyond(c.used) - c.beyond(c.used-n); less > 0 {
		c.peer.used.Add(-less)
		c.all.used.Add(-less)
	}
	c.used -= n
}

// turnstile queues the connections that wait for room in the receive queues. It admits a connection when there is room for its request, in
// the order of arrival.
type turnstile struct {
	waiting atomic.Int32
	mu      sync.Mutex // guards queue
	queue   []*turn
}

// turn is one waiting connection's entry in a turnstile.
type turn struct {
	try func() bool
	in  chan struct{}
}

// This method blocks until the callback "try" succeeds in reserving capacity. It calls "try" at once, and again whenever capacity is
// released, always under the turnstile's lock. The result is false if the channel "done" is closed first.
func (t *turnstile) wait(try func() bool, done <-chan struct{}) bool {
	me := &turn{try: try, in: make(chan struct{})}
	t.mu.Lock()
	// Count the waiter before its first try, so that any release after that try sees it.
	t.waiting.Add(1)
	t.queue = append(t.queue, me)
	t.admitLocked()
	t.mu.Unlock()
	select {
	case <-me.in:
		return true
	case <-done:
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for i, other := range t.queue {
		if other == me {
			t.queue = append(t.queue[:i], t.queue[i+1:]...)
			t.waiting.Add(-1)
			return false
		}
	}
	// The connection got its capacity just as the wait was being cancelled.
	return true
}

// This method admits the waiting connections for which there is now room. Call it after releasing capacity, without holding the capacity's
// lock.
func (t *turnstile) open() {
	if t.waiting.Load() == 0 {
		return
	}
	t.mu.Lock()
	t.admitLocked()
	t.mu.Unlock()
}

func (t *turnstile) admitLocked() {
	left := t.queue[:0]
	for _, w := range t.queue {
		if w.try() {
			t.waiting.Add(-1)
			close(w.in)
		} else {
			left = append(left, w)
		}
	}
	clear(t.queue[len(left):])
	t.queue = left
}
