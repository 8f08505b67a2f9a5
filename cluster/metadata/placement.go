package metadata

import (
	"fmt"
	"maps"
	"slices"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// replication returns the replication that now determines where a keyspace's data are. After an ALTER KEYSPACE, that is the old
// replication until the data have moved.
func (s *State) replication(ks *schema.Keyspace) map[string]string {
	if old, ok := s.Placed[ks.Name]; ok {
		return old
	}
	if ks.Virtual {
		return map[string]string{"class": "LocalStrategy"}
	}
	return ks.Replication
}

// Placement returns which nodes are the replicas for each range of a keyspace. If the keyspace uses LocalStrategy, the node "self" is the
// only replica.
func (s *State) Placement(ks *schema.Keyspace, self *ring.Node) (*ring.Placement, error) {
	by, err := ring.ParseStrategy(s.replication(ks))
	if err != nil {
		return nil, err
	}
	p := ring.NewPlacement(s.Topology, by, self)
	if by.Kind == ring.Local {
		return p, nil
	}
	lost := slices.DeleteFunc(slices.Clone(s.Topology.Nodes()), func(n *ring.Node) bool { return !s.IsLost(n.ID) })
	if m := s.moveOfKeyspace(ks.Name); m != nil {
		to, err := ring.ParseStrategy(m.Replication)
		if err != nil {
			return nil, err
		}
		other := ring.NewPlacement(s.Topology, to, self)
		if switched(m) {
			p, other = other, p
		}
		p = p.Beside(other, lost)
	} else if s.other != nil {
		p = p.Beside(ring.NewPlacement(s.other, by, self), lost)
	}
	if p.Other() != nil && s.find(switched) != nil {
		before := s.ringOf(s.Topology.Nodes(), func(*Move) bool { return false })
		for _, x := range ring.Shifts(s.partitioner, ring.NewPlacement(before, by, self), p) {
			p.Switched = append(p.Switched, x.Range)
		}
	}
	p.Epoch = s.Epoch
	return p, nil
}

// Shifts holds the ranges whose replicas change, by keyspace.
type Shifts map[string][]ring.Shift

// Shifts returns the ranges whose replicas a move changes.
func (s *State) Shifts(m *Move) Shifts { return s.shifts(m, switched) }

// This method returns the ranges whose replicas are changed by the move m. The callback "done" says which other moves to treat as
// complete. The remaining moves are treated as not begun.
func (s *State) shifts(m *Move, done func(*Move) bool) Shifts {
	if m.Keyspace != "" {
		return Shifts{m.Keyspace: s.between(s.Topology, s.Topology, s.Placed[m.Keyspace], m.Replication)}
	}
	before := s.ringOf(s.Topology.Nodes(), func(x *Move) bool { return x.ID != m.ID && done(x) })
	after := s.ringOf(s.Topology.Nodes(), func(x *Move) bool { return x.ID == m.ID || done(x) })
	return s.betweenRings(before, after)
}

// betweenRings returns the ranges of all keyspaces whose replicas differ between two rings.
func (s *State) betweenRings(before, after *ring.Topology) Shifts {
	out, byReplication := Shifts{}, Shifts{}
	for name, ks := range s.Schema.Keyspaces.All() {
		r := s.replication(ks)
		key := fmt.Sprint(r)
		if _, known := byReplication[key]; !known {
			byReplication[key] = s.between(before, after, r, r)
		}
		out[name] = byReplication[key]
	}
	return out
}

// This method returns the ranges whose replicas differ between two layouts of a keyspace. The old layout is the ring "before" with the
// replication "from". The new layout is the ring "after" with the replication "to".
func (s *State) between(before, after *ring.Topology, from, to map[string]string) []ring.Shift {
	// Errors are ignored here, because Placement reports a strategy that cannot be parsed.
	x, _ := ring.ParseStrategy(from)
	y, _ := ring.ParseStrategy(to)
	if x == nil || y == nil || x.Kind == ring.Local || y.Kind == ring.Local {
		return nil
	}
	return ring.Shifts(s.partitioner, ring.NewPlacement(before, x, nil), ring.NewPlacement(after, y, nil))
}

// This method checks whether a schema change alters the replication of a keyspace that has tables. If so, it returns the keyspace and its
// new replication, and otherwise nil.
func (s *State) replicates(c schema.Change) (*schema.Keyspace, map[string]string) {
	if put, ok := c.(*schema.PutKeyspace); ok {
		if ks := s.Schema.Keyspaces.At(put.Name); ks != nil && ks.Tables.Len() > 0 && !maps.Equal(ks.Replication, put.Replication) {
			return ks, put.Replication
		}
	}
	return nil, nil
}

// MustSpread reports whether a schema change alters a keyspace's replication while nodes are moving, or while an earlier change of that
// replication is unfinished. Such a change cannot take effect at once, even if Command.Spread is not set. The keyspace's data must be
// copied by a separate move, after the running moves.
func (s *State) MustSpread(c schema.Change) bool {
	ks, _ := s.replicates(c)
	return ks != nil && (s.nodesMove() || s.Placed[ks.Name] != nil)
}

// ShiftsBy returns the ranges whose replicas a schema change would alter. It returns nil for a keyspace without tables.
func (s *State) ShiftsBy(c schema.Change) Shifts {
	ks, to := s.replicates(c)
	if ks == nil {
		return nil
	}
	return Shifts{ks.Name: s.between(s.Topology, s.Topology, s.replication(ks), to)}
}

// ShiftsWithout returns the ranges whose replicas would change if a node left the ring.
func (s *State) ShiftsWithout(node schema.UUID) Shifts {
	after := ring.New(edited(s.Topology.Nodes(), node, func(n *ring.Node) { n.Tokens = nil }))
	shifts := s.betweenRings(s.Topology, after)
	for _, m := range s.Moves {
		if m.Keyspace != "" && switched(m) { // this change of a replication can no longer be cancelled
			shifts[m.Keyspace] = s.between(s.Topology, after, m.Replication, m.Replication)
		}
	}
	return shifts
}

// Nodes calls the callback "role" for each range whose replicas change, and collects the nodes that it returns. The result is sorted by ID
// and has no duplicates.
func (all Shifts) Nodes(role func(*ring.Shift) []*ring.Node) (out []*ring.Node) {
	for _, list := range all {
		for i := range list {
			for _, n := range role(&list[i]) {
				if !ring.Has(out, n.ID) {
					out = append(out, n)
				}
			}
		}
	}
	slices.SortFunc(out, func(a, b *ring.Node) int { return slices.Compare(a.ID[:], b.ID[:]) })
	return out
}

// Awaited returns the nodes that still have to copy data for a move.
func (s *State) Awaited(m *Move) []*ring.Node {
	if l := s.lost(m.Node); switched(m) || l != nil && l.Forced {
		return nil
	}
	return slices.DeleteFunc(s.Shifts(m).Nodes((*ring.Shift).Takers), func(n *ring.Node) bool {
		return s.IsLost(n.ID) || slices.Contains(m.Ready, n.ID)
	})
}

// This method reports whether the running moves all change different ranges, whatever the order in which the moves end.
func (s *State) independent() bool {
	if len(s.Moves) < 2 {
		return true
	}
	if s.IsWide() && s.tokenTakenTwice() {
		return false
	}
	taken := map[string]token.Ranges{}
	for _, m := range s.Moves {
		if m.Keyspace != "" && s.nodesMove() {
			return false
		}
		first, last := s.shifts(m, func(*Move) bool { return false }), s.shifts(m, func(*Move) bool { return true })
		for name := range s.binding(first) {
			ranges := sliceutil.Append(nil, slices.Concat(first[name], last[name]), func(x ring.Shift) token.Range { return x.Range })
			if len(token.Union(s.partitioner, ranges...).Within(taken[name])) > 0 {
				return false
			}
			taken[name] = token.Union(s.partitioner, append(ranges, taken[name]...)...)
		}
	}
	return true
}
