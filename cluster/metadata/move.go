package metadata

import (
	"maps"
	"reflect"
	"slices"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/invariant"
)

// Phase is how far a Move has come. In every phase, a write must meet its consistency level both among the old replicas and among the new
// replicas.
type Phase uint8

// These are the phases of a move, in order.
const (
	// In the phase Announced, the coordinators learn of the new replicas.
	Announced Phase = iota + 1
	// In the phase Moving, the data are copied, and replicas refuse coordinators that do not know of the move.
	Moving
	// In the phase Switched, reads go to the new replicas.
	Switched
	// In the phase Finishing, replicas refuse coordinators that still read from the old replicas.
	Finishing
)

// Kind is the reason for a Move, in the words of nodetool netstats. Source: StreamOperation.
type Kind string

// These are the kinds of move.
const (
	// Joining is also the kind of a move that replaces a dead node.
	Joining    Kind = "Bootstrap"
	Leaving    Kind = "Unbootstrap"
	Removing   Kind = "Restore replica count"
	Relocating Kind = "Relocation"
	// Replicating is the kind of a move that follows a change of a keyspace's replication.
	Replicating Kind = "Rebuild"
)

// Move is a change of replicas that is under way. Several moves may run at once if they change different ranges.
type Move struct {
	// ID is unique in the cluster.
	ID   uint64 `json:"id"`
	Kind Kind   `json:"kind"`
	// Node is the node that moves, and Tokens lists the changes to the ring. Both are zero if the move changes a keyspace's replication.
	// If several nodes join or leave together, Node is the first of them.
	Node   schema.UUID   `json:"node,omitzero"`
	Tokens []TokenChange `json:"tokens,omitempty"`
	// Keyspace is set if the move changes that keyspace's replication. The old replication is in State.Placed, and the new one is
	// Replication.
	Keyspace    string            `json:"keyspace,omitempty"`
	Replication map[string]string `json:"replication,omitempty"`

	Phase Phase `json:"phase"`
	// Epoch is the epoch in which the current phase began.
	Epoch uint64 `json:"epoch"`
	// Ready lists the nodes that have finished copying.
	Ready []schema.UUID `json:"ready,omitempty"`
	// Strays lists the nodes that got writes before the last node was added to the move. Some of those rows may not be theirs in the end.
	Strays []schema.UUID `json:"strays,omitempty"`
}

// TokenChange gives the tokens of a node before and after a Move. A node without tokens afterwards leaves the cluster.
type TokenChange struct {
	Node   schema.UUID   `json:"node"`
	Before []token.Token `json:"before,omitempty"`
	After  []token.Token `json:"after,omitempty"`
}

// Lost is a node that an operator has declared dead. No move waits for it or copies from it.
type Lost struct {
	Node schema.UUID `json:"node"`
	// Successor is the node that takes over the dead node's tokens. If it is zero, the remaining nodes take over the ranges.
	Successor schema.UUID `json:"successor,omitzero"`
	// Forced removes the node without copying its ranges.
	Forced bool `json:"forced,omitempty"`
	// Final says that the dead node must never come back. It is set once any move has gone ahead without the dead node and has switched
	// reads to the new replicas.
	Final bool `json:"final,omitempty"`
}

// Unclean names a node that has given up some ranges but still stores their rows. Epoch is the epoch in which the node gave the ranges up.
// The node has missed all later deletions in those ranges, so it must remove the rows before it gains any range.
type Unclean struct {
	Node  schema.UUID `json:"node"`
	Epoch uint64      `json:"epoch"`
}

// Motion is the part of the State that describes moving data.
type Motion struct {
	Moves []*Move `json:"moves,omitempty"`
	// LastMove is the ID of the newest move.
	LastMove uint64 `json:"last_move,omitempty"`
	// Fence is the oldest epoch from which replicas accept requests.
	Fence   uint64    `json:"fence,omitempty"`
	Lost    []Lost    `json:"lost,omitempty"`
	Unclean []Unclean `json:"unclean,omitempty"`
	// Entering lists the nodes whose join has not ended, whether or not their move is running. It tells them from the nodes that stay
	// without tokens on purpose (join_ring: false). Older versions do not keep the list, so no command's outcome may depend on it.
	Entering []schema.UUID `json:"entering,omitempty"`
	// Placed has an entry for each keyspace whose replication was altered but whose data have not moved yet. The entry is the old
	// replication, which still determines where the data are.
	Placed map[string]map[string]string `json:"placed,omitempty"`
}

// clone returns a copy that a command can change.
func (m *Motion) clone() Motion {
	out := *m
	out.Moves, out.Lost, out.Unclean, out.Placed = slices.Clone(m.Moves), slices.Clone(m.Lost), slices.Clone(m.Unclean), maps.Clone(m.Placed)
	out.Entering = slices.Clone(m.Entering)
	for i, x := range m.Moves {
		out.Moves[i] = new(*x)
	}
	return out
}

// AtRest reports whether no move is under way or waiting.
func (m *Motion) AtRest() bool { return len(m.Moves)+len(m.Lost)+len(m.Placed) == 0 }

func (m *Motion) find(is func(*Move) bool) *Move {
	if i := slices.IndexFunc(m.Moves, is); i >= 0 {
		return m.Moves[i]
	}
	return nil
}

// Move returns the move that has the given ID, or nil.
func (m *Motion) Move(id uint64) *Move { return m.find(func(x *Move) bool { return x.ID == id }) }

// MoveOf returns the move that changes a node's tokens, or nil.
func (m *Motion) MoveOf(node schema.UUID) *Move {
	return m.find(func(x *Move) bool { return x.Involves(node) })
}

func (m *Motion) leaves(node schema.UUID) bool {
	x := m.MoveOf(node)
	return x != nil && x.Kind == Leaving
}

func (m *Motion) moveOfKeyspace(name string) *Move {
	return m.find(func(x *Move) bool { return x.Keyspace == name })
}

func (m *Motion) nodesMove() bool { return m.moveOfKeyspace("") != nil }

// IsLost reports whether an operator has declared a node dead.
func (m *Motion) IsLost(node schema.UUID) bool { return m.lost(node) != nil }

// IsOut reports whether a node has left the cluster, or was declared dead.
func (s *State) IsOut(node schema.UUID) bool { return s.Node(node) == nil || s.IsLost(node) }

func (m *Motion) lost(node schema.UUID) *Lost {
	if i := slices.IndexFunc(m.Lost, func(l Lost) bool { return l.Node == node }); i >= 0 {
		return &m.Lost[i]
	}
	return nil
}

// predecessor returns the dead node that a new one replaces, or nil.
func (m *Motion) predecessor(node schema.UUID) *Lost {
	if i := slices.IndexFunc(m.Lost, func(l Lost) bool { return l.Successor == node }); i >= 0 {
		return &m.Lost[i]
	}
	return nil
}

// Replaces reports whether a node takes the place of a dead one.
func (m *Motion) Replaces(node schema.UUID) bool { return m.predecessor(node) != nil }

// Enters reports whether a node is in the middle of a join that can still be canceled. Replacing a dead node counts as a join.
// So does the wait for a move, unless the node holds rows that their owners may lack.
func (s *State) Enters(n *ring.Node) bool {
	if len(n.Tokens) > 0 {
		return false
	}
	if x := s.MoveOf(n.ID); x != nil {
		return x.Kind == Joining
	}
	return s.Replaces(n.ID) || slices.Contains(s.Entering, n.ID) && len(s.Debts.Of(n.ID)) == 0
}

// setEntering adds a node to m.Entering, or removes it.
func (m *Motion) setEntering(node schema.UUID, entering bool) {
	if m.Entering = slices.DeleteFunc(m.Entering, func(id schema.UUID) bool { return id == node }); entering {
		m.Entering = append(m.Entering, node)
	} else if len(m.Entering) == 0 {
		m.Entering = nil
	}
}

// UncleanSince returns the epoch in which a node last gave up ranges whose rows it still stores. It returns 0 if the node stores no such
// rows.
func (m *Motion) UncleanSince(node schema.UUID) uint64 {
	for _, u := range m.Unclean {
		if u.Node == node {
			return u.Epoch
		}
	}
	return 0
}

func switched(m *Move) bool { return m.Phase >= Switched }

// This method sets the nodes of the cluster, and builds two rings from them. s.Topology is the ring that reads use now. s.other is a
// second ring that writes must also reach while nodes move. For each move, s.other has the tokens that reads do not use: the new tokens
// until reads switch, and the old tokens afterwards.
func (s *State) arrange(nodes []*ring.Node) {
	for i := 0; invariant.Enabled && i < len(nodes); i++ {
		for _, other := range nodes[:i] {
			n := nodes[i]
			invariant.Check(n.ID != other.ID && (Displaced(n) || n.Internode != other.Internode), "nodes %v and %v are one, at %v", n.ID, other.ID, n.Internode)
		}
	}
	var other *ring.Topology
	if s.nodesMove() {
		other = s.ringOf(nodes, func(m *Move) bool { return !switched(m) })
	}
	s.Topology, s.other = s.ringOf(nodes, switched), other
}

// ringOf builds a ring from the nodes. The callback "done" says which moves to treat as complete. Every other move is treated as not
// begun.
func (s *State) ringOf(nodes []*ring.Node, done func(*Move) bool) *ring.Topology {
	for _, m := range s.Moves {
		for _, c := range m.Tokens {
			nodes = edited(nodes, c.Node, func(n *ring.Node) {
				if n.Tokens = c.Before; done(m) {
					n.Tokens = c.After
				}
			})
		}
	}
	// Reuse an existing ring if it is equal, because it is already sorted and has cached its placements.
	for _, known := range []*ring.Topology{s.Topology, s.other} {
		if known != nil && slices.EqualFunc(known.Nodes(), nodes, sameNode) {
			return known
		}
	}
	return ring.New(nodes)
}

func sameNode(a, b *ring.Node) bool { return a == b || reflect.DeepEqual(a, b) }

// This function returns a copy of the list in which the node with the given id is changed. The callback "edit" makes the change, on a copy
// of that node.
func edited(nodes []*ring.Node, id schema.UUID, edit func(*ring.Node)) []*ring.Node {
	nodes = slices.Clone(nodes)
	for i, n := range nodes {
		if n.ID == id {
			nodes[i] = new(*n)
			edit(nodes[i])
		}
	}
	return nodes
}
