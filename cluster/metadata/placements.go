package metadata

import (
	"fmt"
	"iter"
	"maps"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/lists"
	"github.com/helenusdb/helenus/cql/persistent"
	"github.com/helenusdb/helenus/cql/schema"
)

// Placements says where the rows of all keyspaces are in one State. Keyspaces with equal replication share a
// placement, so a change of the schema need not visit them. It is immutable.
type Placements struct {
	state    *State
	distinct []*ring.Placement
	// These hold places in distinct, counted from 1.
	byKeyspace    persistent.Map[string, int]
	byReplication map[string]int
}

// Placements returns those of s. self is the node of a LocalStrategy. It takes what still holds from old, which may be
// zero.
func (s *State) Placements(self *ring.Node, old Placements) (Placements, error) {
	p := Placements{state: s, byReplication: map[string]int{}}
	var known persistent.Map[string, *schema.Keyspace]
	if o := old.state; o != nil && o.Topology == s.Topology && o.AtRest() && s.AtRest() {
		known, p.byKeyspace, p.byReplication = o.Schema.Keyspaces, old.byKeyspace, maps.Clone(old.byReplication)
		p.distinct = lists.Append(p.distinct, old.distinct, s.renewed)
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

// renewed returns an earlier placement that still holds, with the epoch of s.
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
	if p.byReplication[key] == 0 {
		x, err := p.state.Placement(ks, self)
		if err != nil {
			return err
		}
		p.distinct = append(p.distinct, x)
		p.byReplication[key] = len(p.distinct)
	}
	p.byKeyspace = p.byKeyspace.With(ks.Name, p.byReplication[key])
	return nil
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
