// Package fair shares a node's processors and disk between its clients, so that a client that asks for little is served at once, whatever
// the others do. DESIGN.md in this folder explains the rules.
//
// A node has one Scheduler. A Meter paces the requests of one connection, and a Task paces one piece of long work. Both wait in a Queue.
package fair

import (
	"cmp"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/internal/socket"
)

const (
	// quantum is how much work a party may do for one turn. A light request waits about this long each time it needs a processor.
	quantum = 300 * time.Microsecond
	// longQuantum applies to long work while no short requests arrive, because each turn costs a few system calls.
	longQuantum = 2 * time.Millisecond
	// loneBatch is how much work a flood that is alone may start at once, so that its messages still travel in batches.
	loneBatch = 8 * time.Millisecond
	// lately is how long a client counts as present after its last request.
	lately = 100 * time.Millisecond
	// A node counts as loaded once the work within one window would keep 1/loadPart of its processors busy.
	window   = 20 * time.Millisecond
	loadPart = 8
	// diskSlots is how many requests may read from the disk at once while clients compete, for every eight processors.
	diskSlots = 32
	// roundSlots is how many conditional writes of competing floods may be under way, for each processor. One that takes longer than
	// roundTime is waiting for a distant node or a contended key, and no longer counts.
	roundSlots, roundTime = 24, 25 * time.Millisecond
	// crowd is the number of waiters at which a client that prefers a refusal to a wait is refused.
	crowd = 128
)

// Options configure a Scheduler.
type Options struct {
	// ScanCores limits the processors that split scans use together. 0 means all.
	ScanCores int
	// Cold reports whether reads are likely to wait for the disk. Nil means never.
	Cold func() bool
	// TellReplicas, unless nil, makes the other nodes call Scheduler.Drop. It must not block.
	TellReplicas func(ID)
}

// Scheduler decides whose work runs next. It is safe for concurrent use.
type Scheduler struct {
	o                 Options
	born              time.Time
	processors        int
	cpu, disk, rounds *Queue
	dropped           dropped

	// These stamps say when a short request has ended, when a connection that is not deep has sent a request, when two requests in a row
	// have come from different roles or addresses, and when the node was loaded.
	short, shallow, mixed, loaded stamp
	lastGroup                     atomic.Uint64
	// weighted says when a role with fewer shares than the default has competed for a turn.
	weighted stamp
	// long says when the connection longConn has done long work.
	long     stamp
	longConn atomic.Uint32

	// Every request reads the stamps, so the counters keep off their cache line.
	_                       [64]byte
	windowBegan, windowWork atomic.Int64
	// batched is the cost of the turns since the last one that has yielded.
	batched atomic.Int64
	// occupied counts the long tasks and the processors that they have borrowed.
	occupied atomic.Int32
}

// New returns a Scheduler. It starts no goroutine.
func New(o Options) *Scheduler {
	n := runtime.GOMAXPROCS(0)
	if o.ScanCores = min(cmp.Or(o.ScanCores, n), n); o.Cold == nil {
		o.Cold = func() bool { return false }
	}
	// The scheduler's time begins at "lately", so that a stamp of 0 lies far enough in the past.
	return &Scheduler{
		o: o, born: time.Now().Add(-lately), processors: n,
		cpu: NewQueue(n), disk: NewQueue(diskSlots * max(n/8, 1)), rounds: NewQueue(roundSlots * n),
	}
}

func (s *Scheduler) now() time.Duration { return time.Since(s.born) }

// stamp is the last time at which something has happened. It is written seldom, so that all cores can read it cheaply.
type stamp struct{ at atomic.Int64 }

func (t *stamp) due(now time.Duration) bool { return now-time.Duration(t.at.Load()) > lately/8 }

func (t *stamp) set(now time.Duration) {
	if t.due(now) {
		t.at.Store(int64(now))
	}
}

func (t *stamp) recent(now time.Duration) bool { return now-time.Duration(t.at.Load()) < lately }

// NoteShort records a request that takes little work. Long work then takes shorter turns.
func (s *Scheduler) NoteShort(arrived time.Time) { s.short.set(arrived.Sub(s.born)) }

// meets records that a party is present, and reports whether it has rivals. A flood that is alone is not slowed.
func (s *Scheduler) meets(p Party, now time.Duration) (rivals bool) {
	if p.Conn == 0 {
		return s.shallow.recent(now)
	}
	if !p.Deep {
		s.shallow.set(now)
	}
	if s.mixed.due(now) && s.lastGroup.Load() != p.group() && s.lastGroup.Swap(p.group()) != 0 {
		s.mixed.set(now)
	}
	return s.mixed.recent(now) || p.Deep && (s.shallow.recent(now) || s.long.recent(now) && s.longConn.Load() != p.Conn)
}

// count adds work to the node's load, and reports whether the load is high enough for turns.
func (s *Scheduler) count(work, now time.Duration) (loaded bool) {
	if began := s.windowBegan.Load(); now-time.Duration(began) > window && s.windowBegan.CompareAndSwap(began, int64(now)) {
		s.windowWork.Store(0)
	}
	if s.windowWork.Add(int64(work)) >= int64(window)*int64(s.processors)/loadPart {
		s.loaded.set(now)
	}
	return s.loaded.recent(now) || s.cpu.waiting.Load() > 0
}

// passOn completes a turn, for which the caller has got a slot of s.cpu. The slot stays taken until all goroutines that are ready have run.
// So the longer Go's run queues are, the fewer turns are granted, and the waiting moves from those queues into the fair one.
func (s *Scheduler) passOn(p Party, cost time.Duration) {
	now, withheld := s.now(), 0
	if p.weight() != DefaultShares && s.mixed.recent(now) {
		s.weighted.set(now)
	}
	// Shares work only among those who wait. With half the slots, more connections wait, at the price of some idle time.
	if s.weighted.recent(now) {
		withheld = s.processors / 2
	}
	s.cpu.withheld.Store(int32(withheld))
	if s.shallow.recent(now) || s.mixed.recent(now) || s.batched.Add(int64(cost)) >= int64(loneBatch) {
		s.batched.Store(0)
		socket.Yield()
	}
	s.cpu.Leave()
}

// Crowded reports whether so much work of a party's role and address is waiting that more should be refused.
func (s *Scheduler) Crowded(p Party) bool {
	group, _ := s.cpu.waitersOf(p)
	return group >= crowd*max(s.processors-1, 1)
}
