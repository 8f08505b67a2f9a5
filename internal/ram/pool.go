// Package ram limits the memory that requests use on a node. A Pool is the memory of all requests. Each request has an Account. Code must
// charge the account before it allocates memory whose size depends on a client or on stored data. A Tab collects the small and repeated
// charges of one part of a request, so that they need not take the account's lock.
//
// A charge never waits for other requests, so no request waits for them while it holds memory or a lock. A request whose charge is refused
// releases all its memory, waits with Await, and starts again. Like any allocation, a large charge may wait for the garbage collector.
//
// Every package may import this one, so it imports only the package cql.
package ram

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql"
)

// Pool is the memory that requests share. It is safe for concurrent use. A nil Pool has no limit.
type Pool struct {
	*whole
	// parent is nil unless the pool is a Part. "held" counts the bytes that were taken through a part.
	parent *Pool
	factor int64
	held   atomic.Int64
}

// whole is the state that a pool shares with its parts.
type whole struct {
	limit   int64
	used    atomic.Int64
	waiting atomic.Int32
	pace    func(bytes int) // may be nil

	mu    sync.Mutex // guards the rest, and the bytes of the waiters
	queue []*waiter  // oldest first
	// The field "grants" counts the waiters that have been given their memory.
	grants uint64
}

// stallTime is how long the queue of waiting requests may go without any request getting memory. After that time, the requests accept less
// than their full amounts. The full amounts might never become free, because an answer holds its memory until the client reads it, which
// the client may never do.
const stallTime = time.Second

type waiter struct {
	pool    *Pool
	bytes   int64
	granted chan struct{}
}

// NewPool returns a pool of limit bytes.
func NewPool(limit int64) *Pool { return &Pool{whole: &whole{limit: limit}} }

// Part returns a view of the pool for one client, or for a group of clients. The requests of a part together get at most "factor" times the
// memory that they leave free. So a busy client can use most of the pool, but always leaves some for the next one. A single request is
// limited only by the whole pool.
func (p *Pool) Part(factor int64) *Pool {
	if p == nil {
		return nil
	}
	return &Pool{whole: p.whole, parent: p, factor: factor}
}

// modestBytes is how much a part may hold even if the other parts of its parent have used up the parent's share.
const modestBytes = 512 << 10

// allows reports whether a request that already has "own" bytes may take n more, if that leaves the given number of bytes free.
func (p *Pool) allows(n, own, free int64) bool {
	if p.held.Load()+n <= modestBytes {
		for p.parent != nil && p.parent.parent != nil {
			p = p.parent // only the outermost part counts
		}
	}
	for ; p.parent != nil; p = p.parent {
		if held := p.held.Load(); held > own && held+n > p.factor*free {
			return false
		}
	}
	return free >= 0
}

func (p *Pool) countHeld(n int64) {
	for ; p.parent != nil; p = p.parent {
		p.held.Add(n)
	}
}

// PacedBy makes the pool call f before a request allocates paceStep bytes or more, at once or bit by bit. The pool counts what requests hold,
// but not the garbage that they leave, so f may wait until that garbage is freed. Call PacedBy before the pool is used. It returns the pool.
func (p *Pool) PacedBy(f func(bytes int)) *Pool {
	p.pace = f
	return p
}

// paceStep is the number of bytes that a request may allocate between two calls of the function that PacedBy has set.
const paceStep = 512 << 10

// Limit returns the size of the pool in bytes.
func (p *Pool) Limit() int {
	if p == nil {
		return Huge
	}
	return int(min(p.limit, Huge))
}

// Used returns the bytes that are taken.
func (p *Pool) Used() int64 { return p.used.Load() }

// Add counts n bytes that are already allocated, even if the pool then exceeds its limit. A negative n returns memory to the pool.
func (p *Pool) Add(n int64) {
	if p == nil || n == 0 {
		return
	}
	p.countHeld(n)
	if p.used.Add(n); n < 0 && p.waiting.Load() > 0 {
		p.serve()
	}
}

// take takes n bytes for a request that already has "own" bytes.
func (p *Pool) take(n, own int64) bool {
	for {
		used := p.used.Load()
		if !p.allows(n, own, p.limit-used-n) {
			return false
		}
		if p.used.CompareAndSwap(used, used+n) {
			p.countHeld(n)
			return true
		}
	}
}

// This method goes through the waiters, oldest first, and gives memory to each one whose request fits. A large request does not hold up
// the smaller ones behind it, because the large request might never fit while unread answers occupy memory.
func (p *Pool) serve() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.queue = slices.DeleteFunc(p.queue, func(w *waiter) bool {
		ok := w.bytes == 0 || w.pool.take(w.bytes, 0)
		if ok {
			p.grants++
			close(w.granted)
		}
		return ok
	})
}

// This method waits for memory and takes it. It returns the number of bytes taken, or 0 if ctx ended or the deadline passed first.
//
// It begins by asking for the amount "ample". If the queue stalls, it asks for the smaller amount "least" instead. The queue has stalled
// if no waiter gets any memory for stallTime, or for half of the time until the deadline, whichever is shorter.
func (p *Pool) await(ctx context.Context, least, ample int64, deadline time.Time) int64 {
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	w := &waiter{p, ample, make(chan struct{})}
	p.waiting.Add(1)
	defer p.waiting.Add(-1)
	p.mu.Lock()
	p.queue = append(p.queue, w)
	seen := p.grants
	p.mu.Unlock()
	look := time.NewTicker(max(min(time.Until(deadline)/2, stallTime), time.Millisecond))
	defer look.Stop()
	for {
		p.serve()
		select {
		case <-w.granted:
			return w.bytes
		case <-ctx.Done():
			return p.leave(w)
		case <-look.C:
		}
		p.mu.Lock()
		if seen == p.grants && slices.Contains(p.queue, w) {
			w.bytes = least
		}
		seen = p.grants
		p.mu.Unlock()
	}
}

// leave takes a waiter out of the queue. It returns the bytes that the waiter was granted meanwhile.
func (p *Pool) leave(w *waiter) int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.Index(p.queue, w)
	if i < 0 {
		return w.bytes
	}
	p.queue = slices.Delete(p.queue, i, i+1)
	return 0
}

// shortageWords occur in each refusal of a Pool.
const shortageWords = "memory_limit leaves for requests"

// IsShortage reports whether a Pool has refused a request. The error may have come through the native protocol, which has no code for that.
func IsShortage(err error) bool {
	e, ok := errors.AsType[*cql.Error](err)
	return ok && strings.Contains(e.Message, shortageWords)
}

func (p *Pool) tooLarge() *cql.Error {
	return cql.Invalidf("The request needs more than %d MiB of memory, which is all that "+shortageWords+". "+
		"Ask for less at a time, use paging, or raise memory_limit", p.limit>>20)
}

func (p *Pool) busy() *cql.Error {
	return &cql.Error{Code: cql.CodeOverloaded, Message: fmt.Sprintf(
		"Other requests and unread answers hold too much of the %d MiB that "+shortageWords+". Try again", p.limit>>20)}
}
