package planner

import (
	"slices"
	"strings"
)

// Explain says in a few words how the statement finds its rows.
func (p *SelectPlan) Explain() string {
	w := p.Where
	steps := []string{"one partition"}
	switch {
	case w.Index != nil:
		steps[0] = "index " + w.Index.Name
	case w.KeyRange && w.token != nil:
		steps[0] = "token range scan"
	case w.KeyRange:
		steps[0] = "full scan"
	case w.KeyIN():
		steps[0] = "several partitions"
	}
	add := func(step string, used bool) {
		if used && !slices.Contains(steps, step) {
			steps = append(steps, step)
		}
	}
	add("clustering slices", len(w.slices) > 0)
	add("reversed", p.Reversed)
	for i := range w.filters {
		add("filter on "+w.filters[i].column.Name, true)
	}
	add("nearest vectors", p.Nearest != nil)
	add("aggregate", p.Group != nil)
	add("sort", p.Sort != nil)
	return strings.Join(steps, ", ")
}
