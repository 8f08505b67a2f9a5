// Package workers provides a goroutine pool. Reusing a goroutine saves time, because its stack has already grown to the size that requests
// need. A new goroutine would have to grow its stack first, and that takes longer than most requests.
package workers

import (
	"sync"
	"time"
)

// restTime is the interval at which unneeded goroutines are stopped.
const restTime = time.Second

// Pool is a pool of goroutines. The zero value is ready. It is safe for concurrent use and must not be copied.
type Pool struct {
	running sync.WaitGroup

	mu     sync.Mutex // guards the fields below
	closed bool
	idle   []chan func() // waiting goroutines; the last one is used first, because its memory is still in the processor's cache
	spare  int           // the lowest number of idle goroutines since the last check
	timed  bool          // a check is scheduled
}

// Go runs f on a goroutine of the pool. The pool has no size limit; the caller must limit the number of calls.
func (c *Pool) Go(f func()) {
	c.mu.Lock()
	n := len(c.idle) - 1
	if n < 0 {
		c.mu.Unlock()
		c.running.Go(func() { c.work(f) })
		return
	}
	next := c.idle[n]
	c.idle = c.idle[:n]
	c.spare = min(c.spare, n)
	c.mu.Unlock()
	next <- f
}

// work runs f and then further functions, until the goroutine is stopped.
func (c *Pool) work(f func()) {
	next := make(chan func(), 1)
	for ok := true; ok; f, ok = <-next {
		f()
		if !c.rest(next) {
			return
		}
	}
}

// rest adds the calling goroutine to the idle list. The goroutine then receives its next function on the given channel. The result is
// false if the pool has been closed.
func (c *Pool) rest(next chan func()) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return false
	}
	c.idle = append(c.idle, next)
	if !c.timed {
		c.timed, c.spare = true, len(c.idle)
		time.AfterFunc(restTime, c.look)
	}
	return true
}

// look is called at the interval restTime. It stops the goroutines that have been idle for that whole interval.
func (c *Pool) look() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.endLocked(min(c.spare, len(c.idle)))
	c.spare = len(c.idle)
	if c.timed = !c.closed && len(c.idle) > 0; c.timed {
		time.AfterFunc(restTime, c.look)
	}
}

// endLocked stops the n goroutines that have been idle for the longest time.
func (c *Pool) endLocked(n int) {
	for _, next := range c.idle[:n] {
		close(next)
	}
	left := copy(c.idle, c.idle[n:])
	clear(c.idle[left:])
	c.idle = c.idle[:left]
}

// Close waits until all functions have finished and the goroutines have stopped.
func (c *Pool) Close() {
	c.mu.Lock()
	c.closed = true
	c.endLocked(len(c.idle))
	c.mu.Unlock()
	c.running.Wait()
}
