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

// take reserves n bytes, all or nothing. More than a quarter of the limit is granted whenever some room is left, so that
// no message is too large for a small reserve.
func (r *reserve) take(n int64) bool {
	if used := r.used.Add(n); used <= r.limit || n > r.limit/4 && used-n < r.limit {
		return true
	}
	r.used.Add(-n)
	return false
}

// capacity is the byte budget of one queue. Beyond its own share it borrows from the peer's reserve and the global one,
// so one peer cannot starve others. The queue's lock guards it. Source:
// org.apache.cassandra.net.OutboundConnection.acquireCapacity, ResourceLimits.EndpointAndGlobal.
type capacity struct {
	own       int64
	used      int64
	peer, all *reserve
}

// beyond returns the part of n bytes that must come from the reserves.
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

// turnstile queues readers that wait for capacity. It admits those that fit, in order of arrival.
type turnstile struct {
	waiting atomic.Int32
	mu      sync.Mutex // guards queue
	queue   []*turn
}

// turn is one reader's place.
type turn struct {
	try func() bool
	in  chan struct{}
}

// wait returns true as soon as try does, and false when done is closed. try is called under the turnstile's lock.
func (t *turnstile) wait(try func() bool, done <-chan struct{}) bool {
	me := &turn{try: try, in: make(chan struct{})}
	t.mu.Lock()
	t.waiting.Add(1) // before the last try, so that a later release sees the waiter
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
	return true // it was let in meanwhile
}

// open admits the waiters that fit now. Call it after releasing capacity, without holding the capacity's lock.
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
