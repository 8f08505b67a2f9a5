package planner

import "slices"

// MayReveal reports whether the result of a SELECT may depend on the values of the named regular column. A statement that filters rows
// counts, whichever columns it filters by.
func (p *SelectPlan) MayReveal(column string) bool {
	if p.Explained != nil {
		return true
	}
	w := p.Where
	if len(w.other) > 0 || len(w.filters) > 0 || len(w.likes) > 0 || len(w.ors) > 0 {
		return true
	}
	return slices.ContainsFunc(p.Fetch, func(f Fetch) bool { return f.Column.Name == column })
}
