package server

import (
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/internal/percore"
)

// budget counts bytes against a limit that all connections share.
type budget struct {
	limit   int64
	used    percore.Gauge
	waiting atomic.Int32

	trying sync.Mutex // held during tryTake

	mu sync.Mutex    // guards ch
	ch chan struct{} // closed when bytes are returned; nil while nobody waits
}

// draft is the permission to exceed an exhausted budget, which only one holder can have at a time. It prevents a deadlock when many
// connections each hold a part of the budget and wait for more.
type draft chan struct{}

func newDraft() draft {
	d := make(draft, 1)
	d <- struct{}{}
	return d
}

// take returns true if the caller may exceed the budget.
func (d draft) take() bool {
	select {
	case <-d:
		return true
	default:
		return false
	}
}

// give returns the permission to exceed the budget. Call it before you return the bytes to the budget. Returning the bytes wakes the
// waiting goroutines, and they must then find the permission free.
func (d draft) give() { d <- struct{}{} }

// take counts n bytes, even beyond the limit.
func (b *budget) take(n int64) { b.used.Add(n) }

// tryTake counts n bytes unless that would exceed the limit, and reports whether it did. A failed call does not wake the goroutines that
// wait for the budget. Those goroutines call tryTake too, so their failed calls would wake each other forever.
func (b *budget) tryTake(n int64) bool {
	b.trying.Lock()
	defer b.trying.Unlock()
	if b.used.Reaches(b.limit - n + 1) {
		return false
	}
	b.used.Add(n)
	return true
}

// give hands n bytes back to the budget.
func (b *budget) give(n int64) {
	b.used.Add(-n)
	if b.waiting.Load() > 0 {
		b.mu.Lock()
		if b.ch != nil {
			close(b.ch)
			b.ch = nil
		}
		b.mu.Unlock()
	}
}

// This method blocks until the callback "ok" returns true, and then returns true. It runs the callback again whenever bytes come back to
// the budget, and whenever the channel "poke" receives a value. That channel may be nil. If the channel "done" is closed, the method gives
// up and returns false.
func (b *budget) wait(ok func() bool, poke, done <-chan struct{}) bool {
	b.waiting.Add(1)
	defer b.waiting.Add(-1)
	for {
		b.mu.Lock()
		if b.ch == nil {
			b.ch = make(chan struct{})
		}
		ch := b.ch
		b.mu.Unlock()
		if ok() {
			return true
		}
		select {
		case <-ch:
		case <-poke:
		case <-done:
			return false
		}
	}
}
