package planner

import (
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// opposites maps each negated operator, such as NOT IN, to its positive form.
var opposites = map[ast.Operator]ast.Operator{ast.NEQ: ast.EQ, ast.NotIN: ast.IN, ast.NotContains: ast.Contains, ast.NotContainsKey: ast.ContainsKey}

var negations = map[request.Op]request.Op{
	request.OpEQ: request.OpNEQ, request.OpIN: request.OpNotIN, request.OpContains: request.OpNotContains,
	request.OpContainsKey: request.OpNotContainsKey, request.OpMapEntry: request.OpNotMapEntry,
}

// addedRelation prepares a relation with an operator that the dialect 6.0 adds: BETWEEN, !=, NOT IN or NOT CONTAINS. It builds on the
// relations of the dialect 5.0.
func (s *scope) addedRelation(rel *ast.Relation) (*restriction, error) {
	plain := *rel
	if rel.Op == ast.Between {
		plain.Op, plain.Value, plain.Values = ast.GE, rel.Values[0], nil
		x, err := s.plainRelation(&plain, rel.Op)
		if err != nil {
			return nil, err
		}
		plain.Op, plain.Value = ast.LE, rel.Values[1]
		upper, err := s.plainRelation(&plain, rel.Op)
		if err != nil {
			return nil, err
		}
		x.end, x.between = upper.end, true
		return x, nil
	}
	if rel.Token {
		return nil, cql.Invalidf("Unsupported '!=' relation: %s", relationText(rel))
	}
	plain.Op = opposites[rel.Op]
	x, err := s.plainRelation(&plain, rel.Op)
	if err != nil {
		return nil, err
	}
	if x.kind == isContains {
		x.terms[0].op = negations[x.terms[0].op]
		return x, nil
	}
	return &restriction{kind: isSlice, columns: x.columns, multi: x.multi, except: []*restriction{x}}, nil
}

// exceptFilters returns the row filters for the != and NOT IN relations in x. Each filter rejects the values that its relation excludes.
func (x *restriction) exceptFilters() (list []filterTerm) {
	for _, e := range x.except {
		for _, f := range e.asFilters() {
			f.op, f.strict = negations[f.op], true
			list = append(list, f)
		}
	}
	return list
}

// cutOut splits the slices in dst[first:] so that they leave out the excluded rows. A row is excluded if its clustering begins with the
// given prefix and continues with one of the given values.
func (r *Restrictions) cutOut(dst []row.Slice, first int, prefix [][]byte, values [][][]byte) []row.Slice {
	whole := slices.Clone(dst[first:])
	dst = dst[:first]
	for _, s := range whole {
		for _, v := range values {
			hole := row.Bound{Values: slices.Concat(prefix, v)}
			before := s
			if compareEdges(r.Table, hole, s.End, false) < 0 {
				before.End = hole
			}
			if dst = r.appendUnlessEmpty(dst, before); compareEdges(r.Table, hole, s.Start, true) > 0 {
				s.Start = hole
			}
		}
		dst = r.appendUnlessEmpty(dst, s)
	}
	return dst
}

// exceptions evaluates the values that x excludes with != or NOT IN, and returns them in stored order.
func (x *restriction) exceptions(env *Env) (all [][][]byte, err error) {
	for _, e := range x.except {
		values, err := e.tuples(env)
		if err != nil {
			return nil, err
		}
		all = append(all, values...)
	}
	slices.SortFunc(all, func(a, b [][]byte) int { return compareValues(x.columns, a, b) })
	return all, nil
}

// This method prepares a LIKE relation of the dialect 6.0. Such a relation is always a filter.
func (s *scope) like(r *Restrictions, rel *ast.Relation, kind whereKind, o whereOptions) error {
	c, err := s.column(rel.Columns[0])
	if err != nil {
		return err
	}
	v, err := s.columnTerm(rel.Value, c)
	switch {
	case err != nil:
		return err
	case kind != whereSelect:
		return cql.Invalidf("Cannot use %s with LIKE", kind)
	case !c.Type.IsString():
		return cql.Invalidf("LIKE is only supported on text columns, and %s is of type %s", c.Name, c.Type)
	case o.near != nil:
		return o.near.errUnindexed()
	case !o.allowFiltering && mustAllow(r.Table):
		return needsFiltering()
	}
	r.likes = append(r.likes, filterTerm{column: c, op: request.OpLike, value: v, component: -1})
	return nil
}

// likesOn reports whether a LIKE relation restricts any column of the given kind.
func (r *Restrictions) likesOn(kind schema.ColumnKind) bool {
	return slices.ContainsFunc(r.likes, func(f filterTerm) bool { return f.column.Kind == kind })
}

func checkLike(pattern []byte) error {
	if text, _ := request.SplitLike(pattern); len(text) == 0 {
		return cql.Invalidf("LIKE value can't be empty.")
	}
	return nil
}
