package planner

import (
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// byParts returns the column that x selects, if single elements of that column can be read on their own. Otherwise it returns nil. A
// masked column does not qualify, because its mask needs the whole value.
func (b *selectionBuilder) byParts(x selectable) *schema.Column {
	if c, ok := x.(*columnSelectable); ok && c.column.Type.IsMultiCell() && !b.s.masks.covers(c.column) {
		return c.column
	}
	return nil
}

// leavesCells reports whether t has a multi-cell column that is not read whole.
func leavesCells(t *schema.Table, fetch []Fetch) bool {
	return slices.ContainsFunc(t.AllColumns(), func(c *schema.Column) bool {
		return c.Type.IsMultiCell() && !slices.ContainsFunc(fetch, func(f Fetch) bool { return f.Column == c && f.Part == PartAll })
	})
}

// AppendSpans appends the ranges of cells that the selection needs from each regular column. It returns nil if the selection needs all
// elements of all collections.
func (p *SelectPlan) AppendSpans(dst []row.Span, env *Env) []row.Span {
	if !p.leavesCells {
		return nil
	}
	dst = slices.Grow(dst, 1)
	for i := range p.Fetch {
		f := &p.Fetch[i]
		if f.Column.Kind != schema.Regular {
			continue
		}
		s := row.Span{Column: f.Column.ID}
		if f.Column.Type.IsMultiCell() {
			if s.From, s.To = fixedPath(f.From, env), fixedPath(f.To, env); f.Part == PartElement {
				s.From = fixedPath(f.Key, env)
				s.To = s.From
			}
		}
		dst = append(dst, s)
	}
	return dst
}

// fixedPath evaluates t as a bound for the range of cells to read. It does so only if t is a constant or a bind marker. Otherwise it
// returns nil, which leaves that side of the range open. A function call is not evaluated, because it might return a different value when
// the selector evaluates it again. An error also gives nil, and the selector reports that error later.
func fixedPath(t Term, env *Env) []byte {
	switch t.(type) {
	case *literalTerm, *markerTerm:
		if v, unset, err := t.Eval(env); !unset && err == nil {
			return v
		}
	}
	return nil
}
