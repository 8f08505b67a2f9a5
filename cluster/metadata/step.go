package metadata

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Action is what a MoveStep does.
type Action string

// These are the actions. Each comment names the fields of MoveStep that the action uses.
const (
	// Enter starts the join of the node in MoveStep.Node, with the tokens that MoveStep.Register asks for.
	Enter Action = "enter"
	// Leave starts to take the node in MoveStep.Node out of the ring.
	Leave Action = "leave"
	// Relocate starts to move the node in MoveStep.Node to the token in MoveStep.Token.
	Relocate Action = "relocate"
	// Remove declares the node in MoveStep.Node dead. If MoveStep.Force is set, the node's ranges are not copied to other nodes.
	Remove Action = "remove"
	// Cancel cancels the move or the removal of the node in MoveStep.Node.
	Cancel Action = "cancel"
	// Ready reports that the node in MoveStep.Node has copied its data for the move in MoveStep.Move.
	Ready Action = "ready"
	// Advance ends a phase of a move. MoveStep.Move names the move, and MoveStep.Phase names the phase.
	Advance Action = "advance"
	// Cleaned reports that the node in MoveStep.Node has removed the rows of its former ranges. The report covers the ranges that the node
	// gave up no later than MoveStep.Epoch.
	Cleaned Action = "cleaned"
)

// MoveStep begins, advances or ends a move. A step that comes twice or late is refused.
type MoveStep struct {
	Action   Action      `json:"action"`
	Node     schema.UUID `json:"node,omitzero"`
	Register *Register   `json:"register,omitempty"`
	Token    token.Token `json:"token,omitzero"`
	Force    bool        `json:"force,omitempty"`
	Move     uint64      `json:"move,omitempty"`
	Phase    Phase       `json:"phase,omitempty"`
	Epoch    uint64      `json:"epoch,omitempty"`
	// Together lets the node of an Enter or a Leave share a move with other nodes.
	Together bool `json:"together,omitempty"`
}

func (step *MoveStep) String() string {
	switch step.Action {
	case Advance:
		return fmt.Sprintf("move %d ends phase %d", step.Move, step.Phase)
	case Ready:
		return fmt.Sprintf("node %s has copied for move %d", step.Node, step.Move)
	}
	return fmt.Sprintf("node %s: %s", step.Node, step.Action)
}

// ErrMoving is the refusal of a command that must wait until other moves have ended. Source: StorageService.joinTokenRing.
var ErrMoving error = &refusal{string(messaging.Moving), true}

// Try returns the outcome that a step would have now, without changing anything. Callers use it to keep steps that would only be refused
// out of the log.
func (s *State) Try(step *MoveStep) Outcome {
	_, o := s.apply(&Command{Move: step})
	return o
}

// Bootstrap adds a node without tokens to the cluster's list of nodes. The node enters the ring later, by a move.
type Bootstrap struct {
	Register
	// Replaces is the dead node whose tokens the new node will take, or nil.
	Replaces *schema.UUID `json:"replaces,omitempty"`
	// Unasked is set if the new node replaces the dead one only because it has the same stable name. Older versions ignore it.
	Unasked *Unasked `json:"unasked,omitempty"`
	// Enters is set if the new node will ask for tokens by itself. Older versions ignore it.
	Enters bool `json:"enters,omitempty"`
}

func (b *Bootstrap) String() string {
	if b.Replaces != nil {
		return fmt.Sprintf("%v will replace %s", &b.Register, b.Replaces)
	}
	return fmt.Sprintf("%v will join", &b.Register)
}

func (b *Bootstrap) apply(s *State) error {
	r := b.Register
	r.outside = true
	if b.Enters && s.Node(b.Node.ID) == nil {
		s.setEntering(b.Node.ID, true)
	}
	if b.Replaces == nil || s.Node(b.Node.ID) != nil {
		return r.apply(s)
	}
	old := s.Node(*b.Replaces)
	switch {
	case old == nil || len(old.Tokens) == 0 || old.DC != b.Node.DC:
		return refuse("Cannot replace node %v: it is not in the ring of this data center", *b.Replaces)
	case s.IsLost(old.ID):
		return refuse("Cannot replace node %v: it is being removed or replaced. nodetool cancelmove takes that back", old.ID)
	// Remove the dead node's address, so that requests for the dead node do not reach the new node.
	case old.Internode == b.Node.Internode:
		s.arrange(edited(s.Topology.Nodes(), old.ID, func(n *ring.Node) { n.Internode, n.Native = netip.AddrPort{}, netip.AddrPort{} }))
	}
	s.declare(Lost{Node: old.ID, Successor: b.Node.ID})
	return r.apply(s)
}

func (step *MoveStep) apply(s *State) error {
	if step.Action == Ready || step.Action == Advance {
		return step.advance(s)
	}
	n := s.Node(step.Node)
	if n == nil {
		return refuse("node %v is not in the cluster", step.Node)
	}
	switch step.Action {
	case Enter:
		return s.enter(n, step.Register, step.Together)
	case Leave:
		if err := s.canSpare(n); err != nil {
			return err
		}
		return s.beginOrShare(Leaving, n, step.Together, func(*ring.Topology) ([]token.Token, error) { return nil, nil })
	case Relocate:
		return s.relocate(n, step.Token)
	case Remove:
		return s.remove(n, step.Force)
	case Cancel:
		return s.takeBack(n)
	case Cleaned:
		s.Unclean = slices.DeleteFunc(s.Unclean, func(u Unclean) bool { return u.Node == n.ID && u.Epoch <= step.Epoch })
		return nil
	}
	return refuse("unknown step %q", step.Action)
}

func (s *State) enter(n *ring.Node, r *Register, together bool) error {
	if len(n.Tokens) > 0 || r == nil {
		return refuse("node %v does not wait to enter the ring", n.ID)
	}
	s.setEntering(n.ID, true)
	if l := s.predecessor(n.ID); l != nil {
		tokens := s.Node(l.Node).Tokens
		return s.begin(&Move{Kind: Joining, Node: n.ID, Tokens: []TokenChange{{n.ID, nil, tokens}, {l.Node, tokens, nil}}})
	}
	return s.beginOrShare(Joining, n, together, func(met *ring.Topology) ([]token.Token, error) {
		x, err := r.Node.node(s.partitioner)
		if err != nil {
			return nil, err
		}
		err = s.place(met, x, r)
		return x.Tokens, err
	})
}

// relocate begins nodetool move. Source: StorageService.move.
func (s *State) relocate(n *ring.Node, to token.Token) error {
	switch {
	case slices.ContainsFunc(s.Topology.Nodes(), func(x *ring.Node) bool { return slices.Contains(x.Tokens, to) }):
		return refuse("target token %s is already owned by another node.", s.partitioner.Format(to))
	case len(n.Tokens) != 1:
		return refuse("This node has more than one token and cannot be moved thusly.")
	}
	return s.begin(&Move{Kind: Relocating, Node: n.ID, Tokens: []TokenChange{{n.ID, n.Tokens, []token.Token{to}}}})
}

// canSpare returns an error unless another node stays in the ring.
func (s *State) canSpare(n *ring.Node) error {
	for _, x := range s.Topology.Nodes() {
		if x.ID != n.ID && len(x.Tokens) > 0 && !s.IsLost(x.ID) && !s.leaves(x.ID) {
			return nil
		}
	}
	return refuse("no other normal nodes in the ring; decommission would be pointless")
}

func (s *State) remove(n *ring.Node, force bool) error {
	if l := s.lost(n.ID); l != nil {
		if l.Successor != (schema.UUID{}) {
			return refuse("node %v is being replaced by %v", n.ID, l.Successor)
		}
		l.Forced = l.Forced || force
		return nil
	}
	if m := s.MoveOf(n.ID); len(n.Tokens) == 0 && (m == nil || !switched(m)) {
		// The node was only joining, so cancel its join.
		return s.takeBack(n)
	}
	if err := s.canSpare(n); err != nil {
		return err
	}
	s.declare(Lost{Node: n.ID, Forced: force})
	return nil
}

// This method records a node as dead. It also cancels the other moves that concern that node, except those whose reads have already
// switched to the new replicas. The canceled moves might otherwise wait for the dead node forever, and restoring the dead node's replicas
// takes priority. Canceled joins and keyspace moves restart by themselves later.
func (s *State) declare(l Lost) {
	l.Final = s.find(func(m *Move) bool { return switched(m) && s.concerns(m, l) }) != nil
	s.Lost = append(s.Lost, l)
	for _, m := range slices.Clone(s.Moves) {
		if !switched(m) && !s.restores(m) && s.concerns(m, l) {
			s.end(m)
		}
	}
}

// This method reports whether a move restores the replicas of a dead node, by removing or by replacing that node.
func (s *State) restores(m *Move) bool {
	return m.Kind == Removing || m.Kind == Joining && s.predecessor(m.Node) != nil
}

// takeBack cancels the move, removal or replacement in which a node takes part. A node that was joining is removed from the list of nodes.
func (s *State) takeBack(n *ring.Node) error {
	m, l := s.MoveOf(n.ID), s.lost(n.ID)
	switch {
	case m != nil && switched(m):
		return refuse("reads have switched already: the move goes on to its end")
	case l != nil && l.Successor != (schema.UUID{}):
		return s.takeBack(s.Node(l.Successor))
	case l != nil && l.Final:
		return refuse("data have moved without node %v: its removal goes on", n.ID)
	case m == nil && l == nil && len(n.Tokens) > 0:
		return refuse("node %v is not moving", n.ID)
	case m != nil:
		s.end(m)
	}
	if len(n.Tokens) == 0 {
		s.forget(n.ID)
		// The call of s.forget has already deleted this node's entry in s.Lost, if there was one.
		l = nil
	}
	if p := s.predecessor(n.ID); p != nil {
		l, p.Successor = p, schema.UUID{}
		s.arrange(edited(s.Topology.Nodes(), p.Node, func(old *ring.Node) {
			// Give the dead node its address back, so that the next replacement can find it by that address.
			if !old.Internode.IsValid() {
				old.Internode, old.Native = n.Internode, n.Native
			}
		}))
	}
	if l != nil && !l.Final {
		dead := l.Node
		s.Lost = slices.DeleteFunc(s.Lost, func(x Lost) bool { return x.Node == dead })
	}
	return nil
}

// begin starts a move. If the move must wait, begin returns the reason and changes nothing.
func (s *State) begin(m *Move) error {
	if slices.ContainsFunc(m.Tokens, func(c TokenChange) bool { return s.MoveOf(c.Node) != nil }) {
		return ErrMoving
	}
	next := *s
	next.LastMove++
	m.ID, m.Phase, m.Epoch = next.LastMove, Announced, s.Epoch
	next.Moves = append(slices.Clip(s.Moves), m)
	if !s.restores(m) && slices.ContainsFunc(s.Lost, func(l Lost) bool { return s.concerns(m, l) }) {
		return ErrMoving
	}
	if !next.independent() {
		return ErrMoving
	}
	next.arrange(s.Topology.Nodes())
	for _, n := range s.binding(next.Shifts(m)).Nodes((*ring.Shift).Gainers) {
		if s.UncleanSince(n.ID) != 0 && !s.IsLost(n.ID) {
			return &refusal{fmt.Sprintf("node %v must first remove the rows that it lost in an earlier move", n.Internode), true}
		}
	}
	*s = next
	return nil
}

func (step *MoveStep) advance(s *State) error {
	m := s.Move(step.Move)
	switch {
	case m == nil || step.Phase != m.Phase:
		return refuse("move %d is over or in another phase", step.Move)
	case step.Action == Ready:
		m.Ready = append(slices.Clip(m.Ready), step.Node)
		return nil
	case m.Phase == Finishing:
		s.end(m)
		return nil
	case m.Phase == Moving:
		if late := s.Awaited(m); len(late) > 0 {
			return refuse("node %v has not copied its data yet", late[0].Internode)
		}
		for i, l := range s.Lost {
			s.Lost[i].Final = l.Final || s.concerns(m, l)
		}
	default:
		s.Fence = max(s.Fence, m.Epoch)
	}
	m.Phase, m.Epoch = m.Phase+1, s.Epoch
	s.arrange(s.Topology.Nodes())
	return nil
}

// This method removes a move from the state. If reads have already switched to the new replicas, the move is completed. Otherwise it is
// canceled.
func (s *State) end(m *Move) {
	shifts := s.Shifts(m)
	s.oweAfterMove(m, shifts)
	surplus := (*ring.Shift).Gainers
	if switched(m) {
		surplus = (*ring.Shift).Losers
	}
	strays := sliceutil.Filter(s.Topology.Nodes(), func(n *ring.Node) bool { return slices.Contains(m.Strays, n.ID) })
	for _, n := range append(shifts.Nodes(surplus), strays...) {
		s.Unclean = append(slices.DeleteFunc(s.Unclean, func(u Unclean) bool { return u.Node == n.ID }), Unclean{n.ID, s.Epoch})
	}
	s.Moves = slices.DeleteFunc(s.Moves, func(x *Move) bool { return x.ID == m.ID })
	s.arrange(s.Topology.Nodes())
	if !switched(m) {
		return
	}
	if m.Keyspace != "" {
		s.Placed[m.Keyspace] = m.Replication
	}
	for _, c := range m.Tokens {
		if s.setEntering(c.Node, false); len(c.After) == 0 {
			s.forget(c.Node)
		}
	}
}

// forget removes a node from the cluster's list of nodes.
func (s *State) forget(id schema.UUID) {
	s.setEntering(id, false)
	s.Lost = slices.DeleteFunc(s.Lost, func(l Lost) bool { return l.Node == id })
	s.Unclean = slices.DeleteFunc(s.Unclean, func(u Unclean) bool { return u.Node == id })
	s.arrange(slices.DeleteFunc(slices.Clone(s.Topology.Nodes()), func(n *ring.Node) bool { return n.ID == id }))
}

// beginWaiting starts the moves that have no live node to propose them: removals of dead nodes, and changes of a keyspace's replication.
// It runs after every accepted command, so a move that had to wait is tried again.
func (s *State) beginWaiting() {
	for _, l := range s.Lost {
		if l.Successor == (schema.UUID{}) {
			_ = s.begin(s.removalOf(l.Node))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.Placed)) {
		ks, m := s.Schema.Keyspaces.At(name), s.moveOfKeyspace(name)
		if m != nil && (ks == nil || !switched(m) && !maps.Equal(m.Replication, ks.Replication)) {
			s.end(m)
			m = nil
		}
		switch {
		case m != nil:
		case ks == nil || maps.Equal(s.Placed[name], ks.Replication),
			!s.nodesMove() && len(s.between(s.Topology, s.Topology, s.Placed[name], ks.Replication)) == 0:
			delete(s.Placed, name)
		default:
			_ = s.begin(&Move{Kind: Replicating, Keyspace: name, Replication: ks.Replication})
		}
	}
}
