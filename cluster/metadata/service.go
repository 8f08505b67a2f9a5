package metadata

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/messaging/loop"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
)

// Service runs a Machine on one goroutine. A second goroutine calls Options.Applied, which may be slow. The methods of Service may be
// called from any goroutine except those two.
type Service struct {
	machine *Machine
	net     loop.Network
	log     *loop.Loop
	effects *loop.Loop
	// writes holds the goroutines of Options.Background.
	writes sync.WaitGroup

	mu sync.Mutex // guards the rest
	// This field is the newest state for which Options.Applied has returned.
	state *State
	// This list holds the callbacks that wait for later epochs.
	waiting []awaited
	// confirmed holds the epoch of the schema that each peer has last confirmed to Await.
	confirmed map[netip.AddrPort]uint64
}

type awaited struct {
	epoch uint64
	then  func()
}

// maxWaiting bounds the number of peer requests that wait for an epoch.
const maxWaiting = 1 << 14

// Open opens the log and starts its goroutines. The state of the previous run is available at once. Each later state becomes visible after
// Options.Applied has returned for it. The service takes ownership of the random source.
func Open(o Options, net loop.Network, random *rand.Rand) (*Service, error) {
	s := &Service{net: net, log: loop.New(net, random), effects: loop.New(nil, nil)}
	applied, older := o.Applied, o.Older
	o.Older = func() {
		if older != nil {
			s.effects.Post(older)
		}
	}
	o.Background = func(work func() error, done func(error)) {
		s.writes.Go(func() {
			err := work()
			s.log.Post(func() { done(err) })
		})
	}
	o.Moved = func(view *State) { o.Applied(view, view, nil) }
	o.Applied = func(old, next *State, events []schema.Event) {
		if s.machine == nil {
			// The log is being replayed at the start. The caller of Open reads the resulting state itself.
			return
		}
		s.effects.Post(func() {
			if applied != nil {
				applied(old, next, events)
			}
			s.reached(next)
		})
	}
	net.Handle(messaging.LogAwait, func(r *messaging.Request, reply func([]byte, error)) {
		epoch, n := binary.Uvarint(r.Body)
		if reply != nil && (n <= 0 || !s.Then(epoch, func() { reply(nil, nil) })) {
			reply(nil, loop.ErrBusy)
		}
	})
	m, err := New(s.log, o)
	if err != nil {
		return nil, err
	}
	s.machine, s.state = m, m.View()
	go s.log.Run()
	go s.effects.Run()
	return s, nil
}

// reached publishes a state after Applied has returned for it.
func (s *Service) reached(next *State) {
	s.mu.Lock()
	s.state = next
	var now []func()
	left := s.waiting[:0]
	for _, a := range s.waiting {
		if a.epoch <= next.Epoch {
			now = append(now, a.then)
		} else {
			left = append(left, a)
		}
	}
	clear(s.waiting[len(left):])
	s.waiting = left
	s.mu.Unlock()
	for _, f := range now {
		f()
	}
}

// Then runs the callback "then" once this node has fully applied the given epoch, or immediately if it already has. The result is false if
// too many callbacks are waiting.
func (s *Service) Then(epoch uint64, then func()) bool {
	s.mu.Lock()
	switch {
	case s.state != nil && s.state.Epoch >= epoch:
		s.mu.Unlock()
		then()
		return true
	case len(s.waiting) >= maxWaiting:
		s.mu.Unlock()
		return false
	}
	s.waiting = append(s.waiting, awaited{epoch, then})
	s.mu.Unlock()
	return true
}

// Close ends the goroutines and closes the log.
func (s *Service) Close() error {
	s.log.Close()
	s.effects.Close()
	s.writes.Wait()
	return s.machine.Close()
}

// HostID returns the id of this node.
func (s *Service) HostID() schema.UUID { return s.machine.HostID() }

// State returns the newest state; nil while the node has no cluster.
func (s *Service) State() *State {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state
}

// Registration returns what this node was registered with.
func (s *Service) Registration() *Register { return &s.machine.opts.Self }

// Stalled returns the reason why the log cannot be written now, or nil if it can.
func (s *Service) Stalled() error { return s.machine.Stalled() }

// Join makes the node join or rejoin its cluster, and returns once the node is a member.
func (s *Service) Join(ctx context.Context) error {
	done := make(chan error, 1)
	s.log.Post(func() { s.machine.Join(func(err error) { done <- err }) })
	select {
	case err := <-done:
		if err != nil {
			return err
		}
	case <-ctx.Done():
		return ctx.Err()
	}
	// Publish the state again, so that State has the addresses that were found during the join.
	s.Reapply()
	return s.wait(ctx, 1)
}

// This method runs f on the Machine's goroutine, and waits until f has returned.
func (s *Service) on(f func(m *Machine)) {
	done := make(chan struct{})
	if s.log.Post(func() { defer close(done); f(s.machine) }) {
		<-done
	}
}

// Reapply calls Options.Applied once more with the newest state, and waits for that call to return. The call is queued behind all earlier
// calls of Applied.
func (s *Service) Reapply() {
	done := make(chan struct{})
	s.on(func(m *Machine) { m.opts.Moved(m.View()) })
	if s.effects.Post(func() { close(done) }) {
		<-done
	}
}

// SetSeeds replaces Options.Seeds.
func (s *Service) SetSeeds(seeds []netip.AddrPort) {
	s.log.Post(func() { s.machine.opts.Seeds = seeds })
}

// PeerDown makes the node search for its missing members without delay. It does not block.
func (s *Service) PeerDown() { s.log.Post(s.machine.roll.rouse) }

// Knock reports a call from a member of a cluster that this node does not belong to. It does not block. See Machine.Knock.
func (s *Service) Knock(from netip.AddrPort, sameName bool) {
	s.log.Post(func() { s.machine.Knock(from, sameName) })
}

// Namesakes returns the seeds and callers that belong to another cluster of the same name. It does not block.
func (s *Service) Namesakes() []Namesake { return s.machine.Namesakes() }

// Addresses returns the addresses of the other members, and of all further nodes of this cluster that have answered, such as seeds.
func (s *Service) Addresses() (at []netip.AddrPort) {
	s.on(func(m *Machine) { at = m.roll.addresses() })
	return at
}

// Lost reports whether this node's folder was found to be an older copy, so that the node may lack rows.
func (s *Service) Lost() (lost bool) {
	s.on(func(m *Machine) { lost = m.Lost() })
	return lost
}

// Relearning reports whether the node must still copy the log from its peers, because its folder is an older copy or has no log. Until
// then, its state may be out of date.
func (s *Service) Relearning() (is bool) {
	s.on(func(m *Machine) { is = m.life.Relearn })
	return is
}

// Recouped makes Lost return false again. Call it once the node is certain to get its missing rows back, even after a crash.
func (s *Service) Recouped() (err error) {
	s.on(func(m *Machine) { err = m.Recouped() })
	return err
}

// Outvoted returns a message that names the voters that are down, if no majority of the voters is up. Otherwise it returns "".
func (s *Service) Outvoted(up func(*ring.Node) bool) (wait string) {
	s.on(func(m *Machine) { wait = m.Outvoted(up) })
	return wait
}

// Voters returns the nodes of which a majority must be up for any change of the schema or the ring.
func (s *Service) Voters() (voters []*ring.Node) {
	s.on(func(m *Machine) { voters = m.Voters() })
	return voters
}

// farewellTime is how long a stopping node waits for other nodes to record the last time at which it ran.
const farewellTime = 200 * time.Millisecond

// Farewell reports to some members that this node has run until now. With that time, they can detect if this node later starts from an
// older copy of its folder.
func (s *Service) Farewell() {
	told := make(chan struct{})
	s.on(func(m *Machine) {
		if m.roll.ticking && m.halted == nil {
			m.roll.announce(witnesses, inForeground, func() { close(told) })
		} else {
			close(told)
		}
	})
	select {
	case <-told:
	case <-time.After(farewellTime):
	}
}

// ErrRemoved is returned by CatchUp to a node that the cluster has removed.
var ErrRemoved = errors.New("this node was removed from its cluster")

// CatchUp waits until this node has reached the epoch of every peer that answers. It fails if ctx ends first.
func (s *Service) CatchUp(ctx context.Context, peers []netip.AddrPort) error {
	newest := s.State().Epoch
	for _, d := range s.discover(ctx, peers) {
		if s.excludedBy(d) {
			return ErrRemoved
		}
		newest = max(newest, d.Epoch)
	}
	err := s.wait(ctx, newest)
	if s.State().IsOut(s.HostID()) {
		return ErrRemoved
	}
	return err
}

// Removed asks a peer whether it has a newer state that no longer lists this node. A removed node has to ask, because the leader no longer
// sends anything to such a node.
func (s *Service) Removed(ctx context.Context, peer netip.AddrPort) bool {
	return slices.ContainsFunc(s.discover(ctx, []netip.AddrPort{peer}), s.excludedBy)
}

func (s *Service) excludedBy(d *discovery) bool {
	own := s.State()
	return d.Cluster != nil && d.Cluster.ID == own.Cluster.ID && d.Generation >= own.Generation && d.Epoch > own.Epoch && !d.has(s.HostID())
}

// discover sends a Discover request to each peer, and returns the answers that arrive.
func (s *Service) discover(ctx context.Context, peers []netip.AddrPort) (out []*discovery) {
	answers := make(chan []byte, len(peers))
	for _, p := range peers {
		s.net.Call(p, messaging.Message{Verb: messaging.Discover, Timeout: discoverTimeout}, func(b []byte, _ error) { answers <- b })
	}
	for range peers {
		select {
		case b := <-answers:
			if d := new(discovery); json.Unmarshal(b, d) == nil {
				out = append(out, d)
			}
		case <-ctx.Done():
			return nil
		}
	}
	return out
}

// wait blocks until this node has fully applied an epoch, or ctx ends.
func (s *Service) wait(ctx context.Context, epoch uint64) error {
	there := make(chan struct{})
	if !s.Then(epoch, func() { close(there) }) {
		return loop.ErrBusy
	}
	select {
	case <-there:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Propose adds a command to the log and returns its outcome once this node has fully applied it. If ctx ends first, the
// outcome is unknown, unless the error is ErrNotApplied.
func (s *Service) Propose(ctx context.Context, c *Command) (Outcome, error) {
	done := make(chan Outcome, 1)
	var reach uint64 // the epoch that this node must have applied before Propose returns
	decided := func(o Outcome) {
		reach = o.Epoch
		// The command was refused because other commands came first, and the caller will build it again. So Propose waits until this node
		// has applied those other commands, which may take long. Otherwise the rebuilt command would be refused too, and would waste a log
		// entry and its fsync.
		if now := s.machine.State(); o.Stale && now != nil {
			reach = now.Epoch
		}
		done <- o
	}
	if !s.log.Post(func() { s.machine.Propose(c, decided) }) {
		return Outcome{}, errClosed
	}
	select {
	case o := <-done:
		if err := s.wait(ctx, reach); err != nil {
			return o, fmt.Errorf("%w: %w", ErrNotApplied, err)
		}
		return o, nil
	case <-ctx.Done():
		s.log.Post(func() { s.machine.Forget(c.ID) })
		return Outcome{}, ctx.Err()
	}
}

// ErrNotApplied means that a command was committed in time, but that this node has not applied it yet.
var ErrNotApplied = errors.New("this node is still applying changes of the cluster's metadata")

var errClosed = errors.New("the metadata log is closed")

// upEvery is how often Await checks that the nodes it waits for are still up.
const upEvery = 100 * time.Millisecond

// Await waits until each of the given nodes has fully applied the epoch or is down. On timeout it returns the nodes that are still behind.
func (s *Service) Await(epoch uint64, nodes []netip.AddrPort, timeout time.Duration, up func(netip.AddrPort) bool) (late []netip.AddrPort) {
	type answer struct {
		node netip.AddrPort
		err  error
	}
	answers, state := make(chan answer, len(nodes)), s.State()
	for _, n := range nodes {
		s.net.Call(n, messaging.Message{Verb: messaging.LogAwait, Body: binary.AppendUvarint(nil, epoch), Timeout: timeout}, func(_ []byte, err error) {
			if err == nil && state.Epoch <= epoch {
				s.confirm(n, state.Schema)
			}
			answers <- answer{n, err}
		})
	}
	missing := slices.Clone(nodes)
	look := time.NewTicker(upEvery)
	defer look.Stop()
	for len(missing) > 0 {
		select {
		case a := <-answers:
			if missing = slices.DeleteFunc(missing, func(n netip.AddrPort) bool { return n == a.node }); a.err != nil && up(a.node) {
				late = append(late, a.node)
			}
		case <-look.C:
			missing = slices.DeleteFunc(missing, func(n netip.AddrPort) bool { return !up(n) })
		}
	}
	return late
}

func (s *Service) confirm(peer netip.AddrPort, applied *schema.Snapshot) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.confirmed == nil {
		s.confirmed = map[netip.AddrPort]uint64{}
	}
	s.confirmed[peer] = applied.Epoch
}

// HasConfirmed reports whether a peer has told a call of Await that it has applied the given schema.
func (s *Service) HasConfirmed(peer netip.AddrPort, applied *schema.Snapshot) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.confirmed[peer] == applied.Epoch
}

// registerAgain proposes a Register that repeats the node's addresses, and to which the callback adds a report. Every version understands
// that command, so such reports need no new format and keep no node from a downgrade.
func (s *Service) registerAgain(ctx context.Context, id schema.UUID, add func(*Register)) error {
	self, r := s.State().Node(s.HostID()), *s.Registration()
	if self == nil {
		return ErrRemoved
	}
	r.Again, r.Node.Rack = true, self.Rack
	add(&r)
	o, err := s.Propose(ctx, &Command{ID: id, Register: &r})
	if err == nil && o.Refused != "" {
		return errors.New(o.Refused)
	}
	return err
}
