// Package workers provides a goroutine pool. Reusing a goroutine saves time, because its stack has already grown to the size that requests
// need. A new goroutine would have to grow its stack first, and that takes longer than most requests.
package workers

import (
	"math/rand/v2"
	"sync"
	"time"

	"github.com/helenusdb/helenus/internal/percore"
	"github.com/helenusdb/helenus/internal/pulse"
)

// restTime is the interval at which unneeded goroutines are stopped.
const restTime = time.Second

// Pool is a pool of goroutines. The zero value is ready. It is safe for concurrent use and must not be copied.
type Pool struct {
	// The pool is divided into parts, each with its own lock. A large machine uses one part for every coresPerPart cores, so that the
	// cores do not all wait for one lock.
	parts   [16]part
	running sync.WaitGroup
}

const coresPerPart = 4

// Go runs f on a goroutine of the pool. The pool has no size limit; the caller must limit the number of calls.
func (p *Pool) Go(f func()) {
	i := 0
	// Choose a part at random. If each core always used its own part, every part would grow to the size that the busiest caller needs.
	if n := min(percore.Cores()/coresPerPart, len(p.parts)); n > 1 {
		i = rand.IntN(n)
	}
	p.parts[i].start(f, &p.running)
}

// Close waits until all functions have finished and the goroutines have stopped.
func (p *Pool) Close() {
	for i := range p.parts {
		p.parts[i].close()
	}
	p.running.Wait()
}

// part holds some of the goroutines of a Pool.
type part struct {
	mu     sync.Mutex // guards the fields below
	closed bool
	idle   []chan func() // waiting goroutines; the last one is used first, because its memory is still in the processor's cache
	spare  int           // the lowest number of idle goroutines since the last check
	timed  bool          // a check is scheduled
}

// start runs f on an idle goroutine, or else on a new one.
func (c *part) start(f func(), running *sync.WaitGroup) {
	c.mu.Lock()
	n := len(c.idle) - 1
	if n < 0 {
		c.mu.Unlock()
		running.Go(func() { c.work(f) })
		return
	}
	next := c.idle[n]
	c.idle = c.idle[:n]
	c.spare = min(c.spare, n)
	c.mu.Unlock()
	next <- f
}

// This method runs f and then further functions, until the goroutine is stopped.
func (c *part) work(f func()) {
	next := make(chan func(), 1)
	for ok := true; ok; f, ok = <-next {
		f()
		if !c.rest(next) {
			return
		}
	}
}

// This method adds the calling goroutine to the idle list. The goroutine then receives its next function on the channel "next". The result
// is false if the pool has been closed.
func (c *part) rest(next chan func()) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return false
	}
	c.idle = append(c.idle, next)
	if !c.timed {
		c.timed, c.spare = true, len(c.idle)
		c.lookLater()
	}
	return true
}

// lookLater schedules the next check for a time at which the process wakes anyway.
func (c *part) lookLater() { time.AfterFunc(pulse.Near(time.Now(), restTime, pulse.Rest), c.look) }

// This method is called at the interval restTime. It stops the goroutines that have been idle for that whole interval.
func (c *part) look() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.endLocked(min(c.spare, len(c.idle)))
	c.spare = len(c.idle)
	if c.timed = !c.closed && len(c.idle) > 0; c.timed {
		c.lookLater()
	}
}

// endLocked stops the n goroutines that have been idle for the longest time.
func (c *part) endLocked(n int) {
	for _, next := range c.idle[:n] {
		close(next)
	}
	left := copy(c.idle, c.idle[n:])
	clear(c.idle[left:])
	c.idle = c.idle[:left]
}

// close stops the idle goroutines. Each other goroutine stops when its function has finished.
func (c *part) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	c.endLocked(len(c.idle))
}
