// Package stall notices disk operations that take far too long. A sick disk seldom returns an error, so a node cannot learn of it from the
// results of its reads and writes. The main type is Watch, which wraps a file system.
package stall

import (
	"cmp"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/internal/pulse"
)

// kind is a class of disk operations that have the same time limit.
type kind int

const (
	read kind = iota
	logWrite
	logSync
	otherChange
	kinds
)

// limits says how long each kind of operation may run before it counts as stalled, and before the disk counts as stopped. The sync of
// a large SSTable takes seconds on a sound disk, and no request waits for it, so its limit is much longer.
var limits = [kinds]struct {
	name          string
	most, stopped time.Duration
}{
	read:        {"reads", 750 * time.Millisecond, 10 * time.Second},
	logWrite:    {"writes of the log", 750 * time.Millisecond, 6 * time.Second},
	logSync:     {"syncs of the log", 1500 * time.Millisecond, 10 * time.Second},
	otherChange: {"writes or syncs of data files", 30 * time.Second, 2 * time.Minute},
}

const (
	// tick is the time between two checks. No check runs while the disk is idle.
	tick = pulse.Light
	// slowRead is the time after which a single read makes the disk doubted.
	slowRead = 300 * time.Millisecond
	// hungAfter is how long a stalled operation must have run for the disk to count as hung.
	hungAfter = 3 * time.Second
	// A disk that is avoided has little to do, and so looks sound. Therefore a stall is reported for firstHold after its end. That time
	// doubles up to longestHold with each stall that comes while the disk is still doubted.
	firstHold, longestHold = 10 * time.Second, 160 * time.Second
	// doubtTime is how long the disk stays doubted after a slow read, or after the report of a stall has ended.
	doubtTime = time.Minute
)

// Status is what a Watch knows of its disk. The zero value describes a sound disk.
type Status struct {
	// Fault describes a current or recent stall, or is empty.
	Fault string
	// Doubted is true if the disk has been slow lately, so that no request should depend on it alone.
	Doubted bool
	// LogStalled is true if a write or a sync of a log is stalled, or was a moment ago.
	LogStalled bool
	// Hung is true if an operation has been running for seconds.
	Hung bool
	// Stopped is true while an operation runs for longer than any request would wait. LogWriteStopped is true if it is a write of a log.
	Stopped, LogWriteStopped bool
}

// Watch measures how long the operations of a file system run. It is safe for concurrent use.
type Watch struct {
	log     *slog.Logger
	running [kinds]running
	status  atomic.Pointer[Status]
	ticking atomic.Bool

	mu    sync.Mutex // guards the rest, and running.age
	timer *time.Timer
	due   time.Time // of the next check
	hold  time.Duration
	// These times count down with the ticks. Ticks are counted in place of the clock, so that a pause of the process is no stall.
	faultLeft, doubtLeft, logStallLeft time.Duration
	hitches                            hitches
	closed                             bool
}

// running counts the operations in progress in two groups, so that an operation need not read the clock. New operations join the current
// group. The groups change roles only when the other group is empty, so the operations in the other group have run for at least age.
type running struct {
	groups  [2]atomic.Int32
	current atomic.Int32
	age     time.Duration
}

// New returns a Watch that logs the beginning and the end of each stall.
func New(log *slog.Logger) *Watch {
	w := &Watch{log: log}
	w.status.Store(new(Status))
	return w
}

// Status returns the result of the last check.
func (w *Watch) Status() Status { return *w.status.Load() }

// Close ends the checks.
func (w *Watch) Close() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed = true; w.timer != nil {
		w.timer.Stop()
	}
}

// begin counts an operation as running. The caller subtracts 1 from the result when the operation has ended.
func (w *Watch) begin(k kind) *atomic.Int32 {
	r := &w.running[k]
	group := &r.groups[r.current.Load()]
	group.Add(1)
	w.keepTicking()
	return group
}

func (w *Watch) keepTicking() {
	if w.ticking.Load() || w.ticking.Swap(true) {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.closed {
		now := time.Now()
		wait := pulse.Until(now, tick)
		w.timer, w.due = time.AfterFunc(wait, w.check), now.Add(wait)
	}
}

// check publishes a new status, and schedules the next check unless the disk is sound and idle.
func (w *Watch) check() {
	old := w.Status()
	now := w.judge(old.Fault)
	if now != old {
		w.status.Store(new(now))
	}
	w.mu.Lock()
	hitch := w.hitches.advance()
	watchful := now.Doubted || w.hitches.left > 0
	w.ticking.Store(false)
	w.mu.Unlock()
	for k := range w.running {
		if r := &w.running[k]; watchful || r.groups[0].Load() > 0 || r.groups[1].Load() > 0 {
			w.keepTicking()
		}
	}
	// The log comes last, because it may be on the stalled disk.
	if hitch.Kind != "" {
		hitch.Note(w.log)
	}
	if now.Fault != "" && old.Fault == "" {
		w.log.WarnContext(event.Event{Kind: event.Sick, Subject: event.Disk, Cause: now.Fault, Text: "This node is sick"}.Mark(), "This node is sick: "+now.Fault)
	} else if now.Fault == "" && old.Fault != "" {
		w.mu.Lock()
		ended := event.Event{Kind: event.Well, Subject: event.Disk, Ago: w.hold}
		w.mu.Unlock()
		w.log.InfoContext(ended.Mark(), "The disk of this node is quick again")
	}
}

// judge advances the ages of the running operations by one tick, and returns the status that follows from them.
func (w *Watch) judge(oldFault string) (s Status) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.faultLeft, w.doubtLeft, w.logStallLeft = max(w.faultLeft-tick, 0), max(w.doubtLeft-tick, 0), max(w.logStallLeft-tick, 0)
	if w.doubtLeft == 0 {
		w.hold = 0
	}
	for k := range kinds {
		r := &w.running[k]
		if older := 1 - r.current.Load(); r.groups[older].Load() == 0 {
			r.age = 0
			r.current.Store(older)
			continue
		}
		// If even this check is late, the operation may be waiting for a processor and not for the disk.
		if time.Since(w.due) < tick {
			r.age += tick
		}
		w.hitches.noteAge(k, r.age)
		if r.age >= limits[k].most {
			s.Fault = cmp.Or(s.Fault, fmt.Sprintf("its disk takes more than %v for %s", limits[k].most, limits[k].name))
			s.Hung = s.Hung || r.age >= hungAfter
			if r.age >= limits[k].stopped {
				s.Stopped, s.LogWriteStopped = true, s.LogWriteStopped || k == logWrite
			}
			if k == logWrite || k == logSync {
				w.logStallLeft = hungAfter // long enough for the next slow operation to reach its limit
			}
		} else if k == read && r.age >= slowRead {
			w.doubtLeft = max(w.doubtLeft, doubtTime)
		}
	}
	if s.Fault != "" {
		if oldFault == "" {
			w.hold = min(max(2*w.hold, firstHold), longestHold)
		}
		w.faultLeft, w.doubtLeft = w.hold, w.hold+doubtTime
	} else if w.faultLeft > 0 {
		s.Fault = oldFault
	}
	s.Doubted, s.LogStalled = w.doubtLeft > 0, w.logStallLeft > 0
	return s
}
