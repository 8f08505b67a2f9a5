package session

import (
	"cmp"
	"context"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/server"
)

// scanTurn is how long a scan runs before it lets a waiting one continue.
const scanTurn = time.Millisecond

const (
	quietTime = 50 * time.Millisecond
	// This many long reads may wait for each slot. Further reads may be refused.
	crowd = 128
)

// scans limits the number of long reads that run concurrently, to keep one processor free. An idle processor notices a new request at
// once, while a busy processor may take up to 10 ms. Each running long read holds one of a fixed number of slots. The reads take turns in
// the slots.
type scans struct {
	slots   chan struct{} // one for each read that can run
	waiting atomic.Int32
	// This semaphore stands for the processor that is kept free. It is nil if there is only one processor. A scan may borrow that
	// processor if no short request has come for quietTime.
	last chan struct{}
	// This is the arrival time of the latest short request, in nanoseconds since scans.born.
	short atomic.Int64
	born  time.Time
	// stalled is closed and replaced when the disk stalls.
	stalled atomic.Pointer[chan struct{}]
}

// newScans makes a slot for each processor but one. The parameter "most" limits their number, unless it is 0.
func newScans(most int) *scans {
	slots := max(1, runtime.GOMAXPROCS(0)-1)
	s := &scans{slots: make(chan struct{}, min(slots, cmp.Or(most, slots))), born: time.Now().Add(-quietTime)}
	s.stalled.Store(new(make(chan struct{})))
	if runtime.GOMAXPROCS(0) > 1 {
		s.last = make(chan struct{}, 1)
		s.last <- struct{}{}
	}
	for range cap(s.slots) {
		s.slots <- struct{}{}
	}
	return s
}

// DiskStalled is called when a read is waiting for the disk and Options.Cold has become true. The stalled read may hold one of the slots
// that limit concurrent long reads, and so block other reads. DiskStalled wakes the lookups by key that are waiting for a slot, and they
// run without one.
func (h *Handler) DiskStalled() { close(*h.scans.stalled.Swap(new(make(chan struct{})))) }

// noteShort records the arrival of a short request, which is a request that needs none of the slots for long reads. All cores call
// noteShort. To avoid contention, it updates the shared arrival time only if the stored value is older than quietTime/8.
func (s *scans) noteShort(arrived time.Time) {
	if at := int64(arrived.Sub(s.born)); at-s.short.Load() > int64(quietTime/8) {
		s.short.Store(at)
	}
}

// quiet reports whether no short request has come for quietTime.
func (s *scans) quiet() bool { return time.Since(s.born)-time.Duration(s.short.Load()) >= quietTime }

// crowded reports whether so many long reads are waiting for a slot that a new read should be refused.
func (s *scans) crowded() bool { return int(s.waiting.Load()) >= crowd*cap(s.slots) }

// errNoTurn is the error for a long read that has waited for a slot longer than its timeout.
var errNoTurn = &cql.Error{Code: cql.CodeOverloaded, Message: "The read has waited longer than its timeout for other long reads. Try again"}

// enter waits until a long read may run. It fails if ctx ends, or if the read's waits add up to more than the duration "patience". The
// callback "cold", which may be nil, reports whether the read mostly waits for the disk. Such a read runs without a slot.
func (s *scans) enter(ctx context.Context, patience time.Duration, cold func() bool) (*turn, error) {
	t := &turn{Context: ctx, s: s, patience: patience, cold: cold}
	return t, t.take()
}

// turn is the context of a long read that takes turns with other long reads. Long loops call Err regularly, and each such call may pause
// the read to let others run. A turn is not safe for concurrent use.
type turn struct {
	context.Context
	s     *scans
	since time.Time
	over  bool // set while the read holds no slot
	// patience is how much longer the read may wait for slots. It is negative once the read has given up.
	patience time.Duration
	// This function reports whether the read mostly waits for the disk now. Such a read needs none of the slots for long reads. The
	// function may be nil.
	cold func() bool
}

// take waits until the read gets one of the slots for long reads, or until it no longer needs one.
func (t *turn) take() error {
	t.over = true
	if err := t.Context.Err(); err != nil {
		return err
	}
	select {
	case <-t.s.slots:
	default:
		var stalled chan struct{}
		if t.cold != nil {
			if stalled = *t.s.stalled.Load(); t.cold() {
				return nil
			}
		}
		t.s.waiting.Add(1)
		defer t.s.waiting.Add(-1)
		began, timer := time.Now(), time.NewTimer(t.patience)
		defer timer.Stop()
		select {
		case <-t.s.slots:
			t.patience = max(t.patience-time.Since(began), 0)
		case <-stalled:
			return nil
		case <-timer.C:
			t.patience = -1
			return errNoTurn
		case <-t.Done():
			return t.Context.Err()
		}
	}
	t.over, t.since = false, time.Now()
	t.leaveIfCold()
	return nil
}

// leave releases the read's slot, if it still holds one.
func (t *turn) leave() {
	if !t.over {
		t.over = true
		t.s.slots <- struct{}{}
	}
}

// leaveIfCold gives up the read's slot if the read mostly waits for the disk, so that other reads can send their requests to the disk too.
func (t *turn) leaveIfCold() {
	if t.cold != nil && !t.over && t.cold() {
		t.leave()
	}
}

// Err implements context.Context. It may let others run first.
func (t *turn) Err() error {
	if err := t.Context.Err(); err != nil {
		return err
	}
	if t.patience < 0 {
		return errNoTurn
	}
	if t.leaveIfCold(); t.over || t.s.waiting.Load() == 0 || time.Since(t.since) < scanTurn {
		return nil
	}
	t.leave()
	return t.take()
}

// loan implements exec.Cores for one request.
type loan struct {
	s *scans
	r *server.Request
	// turnless is true if the request holds none of the slots that limit concurrent long reads. A read from other nodes is an example. The
	// first slot that such a request borrows covers the request's own goroutine, and does not count as an extra core.
	turnless bool
	slots    int
	last     bool
}

// Borrow implements exec.Cores. It takes only slots that are free, so it never takes a slot from a read that is waiting for one.
func (l *loan) Borrow(most int) int {
	n := 0
	if l.turnless {
		n = -1
	}
	for ; n < most && try(l.s.slots); n++ {
		l.slots++
	}
	if l.last = n < most && l.s.quiet() && try(l.s.last); l.last {
		n++
	}
	return max(n, 0)
}

// Return implements exec.Cores.
func (l *loan) Return() {
	for ; l.slots > 0; l.slots-- {
		l.s.slots <- struct{}{}
	}
	if l.last {
		l.last = false
		l.s.last <- struct{}{}
	}
}

// Shared implements exec.Cores.
func (l *loan) Shared() context.Context { return l.r.Context() }

func try(c chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
