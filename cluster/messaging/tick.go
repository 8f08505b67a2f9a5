package messaging

import (
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/internal/pulse"
	"github.com/helenusdb/helenus/internal/socket"
	"github.com/helenusdb/helenus/internal/wake"
)

const (
	// tick is the interval between deadline checks while calls are under way, so a timeout may be reported this much late. If none is,
	// the next check comes with the next pulse.Light.
	tick = 40 * time.Millisecond
	// restAfter is how long the checks keep that interval once a message has ended a rest.
	restAfter = 2 * time.Second
)

// rest lets a Messenger check its deadlines only once in pulse.Rest, while it carries nothing but the routine messages of an idle cluster.
type rest struct {
	on atomic.Bool
	// These channels tell Messenger.tick and the caller of Messenger.Resting that a rest has ended.
	ticker, observer chan struct{}
}

// routine reports whether an idle node sends the verb periodically, and can do with a timeout that is reported late.
func (v Verb) routine() bool {
	return v == RaftMessage || v == ReadClock || v == Discover || v == StateSyn || v == StateAck2 || v == GossipPacket || v == GossipStream || v == Echo
}

// note ends the rest if a message has a verb that is not routine. A busy node only reads the flag.
func (r *rest) note(v Verb) {
	if r.on.Load() && !v.routine() && r.on.Swap(false) {
		socket.KeepMonitor()
		wake.Up(r.ticker)
		wake.Up(r.observer)
	}
}

// Resting returns nil unless the node exchanges only routine messages, all of which are answered. Otherwise it returns a channel that
// receives a value when other traffic begins. Only one goroutine may use the method.
func (m *Messenger) Resting() <-chan struct{} {
	select {
	case <-m.rest.observer:
	default:
	}
	if !m.rest.on.Load() {
		return nil
	}
	return m.rest.observer
}

// mayRest begins or continues a rest, unless a call is waiting for its deadline. The flag is set first, so that no new call is overlooked.
func (m *Messenger) mayRest(now int64) bool {
	m.rest.on.Store(true)
	waits := m.waits(now)
	if waits {
		m.rest.on.Store(false)
	}
	return !waits
}

// waits reports whether any call is under way, other than a routine call that has just begun.
func (m *Messenger) waits(now int64) bool {
	waits := m.self.waits(now)
	for _, p := range *m.peers.Load() {
		waits = waits || p.waits(now)
	}
	return waits
}

// waits reports whether a call to the peer is under way, other than a routine call that has just begun.
func (p *peer) waits(now int64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := 0; p.calls.count > 0 && i < len(p.calls.slots); i++ {
		if s := &p.calls.slots[i]; s.id != 0 && (!s.value.verb.routine() || now-s.value.begun > int64(tick)) {
			return true
		}
	}
	return false
}

// tick expires calls and removes unused state.
func (m *Messenger) tick() {
	t := time.NewTimer(tick)
	defer t.Stop()
	last := m.clock()
	for busy := last; ; {
		select {
		case <-m.ctx.Done():
			return
		case <-m.rest.ticker:
			busy = m.clock()
		case <-t.C:
		}
		now, wait := m.clock(), tick
		if now-busy >= int64(restAfter) {
			if m.mayRest(now) {
				wait = pulse.Until(time.Now(), pulse.Rest)
			} else {
				busy = now
			}
		} else if !m.waits(now) {
			wait = pulse.Until(time.Now(), pulse.Light)
		}
		t.Reset(wait)
		m.ticked.Store(now + int64(wait-tick)) // a rest must not look like a pause of the process
		m.expire(last, now)
		last = now
	}
}

// expire does the periodic work that has become due between two times.
func (m *Messenger) expire(last, now int64) {
	m.self.expire(now)
	for _, p := range *m.peers.Load() {
		p.expire(now)
	}
	every := func(period time.Duration) bool { return last/int64(period) != now/int64(period) }
	if every(time.Second) {
		for _, c := range m.connections() {
			closeAt := c.closeAt.Load()
			if c.expire(now); closeAt != 0 && now > closeAt || !c.member && now-c.p.heard.Load() > int64(strangerTime) {
				c.hangUp()
			}
		}
	}
	if every(10*time.Second) && m.opts.Encryption != nil {
		m.refresh(time.Now())
	}
	if every(time.Minute) {
		m.forget(now)
	}
}
