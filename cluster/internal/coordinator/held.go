package coordinator

import (
	"sync/atomic"
	"time"
)

// heldAtMost is how long the local write of a table with views waits for another replica.
const heldAtMost = 500 * time.Millisecond

// heldWrite is the coordinator's own part in a write to a table with views. A replica tells the views at once. If the
// coordinator did so and were lost before another replica had the write, the views would differ from the table for good.
type heldWrite struct {
	apply    func() error
	flying   *atomic.Int64
	stop     func()
	released bool
}

// hold postpones the local write until another replica has it, none can, or heldAtMost has passed. The client's answer
// waits for it. Call hold before any replica is asked.
func (w *writing) hold(apply func() error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.held = &heldWrite{apply: apply, flying: w.c.Depart()}
	w.held.stop = w.c.clock.AfterFunc(min(heldAtMost, w.c.timeouts.Load().Write/4), func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.release()
	})
}

// release starts the held write, away from the network's goroutine. The caller holds w.mu.
func (w *writing) release() {
	h := w.held
	if h == nil || h.released {
		return
	}
	h.released = true
	h.stop()
	w.c.clock.AfterFunc(0, func() {
		w.end(w.c.self, h.apply())
		h.flying.Add(-1)
	})
}
