package metadata

import (
	"maps"
	"slices"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/format"
)

// In a large cluster, some node is nearly always down or joining. This file has the rules that let several nodes share one move, and that
// confine an event to the ranges that it touches. Older versions would apply the same commands differently, so the rules need a format.

// WideFormat is the format from which the rules for large clusters hold.
const WideFormat = format.V12

// IsWide reports whether the cluster has reached WideFormat.
func (s *State) IsWide() bool { return s.Format >= WideFormat }

// Widened returns the state as it would be with WideFormat.
func (s *State) Widened() *State {
	wide := *s
	wide.Format = max(s.Format, WideFormat)
	return &wide
}

// GainsByWidening reports whether only the cluster's format makes a step wait, or makes it cancel a move.
func (s *State) GainsByWidening(step *MoveStep) bool {
	if s.IsWide() {
		return false
	}
	narrow, was := s.apply(&Command{Move: step})
	wide, is := s.Widened().apply(&Command{Move: step})
	spared := func(m *Move) bool { return narrow.Move(m.ID) == nil && wide.Move(m.ID) != nil }
	return is.Refused == "" && (was.Refused != "" || slices.ContainsFunc(s.Moves, spared))
}

// IsMinor reports whether a keyspace is not worth holding up a move. These keyspaces hold traces and histories, and spread over all data
// centers by default.
func IsMinor(keyspace string) bool {
	return keyspace == "system_traces" || keyspace == "system_distributed"
}

// Major returns the shifts of the keyspaces that are not minor.
func (all Shifts) Major() Shifts {
	major := maps.Clone(all)
	maps.DeleteFunc(major, func(name string, _ []ring.Shift) bool { return IsMinor(name) })
	return major
}

// binding returns those shifts for whose sake the log makes a move wait.
func (s *State) binding(all Shifts) Shifts {
	if s.IsWide() {
		return all.Major()
	}
	return all
}

// Involves reports whether a move changes the tokens of a node.
func (m *Move) Involves(node schema.UUID) bool {
	return slices.ContainsFunc(m.Tokens, func(c TokenChange) bool { return c.Node == node })
}

func (s *State) removalOf(dead schema.UUID) *Move {
	return &Move{Kind: Removing, Node: dead, Tokens: []TokenChange{{dead, s.Node(dead).Tokens, nil}}}
}

// concerns reports whether a move may share a range with the removal or the replacement of a dead node.
func (s *State) concerns(m *Move, l Lost) bool {
	if !s.IsWide() || m.Involves(l.Node) {
		return true
	}
	other := s.MoveOf(l.Node)
	if other == nil {
		other = s.removalOf(l.Node)
	}
	pair := *s
	pair.Moves = []*Move{m, other}
	return !pair.independent()
}

// gathering returns the move in which a node could still take part, or nil. That move has copied nothing yet, and concerns the same rack.
func (s *State) gathering(kind Kind, n *ring.Node) *Move {
	return s.find(func(m *Move) bool {
		return m.Kind == kind && m.Phase == Announced && !s.restores(m) && s.Node(m.Node).SharesRack(n)
	})
}

// beginOrShare starts the join or the decommission of a node. If that has to wait, it tries to add the node to a move that is gathering.
// The callback returns the node's new tokens, given the ring that the node will meet.
func (s *State) beginOrShare(kind Kind, n *ring.Node, together bool, tokens func(*ring.Topology) ([]token.Token, error)) error {
	after, err := tokens(s.Topology)
	if err != nil {
		return err
	}
	wait := s.begin(&Move{Kind: kind, Node: n.ID, Tokens: []TokenChange{{n.ID, n.Tokens, after}}})
	old := s.gathering(kind, n)
	if wait == nil || !together || !s.IsWide() || old == nil || old.Involves(n.ID) {
		return wait
	}
	// The error may pass, because the node that has taken the same token may yet be cancelled.
	if after, err = tokens(s.ringOf(s.Topology.Nodes(), func(m *Move) bool { return m == old || switched(m) })); err != nil {
		return wait
	}
	joint := &Move{Kind: kind, Node: old.Node, Tokens: append(slices.Clip(old.Tokens), TokenChange{n.ID, n.Tokens, after}), Strays: slices.Clip(old.Strays)}
	for _, x := range s.Shifts(old).Nodes((*ring.Shift).Gainers) {
		if !slices.Contains(joint.Strays, x.ID) {
			joint.Strays = append(joint.Strays, x.ID)
		}
	}
	next := *s
	next.Moves = sliceutil.Filter(s.Moves, func(m *Move) bool { return m != old })
	if next.begin(joint) != nil || !next.Shifts(joint).keepCopies() {
		return wait
	}
	*s = next
	return nil
}

// keepCopies reports whether each range keeps its number of replicas. Nodes that change that number move one by one, because each
// decommission must check by itself that enough nodes remain.
func (all Shifts) keepCopies() bool {
	for _, list := range all {
		if slices.ContainsFunc(list, func(x ring.Shift) bool { return len(x.Old) != len(x.New) }) {
			return false
		}
	}
	return true
}

// Queued returns the new nodes whose joins have not begun. Replacements of dead nodes do not count.
func (s *State) Queued() []*ring.Node {
	return sliceutil.Filter(s.Topology.Nodes(), func(n *ring.Node) bool { return len(n.Tokens) == 0 && s.MoveOf(n.ID) == nil && !s.Replaces(n.ID) })
}

// tokenTakenTwice reports whether two running moves lead to the same token. The shifts do not show that where no keyspace has replicas.
func (s *State) tokenTakenTwice() bool {
	taken := map[token.Token]bool{}
	for _, m := range s.Moves {
		for _, c := range m.Tokens {
			for _, t := range c.After {
				if taken[t] {
					return true
				}
				taken[t] = true
			}
		}
	}
	return false
}
