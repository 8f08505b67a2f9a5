package simulator

import (
	"cmp"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Host is a simulated machine with a clock, a random source, a disk and a network address. A "life" is the time from
// one start to the next crash.
type Host struct {
	world       *World
	addr        netip.AddrPort
	rand        *rand.Rand
	disk        *vfs.Mem
	life        int
	up          bool
	skew        time.Duration
	pausedUntil time.Time
	sickness    Sickness
	sickUntil   time.Time
	epoch       func() uint64
	handlers    map[messaging.Verb]messaging.Handler
	asked       []*call // requests received since the last start
	// This is the number of requests and replies that the host has sent, whether they arrived or not.
	sent int
}

// call is a request that was sent to a host.
type call struct {
	from *Host
	// This field counts how often the sending host had been started when it sent the request.
	life  int
	end   func(reply []byte, err error)
	ended bool
}

// reset prepares the host for a new start, and removes all its handlers.
func (h *Host) reset() {
	h.life++
	h.up = true
	h.pausedUntil = time.Time{}
	h.epoch = func() uint64 { return 0 }
	h.handlers = map[messaging.Verb]messaging.Handler{}
	h.asked = nil
}

// Addr returns the internode address.
func (h *Host) Addr() netip.AddrPort { return h.addr }

// Rand returns the host's random source.
func (h *Host) Rand() *rand.Rand { return h.rand }

// FS returns the host's disk. Crash replaces the disk, so call FS again after a restart.
func (h *Host) FS() *vfs.Mem { return h.disk }

// Sent returns how many requests and replies the host has sent. A crash does not reset the count.
func (h *Host) Sent() int { return h.sent }

// Up reports whether the host runs.
func (h *Host) Up() bool { return h.up }

// Now returns the time by the host's own clock.
func (h *Host) Now() time.Time { return h.world.now.Add(h.skew) }

// Skew sets the host's clock ahead of the true time, or behind it.
func (h *Host) Skew(d time.Duration) { h.skew = d }

// AfterFunc calls f after the duration d. The returned function cancels the call, and so does a crash of the host.
func (h *Host) AfterFunc(d time.Duration, f func()) (stop func()) {
	e := &event{at: h.world.now.Add(max(d, 0)), host: h, life: h.life, run: f}
	h.world.push(e)
	return func() { e.stopped = true }
}

// Crash stops the host, and drops its timers and calls. The disk keeps all synced data and some unsynced data. Hosts that are waiting for
// an answer see a lost connection, unless the network between them is cut.
func (h *Host) Crash() {
	h.world.Note("%v crashes", h.addr)
	for _, c := range h.asked {
		if !c.ended && c.from != h && c.from.life == c.life && !h.world.cut[[2]*Host{h, c.from}] {
			c.from.AfterFunc(h.world.delay(), func() { c.end(nil, messaging.ErrLost) })
		}
	}
	// CrashClone draws one random number for each unsynced change, and the number of such changes depends on background work. It therefore
	// gets its own random source, which keeps the world's source deterministic.
	h.disk = h.disk.CrashClone(rand.New(rand.NewPCG(h.world.rand.Uint64(), 0)))
	h.life++
	h.up = false
}

// Move gives a host that is down another internode address.
func (h *Host) Move(to netip.AddrPort) {
	h.world.Note("%v moves to %v", h.addr, to)
	delete(h.world.byAddr, h.addr)
	h.addr = to
	h.world.byAddr[to] = h
}

// Mount replaces the disk of a host that is down, for example with an empty disk or with a copy.
func (h *Host) Mount(disk *vfs.Mem) {
	h.world.Note("%v gets another disk", h.addr)
	h.disk = disk
}

// Restart brings a crashed host back up. The caller must restart the code that ran on it.
func (h *Host) Restart() {
	h.world.Note("%v restarts", h.addr)
	h.reset()
}

// Pause freezes the host for the duration d. Its timers and messages are delayed until the pause ends.
func (h *Host) Pause(d time.Duration) {
	h.world.Note("%v pauses for %v", h.addr, d)
	h.pausedUntil = h.world.now.Add(d)
}

// Handle sets the handler of a verb.
func (h *Host) Handle(v messaging.Verb, f messaging.Handler) { h.handlers[v] = f }

// Epoch sets the source of the metadata epoch that the host's messages carry.
func (h *Host) Epoch(f func() uint64) { h.epoch = f }

// Call sends a request as messaging.Messenger does. It calls "done" exactly once, unless this host crashes first. If "done" is nil, no
// answer is requested.
func (h *Host) Call(to netip.AddrPort, m messaging.Message, done func(reply []byte, err error)) {
	w, peer := h.world, h.world.byAddr[to]
	c := &call{from: h, life: h.life, end: func([]byte, error) {}}
	if done != nil {
		stop := func() {}
		c.end = func(reply []byte, err error) {
			if !c.ended {
				c.ended = true
				stop()
				done(reply, err)
			}
		}
		stop = h.AfterFunc(m.Timeout, func() { c.end(nil, messaging.ErrTimeout) })
	}
	if peer == nil || !peer.up {
		h.sent++
		h.AfterFunc(0, func() { c.end(nil, messaging.ErrUnreachable) })
		return
	}
	if len(peer.asked) == cap(peer.asked) {
		peer.asked = slices.DeleteFunc(peer.asked, func(c *call) bool { return c.ended })
	}
	peer.asked = append(peer.asked, c)
	epoch, life := cmp.Or(m.Epoch, h.epoch()), h.life
	w.deliver(h, peer, requestMessage, m.Verb, m.Body, func() {
		f := peer.handlers[m.Verb]
		if f == nil {
			return
		}
		f = peer.behindDisk(m.Verb, f)
		r := &messaging.Request{From: h.addr, Epoch: epoch, Trace: m.Trace, Deadline: peer.Now().Add(m.Timeout), Body: m.Body}
		if done == nil {
			f(r, nil)
			return
		}
		f(r, func(reply []byte, err error) {
			if err != nil {
				err = messaging.FailureOf(err)
			}
			if h.life == life {
				w.deliver(peer, h, replyMessage, m.Verb, reply, func() { c.end(reply, err) })
			}
		})
	})
}

// messageKind tells the two messages of a call apart.
type messageKind uint8

const (
	requestMessage messageKind = iota
	replyMessage
)

// deliver schedules the callback "run" on the receiving host once, twice or never, depending on the network's faults.
func (w *World) deliver(from, to *Host, kind messageKind, v messaging.Verb, body []byte, run func()) {
	from.sent++
	n := 1
	slowness, lost := w.crossLink(from, to, kind, len(body))
	if from != to {
		if lost || w.cut[[2]*Host{from, to}] || w.rand.Float64() < w.Faults.Drop {
			w.Note("%v -> %v: verb %d lost", from.addr, to.addr, v)
			return
		}
		if w.rand.Float64() < w.Faults.Duplicate {
			n = 2
		}
	}
	for range n {
		w.push(&event{at: w.now.Add(w.delay() + slowness + time.Duration(len(body))*w.Faults.PerByte), host: to, life: to.life, run: func() {
			w.Note("%v -> %v: verb %d, %x", from.addr, to.addr, v, sum(body))
			run()
		}})
	}
}

// delay returns a random time for a message to travel, between Faults.MinDelay and Faults.MaxDelay.
func (w *World) delay() time.Duration {
	d := w.Faults.MinDelay
	if spread := w.Faults.MaxDelay - w.Faults.MinDelay; spread > 0 {
		d += time.Duration(w.rand.Int64N(int64(spread)))
	}
	return d
}

// sum returns the FNV-1a hash of a message's body, which stands for the body in the trace.
func sum(b []byte) uint32 {
	s := uint32(2166136261)
	for _, c := range b {
		s = (s ^ uint32(c)) * 16777619
	}
	return s
}
