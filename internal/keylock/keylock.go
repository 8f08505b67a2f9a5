// Package keylock has a set of locks, one for each key. A key takes memory only while it is held or awaited.
package keylock

import (
	"context"
	"sync"
)

// Set is a set of first-in, first-out locks. The zero value is ready to use, and it is safe for concurrent use.
type Set[K comparable] struct {
	mu    sync.Mutex // guards locks, and the field "users" of each lock
	locks map[K]*lock
}

type lock struct {
	// taken is a channel of capacity 1. It is full while the key is locked.
	taken chan struct{}
	// users counts the goroutines that hold the key or wait for it.
	users int
}

// Take waits until it gets the lock for a key, or until ctx ends. After a success, the caller must call the returned function once to
// release the lock.
func (s *Set[K]) Take(ctx context.Context, key K) (end func(), err error) {
	if end, ok := s.TryTake(key); ok {
		return end, nil
	}
	l := s.join(key)
	select {
	case l.taken <- struct{}{}:
		return func() { s.release(key, l) }, nil
	case <-ctx.Done():
		s.leave(key, l)
		return nil, ctx.Err()
	}
}

// TryTake is like Take, but fails at once if the key is locked.
func (s *Set[K]) TryTake(key K) (end func(), ok bool) {
	l := s.join(key)
	select {
	case l.taken <- struct{}{}:
		return func() { s.release(key, l) }, true
	default:
		s.leave(key, l)
		return nil, false
	}
}

// join returns the lock for a key, and counts the caller as its user.
func (s *Set[K]) join(key K) *lock {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.locks[key]
	if l == nil {
		if s.locks == nil {
			s.locks = map[K]*lock{}
		}
		l = &lock{taken: make(chan struct{}, 1)}
		s.locks[key] = l
	}
	l.users++
	return l
}

func (s *Set[K]) release(key K, l *lock) {
	<-l.taken
	s.leave(key, l)
}

func (s *Set[K]) leave(key K, l *lock) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l.users--; l.users == 0 {
		delete(s.locks, key)
	}
}
