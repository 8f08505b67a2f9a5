package commitlog

import (
	"sync"
	"sync/atomic"
)

// flushers lets one caller of Log.Flush write the records of all callers. The others wait until that write has ended, and then go on
// together. If they took the lock Log.writing in turn, each could end up waiting for later writes that it does not need.
type flushers struct {
	mu    sync.Mutex // guards busy; never held during a system call
	ended sync.Cond  // signalled when busy becomes false
	busy  bool
}

// lead waits until the counter "written" has reached the sequence number "wanted", and then returns false. If the counter is still lower
// and no other goroutine is writing, lead returns true instead. The caller must then write the records, and call the method end.
func (f *flushers) lead(written *atomic.Uint64, wanted uint64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for written.Load() < wanted {
		if !f.busy {
			f.busy = true
			return true
		}
		f.ended.Wait()
	}
	return false
}

func (f *flushers) end() {
	f.mu.Lock()
	f.busy = false
	f.mu.Unlock()
	f.ended.Broadcast()
}
