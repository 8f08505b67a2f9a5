package planner

import (
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser/ast"
)

// indexHints holds the indexes that a SELECT must use, and those that it must not. Source:
// org.apache.cassandra.db.filter.IndexHints of 6.0.
type indexHints struct{ included, excluded []*schema.Index }

var errIncluded = cql.Invalidf("It's not possible to use all the specified included indexes with this query.")

func (s *scope) indexHints(st *ast.Select) (h indexHints, err error) {
	if h.included, err = s.indexesNamed(st.Included); err != nil {
		return h, err
	}
	if h.excluded, err = s.indexesNamed(st.Excluded); err != nil {
		return h, err
	}
	if both := sliceutil.Filter(h.included, func(x *schema.Index) bool { return slices.Contains(h.excluded, x) }); len(both) > 0 {
		names := sliceutil.Map(both, func(x *schema.Index) string { return x.Name })
		slices.Sort(names)
		return h, cql.Invalidf("Indexes cannot be both included and excluded: %s", strings.Join(names, ","))
	}
	return h, nil
}

func (s *scope) indexesNamed(names []ast.Name) (found []*schema.Index, err error) {
	for _, n := range names {
		switch x := s.table.Index(n.Name); {
		case n.Keyspace != "" && n.Keyspace != s.table.Keyspace:
			return nil, cql.Invalidf("Index %s is not in the same keyspace as the queried table.", n)
		case x == nil:
			return nil, cql.Invalidf("Table %s doesn't have an index named %s", s.table.Name, n.Name)
		case !slices.Contains(found, x):
			found = append(found, x)
		}
	}
	return found, nil
}

// allowed returns t without the excluded indexes.
func (h indexHints) allowed(t *schema.Table) *schema.Table {
	if h.excluded == nil {
		return t
	}
	return withIndexes(t, func(x *schema.Index) bool { return !slices.Contains(h.excluded, x) })
}

// withIndexes returns a copy of t that has only the indexes that the callback "keep" accepts. The copy is only for planning.
func withIndexes(t *schema.Table, keep func(*schema.Index) bool) *schema.Table {
	copied := *t
	copied.Indexes = sliceutil.Filter(t.Indexes, keep)
	return &copied
}

// applyHints makes a validated SELECT use the indexes that its hints include. One read can use any number of storage-attached indexes, or
// else a single index of another kind. So applyHints starts from the first included index, and keeps only the indexes that can be combined
// with it. It then plans the WHERE clause again.
func (s *scope) applyHints(p *SelectPlan, h indexHints, where []ast.Relation, o whereOptions) (err error) {
	if h.included != nil {
		first := h.included[0]
		o.allowFiltering = true
		o.table = withIndexes(o.table, func(x *schema.Index) bool { return x == first || x.Attached != nil && first.Attached != nil })
		if p.Where, err = s.where(whereSelect, where, o); err != nil {
			return errIncluded
		}
		for _, x := range h.included {
			if !slices.Contains(o.table.Indexes, x) || !p.uses(x) {
				return errIncluded
			}
		}
	}
	if p.Nearest == nil || o.table == s.table {
		return nil
	}
	// In a vector search the replicas choose the nearest rows, so they must apply all filters too. The hints must therefore keep the
	// vector index, and must leave each filter with the same index.
	whole := *p.Where
	whole.Table = s.table
	if slices.ContainsFunc(leaves(whole.filters), func(f filterTerm) bool { return whole.indexOf(&f) != p.Where.indexOf(&f) }) {
		return p.Nearest.errUnindexed()
	}
	if slices.ContainsFunc(p.Nearest.Lists, func(n *Ranking) bool { return !slices.Contains(o.table.Indexes, n.Index) }) {
		return needsFiltering()
	}
	return nil
}

// This method reports whether the statement uses the index x. There is a special case for a statement that specifies its partition key. A
// classic secondary index then counts as used if any index supports one of the restrictions.
func (p *SelectPlan) uses(x *schema.Index) bool {
	w := p.Where
	switch {
	case p.Nearest.ranks(x.Column) || slices.Contains(p.Indexes(), x.Name):
		return true
	case x.IsClassic():
		return !w.KeyRange && (w.anySupporting(w.other) || w.anySupporting(w.clustering))
	}
	return false
}
