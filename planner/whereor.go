package planner

import (
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/storage/request"
)

// either prepares an OR, which is always a filter. It needs ALLOW FILTERING unless an index serves each of its restrictions.
func (s *scope) either(r *Restrictions, rel *ast.Relation, allowFiltering bool) (f filterTerm, err error) {
	f = filterTerm{op: request.OpOr, either: make([][]filterTerm, len(rel.Either))}
	for i, branch := range rel.Either {
		for j := range branch {
			terms, err := s.inBranch(r, &branch[j], allowFiltering)
			if err != nil {
				return f, err
			}
			f.either[i] = append(f.either[i], terms...)
		}
	}
	return f, nil
}

// inBranch prepares a relation within an OR.
func (s *scope) inBranch(r *Restrictions, rel *ast.Relation, allowFiltering bool) ([]filterTerm, error) {
	switch {
	case rel.Op == ast.Or:
		f, err := s.either(r, rel, allowFiltering)
		return []filterTerm{f}, err
	case rel.Token || rel.Index != nil || rel.Op == ast.Scores || len(rel.Columns) > 1 && rel.Op != ast.EQ:
		return nil, cql.Invalidf("The restriction %.200s is not supported within OR", rel)
	case rel.Op == ast.Like && likeIndexes(r.Table, r.Table.Visible(rel.Columns[0])) == nil:
		alone := &Restrictions{Table: r.Table}
		err := s.like(alone, rel, whereSelect, whereOptions{allowFiltering: allowFiltering})
		return alone.likes, err
	}
	x, err := s.relation(rel)
	if err != nil {
		return nil, err
	}
	terms := x.asFilters()
	for i := range terms {
		f := &terms[i]
		f.strict, f.inOr = true, true
		switch f.analyze(r.Table); {
		case f.refusal != "":
			return nil, cql.Invalidf("%s", f.refusal)
		case !allowFiltering && mustAllow(r.Table) && r.indexOf(f) == nil:
			return nil, needsFiltering()
		}
	}
	return terms, nil
}

// evalEither evaluates the branches of an OR.
func (r *Restrictions) evalEither(f *filterTerm, env *Env) (out request.Filter, err error) {
	out = request.Filter{Op: request.OpOr, Either: make([][]request.Filter, len(f.either))}
	for i := 0; i < len(f.either) && err == nil; i++ {
		if err = env.Memory.Take(filterBytes * len(f.either[i])); err == nil {
			out.Either[i], err = r.appendFilters(nil, f.either[i], env)
		}
	}
	return out, err
}

// filterBytes is the memory for a filter within an OR, and for the copies that a read makes of it.
const filterBytes = 512

// leaves returns the filters that test a column, including those within each OR.
func leaves(filters []filterTerm) (list []filterTerm) {
	for _, f := range filters {
		if f.op != request.OpOr {
			list = append(list, f)
		}
		list = append(list, leaves(slices.Concat(f.either...))...)
	}
	return list
}

// serves reports whether indexes can find the rows of a filter. For an OR, that takes an index for each branch.
func (r *Restrictions) serves(f filterTerm) bool {
	if f.op != request.OpOr {
		return r.indexOf(&f) != nil
	}
	return sliceutil.All(f.either, func(branch []filterTerm) bool { return slices.ContainsFunc(branch, r.serves) })
}

// eachColumn calls visit for each filter on a column, with the index that serves it, or nil.
func (r *Restrictions) eachColumn(filters []filterTerm, visit func(*schema.Column, *schema.Index)) {
	for i, f := range filters {
		switch {
		case f.op != request.OpOr:
			visit(f.column, r.indexOf(&f))
		case r.serves(f):
			r.eachColumn(slices.Concat(f.either...), visit)
		default:
			for _, leaf := range leaves(filters[i : i+1]) {
				visit(leaf.column, nil)
			}
		}
	}
}

// EachInOr calls visit for each restriction within an OR, with the index that serves it, or nil.
func (r *Restrictions) EachInOr(visit func(*schema.Column, *schema.Index)) {
	r.eachColumn(r.ors, visit)
}

// orTests reports whether an OR tests a column for which the callback returns true.
func (r *Restrictions) orTests(is func(*schema.Column) bool) bool {
	return slices.ContainsFunc(leaves(r.ors), func(f filterTerm) bool { return is(f.column) })
}

// planWithLists plans a SELECT with an IN in place of each OR of equalities on one key column, because an IN needs neither an index nor a
// scan. It returns nil if there is no such OR, or if the rules of IN do not allow the statement.
func (s *scope) planWithLists(st *ast.Select) *Plan {
	// If the rules forbid an IN on a clustering column, they may still allow one on the partition key.
	for _, kind := range [...]schema.ColumnKind{schema.Clustering, schema.PartitionKey} {
		listed, changed := *st, false
		listed.Where = sliceutil.Map(st.Where, func(rel ast.Relation) ast.Relation {
			if c, values := s.listOf(rel.Either); c != nil && (c.Kind == schema.PartitionKey || c.Kind == kind) {
				rel, changed = ast.Relation{Columns: []string{c.Name}, Op: ast.IN, Values: values}, true
			}
			return rel
		})
		if !changed {
			break
		}
		if p, err := s.planSelect(&listed); err == nil {
			filters := p.Body.(*SelectPlan).Where.filters
			for i := range filters {
				filters[i].strict = true // a null must not hide the later values
			}
			return p
		}
	}
	return nil
}

// listOf returns the column and the values if each branch compares the same column with a value or a list. Otherwise the column is nil.
func (s *scope) listOf(branches [][]ast.Relation) (c *schema.Column, values []ast.Expr) {
	values = []ast.Expr{}
	for _, branch := range branches {
		rel := &branch[0]
		if len(branch) > 1 || len(rel.Columns) != 1 || rel.Token || rel.Multi || rel.Key != nil || rel.Columns[0] != branches[0][0].Columns[0] {
			return nil, nil
		}
		switch c = s.table.Visible(rel.Columns[0]); {
		case rel.Op == ast.EQ:
			values = append(values, rel.Value)
		case rel.Op == ast.IN && rel.Values != nil:
			values = append(values, rel.Values...)
		default:
			return nil, nil
		}
	}
	return c, values
}
