// Package longlock has the mutex for code that keeps a lock while it waits for the network or for a timer.
//
// Tests run whole nodes in a synctest bubble, whose time advances only when all goroutines wait. A wait for a sync.Mutex does not count
// there, so the holder's timer would never fire. A wait for this mutex does count. It is slower, and is not meant for the path of a request.
package longlock

import "sync"

// Mutex is used like a sync.RWMutex. Its zero value is unlocked.
type Mutex struct {
	mu       sync.Mutex // guards the rest
	released sync.Cond
	// claimed is true while a writer has the lock, or waits for the readers to leave. No further reader gets in meanwhile.
	claimed bool
	readers int
}

// Lock waits until nobody else has the lock, and takes it.
func (m *Mutex) Lock() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for m.claimed {
		m.waitLocked()
	}
	for m.claimed = true; m.readers > 0; {
		m.waitLocked()
	}
}

// TryLock takes the lock if nobody has it, and reports whether it did.
func (m *Mutex) TryLock() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.claimed || m.readers > 0 {
		return false
	}
	m.claimed = true
	return true
}

// Unlock undoes Lock.
func (m *Mutex) Unlock() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.claimed = false
	m.released.Broadcast()
}

// RLock takes the lock together with other readers.
func (m *Mutex) RLock() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for m.claimed {
		m.waitLocked()
	}
	m.readers++
}

// RUnlock undoes RLock.
func (m *Mutex) RUnlock() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.readers--
	m.released.Broadcast()
}

func (m *Mutex) waitLocked() {
	if m.released.L == nil {
		m.released.L = &m.mu
	}
	m.released.Wait()
}
