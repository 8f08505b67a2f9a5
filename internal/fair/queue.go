package fair

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// Queue hands out a fixed number of slots: fairly between roles first, then between the client addresses of a role, and then between the
// connections from an address. It is safe for concurrent use.
type Queue struct {
	waiting atomic.Int32
	grants  atomic.Uint64
	// withheld is how many slots stay unused. It is less than their number.
	withheld atomic.Int32

	mu   sync.Mutex // guards the rest
	free int
	root node
}

// NewQueue returns a queue with the given number of slots, but at least one.
func NewQueue(slots int) *Queue { return &Queue{free: max(slots, 1)} }

// Enter waits for a slot, which the caller must give back with Leave. The cost says how much work the slot stands for.
func (q *Queue) Enter(ctx context.Context, p Party, cost time.Duration) error {
	w := q.join(Tag{Party: p}, cost, quick)
	if w == nil {
		return nil
	}
	select {
	case <-w.ready:
		return nil
	case <-ctx.Done():
		q.giveUp(w)
		return ctx.Err()
	}
}

// Leave gives back a slot.
func (q *Queue) Leave() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.leaveLocked()
}

func (q *Queue) leaveLocked() {
	for q.free++; q.root.waiters > 0 && q.free > int(q.withheld.Load()); q.free-- {
		q.waiting.Add(-1)
		q.grants.Add(1)
		close(q.root.next().ready)
	}
}

// join takes a free slot and returns nil, or else queues a waiter.
func (q *Queue) join(tag Tag, cost time.Duration, at place) *waiter {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.root.waiters == 0 && q.free > int(q.withheld.Load()) {
		q.free--
		return nil
	}
	w := &waiter{tag: tag, cost: cost, place: at, ready: make(chan struct{})}
	q.root.add(w)
	q.waiting.Add(1)
	return w
}

// giveUp ends a wait. It passes on a slot that has come meanwhile.
func (q *Queue) giveUp(w *waiter) {
	q.mu.Lock()
	defer q.mu.Unlock()
	select {
	case <-w.ready:
		q.leaveLocked()
	default:
		q.root.remove(w)
		q.waiting.Add(-1)
	}
}

// waitersOf counts the waiters of a party's role and address, and those of its connection.
func (q *Queue) waitersOf(p Party) (group, conn int) {
	if q.waiting.Load() == 0 {
		return 0, 0
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	n := q.root.find(p.Role, p.Address)
	return n.waiters, n.find(p.Conn).waiters
}

// charge counts work for which a party has taken no slot. It matters only while somebody waits.
func (q *Queue) charge(p Party, cost time.Duration) {
	if cost > 0 && q.waiting.Load() > 0 {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.root.charge(p, cost)
	}
}
