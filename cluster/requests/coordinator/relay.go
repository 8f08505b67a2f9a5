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

// A relay is a write on its way to the replicas of another data center. The write crosses the link only once, to one replica there, the
// forwarder. The forwarder passes the write on, and reports each replica's result as soon as that result arrives. The coordinator counts
// the results and stores the hints. If the forwarder does not reach a replica in time, the coordinator sends the write to that replica
// directly.
//
// Source: org.apache.cassandra.service.StorageProxy.sendMessagesToNonlocalDC. Deviation: the results come back through the forwarder, and
// a silent forwarder is bypassed.
type relay struct {
	w *writing
	// m is the message as the replicas get it, without the route.
	m messaging.Message
	// ticket identifies the write in the forwarder's reports.
	ticket uint64
	begun  time.Time
	via    *forwarder
	// This field points to the counter of running writes that a TRUNCATE waits for (see Coordinator.Depart). This write stays counted for
	// as long as the forwarding node may still pass it on.
	flying *atomic.Int64

	mu sync.Mutex // guards the rest
	// legs has one entry for each replica. The first entry is for the forwarder itself.
	legs []leg
	stop func() // cancels the timer
	// These callbacks must not run under the lock. The method "unlock" runs them after it has released the mutex.
	due []func()
	// This flag is true once the relay expects no further report from the forwarder.
	over bool
}

// A leg is the state of a relayed write for one replica. The replica is in a remote data center, and gets the write from another node
// there.
type leg struct {
	to      *ring.Node
	relayed bool // the forwarder may still report this replica's result
	resent  bool // the coordinator has also sent the write directly
	missed  bool // that direct request got no answer
	ended   bool // the replica's result has been counted
}

// This method sends a write to other nodes, which must be up. If possible, each remote data center gets only one copy, which a node there
// forwards. The method reorders the slice "nodes", and may use the spare capacity of m.Body. The parameter "flying" is the counter of
// running writes that Depart has returned. Each request is added to that counter.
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

// This method sends a write to some nodes of one remote data center, and uses one of these nodes as the forwarder. If none of them can
// forward, the method sends nothing and returns false.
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
	c.Call(nodes[first], m, r.answered)
	return true
}

// This method handles the forwarder's reply, which carries the result of the write on the forwarder itself.
func (r *relay) answered(reply []byte, err error) {
	switch now := r.w.c.clock.Now(); {
	case err == nil:
		r.via.answered(now, now.Sub(r.begun))
		r.reported(0, decodeResult(reply))
	// The forwarder may have passed the write on before the connection was lost, so the coordinator still waits for the forwarder's
	// reports.
	case errors.Is(err, messaging.ErrLost):
		r.bypass()
		r.reported(0, err)
	case errors.Is(err, messaging.ErrTimeout):
		r.reported(0, err)
	default:
		r.refused(err)
	}
}

// This method runs when the forwarder has not accepted the write. It starts the write again for the other replicas of that data center.
func (r *relay) refused(err error) {
	if !errors.Is(err, messaging.ErrOverload) { // a full queue says nothing about the forwarder
		r.via.distrust()
	}
	r.mu.Lock()
	defer r.unlock()
	var rest []*ring.Node
	for i := range r.legs {
		switch l := &r.legs[i]; {
		case l.ended || l.resent:
			r.giveUpLocked(l)
		case i == 0:
			l.relayed = false
			r.endLocked(l, err)
		default:
			l.relayed, l.ended, rest = false, true, append(rest, l.to)
		}
	}
	r.due = append(r.due, func() { r.w.spread(rest, r.remaining(), r.flying) })
}

// This method handles the result of one replica, as the forwarder has reported it. The parameter "at" is the replica's position in r.legs.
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

// This method runs when the results of a relayed write are late. The forwarder is the node that should pass the write on in the other data
// center. If the forwarder has been silent, the coordinator sends the write to the replicas directly.
//
// If the forwarder still reports other writes, the link between the data centers may just be saturated. More copies of the write would
// make that worse. So the coordinator then sends the write directly only if the client is still waiting.
func (r *relay) overdue() {
	c := r.w.c
	silent := r.via.silentSince(r.begun)
	if silent {
		r.via.distrust()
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

// This method sends the write directly to each replica whose result is missing, except to the forwarder itself.
func (r *relay) bypass() {
	r.mu.Lock()
	defer r.unlock()
	for i := 1; i < len(r.legs); i++ {
		r.resendLocked(&r.legs[i])
	}
}

// This method runs when the write has timed out. It stops waiting for the results that the forwarder has not reported.
func (r *relay) expire() {
	r.mu.Lock()
	defer r.unlock()
	for i := range r.legs {
		r.giveUpLocked(&r.legs[i])
	}
}

// giveUpLocked stops waiting for the forwarder's report about one replica. The write to that replica counts as timed out, unless the
// coordinator's direct request to the replica is still under way.
func (r *relay) giveUpLocked(l *leg) {
	if l.relayed = false; !l.resent || l.missed {
		r.endLocked(l, messaging.ErrTimeout)
	}
}

// resendLocked sends the write directly to a replica, at most once. If the direct request gets no answer, the forwarder may still report a
// result for the replica.
func (r *relay) resendLocked(l *leg) {
	if l.ended || l.resent {
		return
	}
	l.resent = true
	answered := func(err error) {
		r.mu.Lock()
		defer r.unlock()
		if l.missed = IsSilent(err); !l.missed || !l.relayed {
			r.endLocked(l, err)
		}
	}
	r.due = append(r.due, func() { r.w.send(l.to, r.remaining(), r.flying, answered) })
}

// endLocked passes a replica's result on to the write. Only the first result for each replica counts.
func (r *relay) endLocked(l *leg, err error) {
	if l.ended {
		return
	}
	if l.ended = true; !l.resent {
		r.w.c.speeds.add(l.to, r.w.c.clock.Now().Sub(r.begun), err)
	}
	r.due = append(r.due, func() { r.w.end(l.to, err) })
}

// This method releases r.mu and then runs the functions in r.due. If no more reports are expected, it also ends the relay.
func (r *relay) unlock() {
	due, last := r.due, !r.over && !slices.ContainsFunc(r.legs, func(l leg) bool { return l.relayed })
	// The write counts as under way until the functions in r.due have stored its hints.
	r.flying.Add(1)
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

// This method returns the message for the replicas. The message's timeout is reduced by the time that has passed.
func (r *relay) remaining() messaging.Message {
	m := r.m
	m.Timeout = max(m.Timeout-r.w.c.clock.Now().Sub(r.begun), 0)
	return m
}

// This struct holds what a coordinator knows of its relayed writes and their forwarders.
type relays struct {
	// This counter gives each relayed write its number, called the ticket. The counter begins at a random value, so that the numbers
	// differ after a restart. A late report from before the restart then matches no current write.
	tickets atomic.Uint64
	// This map holds the unfinished relayed writes. It maps a write's ticket to the write's *relay.
	open sync.Map
	// forwarders maps the address of a node to its *forwarder.
	forwarders sync.Map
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
