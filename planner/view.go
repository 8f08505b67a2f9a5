package planner

import (
	"cmp"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/planner/function"
	"github.com/helenusdb/helenus/storage/request"
)

// createView plans CREATE MATERIALIZED VIEW. Values in its WHERE clause are evaluated once, when the view is created.
// Source: org.apache.cassandra.cql3.statements.schema.CreateViewStatement.Raw.prepare.
func (s *scope) createView(st *ast.CreateView) (definition, error) {
	ks, name, err := s.qualify(st.View)
	switch {
	case err != nil:
		return nil, err
	case st.Table.Keyspace != "" && st.Table.Keyspace != ks:
		return nil, cql.Invalidf("Cannot create a materialized view on a table in a different keyspace")
	case slices.ContainsFunc(st.Where, s.binds):
		return nil, cql.Invalidf("Bind variables are not allowed in CREATE MATERIALIZED VIEW statements")
	}
	def := schema.ViewDef{Keyspace: ks, Name: name, IfNotExists: st.IfNotExists, Base: st.Table.Name, Key: schema.KeyDef(st.Key)}
	if def.With, err = s.tableProperties(st.With); err != nil {
		return nil, err
	}
	for i := range st.Items {
		x := &st.Items[i]
		c := schema.ViewColumn{Text: x.String(), Alias: x.Alias != ""}
		if column, ok := x.Expr.(*ast.Column); ok {
			c.Name = column.Name
		}
		def.Columns = append(def.Columns, c)
	}
	def.Order = sliceutil.Append(def.Order, st.Order, func(o ast.ClusteringOrder) schema.OrderDef { return schema.OrderDef(o) })
	env := s.env
	return func(n *schema.Snapshot, e *schema.Env) (schema.Result, error) {
		def := def
		def.Terms = func(base *schema.Table) ([]schema.ViewTerm, error) {
			of := &scope{snap: n, keyspace: ks, env: env, table: base}
			return of.viewTerms(st.Where)
		}
		return schema.CreateView(n, e, def)
	}, nil
}

// binds reports whether a relation has a bind marker.
func (s *scope) binds(r ast.Relation) bool {
	return r.Value != nil && s.hasMarker(r.Value) || slices.ContainsFunc(r.Values, s.hasMarker)
}

// viewTerms prepares the WHERE clause of a view on the scope's table.
func (s *scope) viewTerms(where []ast.Relation) ([]schema.ViewTerm, error) {
	if slices.ContainsFunc(where, func(r ast.Relation) bool { return r.Token }) {
		return nil, cql.Invalidf("Cannot use token relation when defining a materialized view")
	}
	var compared []ast.Relation
	for _, r := range where {
		// Refuse the operators that the dialect 6.0 adds. Every replica must apply them to the rows of a view, and no data format
		// promises that.
		if r.Op >= ast.NotIN || r.Op == ast.Like && s.env.Dialect == cql.Dialect6 {
			return nil, cql.Invalidf("Helenus does not allow %s in the WHERE clause of a materialized view", r.Op)
		}
		if r.Op != ast.IsNotNull {
			compared = append(compared, r)
		}
	}
	if _, err := s.where(whereSelect, compared, whereOptions{allowFiltering: true}); err != nil {
		return nil, err
	}
	terms := make([]schema.ViewTerm, len(where))
	for i := range where {
		r, t := &where[i], &terms[i]
		for _, name := range r.Columns {
			c, err := s.column(name)
			if err != nil {
				return nil, err
			}
			t.Columns = append(t.Columns, c.ID)
		}
		t.Tuple = r.Multi
		on := ast.Relation{Columns: r.Columns, Multi: r.Multi, Op: ast.IsNotNull}
		t.Text = strings.TrimPrefix(r.String(), strings.TrimSuffix(on.String(), schema.NotNull))
		if r.Op == ast.IsNotNull || !s.table.ByID[t.Columns[0]].IsPrimaryKey() {
			// No filter is built here. IS NOT NULL needs none, and a comparison on a column outside the primary key is rejected elsewhere.
			continue
		}
		var err error
		if t.Filters, err = s.viewFilters(r); err != nil {
			return nil, err
		}
	}
	return terms, nil
}

// viewFilters evaluates a relation on primary key columns.
func (s *scope) viewFilters(r *ast.Relation) ([]schema.ViewFilter, error) {
	x, err := s.relation(r)
	if err != nil {
		return nil, err
	}
	if len(x.columns) == 1 {
		// A relation on a tuple of one column, such as "(c) > (1)", means the same as "c > 1".
		x.multi = false
	}
	if len(x.columns) > 1 && x.kind != isEQ && len(x.except) == 0 {
		return s.viewTupleFilters(x)
	}
	return s.viewColumnFilters(x)
}

// viewTupleFilters evaluates a range of tuples, or a list of them. See schema.ViewTerm.ComparesTuples.
func (s *scope) viewTupleFilters(x *restriction) (out []schema.ViewFilter, err error) {
	add := func(op request.Op, tuples ...tupleValue) {
		f := schema.ViewFilter{Column: x.columns[0].ID, Op: uint8(op)}
		for _, tuple := range tuples {
			components, failed := s.viewColumnFilters(&restriction{kind: isEQ, columns: x.columns, values: []tupleValue{tuple}})
			f.Values = sliceutil.Append(f.Values, components, func(c schema.ViewFilter) []byte { return c.Value })
			err = cmp.Or(err, failed)
		}
		out = append(out, f)
	}
	if x.kind == isIN {
		add(request.OpIN, x.values...)
	}
	if x.start != nil {
		add(boundOp(request.OpGT, request.OpGE, x.start), x.start.tupleValue)
	}
	if x.end != nil {
		add(boundOp(request.OpLT, request.OpLE, x.end), x.end.tupleValue)
	}
	return out, err
}

// viewColumnFilters evaluates a restriction that compares each of its columns separately.
func (s *scope) viewColumnFilters(x *restriction) ([]schema.ViewFilter, error) {
	var out []schema.ViewFilter
	for _, term := range x.asFilters() {
		if slices.ContainsFunc(append(slices.Clone(term.values), term.value), func(t Term) bool { return t != nil && !isFixed(t) }) {
			return nil, cql.Invalidf("Helenus allows only constants in the WHERE clause of a materialized view")
		}
		f, err := term.eval(&Env{Partitioner: s.env.Partitioner, Functions: &function.Env{}, Memory: s.env.Memory})
		if err != nil {
			return nil, err
		}
		out = append(out, schema.ViewFilter{Column: f.Column.ID, Op: uint8(f.Op), Value: f.Value, Values: f.Values})
	}
	return out, nil
}

// isFixed reports whether the value of t never changes.
func isFixed(t Term) bool {
	if c, ok := t.(*callTerm); ok {
		return c.f.Pure && !slices.ContainsFunc(c.args, func(t Term) bool { return !isFixed(t) })
	}
	return isConstant(t)
}
