package backup

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/undo"
)

// pasts holds what each node of a Cluster remembers of a table.
type pasts struct {
	by    token.Partitioner
	nodes []admin.Past
}

// pastPlan says how to copy a table as it was at one time.
type pastPlan struct {
	// newest is the era of the node that had the newest schema.
	newest *undo.Era
	// sources has an element for each node. Its ranges are those that the node served then, and serves now.
	sources []undo.Share
}

// erasAt returns each node's era at a time, or nil for a node that cannot make a copy of that time.
func (p *pasts) erasAt(at time.Time) []*undo.Era {
	eras := make([]*undo.Era, len(p.nodes))
	for i, n := range p.nodes {
		for j, e := range n.Eras {
			if e.Share != nil && slices.ContainsFunc(e.Periods, func(x undo.Period) bool { return x.Contains(at) }) {
				eras[i] = &n.Eras[j]
			}
		}
	}
	return eras
}

// plan returns the plan for a time, or nil if no node has the table at that time. The plan may lack sources.
func (p *pasts) plan(at time.Time) *pastPlan {
	eras := p.erasAt(at)
	plan := &pastPlan{sources: make([]undo.Share, len(eras))}
	for _, e := range eras {
		if e != nil && (plan.newest == nil || e.Epoch > plan.newest.Epoch) {
			plan.newest = e
		}
	}
	if plan.newest == nil {
		return nil
	}
	for i, e := range eras {
		if e != nil && e.ID == plan.newest.ID {
			plan.sources[i] = undo.Share{Ranges: e.Share.Ranges.Within(p.nodes[i].Ranges), Group: e.Share.Group}
		}
	}
	return plan
}

// suffices reports whether each token has sources that are at least half of its former replicas, in each data center. One of them then has
// each write that a quorum had acknowledged.
func (plan *pastPlan) suffices(by token.Partitioner) bool {
	replicas := plan.newest.Share.Replicas
	for group, n := range replicas {
		var ranges []token.Range
		for _, s := range plan.sources {
			if s.Group == group {
				ranges = append(ranges, s.Ranges...)
			}
		}
		if leastDepth(by, ranges) < (n+1)/2 {
			return false
		}
	}
	return len(replicas) > 0
}

// leastDepth returns the lowest number of the ranges that contain a token of the ring. The ranges must not wrap around.
func leastDepth(by token.Partitioner, ranges []token.Range) int {
	type edge struct {
		at   token.Token
		step int
	}
	edges := []edge{{at: by.Min()}, {at: by.Max()}}
	for _, r := range ranges {
		edges = append(edges, edge{r.Start, 1}, edge{r.End, -1})
	}
	slices.SortFunc(edges, func(a, b edge) int { return a.at.Compare(b.at) })
	least, depth := len(ranges), 0
	for i, e := range edges[:len(edges)-1] {
		depth += e.step
		if e.at.Less(edges[i+1].at) {
			least = min(least, depth)
		}
	}
	return least
}

// nearest returns the whole seconds before and after a time that are the nearest with a sufficient plan. A result is zero if there is none.
func (p *pasts) nearest(at time.Time) (before, after time.Time) {
	var edges []time.Time
	for _, n := range p.nodes {
		for _, e := range n.Eras {
			for _, x := range e.Periods {
				edges = append(edges, time.UnixMicro(x.From-1).Truncate(time.Second).Add(time.Second), time.UnixMicro(x.Until-1).Truncate(time.Second))
			}
		}
	}
	slices.SortFunc(edges, func(a, b time.Time) int { return cmp.Or(cmp.Compare(a.Sub(at).Abs(), b.Sub(at).Abs()), a.Compare(b)) })
	for _, t := range slices.CompactFunc(edges, time.Time.Equal) {
		found := &after
		if t.Before(at) {
			found = &before
		}
		if !found.IsZero() {
			continue
		}
		if plan := p.plan(t); plan != nil && plan.suffices(p.by) {
			*found = t
		}
	}
	return before, after
}

// choose returns a sufficient plan, or an error that names the nearest times which have one.
func (p *pasts) choose(name string, at time.Time) (*pastPlan, error) {
	plan, why := p.plan(at), "the table did not exist then, the nodes were stopped or had jumping clocks, or their undo windows do not reach that time"
	switch {
	case plan != nil && plan.suffices(p.by):
		return plan, nil
	case plan != nil:
		why = "for some rows, fewer than half of the replicas of that time are up, still hold them, and have that time in their undo windows"
	case !slices.ContainsFunc(p.nodes, func(n admin.Past) bool { return len(n.Eras) > 0 }):
		return nil, fmt.Errorf("no node has a history of %s. Check the name, and that undo_window is set. Views and system tables have none", name)
	}
	before, after := p.nearest(at)
	var advice []string
	if !before.IsZero() {
		advice = append(advice, "The nearest earlier time that works is "+timeText(before))
	}
	if !after.IsZero() {
		advice = append(advice, "The nearest later time that works is "+timeText(after))
	}
	return nil, fmt.Errorf("%s cannot be copied as of %s: %s\n%s", name, timeText(at), why, cmp.Or(strings.Join(advice, "\n"), "No other time works either"))
}

// timeText formats a time as --at takes it.
func timeText(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }
