package gossip

import (
	"net/netip"
	"slices"
	"time"

	"github.com/helenusdb/helenus/internal/pulse"
)

// These constants set the timing of the failure detector.
const (
	// interval is the time between two checks of all peers.
	interval = 250 * time.Millisecond
	// A peer that has been silent for this long gets an echo request.
	quiet    = time.Second
	patience = 500 * time.Millisecond // timeout of one echo
	// A peer that ignores echo requests for this long is marked as down. The value applies if phi_convict_threshold has its default of 8.
	silence = 2 * time.Second
	// A peer that is down is probed with a backoff from minRetry to maxRetry. It is probed at once when it connects to
	// this node.
	minRetry = 500 * time.Millisecond
	maxRetry = 5 * time.Second
	// stall is the longest delay of a periodic check that counts as normal. A longer delay means that this node's own process was paused.
	// Such a pause does not count as silence of the peers.
	stall = time.Second
	// maxEchoes bounds concurrent echoes, so that they do not swamp a node in a large cluster.
	maxEchoes = 32
)

// circuit is the liveness state of one peer.
type circuit struct {
	addr netip.AddrPort
	up   bool
	// mute is true if the peer was last marked as down for its silence, and not because it had stopped.
	mute bool
	// heard is the time at which anything last came from the peer.
	heard time.Time
	asked bool // an echo is under way
	again bool // another echo is due after this one
	// This is when the oldest unanswered echo request was sent to the peer. Any sign of life from the peer resets the time to zero.
	since time.Time
	// doubt is set if a connection to the peer has ended, or other nodes report the peer as down. One failed echo then marks it as down.
	doubt bool
	// While the peer is down, its next echo request is not sent before this time.
	after time.Time
	wait  time.Duration // the current backoff
	// mean is a moving average of the seconds between two signs of life from the peer.
	mean float64
}

// Event says that a peer became reachable or unreachable.
type Event struct {
	Peer netip.AddrPort
	Up   bool
}

// circuits is the state machine that decides which peers are reachable. It takes events with their times, and produces the echoes to send
// and the changes to report.
type circuits struct {
	self    netip.AddrPort // this node
	silence time.Duration
	given   []netip.AddrPort
	// all holds the state of each peer, sorted by address.
	all []*circuit
	// last is the time of the last tick or echo result.
	last time.Time
	// echo lists, in order, the peers that must be sent an echo request. The Detector empties this list and the list "changed" after each
	// call into this state machine.
	echo []netip.AddrPort
	// changed lists the events that must be reported, in order.
	changed []Event
}

// find returns a peer's liveness state, or nil if there is no such peer.
func (s *circuits) find(addr netip.AddrPort) *circuit {
	if i, ok := slices.BinarySearchFunc(s.all, addr, func(c *circuit, a netip.AddrPort) int { return c.addr.Compare(a) }); ok {
		return s.all[i]
	}
	return nil
}

// set replaces the list of peers. Removed peers count as down; new ones are probed at the next tick.
func (s *circuits) set(peers []netip.AddrPort) {
	if slices.Equal(peers, s.given) {
		return
	}
	s.given = slices.Clone(peers)
	peers = slices.Clone(peers)
	slices.SortFunc(peers, netip.AddrPort.Compare)
	all := make([]*circuit, 0, len(peers))
	for _, addr := range slices.Compact(peers) {
		c := s.find(addr)
		if addr == s.self {
			continue
		}
		if c == nil {
			c = &circuit{addr: addr, mean: quiet.Seconds()}
		}
		all = append(all, c)
	}
	old := s.all
	s.all = all
	for _, c := range old {
		if s.find(c.addr) == nil {
			s.turn(c, false)
		}
	}
}

// This method marks a peer as up or down, and queues an Event if that is a change.
func (s *circuits) turn(c *circuit, up bool) {
	if c.doubt = false; c.up != up {
		c.up, c.wait = up, 0
		s.changed = append(s.changed, Event{c.addr, up})
	}
}

// ask queues an echo request to a peer. If an echo is already under way, the new one is sent after that one has ended.
func (s *circuits) ask(c *circuit, now time.Time) {
	if c.again = c.asked; c.asked {
		return
	}
	c.asked = true
	if c.since.IsZero() {
		c.since = now
	}
	s.echo = append(s.echo, c.addr)
}

// hear notes a sign of life that came at the given time.
func (c *circuit) hear(at time.Time) {
	if d := at.Sub(c.heard); d > 0 {
		c.mean += (min(d.Seconds(), 2) - c.mean) / 16
		c.heard = at
		if c.since.Before(at) {
			c.since = time.Time{}
		}
	}
}

// phi returns Cassandra's suspicion level for a peer. The level grows with the peer's silence, relative to the usual time between its
// messages. Source: FailureDetector.ArrivalWindow.phi.
func (c *circuit) phi(now time.Time) float64 {
	if c.heard.IsZero() {
		return 0
	}
	return max(0, now.Sub(c.heard).Seconds()) / max(c.mean, 0.05) * 0.4342944819
}

// forgive checks whether this node itself was paused. If so, it restarts the timeouts of all peers, so that no peer is marked as down
// because of the pause.
func (s *circuits) forgive(now time.Time) {
	if !s.last.IsZero() && now.Sub(s.last) > interval+stall {
		for _, c := range s.all {
			c.doubt = false
			if !c.since.IsZero() {
				c.since = now
			}
		}
	}
	s.last = now
}

// tick sends an echo request to each peer that is due for one. Peers that have unanswered requests come first. The callback "traffic"
// returns the time at which a peer was last heard, and whether that peer has unanswered requests.
func (s *circuits) tick(now time.Time, traffic func(netip.AddrPort) (heard time.Time, waiting bool)) {
	s.forgive(now)
	var first, then []*circuit
	for _, c := range s.all {
		heard, waiting := traffic(c.addr)
		c.hear(heard)
		switch {
		case c.asked || c.up && now.Sub(c.heard) < quiet || !c.up && now.Before(c.after):
		case waiting:
			first = append(first, c)
		default:
			then = append(then, c)
		}
	}
	slices.SortStableFunc(then, func(a, b *circuit) int { return a.heard.Compare(b.heard) })
	for i, c := range append(first, then...) {
		if i == maxEchoes {
			break
		}
		s.ask(c, now)
	}
}

// nextTick returns how long to wait for the next tick. While all peers are up and have been heard lately, no echo can become due for a while.
// A peer that falls silent gets its echo no later than with a tick in each interval.
func (s *circuits) nextTick(now time.Time) time.Duration {
	// An idle peer is heard at each full second. The tick comes just after those messages, so that it need not ask for an echo. The tick at
	// the half second has no such lag, because the process is awake then anyway.
	const lag = 10 * time.Millisecond
	wait := min(pulse.Until(now.Add(-lag), time.Second), pulse.Until(now.Add(-pulse.Rest), time.Second))
	for _, c := range s.all {
		if !c.up || !c.since.IsZero() {
			return interval
		}
		if due := c.heard.Add(quiet + interval/2).Sub(now); due < wait {
			wait = min(wait, max(due, interval/2))
		}
	}
	return wait
}

// This method probes a peer at once. The parameter "doubt" is true if other nodes report the peer as down. One failed probe then marks the
// peer as down.
func (s *circuits) suspect(addr netip.AddrPort, doubt bool, now time.Time) {
	if c := s.find(addr); c != nil {
		c.doubt = c.doubt || doubt && c.up
		s.ask(c, now)
	}
}

// This method marks a peer as down because the peer has asked for that. It then probes the peer, because the request may be out of date.
func (s *circuits) leave(addr netip.AddrPort, now time.Time) {
	if c := s.find(addr); c != nil {
		c.mute = false
		s.turn(c, false)
		s.ask(c, now)
	}
}

// outcome is how an echo ended.
type outcome int

const (
	answered outcome = iota
	// leaving means that the peer has answered, but has asked to be treated as down, for example because it is about to stop.
	leaving
	// lost means that the connection ended before the answer came.
	lost
	silent
	// refused means that no connection could be made.
	refused
)

// echoed updates a peer's state with the outcome of an echo request.
func (s *circuits) echoed(addr netip.AddrPort, o outcome, now time.Time) {
	s.forgive(now)
	c := s.find(addr)
	if c == nil {
		return
	}
	c.asked = false
	again := c.again
	switch {
	case o == answered:
		c.hear(now)
		s.turn(c, true)
	// The echo timed out, but other traffic has come from the peer meanwhile.
	case o == silent && c.since.IsZero():
	case o == leaving, o == refused, c.doubt, now.Sub(c.since) >= s.silence:
		if c.up || o == leaving {
			c.mute = o == silent
		}
		s.turn(c, false)
	// The peer gets another chance to answer.
	default:
		c.doubt, again = o == lost, true
	}
	if !c.up {
		c.wait = min(max(2*c.wait, minRetry), maxRetry)
		c.after = now.Add(c.wait)
	}
	if again {
		s.ask(c, now)
	}
}
