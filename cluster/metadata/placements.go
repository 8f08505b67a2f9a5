package metadata

import (
	"fmt"
	"iter"
	"maps"
	"slices"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/immutable"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Placements holds the replica placement of every keyspace in one State, and is immutable. Keyspaces with equal replication share one
// placement, so a schema change need not visit each keyspace.
type Placements struct {
	state    *State
	distinct []*ring.Placement
	// The values of byKeyspace and byReplication are positions in Placements.distinct. They count from 1, so that 0 means no entry.
	byKeyspace    immutable.Map[string, int]
	byReplication map[string]int
}

// Placements returns the placements of all keyspaces in s. The node "self" is the only replica of keyspaces that use LocalStrategy. The
// parameter "old" holds earlier placements, which are reused if they are still valid. It may be the zero value.
func (s *State) Placements(self *ring.Node, old Placements) (Placements, error) {
	p := Placements{state: s, byReplication: map[string]int{}}
	var known immutable.Map[string, *schema.Keyspace]
	if o := old.state; o != nil && o.Topology == s.Topology && o.AtRest() && s.AtRest() && len(o.Debts)+len(s.Debts) == 0 {
		known, p.byKeyspace, p.byReplication = o.Schema.Keyspaces, old.byKeyspace, maps.Clone(old.byReplication)
		p.distinct = sliceutil.Append(p.distinct, old.distinct, s.renewed)
	}
	for was, is := range s.Schema.Keyspaces.Diff(known) {
		if is == nil {
			p.byKeyspace = p.byKeyspace.Without(was.Name)
		} else if err := p.place(is, self); err != nil {
			return Placements{}, fmt.Errorf("keyspace %s: %w", is.Name, err)
		}
	}
	return p, nil
}

// This method takes a placement from an earlier state, and returns it with the epoch of s. The placement must still be valid.
func (s *State) renewed(p *ring.Placement) *ring.Placement {
	if p.Strategy.Kind != ring.Local {
		p = new(*p)
		p.Epoch = s.Epoch
	}
	return p
}

func (p *Placements) place(ks *schema.Keyspace, self *ring.Node) error {
	key := fmt.Sprintf("%q", p.state.replication(ks))
	if m := p.state.moveOfKeyspace(ks.Name); m != nil {
		key = fmt.Sprint("move ", m.ID)
	}
	debtors := p.state.debtors(ks.Name)
	if len(debtors) > 0 {
		key = "owed " + ks.Name
	}
	if p.byReplication[key] == 0 {
		x, err := p.state.Placement(ks, self)
		if err != nil {
			return err
		}
		if len(debtors) > 0 {
			x = x.Owing(p.state.partitioner, debtors)
		}
		p.distinct = append(p.distinct, x)
		p.byReplication[key] = len(p.distinct)
	}
	p.byKeyspace = p.byKeyspace.With(ks.Name, p.byReplication[key])
	return nil
}

// debtors returns the nodes that owe rows of a keyspace, except those that were declared dead.
func (s *State) debtors(keyspace string) (all []ring.Debtor) {
	for _, d := range s.Debts[keyspace] {
		n := s.Node(d.Holder)
		if d.Stage == Owed && n != nil && !s.IsLost(n.ID) && !slices.ContainsFunc(all, func(x ring.Debtor) bool { return x.Node == n }) {
			all = append(all, ring.Debtor{Node: n, Ranges: s.Held(n.ID, keyspace, Owed)})
		}
	}
	return all
}

// Of returns the placement of a keyspace, or nil if there is no such keyspace.
func (p *Placements) Of(keyspace string) *ring.Placement {
	if i := p.byKeyspace.At(keyspace); i > 0 {
		return p.distinct[i-1]
	}
	return nil
}

// All yields the keyspaces with their placements, unordered.
func (p *Placements) All() iter.Seq2[string, *ring.Placement] {
	return func(yield func(string, *ring.Placement) bool) {
		for name, i := range p.byKeyspace.All() {
			if !yield(name, p.distinct[i-1]) {
				return
			}
		}
	}
}
