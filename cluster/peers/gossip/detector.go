package gossip

import (
	"bytes"
	"cmp"
	"errors"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql/tuning"
)

// DetectorOptions configure a Detector.
type DetectorOptions struct {
	// Self is this node's internode address. The Detector always reports this node as up.
	Self netip.AddrPort
	// Peers returns the addresses of all registered nodes. It may include this one.
	Peers func() []netip.AddrPort
	// PhiConvictThreshold is phi_convict_threshold, and scales how long a peer may be silent. The default of 8 allows two to three
	// seconds.
	PhiConvictThreshold float64
	// Hidden makes this node appear down until Detector.Return is called.
	Hidden bool
	// Traffic, if set, returns the time at which a peer was last heard, and whether that peer has unanswered requests.
	Traffic func(peer netip.AddrPort) (heard time.Time, waiting bool)
	// Changed, if set, receives each change once, in order, and never concurrently.
	Changed func(Event)
}

// Detector is the failure detector: it decides which peers this node can reach. When nothing else comes from a peer, it sends the peer a
// messaging.Echo request. It is safe for concurrent use.
//
// Source: org.apache.cassandra.gms.FailureDetector, which takes about 18 seconds to mark a node as down.
type Detector struct {
	host Host
	o    DetectorOptions
	tell *teller
	// up is the set of reachable nodes. It is copied on each change, so it can be read without the lock.
	up atomic.Pointer[map[netip.AddrPort]bool]

	mu       sync.Mutex // guards the rest
	circuits circuits
	// stop cancels the next tick. It is nil before Start and after Stop.
	stop    func()
	leaving bool // this node wants to appear down
}

// NewDetector returns a Detector that already answers the echo requests of other nodes. It probes no peers until Start is called.
func NewDetector(host Host, o DetectorOptions) *Detector {
	o.PhiConvictThreshold = cmp.Or(o.PhiConvictThreshold, tuning.DefaultPhiThreshold)
	if o.Traffic == nil {
		o.Traffic = func(netip.AddrPort) (time.Time, bool) { return time.Time{}, false }
	}
	d := &Detector{host: host, o: o, tell: &teller{host: host}, leaving: o.Hidden}
	d.circuits.self = o.Self
	d.circuits.silence = time.Duration(float64(silence) * o.PhiConvictThreshold / 8)
	d.up.Store(&map[netip.AddrPort]bool{o.Self: true})
	host.Handle(messaging.Echo, d.answer)
	host.Handle(messaging.Shutdown, func(r *messaging.Request, reply func([]byte, error)) {
		d.do(func(s *circuits, now time.Time) { s.leave(r.From, now) })
		if reply != nil {
			reply(nil, nil)
		}
	})
	return d
}

// Alive reports whether a node can be reached from here.
func (d *Detector) Alive(node netip.AddrPort) bool { return (*d.up.Load())[node] }

// Silence returns how long nothing has come from a peer that is down only because it does not answer, as a paused process is. The result
// ok is false for any other peer.
func (d *Detector) Silence(peer netip.AddrPort) (length time.Duration, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	c := d.circuits.find(peer)
	if c == nil || c.up || !c.mute {
		return 0, false
	}
	return d.host.Now().Sub(c.heard), true
}

// Start starts probing the peers.
func (d *Detector) Start() {
	d.mu.Lock()
	d.stop = func() {}
	d.mu.Unlock()
	d.tick()
}

// Stop stops probing. The last verdicts remain.
func (d *Detector) Stop() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.stop != nil {
		d.stop()
		d.stop = nil
	}
}

// tick checks all peers and schedules itself again.
func (d *Detector) tick() {
	peers := d.o.Peers()
	d.do(func(s *circuits, now time.Time) {
		s.set(peers)
		s.tick(now, d.o.Traffic)
		d.stop = d.host.AfterFunc(s.nextTick(now), d.tick)
	})
}

// This method runs the callback "change", which updates the liveness state of the peers. It then sends the echo requests and events that
// result. It does nothing while the detector is stopped.
func (d *Detector) do(change func(s *circuits, now time.Time)) {
	d.mu.Lock()
	if d.stop == nil {
		d.mu.Unlock()
		return
	}
	s := &d.circuits
	change(s, d.host.Now())
	echo, body := s.echo, sign[d.leaving]
	s.echo = nil
	if len(s.changed) > 0 {
		d.publishLocked()
	}
	d.mu.Unlock()
	for _, peer := range echo {
		m := messaging.Message{Verb: messaging.Echo, Body: body, Timeout: patience}
		d.host.Call(peer, m, func(reply []byte, err error) {
			d.do(func(s *circuits, now time.Time) { s.echoed(peer, outcomeOf(reply, err), now) })
		})
	}
}

// publishLocked publishes changes. It updates Alive before it notifies the listener.
func (d *Detector) publishLocked() {
	up := map[netip.AddrPort]bool{d.o.Self: true}
	for _, c := range d.circuits.all {
		if c.up {
			up[c.addr] = true
		}
	}
	d.up.Store(&up)
	for _, e := range d.circuits.changed {
		if d.o.Changed != nil {
			d.tell.tell(func() { d.o.Changed(e) })
		}
	}
	d.circuits.changed = nil
}

// outcomeOf classifies the result of an echo request.
func outcomeOf(reply []byte, err error) outcome {
	switch {
	case err == nil && len(reply) > 0 && reply[0] != 0:
		return leaving
	case err == nil:
		return answered
	case errors.Is(err, messaging.ErrLost):
		return lost
	case errors.Is(err, messaging.ErrTimeout):
		return silent
	}
	return refused
}

// sign holds the two possible bodies of an echo request or answer. A node sends sign[true] if it wants to be treated as down, for example
// while it starts or stops. Otherwise it sends sign[false]. Older versions send echoes without a body.
var sign = map[bool][]byte{false: {0}, true: {1}}

// This method replies to an echo request. If the sender is marked as down, the request suggests that the sender is back, so this node
// probes the sender in turn. There is no such probe if both nodes have asked to be treated as down. Each probe would then trigger another
// one, forever. A sender that is marked as up but asks to be treated as down has restarted unnoticed, and is probed too.
func (d *Detector) answer(r *messaging.Request, reply func([]byte, error)) {
	d.mu.Lock()
	leaving := d.leaving
	d.mu.Unlock()
	if reply != nil {
		reply(sign[leaving], nil)
	}
	hidden, up := bytes.Equal(r.Body, sign[true]), d.Alive(r.From)
	if both := leaving && hidden; up && hidden || !up && !both {
		d.Suspect(r.From, false)
	}
}

// connectionChanged probes a peer whose connection has failed, or that is down and has connected. A new connection from a peer that is up
// needs no probe. Peers replace their connections on a slow link, where a probe would mark them as down although requests still succeed.
func (d *Detector) connectionChanged(peer netip.AddrPort, failed bool) {
	if failed || !d.Alive(peer) {
		d.Suspect(peer, false)
	}
}

// Suspect probes a peer at once, after an event on the peer's connections. The parameter "doubt" is true if other nodes report the peer as
// down. One failed probe then marks the peer as down, unless phi_convict_threshold is above its default.
func (d *Detector) Suspect(peer netip.AddrPort, doubt bool) {
	doubt = doubt && d.circuits.silence <= silence
	// Get the list of peers again, because this peer may be new.
	peers := d.o.Peers()
	d.do(func(s *circuits, now time.Time) {
		s.set(peers)
		s.suspect(peer, doubt, now)
	})
}

// Leave makes all peers mark this node as down, although the node may keep running. It calls done when all peers have answered, or after
// half a second.
func (d *Detector) Leave(done func()) { d.announce(true, messaging.Shutdown, done) }

// Return undoes Leave.
func (d *Detector) Return() { d.announce(false, messaging.Echo, func() {}) }

// announce sets whether other nodes should treat this node as down, and prompts the live peers to probe this node. When this node
// announces that it is up again, it also prompts the peers that appear to be down, because they may be starting too.
func (d *Detector) announce(leaving bool, v messaging.Verb, done func()) {
	d.mu.Lock()
	d.leaving = leaving
	peers := make([]netip.AddrPort, 0, len(d.circuits.all))
	for _, c := range d.circuits.all {
		if c.up || !leaving {
			peers = append(peers, c.addr)
		}
	}
	d.mu.Unlock()
	left := new(atomic.Int32)
	left.Store(int32(len(peers)))
	if len(peers) == 0 {
		done()
	}
	for _, peer := range peers {
		d.host.Call(peer, messaging.Message{Verb: v, Timeout: patience}, func([]byte, error) {
			if left.Add(-1) == 0 {
				done()
			}
		})
	}
}

// Phi returns Cassandra's suspicion level for each peer, which grows while the peer is silent. nodetool failuredetector shows these
// values.
func (d *Detector) Phi() map[netip.AddrPort]float64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	now, phi := d.host.Now(), make(map[netip.AddrPort]float64, len(d.circuits.all))
	for _, c := range d.circuits.all {
		phi[c.addr] = c.phi(now)
	}
	return phi
}
