package metadata

import (
	"maps"
	"slices"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// This file records the ranges that have changed their replicas without a copy. The package handover delivers their rows.
//
// Older versions keep no such record, but they share the log with this version. So a debt must never decide whether a command is accepted,
// or what the command does to the ring.

// Stage says how far a Debt is settled.
type Stage string

// These are the stages of a debt. A debt ends when its holder has removed the rows.
const (
	// Owed means that the owners may lack some of the holder's rows.
	Owed Stage = "owed"
	// Doubtful means that the hand-over was not recorded when it happened, or that the holder has lost tombstones. The owners may have
	// deleted some of the rows and purged the tombstones, so the holder neither delivers nor removes the rows.
	Doubtful Stage = "doubtful"
	// Delivered means that all owners have the rows. The holder keeps them while other debts of the keyspace are owed, so that the
	// operator can still set a lowered replication back at once.
	Delivered Stage = "delivered"
	// Released means that the holder may remove the rows.
	Released Stage = "released"
)

// Debt records that a node has rows which the replicas of some ranges may never have received.
type Debt struct {
	Holder schema.UUID  `json:"holder"`
	Ranges token.Ranges `json:"ranges"`
	// With lists the other nodes that were replicas of the ranges before the hand-over.
	With  []schema.UUID `json:"with,omitempty"`
	Stage Stage         `json:"stage"`
}

// Debts holds debts by the name of their keyspace.
type Debts map[string][]Debt

// Of returns a copy of the debts of one node.
func (all Debts) Of(holder schema.UUID) Debts {
	return all.where(func(_ string, d Debt) bool { return d.Holder == holder })
}

// where returns a copy that has only the debts that meet a condition, and no empty lists.
func (all Debts) where(keep func(keyspace string, d Debt) bool) Debts {
	out := Debts{}
	for name, list := range all {
		for _, d := range list {
			if keep(name, d) {
				out[name] = append(out[name], d)
			}
		}
	}
	return out
}

// Any reports whether a keyspace has a debt in one of the given stages.
func (all Debts) Any(keyspace string, stages ...Stage) bool {
	return slices.ContainsFunc(all[keyspace], func(d Debt) bool { return slices.Contains(stages, d.Stage) })
}

// Restage moves the debts of a keyspace from some stages to another one. It must be called on a copy.
func (all Debts) Restage(keyspace string, to Stage, from ...Stage) {
	for i, d := range all[keyspace] {
		if slices.Contains(from, d.Stage) {
			all[keyspace][i].Stage = to
		}
	}
}

// HandOvers is the part of the State that records debts. A command replaces its maps instead of changing them.
type HandOvers struct {
	// Recording is set from the first command of a node that knows debts. Earlier commands make no debts when a log is replayed, because
	// no node has kept tombstones for them.
	Recording bool  `json:"recording,omitempty"`
	Debts     Debts `json:"debts,omitempty"`
	// Audited has the nodes whose debts are all recorded, each with the generation of the log for which that holds. An older version
	// drops this map together with the debts when it writes a snapshot of the log.
	Audited map[schema.UUID]uint64 `json:"audited,omitempty"`
	// Shifted is the last epoch in which replicas have changed, or have begun to change.
	Shifted uint64 `json:"shifted,omitempty"`
}

// IsAudited reports whether all debts of a node are recorded. Until then, the node must not remove rows that it does not own.
func (s *State) IsAudited(node schema.UUID) bool {
	generation, ok := s.Audited[node]
	return ok && generation == s.Generation
}

func (s *State) markAudited(node schema.UUID) {
	audited := map[schema.UUID]uint64{}
	maps.Copy(audited, s.Audited)
	maps.DeleteFunc(audited, func(id schema.UUID, _ uint64) bool { return s.Node(id) == nil })
	audited[node] = s.Generation
	s.Recording, s.Audited = true, audited
}

// Held returns the ranges of a keyspace for which a node has debts in the given stages.
func (s *State) Held(node schema.UUID, keyspace string, stages ...Stage) token.Ranges {
	var list []token.Range
	for _, d := range s.Debts[keyspace] {
		if d.Holder == node && slices.Contains(stages, d.Stage) {
			list = append(list, d.Ranges...)
		}
	}
	return token.Union(s.partitioner, list...)
}

// KeepsTombstones reports whether no tombstone of a keyspace may be purged. A former replica misses all deletions. So until it has removed
// its rows, only the tombstones keep a delivery, or its return as a replica, from bringing deleted rows back.
func (s *State) KeepsTombstones(keyspace string) bool {
	return len(s.Debts) > 0 && s.Debts.Any(keyspace, Owed, Delivered, Released)
}

// GainersHold reports whether each node that gains a range was its replica before, and still has its rows.
func (s *State) GainersHold(shifts Shifts) bool {
	for name, list := range shifts {
		for _, x := range list {
			for _, n := range x.Gainers() {
				if !s.IsAudited(n.ID) || len((token.Ranges{x.Range}).Without(s.Held(n.ID, name, Owed, Delivered))) > 0 {
					return false
				}
			}
		}
	}
	return true
}

// CanBeOwed reports whether the rows of a keyspace are worth a debt. Traces are not, because they expire within days.
func CanBeOwed(ks *schema.Keyspace) bool {
	return ks != nil && ks.Tables.Len() > 0 && ks.Name != "system_traces"
}

// owe records a debt for each range of the shifts, and each node that the callback names. Nodes that were declared dead owe nothing.
func (s *State) owe(shifts Shifts, holders func(*ring.Shift) []*ring.Node) {
	if !s.Recording || len(s.Topology.Nodes()) < 2 {
		return
	}
	debts := s.Debts.where(func(string, Debt) bool { return true })
	for name, list := range shifts {
		if !CanBeOwed(s.Schema.Keyspaces.At(name)) {
			continue
		}
		for _, x := range list {
			nodes := holders(&x)
			// The keyspace has never had replicas, as after an import that names another data center. Any node may have its rows.
			if len(x.Old) == 0 && len(s.Debts[name]) == 0 {
				nodes = s.Topology.Nodes()
			}
			for _, n := range nodes {
				if !s.IsLost(n.ID) {
					debts[name] = s.withDebt(debts[name], n.ID, &x)
				}
			}
			s.Shifted = s.Epoch
		}
	}
	s.Debts = debts
}

// withDebt adds the range of a shift to the debts of a keyspace.
func (s *State) withDebt(list []Debt, holder schema.UUID, x *ring.Shift) []Debt {
	with := slices.DeleteFunc(sliceutil.Map(x.Old, func(n *ring.Node) schema.UUID { return n.ID }), func(id schema.UUID) bool { return id == holder })
	slices.SortFunc(with, func(a, b schema.UUID) int { return slices.Compare(a[:], b[:]) })
	i := slices.IndexFunc(list, func(d Debt) bool { return d.Holder == holder && d.Stage == Owed && slices.Equal(d.With, with) })
	if i < 0 {
		i, list = len(list), append(list, Debt{Holder: holder, With: with, Stage: Owed})
	}
	list[i].Ranges = token.Union(s.partitioner, append(slices.Clip(list[i].Ranges), x.Range)...)
	return list
}

// uncopied returns the nodes whose rows the new replicas need, if a range changes its replicas without any copy.
func (s *State) uncopied(x *ring.Shift) []*ring.Node {
	if losers := x.Losers(); len(x.Gainers()) == 0 || x.Swap() && !s.IsLost(losers[0].ID) {
		return losers
	}
	return x.Old
}

// oweAfterEntry records the debts that arise when a node enters the ring without a move.
func (s *State) oweAfterEntry(before *ring.Topology, r *Register) {
	if r.Bare || hasUserTables(s.Schema) {
		s.owe(s.betweenRings(before, s.Topology), s.uncopied)
	}
}

// oweAfterMove records what a move that is about to end has left uncopied. An ordinary move leaves nothing.
func (s *State) oweAfterMove(m *Move, shifts Shifts) {
	lost := func(n *ring.Node) bool { return s.IsLost(n.ID) }
	s.owe(shifts, func(x *ring.Shift) []*ring.Node {
		switch l := s.lost(m.Node); {
		// The move is cancelled. If all old replicas are dead, what the move has copied so far is the last copy.
		case !switched(m):
			if len(x.Old) > 0 && sliceutil.Count(x.Old, lost) == len(x.Old) {
				return x.Gainers()
			}
		case l != nil && l.Forced:
			return s.uncopied(x)
		// The range has no receiver, or a dead one. Or the move replaces a dead node, and so has not waited for a source that is down.
		case len(x.New) == 0, slices.ContainsFunc(x.New, lost), s.Replaces(m.Node):
			return x.Losers()
		}
		return nil
	})
}

// followDebts adjusts the debts to what a command has changed since the state "before".
func (s *State) followDebts(before *State) {
	died := len(s.Lost) > len(before.Lost)
	if s.Recording && (died || s.LastMove != before.LastMove) {
		s.Shifted = s.Epoch
	}
	if len(s.Debts) == 0 {
		return
	}
	s.Debts = s.Debts.where(func(name string, d Debt) bool {
		return s.Node(d.Holder) != nil && CanBeOwed(s.Schema.Keyspaces.At(name))
	})
	if died { // the dead node may have been the only receiver
		for name := range s.Debts {
			s.Debts.Restage(name, Owed, Delivered)
		}
	}
}
