// Package loop runs a state machine on a real node, with the same interface that the simulator offers in tests. A Loop handles all timers,
// messages and answers of the state machine on one goroutine.
//
// Within this module, the package may import only cluster/messaging and small utilities such as internal/sliceutil.
package loop

import (
	"errors"
	"math/rand/v2"
	"net/netip"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/internal/wake"
)

// Network is what a Loop needs of the connections between nodes.
type Network interface {
	Call(to netip.AddrPort, m messaging.Message, done func(reply []byte, err error))
	Handle(v messaging.Verb, f messaging.Handler)
}

// maxQueue is the queue length at which further requests from peers are refused.
const maxQueue = 1 << 14

// ErrBusy is returned to peers whose requests do not fit into the queue.
var ErrBusy = errors.New("too many requests wait here")

// Loop is a goroutine with a queue. It offers the same methods as a simulator.Host. Call New, Run and finally Close.
type Loop struct {
	net    Network
	random *rand.Rand

	mu     sync.Mutex // guards queue, timers and closed
	queue  []func()
	timers map[*time.Timer]struct{} // pending timers; Close stops them, so that their closures can be freed
	closed bool
	wake   chan struct{} // capacity 1; signals new work or Close
	ended  chan struct{}
}

// New returns a loop that does not run yet. The loop takes ownership of the random source. Either argument may be nil if the state machine
// does not use it.
func New(net Network, random *rand.Rand) *Loop {
	return &Loop{net: net, random: random, timers: map[*time.Timer]struct{}{}, wake: make(chan struct{}, 1), ended: make(chan struct{})}
}

// Run calls the posted functions in order until Close is called. Call Run once, on a goroutine of its own.
func (l *Loop) Run() {
	defer close(l.ended)
	var batch []func()
	for range l.wake {
		l.mu.Lock()
		batch, l.queue = l.queue, batch[:0]
		closed := l.closed
		l.mu.Unlock()
		for i, f := range batch {
			f()
			batch[i] = nil
		}
		if closed {
			return
		}
	}
}

// Post queues f. It returns false if the loop is closed.
func (l *Loop) Post(f func()) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return false
	}
	l.queue = append(l.queue, f)
	wake.Up(l.wake)
	return true
}

// Close stops the loop and its timers. It returns when all functions that were already posted have run.
func (l *Loop) Close() {
	l.mu.Lock()
	l.closed = true
	for t := range l.timers {
		t.Stop()
	}
	l.timers = nil
	wake.Up(l.wake)
	l.mu.Unlock()
	<-l.ended
}

// Now returns the time.
func (l *Loop) Now() time.Time { return time.Now() }

// AfterFunc posts f to the loop after the duration d. Calling the returned function before then cancels the timer.
func (l *Loop) AfterFunc(d time.Duration, f func()) (stop func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return func() {}
	}
	var t *time.Timer
	over := func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.timers, t)
	}
	t = time.AfterFunc(d, func() {
		over()
		l.Post(f)
	})
	l.timers[t] = struct{}{}
	return func() {
		t.Stop()
		over()
	}
}

// Rand returns the random source.
func (l *Loop) Rand() *rand.Rand { return l.random }

// Call sends a request to a peer.
func (l *Loop) Call(to netip.AddrPort, m messaging.Message, done func([]byte, error)) {
	if done == nil {
		l.net.Call(to, m, nil)
		return
	}
	l.net.Call(to, m, func(b []byte, err error) { l.Post(func() { done(b, err) }) })
}

// Handle sets the handler of a verb.
func (l *Loop) Handle(v messaging.Verb, f messaging.Handler) {
	l.net.Handle(v, func(r *messaging.Request, reply func([]byte, error)) {
		if (l.full() || !l.Post(func() { f(r, reply) })) && reply != nil {
			reply(nil, ErrBusy)
		}
	})
}

func (l *Loop) full() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.queue) >= maxQueue
}
