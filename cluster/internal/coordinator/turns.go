package coordinator

import (
	"sync"
	"time"
)

// turns is a first-in, first-out lock per key. The zero value is ready to use.
type turns struct {
	mu sync.Mutex       // guards at
	at map[string]*turn // the keys that are held or awaited
}

type turn struct {
	// taken is a channel of capacity 1. It is full while the key is locked.
	taken chan struct{}
	// users counts the goroutines that hold the key or wait for it.
	users int
}

// take locks a key, and waits for the lock no longer than "limit". After a success, the caller must call the returned function to unlock
// the key.
func (t *turns) take(key string, clock Clock, limit time.Duration) (end func(), ok bool) {
	t.mu.Lock()
	x := t.at[key]
	if x == nil {
		if t.at == nil {
			t.at = map[string]*turn{}
		}
		x = &turn{taken: make(chan struct{}, 1)}
		t.at[key] = x
	}
	x.users++
	t.mu.Unlock()
	if !x.wait(clock, limit) {
		t.leave(key, x)
		return nil, false
	}
	return func() {
		<-x.taken
		t.leave(key, x)
	}, true
}

func (x *turn) wait(clock Clock, limit time.Duration) bool {
	select {
	case x.taken <- struct{}{}:
		return true
	default:
	}
	late := make(chan struct{})
	defer clock.AfterFunc(limit, func() { close(late) })()
	select {
	case x.taken <- struct{}{}:
		return true
	case <-late:
		return false
	}
}

func (t *turns) leave(key string, x *turn) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if x.users--; x.users == 0 {
		delete(t.at, key)
	}
}
