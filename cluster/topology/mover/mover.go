// Package mover does one node's part in the moves of the metadata log. A move is any change of replicas, such as a join or a decommission.
// The package brings the node into the ring and advances the phases of a move. It also copies the data that the node gains, and removes
// the data that the node no longer owns.
//
// The Mover is a state machine that looks only at the newest metadata, so a move goes on after any crash. The type Data does the slow
// work, one job at a time. So when a move is cancelled, its copying ends before the cleanup begins, and no file can arrive after that
// cleanup.
package mover

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"log/slog"
	"maps"
	"math"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cluster/topology/stream"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
)

// Env is the clock and the network of a Mover. It runs only one callback at a time.
type Env interface {
	Now() time.Time
	AfterFunc(d time.Duration, f func()) (stop func())
	Call(to netip.AddrPort, m messaging.Message, done func(reply []byte, err error))
}

// Options connect a Mover to its node. Data, Propose and Work must be set. Callbacks into the Mover must run on the same
// goroutine as the callbacks of the Env.
type Options struct {
	Data *Data
	// Propose puts a step into the metadata log. It calls "done" when the step has been applied or the proposal has timed out.
	Propose func(step *metadata.MoveStep, done func())
	// Work runs a job in the background. It calls "done" when the job has returned, even if the job was cancelled.
	Work func(job func(context.Context) error, done func(error)) (cancel func())
	// JoinerPatience is how long a joining node may be down before its join is cancelled. 0 means a minute. The limit is needed because
	// writes depend on the joining node while the join lasts. A node that only waits for its turn gets waiterFactor times as long.
	JoinerPatience time.Duration
	// Widen tries in the background to bring the cluster to metadata.WideFormat. If it is nil, this node asks for no joint move.
	Widen func()
	// Gather returns how long this node's join or decommission waits for nodes that have not appeared yet.
	Gather func() time.Duration
	// HasRoom reports whether the disk allows a cleanup to be put off. It must not block.
	HasRoom func() bool
}

const (
	// Drain is a grace period for running requests. After it, replicas begin to refuse requests that carry the previous metadata epoch.
	// Safety does not depend on the grace period.
	Drain     = time.Second
	lookEvery = 100 * time.Millisecond
	askWait   = 2 * time.Second
	// refusedRetry is the delay before a job is retried after a failure that only an operator can fix.
	refusedRetry = 5 * time.Minute
	// waiterFactor lets a node that waits for its turn outlast a reboot. No write depends on such a node, but it cannot stay for good,
	// because TRUNCATE needs all nodes.
	waiterFactor = 30
)

// Mover is the state machine that carries out this node's part in moves. All its methods except Fence must be called on the goroutine that
// runs the callbacks of its Env.
type Mover struct {
	env  Env
	opts Options
	data *Data
	stop func() // cancels the next scheduled call of Look

	// entry is set while the node wants to join.
	entry *entry
	// state is the version of the metadata from which the caches "shifts" and "awaited" were computed. Both caches are keyed by the id of
	// a move.
	state *metadata.State
	// shifts holds, for each move in the phase Moving or Finishing, the ranges of major keyspaces whose replicas change.
	shifts map[uint64]metadata.Shifts
	// awaited holds, for each move in the phase Moving, the nodes that still have to copy data.
	awaited map[uint64][]*ring.Node
	growth  growth

	// proposed holds the steps whose proposals to the metadata log are under way.
	proposed map[metadata.MoveStep]bool
	polls    map[question]*poll
	job      job
	// absent records, for each joining node that is now down, when its join will be cancelled.
	absent map[schema.UUID]time.Time
	// fence is the epoch of this node's latest cleanup. Requests with older epochs are refused.
	fence atomic.Uint64
}

// entry is this node's wish to join the ring.
type entry struct {
	register *metadata.Register
	done     func(error)
	// If the join has to wait, this is the version of the metadata that last blocked the join.
	tried *metadata.State
	// waitsFor is the logged reason why the join has to wait.
	waitsFor string
}

// job is the slow work that runs in the background: copying data, or a cleanup. When the job has succeeded, its step is proposed to the
// metadata log.
type job struct {
	step     metadata.MoveStep
	cancel   func() // nil unless it runs
	finished bool
	pause    backoff.Pause
	// After a failure, the job is not tried again before this time.
	again time.Time
}

// New returns a Mover. Call Look once, and whenever the metadata change.
func New(env Env, o Options) *Mover {
	o.JoinerPatience = cmp.Or(o.JoinerPatience, time.Minute)
	return &Mover{env: env, opts: o, data: o.Data, stop: func() {}, proposed: map[metadata.MoveStep]bool{}, polls: map[question]*poll{}}
}

// Fence returns the oldest epoch from which this node accepts requests for data.
func (m *Mover) Fence(s *metadata.State) uint64 {
	if s.IsLost(m.data.Self) {
		// A node that was declared dead refuses all requests. Moves go on without it, so it may lack data.
		return math.MaxUint64
	}
	return max(s.Fence, m.fence.Load())
}

// Join brings the node into the ring. It calls "done" once the node has joined and has its data. If the join fails for good, "done" gets
// the error.
func (m *Mover) Join(r *metadata.Register, done func(error)) {
	m.entry = &entry{register: r, done: done}
	m.Look()
}

// Resume tries a failed job again now.
func (m *Mover) Resume() {
	m.job.again = time.Time{}
	m.job.pause.Reset()
	m.Look()
}

// Look does what the newest metadata ask of this node.
func (m *Mover) Look() {
	m.stop()
	s := m.data.State()
	if s != m.state {
		if len(s.Moves) == 0 && (m.state == nil || len(m.state.Moves) > 0) {
			m.data.Receipts.clear()
		}
		m.state, m.shifts, m.awaited = s, map[uint64]metadata.Shifts{}, map[uint64][]*ring.Node{}
		for _, x := range s.Moves {
			if x.Phase == metadata.Moving || x.Phase == metadata.Finishing {
				m.awaited[x.ID], m.shifts[x.ID] = s.Awaited(x), s.Shifts(x).Major()
			}
		}
		m.followGrowth(s)
	}
	for _, p := range m.polls {
		p.used = false
	}
	if m.entry != nil {
		m.enter(s)
	}
	m.work(s)
	for _, x := range s.Moves {
		if !m.leads(s, x) {
			continue
		}
		if m.excuseAbsent(s, x); m.phaseOver(s, x) {
			m.propose(metadata.MoveStep{Action: metadata.Advance, Move: x.ID, Phase: x.Phase})
		}
	}
	m.watchJoiners(s)
	maps.DeleteFunc(m.polls, func(_ question, p *poll) bool { return !p.used })
	if m.entry != nil || len(s.Moves)+len(s.Lost)+len(s.Entering) > 0 || s.UncleanSince(m.data.Self) != 0 {
		m.stop = m.env.AfterFunc(lookEvery, m.Look)
	}
}

// watchJoiners cancels the joins and replacements of nodes that have been down for too long. See Options.JoinerPatience.
func (m *Mover) watchJoiners(s *metadata.State) {
	before, now := m.absent, m.env.Now()
	m.absent = map[schema.UUID]time.Time{}
	for _, n := range s.Topology.Nodes() {
		if !s.Enters(n) || m.data.usable(s, n) {
			continue
		}
		end := now.Add(m.opts.JoinerPatience)
		if s.MoveOf(n.ID) == nil && !s.Replaces(n.ID) {
			end = now.Add(waiterFactor * m.opts.JoinerPatience)
		}
		if earlier, ok := before[n.ID]; ok && earlier.Before(end) {
			end = earlier
		}
		m.absent[n.ID] = end
		if step := (metadata.MoveStep{Action: metadata.Cancel, Node: n.ID}); !now.Before(end) && m.first(s) && !m.proposed[step] {
			m.data.Log.Warn("A joining node is down for too long, so its join is taken back", slog.Any("node", n.Internode))
			m.propose(step)
		}
	}
}

func (m *Mover) propose(step metadata.MoveStep) {
	if !m.proposed[step] {
		m.proposed[step] = true
		m.opts.Propose(&step, func() { delete(m.proposed, step) })
	}
}

func (m *Mover) enter(s *metadata.State) {
	e, self, move := m.entry, s.Node(m.data.Self), s.MoveOf(m.data.Self)
	end := func(err error) {
		m.entry = nil
		e.done(err)
	}
	switch {
	case s.IsOut(m.data.Self):
		end(metadata.ErrRemoved)
	case move != nil && move.Kind == metadata.Joining:
	case move != nil || len(self.Tokens) > 0:
		end(nil)
	// Writes go to this node as soon as the move begins, so the others must see that it is up.
	case e.tried != s && len(m.proposed) == 0 && m.poll(s, question{verb: messaging.Sees}).complete():
		step := metadata.MoveStep{Action: metadata.Enter, Node: self.ID, Register: e.register, Together: m.opts.Widen != nil}
		switch o := s.Try(&step); {
		case o.Refused == "":
			m.propose(step)
		case !o.Stale:
			end(errors.New(o.Refused))
		default:
			if o.Refused != e.waitsFor {
				m.data.Log.Info("Waiting to join", slog.String("reason", o.Refused))
			}
			if e.tried, e.waitsFor = s, o.Refused; step.Together && s.GainsByWidening(&step) {
				m.opts.Widen()
			}
		}
	}
}

// This method reports whether this node is the one that advances a move to its next phase. Normally the node that joins, leaves or moves
// does that.
//
// The first live node of the topology leads instead in three cases. (1) The move changes a keyspace's replication. (2) The move concerns a
// dead node. (3) The moving node is down, and reads have already switched to the new replicas. In case 3 the move can no longer be
// cancelled, so another node must finish it.
//
// It does no harm if two nodes believe that they lead.
func (m *Mover) leads(s *metadata.State, x *metadata.Move) bool {
	if x.Keyspace == "" && !s.IsLost(x.Node) && (x.Phase < metadata.Switched || m.data.usable(s, s.Node(x.Node))) {
		return x.Node == m.data.Self
	}
	return m.first(s)
}

// This method reports whether this node is the first live node of the topology.
func (m *Mover) first(s *metadata.State) bool {
	nodes := s.Topology.Nodes()
	i := slices.IndexFunc(nodes, func(n *ring.Node) bool { return m.data.usable(s, n) })
	return i >= 0 && nodes[i].ID == m.data.Self
}

// excuseAbsent lets a move go on without the nodes that are down and would copy only minor keyspaces.
func (m *Mover) excuseAbsent(s *metadata.State, x *metadata.Move) {
	for _, n := range m.awaited[x.ID] {
		if !m.data.usable(s, n) && x.Keyspace == "" && !x.Involves(n.ID) && !ring.Has(m.shifts[x.ID].Nodes((*ring.Shift).Takers), n.ID) {
			m.propose(metadata.MoveStep{Action: metadata.Ready, Node: n.ID, Move: x.ID, Phase: x.Phase})
		}
	}
}

func (m *Mover) phaseOver(s *metadata.State, x *metadata.Move) bool {
	switch x.Phase {
	case metadata.Announced:
		known := m.knownFor(s, x.Epoch)
		return known >= Drain && !m.gathers(s, x, known)
	case metadata.Moving:
		return len(m.awaited[x.ID]) == 0 && m.allPresent(s, x)
	case metadata.Finishing:
		p := m.poll(s, question{messaging.LogAwait, x.Epoch})
		return p.complete() && fenced(m.shifts[x.ID], func(n *ring.Node) bool { return p.yes[n.ID] || s.IsLost(n.ID) })
	}
	return m.knownFor(s, x.Epoch) >= Drain
}

// This function reports whether writes may stop going to the old replicas of a move. The danger is a coordinator with outdated metadata,
// which would still read from those replicas and miss new writes. So enough old replicas must refuse that coordinator's reads, such that
// the remaining ones cannot form a quorum. The callback "refuses" reports whether a node refuses such reads.
func fenced(shifts metadata.Shifts, refuses func(*ring.Node) bool) bool {
	quorum := func(nodes []*ring.Node) bool {
		return len(slices.DeleteFunc(slices.Clone(nodes), refuses)) > len(nodes)/2
	}
	for _, list := range shifts {
		for i := range list {
			x := &list[i]
			if quorum(x.Old) || len(slices.DeleteFunc(x.Losers(), refuses)) > 0 ||
				slices.ContainsFunc(x.Takers(), func(n *ring.Node) bool { return quorum(ring.InDC(x.Old, n.DC)) }) {
				return false
			}
		}
	}
	return true
}

// knownFor returns for how long all live nodes have had an epoch. After the time Drain, requests with older epochs have had their grace
// period.
func (m *Mover) knownFor(s *metadata.State, epoch uint64) time.Duration {
	if p := m.poll(s, question{messaging.LogAwait, epoch}); p.complete() {
		return m.env.Now().Sub(p.completed)
	}
	return 0
}

// cleanupDue reports whether this node should now remove the rows that it has lost up to an epoch. A cleanup that has begun goes on.
func (m *Mover) cleanupDue(s *metadata.State, epoch uint64) bool {
	return m.knownFor(s, epoch) >= Drain && (m.fence.Load() == epoch || !m.putsOff(s))
}

// due returns the job that this node should run now, and the step that reports the job's success to the metadata log. The job is nil if
// there is nothing to do.
func (m *Mover) due(s *metadata.State) (metadata.MoveStep, func(context.Context) error) {
	self := m.data.Self
	for _, x := range s.Moves {
		if x.Phase == metadata.Moving && ring.Has(m.awaited[x.ID], self) {
			return metadata.MoveStep{Action: metadata.Ready, Node: self, Move: x.ID, Phase: x.Phase},
				func(ctx context.Context) error { return m.data.Copy(ctx, s, x) }
		}
	}
	if epoch := s.UncleanSince(self); epoch != 0 && !s.IsLost(self) && m.cleanupDue(s, epoch) {
		// Refuse requests with older epochs before the cleanup begins. Otherwise a late write to a range that this node has given up would
		// survive the cleanup.
		m.fence.Store(epoch)
		return metadata.MoveStep{Action: metadata.Cleaned, Node: self, Epoch: epoch},
			func(ctx context.Context) error { return m.data.Clean(ctx, m.data.Engine.Tables(), 0) }
	}
	return metadata.MoveStep{}, nil
}

func (m *Mover) work(s *metadata.State) {
	step, run := m.due(s)
	j := &m.job
	if j.cancel != nil {
		if j.step != step {
			j.cancel()
		}
		return
	}
	if j.step != step {
		*j = job{step: step, pause: backoff.Pause{First: 250 * time.Millisecond, Most: 5 * time.Second}}
	}
	switch {
	case run == nil || m.env.Now().Before(j.again):
	case j.finished:
		m.propose(step)
	default:
		j.cancel = m.opts.Work(run, func(err error) {
			if j.cancel, j.finished = nil, err == nil; err != nil {
				wait := j.pause.Next()
				if !stream.Retryable(err) {
					wait = refusedRetry
				}
				j.again = m.env.Now().Add(wait)
				m.data.Log.Warn("Moving data failed and will be tried again", slog.Duration("in", wait), slog.Any("reason", err))
			}
			m.Look()
		})
	}
}

// question asks other nodes whether they see this one as up, or whether they know an epoch.
type question struct {
	verb  messaging.Verb
	epoch uint64
}

// poll collects the answers to a question.
type poll struct {
	yes, asked map[schema.UUID]bool
	// This is the time at which the last live node said yes.
	completed time.Time
	// This flag is set if the current call of Look has needed the poll. Look drops the polls that it did not need.
	used bool
}

func (p *poll) complete() bool { return !p.completed.IsZero() }

// poll sends a question to each live node that has not answered yes yet, and returns the answers so far. The answers are kept only as long
// as every call of Look repeats the question.
func (m *Mover) poll(s *metadata.State, q question) *poll {
	p := m.polls[q]
	if p == nil {
		p = &poll{yes: map[schema.UUID]bool{m.data.Self: true}, asked: map[schema.UUID]bool{}}
		m.polls[q] = p
	}
	p.used = true
	// When asking whether peers see this node as up, require a yes from at least one other node. A new node sees no live peer at first,
	// and would otherwise conclude that all live peers have said yes.
	all := q.verb != messaging.Sees || len(p.yes) > 1
	for _, n := range s.Topology.Nodes() {
		if p.yes[n.ID] || !m.data.usable(s, n) {
			continue
		}
		if all = false; p.asked[n.ID] {
			continue
		}
		p.asked[n.ID] = true
		m.env.Call(n.Internode, messaging.Message{Verb: q.verb, To: n.ID, Body: binary.AppendUvarint(nil, q.epoch), Timeout: askWait}, func(b []byte, err error) {
			if p.asked[n.ID] = false; err == nil && (q.verb != messaging.Sees || len(b) > 0) {
				p.yes[n.ID] = true
				m.Look()
			}
		})
	}
	if all && !p.complete() {
		p.completed = m.env.Now()
	}
	return p
}
