package background

import (
	"context"
	"sync"
)

// Turns is a set of locks, one for each key. The zero value is ready for use, and it is safe for concurrent use.
type Turns[K comparable] struct {
	mu    sync.Mutex // guards taken
	taken map[K]chan struct{}
}

// Take waits until it gets the lock for a key, or until ctx ends. After a success, the caller must call the returned function once to
// release the lock.
func (t *Turns[K]) Take(ctx context.Context, key K) (end func(), err error) {
	t.mu.Lock()
	for ended := t.taken[key]; ended != nil; ended = t.taken[key] {
		t.mu.Unlock()
		select {
		case <-ended:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		t.mu.Lock()
	}
	defer t.mu.Unlock()
	if t.taken == nil {
		t.taken = map[K]chan struct{}{}
	}
	ended := make(chan struct{})
	t.taken[key] = ended
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(t.taken, key)
		close(ended)
	}, nil
}
