package gossip

import (
	"net/netip"
	"slices"
	"time"
)

// Timing of the detector.
const (
	interval = 250 * time.Millisecond // between two checks of all peers
	quiet    = time.Second            // after this much silence a peer gets an echo request
	patience = 500 * time.Millisecond // timeout of one echo
	silence  = 2 * time.Second        // a peer that ignores echoes this long is down, at phi_convict_threshold 8
	// A peer that is down is probed with a backoff from minRetry to maxRetry. It is probed at once when it connects to
	// this node.
	minRetry = 500 * time.Millisecond
	maxRetry = 5 * time.Second
	// stall is the delay of a tick that shows this node itself was paused. Peers are not blamed for that time.
	stall = time.Second
	// maxEchoes bounds concurrent echoes, so that they do not swamp a node in a large cluster.
	maxEchoes = 32
)

// circuit is the liveness state of one peer.
type circuit struct {
	addr  netip.AddrPort
	up    bool
	heard time.Time     // when something last came from it
	asked bool          // an echo is under way
	again bool          // another echo is due after this one
	since time.Time     // the first echo since heard, or zero
	doubt bool          // a connection ended, or others say that it is gone: the next echo decides
	after time.Time     // while it is down: when it is asked again
	wait  time.Duration // the current backoff
	mean  float64       // seconds between signs of life, lately
}

// Event says that a peer became reachable or unreachable.
type Event struct {
	Peer netip.AddrPort
	Up   bool
}

// circuits is the state machine that decides which peers are reachable. It takes timestamped events and outputs
// actions.
type circuits struct {
	self    netip.AddrPort // this node
	silence time.Duration
	given   []netip.AddrPort
	all     []*circuit // by address
	last    time.Time  // when tick ran
	// The pending actions, in order. The owner collects them after each call.
	echo    []netip.AddrPort // whom to ask for a sign of life
	changed []Event
}

// find returns a peer's circuit, nil when there is no such peer.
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

// turn changes the verdict on a peer.
func (s *circuits) turn(c *circuit, up bool) {
	if c.doubt = false; c.up != up {
		c.up, c.wait = up, 0
		s.changed = append(s.changed, Event{c.addr, up})
	}
}

// ask sends an echo to a peer, after the pending one if there is one.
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

// phi returns how unlikely the silence of a peer is, as Cassandra counts it. Source: FailureDetector.ArrivalWindow.phi.
func (c *circuit) phi(now time.Time) float64 {
	if c.heard.IsZero() {
		return 0
	}
	return max(0, now.Sub(c.heard).Seconds()) / max(c.mean, 0.05) * 0.4342944819
}

// forgive extends all deadlines after this node was paused.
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

// tick looks at all peers. traffic says when something last came from one, and whether requests to it wait for answers.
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

// suspect probes a peer at once. doubt says that other nodes report it as down.
func (s *circuits) suspect(addr netip.AddrPort, doubt bool, now time.Time) {
	if c := s.find(addr); c != nil {
		c.doubt = c.doubt || doubt && c.up
		s.ask(c, now)
	}
}

// leave marks a peer down at its own request, then probes it, because the message may be old.
func (s *circuits) leave(addr netip.AddrPort, now time.Time) {
	if c := s.find(addr); c != nil {
		s.turn(c, false)
		s.ask(c, now)
	}
}

// outcome is how an echo ended.
type outcome int

const (
	answered outcome = iota
	leaving          // answered that it is about to stop, or wants to be left alone
	lost             // the connection ended meanwhile
	silent
	refused // there is no connection
)

// echoed notes how an echo to a peer ended.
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
	case o == silent && c.since.IsZero(): // something else came from it
	case o == leaving, o == refused, c.doubt, now.Sub(c.since) >= s.silence:
		s.turn(c, false)
	default: // it has another chance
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
