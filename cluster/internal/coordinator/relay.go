package coordinator

import (
	"errors"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
)

// relay is a write on its way to the replicas of another data center. It crosses the link once, to the forwarder. The
// forwarder passes it on, and reports each replica's result as soon as it has it. The coordinator counts the results and
// keeps the hints. It sends the write itself to the replicas that the forwarder does not reach in time.
//
// Source: org.apache.cassandra.service.StorageProxy.sendMessagesToNonlocalDC. Deviation: the results come back through
// the forwarder, and a silent forwarder is bypassed.
type relay struct {
	w      *writing
	m      messaging.Message // as the replicas get it
	ticket uint64
	begun  time.Time
	via    *forwarder
	// flying counts the write until the forwarder can no longer pass it on.
	flying *atomic.Int64

	mu   sync.Mutex // guards the rest
	legs []leg      // the forwarder's is the first
	stop func()     // cancels the timer
	due  []func()   // what runs when the lock is released
	over bool       // no leg is relayed any more
}

// leg is the way of a relayed write to one replica.
type leg struct {
	to      *ring.Node
	relayed bool // the forwarder may still report
	resent  bool // the coordinator has sent the write too
	missed  bool // the coordinator's own request got no answer
	ended   bool // the write has the replica's result
}

// spread sends a write to other nodes, which are up. It reorders nodes, and may use the spare capacity of m.Body. The
// requests count in flying, which the caller has from Depart.
func (w *writing) spread(nodes []*ring.Node, m messaging.Message, flying *atomic.Int64) {
	c := w.c
	for len(nodes) > 0 {
		dc, n := nodes[0].DC, 1
		for i := 1; i < len(nodes) && dc != c.self.DC; i++ {
			if nodes[i].DC == dc {
				nodes[n], nodes[i] = nodes[i], nodes[n]
				n++
			}
		}
		if n > 1 && n <= maxStops && !c.traced && !c.replaying && w.relay(nodes[:n], m, flying) {
			m.Body = slices.Clip(m.Body)
		} else {
			for _, x := range nodes[:n] {
				w.send(x, m, flying, nil)
			}
		}
		nodes = nodes[n:]
	}
}

// relay sends a write to some nodes of one data center through one of them. It reports false if none can forward.
func (w *writing) relay(nodes []*ring.Node, m messaging.Message, flying *atomic.Int64) bool {
	c := w.c
	first, via := c.pickForwarder(nodes)
	if via == nil {
		return false
	}
	r := &relay{w: w, m: m, ticket: c.relays.tickets.Add(1), begun: c.clock.Now(), via: via, flying: flying, legs: make([]leg, len(nodes))}
	flying.Add(1)
	route := route{verb: m.Verb, ticket: r.ticket, stops: make([]stop, len(nodes))}
	for i := range nodes {
		n := nodes[(first+i)%len(nodes)]
		r.legs[i], route.stops[i] = leg{to: n, relayed: true}, stop{n.ID, n.Internode}
	}
	m.Verb, m.Body, r.m.Body = messaging.Relay, route.append(m.Body), slices.Clip(m.Body)
	c.relays.open.Store(r.ticket, r)
	r.mu.Lock()
	r.stop = c.clock.AfterFunc(min(via.patience(len(m.Body)), m.Timeout/2), r.overdue)
	r.mu.Unlock()
	c.call(nodes[first], m, r.answered)
	return true
}

// answered takes the forwarder's reply, which has the result of its own replica.
func (r *relay) answered(reply []byte, err error) {
	switch now := r.w.c.clock.Now(); {
	case err == nil:
		r.via.answered(now, now.Sub(r.begun))
		r.reported(0, decodeResult(reply))
	case errors.Is(err, messaging.ErrLost): // it may have passed the write on
		r.bypass()
		r.reported(0, err)
	case errors.Is(err, messaging.ErrTimeout):
		r.reported(0, err)
	default:
		r.refused(err)
	}
}

// refused starts over for the replicas behind a forwarder that has not taken the write. A forwarder that was rolled back
// to an earlier version is among them.
func (r *relay) refused(err error) {
	unserved, again := messaging.IsUnserved(err), r.w.c.clock.Now()
	if unserved {
		again = again.Add(askOlderPeerEvery)
	}
	if !errors.Is(err, messaging.ErrOverload) { // a full queue says nothing about the forwarder
		r.via.distrust(again)
	}
	r.mu.Lock()
	defer r.unlock()
	var rest []*ring.Node
	for i := range r.legs {
		switch l := &r.legs[i]; {
		case l.ended || l.resent:
			r.giveUpLocked(l)
		case i == 0 && !unserved:
			l.relayed = false
			r.endLocked(l, err)
		default:
			l.relayed, l.ended, rest = false, true, append(rest, l.to)
		}
	}
	r.due = append(r.due, func() { r.w.spread(rest, r.remaining(), r.flying) })
}

// reported takes a replica's result from the forwarder.
func (r *relay) reported(at int, result error) {
	r.mu.Lock()
	defer r.unlock()
	if at >= len(r.legs) || !r.legs[at].relayed {
		return
	}
	l := &r.legs[at]
	if errors.Is(result, errNotPassed) {
		r.resendLocked(l)
		r.giveUpLocked(l)
		return
	}
	l.relayed = false
	r.endLocked(l, result)
}

// overdue runs when the results should be here. A forwarder that still reports other writes may only be behind a full
// link. More copies would fill the link further, so such a forwarder is bypassed only for a client that waits.
func (r *relay) overdue() {
	c := r.w.c
	silent := r.via.silentSince(r.begun)
	if silent {
		r.via.distrust(c.clock.Now())
	}
	if silent || r.w.awaited() {
		r.bypass()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.over {
		r.stop = c.clock.AfterFunc(r.remaining().Timeout, r.expire)
	}
}

// bypass sends the write to the replicas behind the forwarder whose results are missing.
func (r *relay) bypass() {
	r.mu.Lock()
	defer r.unlock()
	for i := 1; i < len(r.legs); i++ {
		r.resendLocked(&r.legs[i])
	}
}

// expire gives up the results that the forwarder has not reported.
func (r *relay) expire() {
	r.mu.Lock()
	defer r.unlock()
	for i := range r.legs {
		r.giveUpLocked(&r.legs[i])
	}
}

// giveUpLocked stops waiting for the forwarder's report of a leg. The leg ends, unless the coordinator's own request is
// under way.
func (r *relay) giveUpLocked(l *leg) {
	if l.relayed = false; !l.resent || l.missed {
		r.endLocked(l, messaging.ErrTimeout)
	}
}

// resendLocked sends the write to a replica, once. If that gets no answer, the forwarder may still report one.
func (r *relay) resendLocked(l *leg) {
	if l.ended || l.resent {
		return
	}
	l.resent = true
	answered := func(err error) {
		r.mu.Lock()
		defer r.unlock()
		if l.missed = isSilent(err); !l.missed || !l.relayed {
			r.endLocked(l, err)
		}
	}
	r.due = append(r.due, func() { r.w.send(l.to, r.remaining(), r.flying, answered) })
}

// endLocked gives a replica's first result to the write.
func (r *relay) endLocked(l *leg, err error) {
	if l.ended {
		return
	}
	if l.ended = true; !l.resent {
		r.w.c.speeds.add(l.to, r.w.c.clock.Now().Sub(r.begun), err)
	}
	r.due = append(r.due, func() { r.w.end(l.to, err) })
}

// unlock releases the lock and runs what is due. The relay is over once it waits for no report.
func (r *relay) unlock() {
	due, last := r.due, !r.over && !slices.ContainsFunc(r.legs, func(l leg) bool { return l.relayed })
	r.flying.Add(1) // until the hints are kept
	if r.due = nil; last {
		r.over = true
		r.stop()
		r.w.c.relays.open.Delete(r.ticket)
		r.flying.Add(-1)
	}
	r.mu.Unlock()
	for _, f := range due {
		f()
	}
	r.flying.Add(-1)
}

// remaining returns the replicas' message with the rest of its time.
func (r *relay) remaining() messaging.Message {
	m := r.m
	m.Timeout = max(m.Timeout-r.w.c.clock.Now().Sub(r.begun), 0)
	return m
}

// relays is what a coordinator knows of its relayed writes and their forwarders.
type relays struct {
	// tickets begins at a random number, so that a report for an earlier life of the node matches no write.
	tickets    atomic.Uint64
	open       sync.Map // by ticket: *relay
	forwarders sync.Map // by address: *forwarder
}

// takeReport handles a Relayed message.
func (c *Coordinator) takeReport(from netip.AddrPort, body []byte) {
	ticket, at, result, ok := decodeReport(body)
	if !ok {
		return
	}
	if f, ok := c.relays.forwarders.Load(from); ok {
		f.(*forwarder).heard(c.clock.Now())
	}
	if r, ok := c.relays.open.Load(ticket); ok {
		r.(*relay).reported(at, decodeResult(result))
	}
}
