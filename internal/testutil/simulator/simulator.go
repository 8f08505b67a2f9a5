// Package simulator runs several nodes in one goroutine under a virtual clock, so that a run can be replayed from its random seed. The
// package provides the nodes' time, their random numbers, their disks and the network between them. The main types are World and Host.
//
// Code on a Host must not start goroutines, block, or depend on the iteration order of maps. It only reacts to timers and messages. Tests
// check this by comparing the traces of two runs with the same seed.
//
// Only tests use the package. Within this module, it may import only cluster/messaging, storage/vfs, and small utilities such as
// internal/sliceutil.
package simulator

import (
	"container/heap"
	"encoding/binary"
	"fmt"
	"hash"
	"hash/fnv"
	"math/rand/v2"
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Start is the time at which every world begins.
var Start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// Faults describe what the network does to each message. The zero value is a perfect network without delay.
type Faults struct {
	// Drop and Duplicate are the probabilities that a message is lost, and that it is delivered twice.
	Drop, Duplicate float64
	// MinDelay and MaxDelay bound the random delay of each message. Different delays let messages overtake each other.
	MinDelay, MaxDelay time.Duration
	// PerByte is how much longer a message takes for each byte of its body.
	PerByte time.Duration
}

// World is a set of hosts and their network. It is not safe for concurrent use.
type World struct {
	// Faults may be changed between steps.
	Faults Faults

	seed   uint64
	rand   *rand.Rand
	now    time.Time
	events eventQueue
	order  uint64 // orders simultaneous events
	hosts  []*Host
	byAddr map[netip.AddrPort]*Host
	cut    map[[2]*Host]bool // the key holds the sender and the receiver
	trace  hash.Hash64
	log    func(string)
}

// New returns an empty world. The same seed and the same calls give the same run.
func New(seed uint64) *World {
	return &World{
		seed: seed, rand: rand.New(rand.NewPCG(seed, 1)), now: Start, byAddr: map[netip.AddrPort]*Host{}, cut: map[[2]*Host]bool{},
		trace: fnv.New64a(),
	}
}

// Log sets a function that receives one line per event, for debugging.
func (w *World) Log(f func(string)) { w.log = f }

// Now returns the true time of the simulation. Code on a host sees only Host.Now, which may be skewed.
func (w *World) Now() time.Time { return w.now }

// Rand returns the world's random source, for faults and load.
func (w *World) Rand() *rand.Rand { return w.rand }

// Trace returns a hash of all that has happened.
func (w *World) Trace() uint64 { return w.trace.Sum64() }

// Note adds a line to the trace and the log, such as a result that a client saw.
func (w *World) Note(format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	w.mark(line)
	if w.log != nil {
		w.log(w.now.Sub(Start).String() + " " + line)
	}
}

func (w *World) mark(line string) {
	var b [8]byte
	binary.LittleEndian.PutUint64(b[:], uint64(w.now.UnixNano()))
	_, _ = w.trace.Write(b[:]) // writing to a hash cannot fail
	// Writing to a hash cannot fail.
	_, _ = w.trace.Write([]byte(line))
}

// After calls f when the duration d has passed on the simulation's true clock. Tests use it to schedule load and faults.
func (w *World) After(d time.Duration, f func()) {
	w.push(&event{at: w.now.Add(max(d, 0)), run: f})
}

// Step runs the next event. It returns false if no event is left.
func (w *World) Step() bool {
	for len(w.events) > 0 {
		e := heap.Pop(&w.events).(*event)
		if e.void() {
			continue
		}
		w.now = e.at
		if h := e.host; h != nil && h.pausedUntil.After(w.now) {
			e.at = h.pausedUntil
			w.push(e)
			continue
		}
		e.run()
		return true
	}
	return false
}

// Run advances the simulation by d.
func (w *World) Run(d time.Duration) {
	end := w.now.Add(d)
	for len(w.events) > 0 && !w.events[0].at.After(end) {
		w.Step()
	}
	w.now = end
}

// RunUntil runs events until the callback "done" returns true, or until the given amount of simulated time has passed. It reports whether
// "done" has returned true.
func (w *World) RunUntil(limit time.Duration, done func() bool) bool {
	end := w.now.Add(limit)
	for !done() {
		if len(w.events) == 0 || w.events[0].at.After(end) {
			w.now = end
			return done()
		}
		w.Step()
	}
	return true
}

// Cut drops all messages from one host to another until Heal is called. The opposite direction is not affected.
func (w *World) Cut(from, to *Host) { w.cut[[2]*Host{from, to}] = true }

// Partition cuts the given hosts off from all others, in both directions.
func (w *World) Partition(some ...*Host) {
	in := map[*Host]bool{}
	for _, h := range some {
		in[h] = true
	}
	for _, a := range w.hosts {
		for _, b := range w.hosts {
			if in[a] != in[b] {
				w.Cut(a, b)
			}
		}
	}
}

// Heal undoes all calls of Cut and Partition. The Faults of the network still apply.
func (w *World) Heal() { clear(w.cut) }

// event is a scheduled call. If it belongs to a host, a crash of that host cancels it.
type event struct {
	at      time.Time
	order   uint64
	host    *Host
	life    int
	stopped bool
	run     func()
}

func (e *event) void() bool { return e.stopped || e.host != nil && e.host.life != e.life }

func (w *World) push(e *event) {
	w.order++
	e.order = w.order
	heap.Push(&w.events, e)
}

// eventQueue is a heap of events, ordered by their time and then by the order in which they were scheduled.
type eventQueue []*event

func (q eventQueue) Len() int { return len(q) }

func (q eventQueue) Less(i, j int) bool {
	if c := q[i].at.Compare(q[j].at); c != 0 {
		return c < 0
	}
	return q[i].order < q[j].order
}

func (q eventQueue) Swap(i, j int) { q[i], q[j] = q[j], q[i] }

// Push implements heap.Interface.
func (q *eventQueue) Push(x any) { *q = append(*q, x.(*event)) }

// Pop implements heap.Interface.
func (q *eventQueue) Pop() any {
	old := *q
	e := old[len(old)-1]
	old[len(old)-1] = nil
	*q = old[:len(old)-1]
	return e
}

// AddHost adds a host with the given internode address and an empty disk.
func (w *World) AddHost(addr netip.AddrPort) *Host {
	h := &Host{world: w, addr: addr, rand: rand.New(rand.NewPCG(w.seed, uint64(len(w.hosts))+2)), disk: vfs.NewMem()}
	h.reset()
	w.hosts = append(w.hosts, h)
	w.byAddr[addr] = h
	return h
}

// Hosts returns all hosts in the order in which they were added.
func (w *World) Hosts() []*Host { return w.hosts }

var _ interface {
	Call(to netip.AddrPort, m messaging.Message, done func(reply []byte, err error))
} = (*Host)(nil)
