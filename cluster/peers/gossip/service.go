package gossip

import (
	"cmp"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/internal/longlock"
)

// Options configure a Service.
type Options struct {
	Self netip.AddrPort // the node's internode address
	// Started is the wall time at which the node started, which determines its gossip generation. If it is zero, the current time is used.
	Started time.Time
	// Peers returns all registered nodes and may include this one. It is called several times a second.
	Peers func() []netip.AddrPort
	// Distant, if set, reports whether the cluster has several data centers. It is called each time gossip starts.
	Distant func() bool
	// Hidden makes this node appear down until Service.Return is called, so that the node gets no data requests.
	Hidden bool
	// PhiConvictThreshold is phi_convict_threshold. The default of 8 allows three seconds of silence; higher values
	// allow more.
	PhiConvictThreshold float64
	// Changed is called when a peer goes up or down. StateChanged is called when one of a peer's values changes. The calls come one at a
	// time, in order.
	Changed      func(Event)
	StateChanged func(Change)
	Log          *slog.Logger
}

// Service runs a Detector, States and a memberlist on a Messenger.
type Service struct {
	o         Options
	transport *transport
	detector  *Detector
	states    *States
	// latest points to the memberlist that was started most recently, even after gossip was switched off. Event handlers read it without
	// taking mu, so that they do not block while gossip is stopping.
	latest  atomic.Pointer[members]
	changes atomic.Uint64

	mu      longlock.Mutex // guards the rest
	host    [16]byte
	cluster [16]byte
	members *members // nil while gossip is off
}

// machine implements Host with a Messenger and the real clock.
type machine struct{ *messaging.Messenger }

// Now returns the time.
func (machine) Now() time.Time { return time.Now() }

// AfterFunc calls f after the duration d, unless stop is called first.
func (machine) AfterFunc(d time.Duration, f func()) (stop func()) {
	t := time.AfterFunc(d, f)
	return func() { t.Stop() }
}

// New returns a Service that only answers other nodes until Start is called. Call New before the messenger starts.
func New(m *messaging.Messenger, o Options) *Service {
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	s := &Service{o: o}
	host := machine{m}
	s.transport = newTransport(host, o.Self)
	s.detector = NewDetector(host, DetectorOptions{
		Self: o.Self, Peers: o.Peers, Hidden: o.Hidden, PhiConvictThreshold: o.PhiConvictThreshold, Traffic: m.Traffic, Changed: s.changed,
	})
	s.states = NewStates(host, StatesOptions{
		Self: o.Self, Peers: o.Peers, Started: o.Started, Alive: s.detector.Alive, Changed: o.StateChanged,
		Rand: rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())),
	})
	s.states.tell = s.detector.tell // share one queue, so that all events are ordered
	m.Watch(s.detector.connectionChanged)
	return s
}

// Changes returns how often a peer has gone up or down.
func (s *Service) Changes() uint64 { return s.changes.Load() }

// changed handles an event of the detector.
func (s *Service) changed(e Event) {
	s.changes.Add(1)
	word, kind := "DOWN", event.Down
	if e.Up {
		word, kind = "UP", event.Up
		if m := s.latest.Load(); m != nil {
			m.found(e.Peer)
		}
	}
	mark := event.Event{Kind: kind, Subject: event.Process, Peer: e.Peer.Addr(), Text: fmt.Sprintf("Node %v is %s", e.Peer.Addr(), kind)}.Mark()
	s.o.Log.InfoContext(mark, fmt.Sprintf("InetAddress /%v is now %s", e.Peer, word))
	if s.o.Changed != nil {
		s.o.Changed(e)
	}
}

// Start starts gossip. The messenger must be running.
func (s *Service) Start(host, cluster [16]byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.host, s.cluster = host, cluster
	return s.startLocked()
}

func (s *Service) startLocked() (err error) {
	if s.members, err = startMembers(profile(s.o.Distant != nil && s.o.Distant(), len(s.o.Peers())), s.transport, s.detector, s.host, s.cluster); err != nil {
		return err
	}
	s.latest.Store(s.members)
	s.detector.Start()
	s.states.Start()
	return nil
}

// Leave makes all peers mark this node as down, and waits up to half a second for their answers. Close should follow soon.
func (s *Service) Leave() {
	s.mu.Lock()
	if s.members != nil {
		s.members.leave()
	}
	s.mu.Unlock()
	told := make(chan struct{})
	s.detector.Leave(func() { close(told) })
	<-told
}

// Return undoes Leave and Options.Hidden.
func (s *Service) Return() { s.detector.Return() }

// Close announces to the other nodes that this node is stopping, waits up to half a second for them to answer, and stops gossip.
func (s *Service) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stopLocked()
}

func (s *Service) stopLocked() error {
	if s.members == nil {
		return nil
	}
	told := make(chan struct{})
	s.detector.Leave(func() { close(told) })
	err := s.members.stop()
	<-told
	s.members = nil
	s.detector.Stop()
	s.states.Stop()
	return err
}

// Running reports whether gossip is on: nodetool statusgossip.
func (s *Service) Running() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.members != nil
}

// Switch turns gossip on or off (nodetool enablegossip, disablegossip). While it is off, the node appears down.
func (s *Service) Switch(on bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case on == (s.members != nil):
		return nil
	case on:
		err := s.startLocked()
		s.detector.Return()
		return err
	}
	return s.stopLocked()
}

// Alive reports whether a node can be reached from here. It takes no lock.
func (s *Service) Alive(node netip.AddrPort) bool { return s.detector.Alive(node) }

// Silence is Detector.Silence.
func (s *Service) Silence(peer netip.AddrPort) (length time.Duration, ok bool) {
	return s.detector.Silence(peer)
}

// Phi returns what nodetool failuredetector shows of each peer.
func (s *Service) Phi() map[netip.AddrPort]float64 { return s.detector.Phi() }

// Set publishes a value of this node.
func (s *Service) Set(state State, text string) { s.states.Set(state, text) }

// Ask fetches a peer's current values. When the attempt has ended, it calls "done", whose argument says whether the peer answered.
func (s *Service) Ask(peer netip.AddrPort, done func(ok bool)) { s.states.Ask(peer, done) }

// Value returns a node's value, or "" if it is unknown.
func (s *Service) Value(node netip.AddrPort, state State) string { return s.states.Value(node, state) }

// Endpoints returns the gossip state of all known nodes, sorted by address. nodetool gossipinfo shows it.
func (s *Service) Endpoints() []Endpoint { return s.states.All() }
