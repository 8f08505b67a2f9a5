package fair

import (
	"cmp"
	"context"
	"math"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/socket"
)

const (
	// A task reads the clock once in clockSteps steps.
	clockSteps = 8
	// A step counts as at least leastStep, so that work also adds up in a test whose clock stands still. While reads wait for the disk, a
	// step counts as at most coldStep of processor time.
	leastStep, coldStep = 100 * time.Nanosecond, 50 * time.Microsecond
	// mostCharge limits a single measurement. A longer one has most likely included a pause of the whole process.
	mostCharge = 3 * time.Millisecond
	// A task counts as long after longWork, which is more than one measurement. It then keeps its place in line for a stint at a time.
	longWork, stint = 4 * time.Millisecond, 20 * time.Millisecond
	// diskStint is how long a task keeps a slot of the disk. If no slot has come free for diskStall, the disk hangs, and tasks go on without
	// a slot, because they may need only memory.
	diskStint, diskStall = 5 * time.Millisecond, 100 * time.Millisecond
	// backgroundWait is the longest wait of background work for a turn.
	backgroundWait = 20 * time.Millisecond
)

// ErrNoTurn ends a read that has waited for turns longer than its timeout.
var ErrNoTurn = &cql.Error{Code: cql.CodeOverloaded, Message: "The read has waited longer than its timeout for other long reads. Try again"}

// Task paces a piece of work that may become long. It starts as light, and takes a turn after each quantum. It belongs to the goroutine that
// does the work: only Tag and Waiting are safe for concurrent use. A nil Task and the zero value never wait.
type Task struct {
	s   *Scheduler
	tag Tag
	// patience is how much longer the task may wait.
	patience time.Duration
	// measured is the time up to which work is counted. The field "unpaid" is the work since the last turn.
	measured, unpaid, worked time.Duration
	// diskSince is the time at which the task has got its slot of the disk, or 0.
	diskSince time.Duration
	failure   *cql.Error
	waiting   atomic.Bool
	// The task and its borrowed processors count in Scheduler.occupied if "occupies" is true.
	borrowed       int16
	steps          uint8
	occupies, long bool
	// prepaid is true if the task has begun with a turn.
	stepped, prepaid bool
}

// Open prepares an unused task.
func (t *Task) Open(s *Scheduler, tag Tag) { t.s, t.tag = s, tag }

// Background returns a task for the node's own work, which gives way to clients, but never fails or starves. It needs no End. A nil
// Scheduler returns nil.
func (s *Scheduler) Background() *Task {
	if s == nil {
		return nil
	}
	return &Task{s: s, measured: s.now()}
}

// Tag returns the tag of the task's request.
func (t *Task) Tag() Tag {
	if t == nil {
		return Tag{}
	}
	return t.tag
}

// Waiting reports whether the task is waiting for a turn.
func (t *Task) Waiting() bool { return t.waiting.Load() }

// Long reports whether the task has done much work.
func (t *Task) Long() bool { return t.worked >= longWork }

// Light reports whether the task has done so little work that it needed no turn.
func (t *Task) Light() bool { return t.worked < quantum }

// WaitUntil replaces the patience that Begin has set.
func (t *Task) WaitUntil(deadline time.Time) {
	if t != nil {
		t.patience = time.Until(deadline)
	}
}

// WaitLonger adds to the patience that Begin has set.
func (t *Task) WaitLonger(more time.Duration) {
	if t != nil {
		t.patience = min(t.patience, math.MaxInt64-more) + more
	}
}

// Expect says how much work a task is likely to be. A wrong guess costs one turn, or a place in the line of its own connection.
type Expect uint8

// These are the values of Expect.
const (
	Little Expect = iota
	Unknown
	Some // more than a quantum
	Much // enough to count as long
)

// Begin starts the work, or starts it again. The task fails once its waits add up to "patience". On a loaded node, work that is not likely
// to be light begins with a turn, because a thousand requests that each ran their first quantum at once would be a flood too.
func (t *Task) Begin(ctx context.Context, e Expect, patience time.Duration) error {
	if t.patience, t.measured = patience, t.s.now(); e == Little {
		return nil
	}
	if e == Unknown || !t.s.loaded.recent(t.measured) {
		if _, others := t.s.cpu.waitersOf(t.tag.Party); others < 2 { // one waiter may be just the connection's Meter
			return nil
		}
	}
	if t.prepaid, t.long = true, e == Much; t.long {
		return t.turn(ctx, quantum, last)
	}
	return t.turn(ctx, quantum, quick)
}

// Step counts a small piece of work, such as a partition, and may let others run first. The caller must hold no lock.
func (t *Task) Step(ctx context.Context) error {
	switch {
	case t == nil || t.s == nil:
		return nil
	case t.failure != nil:
		return t.failure
	}
	firstStep := !t.stepped
	if t.steps, t.stepped = t.steps+1, true; t.steps < clockSteps && (!firstStep || !t.cold()) {
		return nil
	}
	return t.Check(ctx)
}

// Check is Step for a larger piece of work: it always reads the clock.
func (t *Task) Check(ctx context.Context) error {
	s, cold, light := t.s, t.cold(), t.Light()
	now := t.measure(cold)
	if light && !t.Light() {
		socket.KeepMonitor()
	}
	if t.unpaid >= longQuantum || t.unpaid >= quantum && s.short.recent(now) {
		if err := t.pay(ctx, now); err != nil {
			return err
		}
	}
	if t.diskSince != 0 && now-t.diskSince < diskStint {
		return nil
	}
	if t.leaveDisk(); cold && s.meets(t.tag.Party, now) {
		return t.enterDisk(ctx)
	}
	return nil
}

// cold reports whether the task is likely to wait for the disk. Background work has its own limits on the disk.
func (t *Task) cold() bool { return t.tag.Conn != 0 && t.s.o.Cold() }

// measure counts the work since the last measurement, and returns the time.
func (t *Task) measure(cold bool) time.Duration {
	now := t.s.now()
	work := min(max(now-t.measured, time.Duration(t.steps)*leastStep), mostCharge)
	if cold {
		work = min(work, time.Duration(t.steps+1)*coldStep)
	}
	t.measured, t.steps = now, 0
	t.unpaid += work
	t.worked += work
	return now
}

// pay takes a turn for the unpaid work, unless the node has processors to spare.
func (t *Task) pay(ctx context.Context, now time.Duration) error {
	s, work := t.s, t.unpaid
	t.unpaid = 0
	p := t.tag.Party
	rivals, loaded := s.meets(p, now), s.count(work, now)
	if p.Conn == 0 {
		if !rivals || !loaded {
			return nil
		}
		return t.turn(ctx, work, quick)
	}
	if s.long.due(now) {
		s.longConn.Store(p.Conn)
		s.long.set(now)
	}
	if t.occupy(); !loaded || int(s.occupied.Load())-int(t.borrowed) < s.processors && s.cpu.waiting.Load() == 0 && !s.short.recent(now) {
		return t.checkDropped()
	}
	at := quick
	switch {
	case !t.long && t.Long():
		t.long, at = true, last
	case t.long && (t.worked-work)/stint < t.worked/stint:
		at = rotated
	case t.long:
		at = first
	}
	return t.turn(ctx, work, at)
}

func (t *Task) checkDropped() error {
	if t.s.dropped.has(t.tag) {
		t.failure = ErrCancelled
		return t.failure
	}
	return nil
}

// turn waits for the task's next turn on the processors.
func (t *Task) turn(ctx context.Context, cost time.Duration, at place) error {
	s, began := t.s, t.measured
	t.leaveDisk()
	if t.tag.Conn == 0 {
		t.patience = backgroundWait
	}
	w := s.cpu.join(t.tag, cost, at)
	granted := w == nil || t.await(ctx, w, t.patience)
	if granted {
		s.passOn(t.tag.Party, cost)
	} else {
		s.cpu.giveUp(w)
	}
	t.measured = s.now()
	waited := t.measured - began
	if t.patience -= waited; t.tag.Conn == 0 {
		t.unpaid = -min(waited, backgroundWait) / 2 // so background work runs for at least a third of the time
	} else if !granted && ctx.Err() == nil {
		t.failure = ErrNoTurn
		return t.failure
	}
	return cmp.Or(ctx.Err(), t.checkDropped())
}

// await reports whether a waiter has got its slot within the given time.
func (t *Task) await(ctx context.Context, w *waiter, limit time.Duration) bool {
	t.waiting.Store(true)
	defer t.waiting.Store(false)
	select {
	case <-w.ready:
		return true
	case <-time.After(limit):
	case <-ctx.Done():
	}
	return false
}

// enterDisk waits for a slot of the disk. A disk serves its reads in the order of their arrival, so its own queue must stay short.
func (t *Task) enterDisk(ctx context.Context) error {
	q, began := t.s.disk, t.s.now()
	defer func() {
		t.measured = t.s.now()
		t.patience -= t.measured - began
	}()
	w := q.join(t.tag, min(t.worked+quantum, diskStint), quick)
	for grants := q.grants.Load(); w != nil && !t.await(ctx, w, diskStall); grants = q.grants.Load() {
		if ctx.Err() != nil || grants == q.grants.Load() {
			q.giveUp(w)
			return ctx.Err()
		}
		if t.s.now()-began > t.patience {
			q.giveUp(w)
			t.failure = ErrNoTurn
			return t.failure
		}
	}
	t.diskSince = t.s.now()
	return nil
}

func (t *Task) leaveDisk() {
	if t.diskSince != 0 {
		t.diskSince = 0
		t.s.disk.Leave()
	}
}

// Pause is called before the task waits for something else, such as other nodes. The time until Resume is no work.
func (t *Task) Pause() {
	if t != nil && t.s != nil {
		t.measure(t.cold())
		t.leaveDisk()
	}
}

// Resume ends a Pause.
func (t *Task) Resume() {
	if t != nil && t.s != nil {
		t.measured = t.s.now()
	}
}

// End ends the work, and returns the part of it for which the task has taken no turn.
func (t *Task) End() (unpaid time.Duration) {
	if t == nil || t.s == nil {
		return 0
	}
	if t.Pause(); t.occupies {
		t.occupies = false
		t.s.occupied.Add(-1)
	} else if t.tag.Conn != 0 && t.Light() {
		t.s.short.set(t.measured)
		t.s.meets(t.tag.Party, t.measured)
	}
	if unpaid, t.unpaid = t.unpaid, 0; t.Light() || unpaid <= 0 {
		return unpaid
	}
	if t.s.count(unpaid, t.measured); t.prepaid {
		t.s.cpu.charge(t.tag.Party, unpaid-quantum)
		return 0
	}
	return unpaid
}

func (t *Task) occupy() {
	if !t.occupies {
		t.occupies = true
		t.s.occupied.Add(1)
	}
}

// Borrow takes up to the given number of idle processors for a split scan, and returns how many it has got. Their work takes no turns, so
// one processor stays free while short requests arrive.
func (t *Task) Borrow(most int) int {
	s, limit := t.s, t.s.o.ScanCores
	if t.occupy(); s.short.recent(s.now()) {
		limit = min(limit, s.processors-1)
	}
	for {
		used := s.occupied.Load()
		if n := max(min(most, limit-int(used)), 0); s.occupied.CompareAndSwap(used, used+int32(n)) {
			t.borrowed = int16(n)
			return n
		}
	}
}

// Return gives back the processors that Borrow has taken.
func (t *Task) Return() {
	t.s.occupied.Add(-int32(t.borrowed))
	t.borrowed = 0
}
