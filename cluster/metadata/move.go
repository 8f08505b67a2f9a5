package metadata

import (
	"maps"
	"reflect"
	"slices"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/invariant"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// Phase is how far a Move has come. In all phases a write must meet its consistency level among the old replicas and
// among the new ones.
type Phase uint8

// The phases, in their order.
const (
	Announced Phase = iota + 1 // coordinators learn of the new replicas
	Moving                     // replicas refuse coordinators that have not, and the data are copied
	Switched                   // reads go to the new replicas
	Finishing                  // replicas refuse coordinators that still read from the old ones
)

// Kind is the reason for a Move, in the words of nodetool netstats. Source: StreamOperation.
type Kind string

// The kinds.
const (
	Joining     Kind = "Bootstrap" // also in the place of a dead node
	Leaving     Kind = "Unbootstrap"
	Removing    Kind = "Restore replica count"
	Relocating  Kind = "Relocation"
	Replicating Kind = "Rebuild" // a keyspace has another replication
)

// Move is a change of replicas that is under way. Several run at once if they change different ranges.
type Move struct {
	// ID is unique in the cluster.
	ID   uint64 `json:"id"`
	Kind Kind   `json:"kind"`
	// Node is the node that moves, and Tokens what changes on the ring. Both are zero for a keyspace.
	Node   schema.UUID   `json:"node,omitzero"`
	Tokens []TokenChange `json:"tokens,omitempty"`
	// Keyspace goes from its replication in State.Placed to Replication.
	Keyspace    string            `json:"keyspace,omitempty"`
	Replication map[string]string `json:"replication,omitempty"`

	Phase Phase `json:"phase"`
	// Epoch is when the phase began.
	Epoch uint64 `json:"epoch"`
	// Ready lists the nodes that have finished copying.
	Ready []schema.UUID `json:"ready,omitempty"`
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
	// Successor is the node that takes its tokens. If it is zero, the other nodes take its ranges.
	Successor schema.UUID `json:"successor,omitzero"`
	// Forced removes the node without copying its ranges.
	Forced bool `json:"forced,omitempty"`
	// Final says that a move has switched without the node, so it must not come back.
	Final bool `json:"final,omitempty"`
}

// Unclean is a node that has held rows of ranges that are not its own since an epoch. It must remove them before it
// gains a range, because it misses their deletions.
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
	// Placed holds, for keyspaces whose data have not followed an ALTER yet, the replication that the data have.
	Placed map[string]map[string]string `json:"placed,omitempty"`
}

// clone returns a copy that a command can change.
func (m *Motion) clone() Motion {
	out := *m
	out.Moves, out.Lost, out.Unclean, out.Placed = slices.Clone(m.Moves), slices.Clone(m.Lost), slices.Clone(m.Unclean), maps.Clone(m.Placed)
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

// Move returns the move with an ID, or nil.
func (m *Motion) Move(id uint64) *Move { return m.find(func(x *Move) bool { return x.ID == id }) }

// MoveOf returns the move that changes a node's tokens, or nil.
func (m *Motion) MoveOf(node schema.UUID) *Move {
	return m.find(func(x *Move) bool {
		return slices.ContainsFunc(x.Tokens, func(c TokenChange) bool { return c.Node == node })
	})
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

// Enters reports whether a node has begun to join or to replace another, and that can still be taken back.
func (m *Motion) Enters(n *ring.Node) bool {
	x := m.MoveOf(n.ID)
	return len(n.Tokens) == 0 && (x != nil && x.Kind == Joining || x == nil && m.predecessor(n.ID) != nil)
}

// UncleanSince returns the epoch in which a node last lost ranges whose rows it still has, or 0.
func (m *Motion) UncleanSince(node schema.UUID) uint64 {
	for _, u := range m.Unclean {
		if u.Node == node {
			return u.Epoch
		}
	}
	return 0
}

func switched(m *Move) bool { return m.Phase >= Switched }

// arrange sets the nodes of the cluster, and makes the rings on both sides of the moves.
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

// ringOf returns the ring in which the moves are done for which done returns true, and the others have not begun.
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
	for _, known := range []*ring.Topology{s.Topology, s.other} { // these are sorted, and remember their placements
		if known != nil && slices.EqualFunc(known.Nodes(), nodes, sameNode) {
			return known
		}
	}
	return ring.New(nodes)
}

func sameNode(a, b *ring.Node) bool { return a == b || reflect.DeepEqual(a, b) }

// edited returns a copy of nodes in which one is changed.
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
