package compaction

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/row"
)

// state is the repair state of an SSTable. SSTables with different states are never merged, so that repaired data, unrepaired data and the
// data of each active repair session stay apart.
type state struct {
	repaired bool
	pending  schema.UUID
}

func stateOf(t *Table) state { return state{t.Repaired(), t.Pending} }

// Strategies holds a table's compaction strategies: one for each repair state, and on a crowded disk also one for each stripe. It is not
// safe for concurrent use. Source: org.apache.cassandra.db.compaction.CompactionStrategyManager.
type Strategies struct {
	o       *options
	byState map[state]Strategy
	// byStripe holds the strategies of a divided table. They share the options inStripe, whose sizes are scaled down to one stripe.
	byStripe map[stripeKey]Strategy
	inStripe options
	// tried holds the last attempt to cut each SSTable that may not fit, by the SSTable's id.
	tried map[string]attempt
	idle  reclaimer
}

// stripeKey identifies the SSTables of one repair state in one stripe, or those that span stripes. A stripe is known by the border before it.
type stripeKey struct {
	state    state
	spanning bool
	after    token.Token
}

// NewStrategies returns the strategies of a table.
func NewStrategies(t *schema.Table) *Strategies {
	o := parseOptions(t.Options.Compaction)
	return &Strategies{o: o, byState: map[state]Strategy{}, tried: map[string]attempt{}, idle: reclaimer{o: o}}
}

// A group holds SSTables that may be merged with each other, and their strategy. They have one repair state. In a divided table, they
// either lie in one stripe or all span stripes.
type group struct {
	strategy  Strategy
	inventory *Inventory
	state     state
	spanning  bool
}

// groups splits the SSTables of the inventory v by their repair state. The order of the groups depends only on the SSTables.
func (s *Strategies) groups(v *Inventory) []group {
	tables := map[state][]*Table{}
	var states []state
	for _, t := range v.Tables {
		k := stateOf(t)
		if tables[k] == nil {
			states = append(states, k)
		}
		tables[k] = append(tables[k], t)
	}
	maps.DeleteFunc(s.byState, func(k state, _ Strategy) bool { return tables[k] == nil })
	slices.SortFunc(states, func(a, b state) int {
		return cmp.Or(row.CompareBools(a.repaired, b.repaired), slices.Compare(a.pending[:], b.pending[:]))
	})
	var out []group
	for _, k := range states {
		if s.byState[k] == nil {
			s.byState[k] = s.o.strategy()
		}
		part := *v
		part.Tables = tables[k]
		out = append(out, group{strategy: s.byState[k], inventory: &part, state: k})
	}
	return out
}

// groupsIn splits the SSTables by their repair state, and also by the stripes of the division d unless that is nil. Without these groups, a
// strategy would merge the pieces of a cut again.
func (s *Strategies) groupsIn(d *division, v *Inventory) (out []group) {
	known := s.byStripe
	if s.byStripe = nil; d == nil {
		return s.groups(v)
	}
	stripes := int64(len(d.borders) + 1)
	s.byStripe, s.inStripe = map[stripeKey]Strategy{}, *s.o
	s.inStripe.minSize, s.inStripe.tableSize = min(s.o.minSize, totalSize(v.All)/spanningPart)/stripes, max(s.o.tableSize/stripes, 1)
	for _, whole := range s.groups(v) {
		parts := make([][]*Table, stripes+1) // the first part spans stripes
		for _, t := range whole.inventory.Tables {
			stripe, within := d.stripeOf(t)
			if !within {
				stripe = -1
			}
			parts[stripe+1] = append(parts[stripe+1], t)
		}
		for i, tables := range parts {
			if len(tables) == 0 {
				continue
			}
			key := stripeKey{state: whole.state, spanning: i == 0}
			if i > 1 {
				key.after = d.borders[i-2]
			}
			switch {
			case known[key] != nil:
				s.byStripe[key] = known[key]
			case key.spanning && !s.o.byTime(): // levels and shards begin only in the stripes
				s.byStripe[key] = &sizeTiered{&s.inStripe}
			default:
				s.byStripe[key] = s.inStripe.strategy()
			}
			part := *v
			part.Tables = tables
			out = append(out, group{s.byStripe[key], &part, whole.state, key.spanning})
		}
	}
	return out
}

// Next returns the next background task, or nil. It serves the group that has the most pending tasks. In a divided table, it first serves
// the SSTables that span stripes, because the stripes' merges cannot see their data. On a tight disk it serves them last, because a cut takes
// space for its many files.
func (s *Strategies) Next(v *Inventory) *Task {
	d := divide(v, s.o)
	groups := s.groupsIn(d, v)
	pending := make(map[Strategy]int, len(groups))
	for _, g := range groups {
		pending[g.strategy] = g.strategy.Pending(g.inventory)
	}
	first := func(g group) bool { return d != nil && g.spanning != (v.Crowding.Stage == Tight) }
	slices.SortStableFunc(groups, func(a, b group) int {
		return cmp.Or(row.CompareBools(first(b), first(a)), cmp.Compare(pending[b.strategy], pending[a.strategy]))
	})
	for _, g := range groups {
		if g.spanning {
			if t := s.nextSpanning(d, g); t != nil {
				return t
			}
		} else if t := v.Crowding.admit(g.strategy.Next(g.inventory)); t != nil {
			if t.MaxSize > 0 { // only the levels of a stripe are scaled down, and not its SSTables
				t.MaxSize = s.o.tableSize
			}
			return t
		}
	}
	for _, g := range groups {
		if !g.spanning {
			continue
		}
		if t := s.nextAttempt(d, g); t != nil {
			return t
		}
	}
	if t := s.idle.next(v, s.groups(v)); t != nil {
		return shaper(v, s.o)(t).shape(t)
	}
	return nil
}

// Major returns the tasks of a major compaction. They cover all SSTables that are neither used by a running task nor suspected of damage.
func (s *Strategies) Major(v *Inventory, split bool) []*Task {
	var out []*Task
	divisionFor := shaper(v, s.o)
	for _, g := range s.groups(v) {
		for _, t := range g.strategy.Major(g.inventory, split) {
			d := divisionFor(t)
			if l, ok := g.strategy.(*leveled); ok && d != nil && t.Level > 0 {
				// Each stripe has its own levels, so the first stripes must not fill the low levels for the whole table.
				t.Level, t.LevelBytes = l.levelFor(totalSize(t.Inputs)), nil
			}
			out = append(out, d.shape(t))
		}
	}
	return out
}

// UserDefined returns tasks that merge the SSTables with the given ids, one task for each repair state. It leaves out SSTables that are
// used by a running task or suspected of damage.
func (s *Strategies) UserDefined(v *Inventory, ids map[string]bool) []*Task {
	var out []*Task
	divisionFor := shaper(v, s.o)
	for _, g := range s.groups(v) {
		free := slices.DeleteFunc(g.inventory.free(), func(t *Table) bool { return !ids[t.ID] })
		if len(free) == 0 {
			continue
		}
		t := g.strategy.Rewrite(g.inventory, free)
		t.Reducible = false
		out = append(out, divisionFor(t).shape(t))
	}
	return out
}

// Range returns tasks that merge the available SSTables which have keys in the given ranges. There is one task for each repair state. As
// in Cassandra, a task merges the whole SSTables, including their keys outside the ranges.
func (s *Strategies) Range(v *Inventory, ranges []token.Range) []*Task {
	ids := map[string]bool{}
	for _, t := range v.Tables {
		for _, r := range ranges {
			if t.Meets(r) {
				ids[t.ID] = true
			}
		}
	}
	return s.UserDefined(v, ids)
}

// Meets reports whether t may have keys in r.
func (t *Table) Meets(r token.Range) bool {
	if r.Contains(t.First.Token) || r.Contains(t.Last.Token) {
		return true
	}
	// Also detect a range that lies entirely between the SSTable's first and last key, and so contains neither key.
	return t.First.Token.Less(r.End) && r.End.Less(t.Last.Token)
}

// Singles returns one task for each of the given SSTables, which must belong to v. Each task rewrites its SSTable alone, and splits the
// output as the compaction strategy prefers.
func (s *Strategies) Singles(v *Inventory, tables []*Table, kind Kind) []*Task {
	s.groups(v) // creates the strategies
	divisionFor := shaper(v, s.o)
	return sliceutil.Map(tables, func(t *Table) *Task {
		alone := *v
		alone.Tables, alone.All, alone.GCBefore = []*Table{t}, nil, math.MinInt64 // so that no SSTable is dropped unread as expired
		task := s.byState[stateOf(t)].Rewrite(&alone, alone.Tables)
		task.Kind, task.Reducible = kind, false
		return divisionFor(task).shape(task)
	})
}

// Pending estimates the number of background tasks.
func (s *Strategies) Pending(v *Inventory) (n int) {
	return sliceutil.Sum(s.groupsIn(divide(v, s.o), v), func(g group) int { return g.strategy.Pending(g.inventory) })
}

// backlog returns the greatest number of SSTables that overlap at one key and wait for a compaction.
func (s *Strategies) backlog(v *Inventory) (n int) {
	d, inStripe := divide(v, s.o), 0
	for _, g := range s.groupsIn(d, v) {
		if waiting := g.strategy.Backlog(g.inventory); d == nil || g.spanning {
			n += waiting
		} else {
			inStripe = max(inStripe, waiting) // a key lies in only one stripe
		}
	}
	return n + inStripe
}
