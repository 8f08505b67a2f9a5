package planner

import (
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// mergeAt adds the restriction x to a list that is indexed by column position. It first merges x with any restrictions that its columns
// already have. Source: org.apache.cassandra.cql3.restrictions.RestrictionSet.
func mergeAt(list []*restriction, x *restriction) error {
	var seen []*restriction
	for _, c := range x.columns {
		if old := list[c.Position]; old != nil && !slices.Contains(seen, old) {
			seen = append(seen, old)
		}
	}
	for _, old := range seen {
		merged, err := merge(old, x)
		if err != nil {
			return err
		}
		x = merged
	}
	for _, c := range x.columns {
		list[c.Position] = x
	}
	return nil
}

// merge combines two restrictions that have columns in common. The restriction "old" comes before x in the statement. merge returns an
// error if the two contradict each other. Source: mergeWith of SingleColumnRestriction and MultiColumnRestriction.
func merge(old, x *restriction) (*restriction, error) {
	if old.kind == isContains && old.terms[0].like != nil {
		return nil, cql.Invalidf("%s cannot be restricted by more than one relation if it includes a LIKE", old.columns[0].Name)
	}
	if old.kind == isContains && !x.multi {
		if x.kind != isContains {
			return nil, cql.Invalidf(
				"Collection column %s can only be restricted by CONTAINS, CONTAINS KEY, or map-entry equality", old.columns[0].Name,
			)
		}
		return &restriction{kind: isContains, columns: old.columns, terms: append(slices.Clip(old.terms), x.terms...)}, nil
	}
	multi := old.multi || x.multi
	name := func() string {
		if multi {
			return columnList(inCommon(old, x), " ,")
		}
		return old.columns[0].Name
	}
	switch {
	case old.kind == isEQ:
		return nil, cql.Invalidf("%s cannot be restricted by more than one relation if it includes an Equal", name())
	case old.kind == isIN:
		return nil, cql.Invalidf("%s cannot be restricted by more than one relation if it includes a IN", name())
	case x.kind != isSlice:
		return nil, cql.Invalidf(`Column "%s" cannot be restricted by both an equality and an inequality relation`, name())
	case old.columns[0] != x.columns[0]:
		later := old.columns[0]
		if x.columns[0].Position > later.Position {
			later = x.columns[0]
		}
		return nil, cql.Invalidf(`Column "%s" cannot be restricted by two inequalities not starting with the same column`,
			later.Name)
	}
	m := &restriction{kind: isSlice, columns: old.columns, multi: multi, except: slices.Concat(old.except, x.except), between: old.between || x.between}
	if len(x.columns) > len(m.columns) {
		m.columns = x.columns
	}
	return m, mergeBounds(m, old, x, name)
}

// mergeToken combines two restrictions on token().
func mergeToken(old, x *restriction) (*restriction, error) {
	names := func() string { return columnList(old.columns, ", ") }
	switch {
	case old.kind == isEQ:
		return nil, cql.Invalidf("%s cannot be restricted by more than one relation if it includes an Equal", names())
	case x.kind != isSlice:
		return nil, cql.Invalidf(`Columns "%s" cannot be restricted by both an equality and an inequality relation`, names())
	}
	m := &restriction{kind: isSlice, columns: old.columns, token: true}
	return m, mergeBounds(m, old, x, names)
}

// mergeBounds combines the bounds of two range restrictions, and stores them in m. It returns an error if both restrictions have a lower
// bound, or both have an upper bound.
func mergeBounds(m, old, x *restriction, name func() string) error {
	switch {
	case old.start != nil && x.start != nil:
		return cql.Invalidf("More than one restriction was found for the start bound on %s", name())
	case old.end != nil && x.end != nil:
		return cql.Invalidf("More than one restriction was found for the end bound on %s", name())
	}
	m.start, m.end = old.start, old.end
	if x.start != nil {
		m.start = x.start
	}
	if x.end != nil {
		m.end = x.end
	}
	return nil
}

// inCommon returns the columns that both restrictions have.
func inCommon(a, b *restriction) []*schema.Column {
	return sliceutil.Filter(a.columns, func(c *schema.Column) bool { return slices.Contains(b.columns, c) })
}
