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

// Strategies holds a table's compaction strategies, one for each repair state. It is not safe for concurrent use. Source:
// org.apache.cassandra.db.compaction.CompactionStrategyManager.
type Strategies struct {
	table   *schema.Table
	byState map[state]Strategy
	idle    reclaimer
}

// NewStrategies returns the strategies of a table.
func NewStrategies(t *schema.Table) *Strategies {
	return &Strategies{table: t, byState: map[state]Strategy{}, idle: reclaimer{o: parseOptions(t.Options.Compaction)}}
}

// A group holds the SSTables of one repair state, and their strategy.
type group struct {
	strategy  Strategy
	inventory *Inventory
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
			s.byState[k] = New(s.table)
		}
		part := *v
		part.Tables = tables[k]
		out = append(out, group{s.byState[k], &part})
	}
	return out
}

// Next returns the next background task, or nil. It serves the repair state that has the most pending tasks.
func (s *Strategies) Next(v *Inventory) *Task {
	groups := s.groups(v)
	pending := make(map[Strategy]int, len(groups))
	for _, g := range groups {
		pending[g.strategy] = g.strategy.Pending(g.inventory)
	}
	slices.SortStableFunc(groups, func(a, b group) int { return cmp.Compare(pending[b.strategy], pending[a.strategy]) })
	for _, g := range groups {
		if t := g.strategy.Next(g.inventory); t != nil {
			return t
		}
	}
	return s.idle.next(v, groups)
}

// Major returns the tasks of a major compaction. They cover all SSTables that are neither used by a running task nor suspected of damage.
func (s *Strategies) Major(v *Inventory, split bool) []*Task {
	var out []*Task
	for _, g := range s.groups(v) {
		out = append(out, g.strategy.Major(g.inventory, split)...)
	}
	return out
}

// UserDefined returns tasks that merge the SSTables with the given ids, one task for each repair state. It leaves out SSTables that are
// used by a running task or suspected of damage.
func (s *Strategies) UserDefined(v *Inventory, ids map[string]bool) []*Task {
	var out []*Task
	for _, g := range s.groups(v) {
		free := slices.DeleteFunc(g.inventory.free(), func(t *Table) bool { return !ids[t.ID] })
		if len(free) == 0 {
			continue
		}
		t := g.strategy.Rewrite(g.inventory, free)
		t.Reducible = false
		out = append(out, t)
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
	return sliceutil.Map(tables, func(t *Table) *Task {
		alone := *v
		alone.Tables, alone.All, alone.GCBefore = []*Table{t}, nil, math.MinInt64 // so that no SSTable is dropped unread as expired
		task := s.byState[stateOf(t)].Rewrite(&alone, alone.Tables)
		task.Kind, task.Reducible = kind, false
		return task
	})
}

// Pending estimates the number of background tasks.
func (s *Strategies) Pending(v *Inventory) (n int) {
	return sliceutil.Sum(s.groups(v), func(g group) int { return g.strategy.Pending(g.inventory) })
}
