package percore

import "sync"

// RWMutex is a lock for data that many cores read, and that is seldom changed. Each core has its own part of the lock. A reader locks one
// part, and a writer locks all parts. The zero value is unlocked.
type RWMutex struct {
	parts [cells]struct {
		sync.RWMutex
		_ [cacheLine - 24]byte
	}
}

// RLock locks for reading. The caller must call RUnlock on the result.
func (m *RWMutex) RLock() *sync.RWMutex {
	part := &m.parts[Index()%min(cores, cells)].RWMutex
	part.RLock()
	return part
}

// Lock locks for writing.
func (m *RWMutex) Lock() {
	for i := range min(cores, cells) {
		m.parts[i].Lock()
	}
}

// Unlock ends a call of Lock.
func (m *RWMutex) Unlock() {
	for i := range min(cores, cells) {
		m.parts[i].Unlock()
	}
}
