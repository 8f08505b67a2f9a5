package planner

import (
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/storage/request"
)

// textRestriction prepares LIKE on a column with a SASI index, or the operator ":" on a column with an analyzed index. Like CONTAINS,
// these restrictions never select slices.
func (s *scope) textRestriction(rel *ast.Relation, c *schema.Column) (*restriction, error) {
	v, err := s.columnTerm(rel.Value, c)
	if err != nil {
		return nil, err
	}
	f := filterTerm{column: c, op: request.OpAnalyzed, value: v, component: -1}
	if rel.Op == ast.Like {
		f.like = likeIndexes(s.table, c)
	} else if x := s.table.AttachedOn(c, schema.TargetSimple); x != nil && x.Analysis.Splits() {
		f.analyzed = x
	}
	switch {
	case f.like != nil || f.analyzed != nil:
		return &restriction{kind: isContains, columns: []*schema.Column{c}, terms: []filterTerm{f}}, nil
	case rel.Op == ast.Like:
		return nil, errLike(rel)
	}
	return nil, cql.Invalidf(": restriction is only supported on properly indexed columns. %s is not valid.", relationText(rel))
}

func errLike(rel *ast.Relation) error {
	return cql.Invalidf("LIKE restriction is only supported on properly indexed columns. %s is not valid.", relationText(rel))
}

// likeIndexes returns the SASI indexes on column c that can serve LIKE. Each of them may support only some kinds of pattern.
func likeIndexes(t *schema.Table, c *schema.Column) (list []*schema.Index) {
	return sliceutil.Filter(t.Indexes, func(x *schema.Index) bool {
		return x.Column == c && x.SASI != nil && x.SASI.Literal && c.Type.IsString()
	})
}

// likeFilter returns the filter for a LIKE pattern. It uses the first index that supports this kind of pattern, which depends on where the
// % signs are. Source: org.apache.cassandra.index.sasi.conf.ColumnIndex.supports.
func (f *filterTerm) likeFilter(pattern []byte) (request.Filter, error) {
	if err := checkLike(pattern); err != nil {
		return request.Filter{}, err
	}
	text, how := request.SplitLike(pattern)
	for _, x := range f.like {
		if contains := x.SASI.Mode == schema.ModeContains; contains && (how != request.AnyAfter || !x.Analysis.Splits()) || !contains && how&request.AnyBefore == 0 {
			return analyzedFilter(x, how, text)
		}
	}
	shape := [...]string{"<term>", "%<term>", "<term>%", "%<term>%"}[how]
	return request.Filter{}, cql.Invalidf("%s LIKE '%s' %s is only supported on properly indexed columns", f.column.Name, shape, text)
}

func analyzedFilter(x *schema.Index, how request.Matcher, text []byte) (request.Filter, error) {
	if err := checkIndexed(&request.Filter{Value: text}); err != nil {
		return request.Filter{}, err
	}
	f := request.Analyzed(x, how, text)
	if len(f.Values) > schema.MaxSearchTerms {
		return f, cql.Invalidf("A search in column %s may have at most %d different words", x.Column.Name, schema.MaxSearchTerms)
	}
	return f, nil
}

// servedBy reports whether an index, classic or SASI, supports x by itself.
func (x *restriction) servedBy(index *schema.Index) bool {
	switch s := index.SASI; {
	case s == nil:
		return index.IsClassic() && x.filterFor(index) != nil
	case !slices.Contains(x.columns, index.Column):
		return false
	case x.kind == isEQ:
		return !index.Analysis.Splits()
	case x.kind == isSlice:
		return !s.Literal && s.Mode != schema.ModeContains && x.except == nil
	}
	return x.kind == isContains && slices.Contains(x.terms[0].like, index)
}

// analyze adapts an equality or CONTAINS filter to an index with an analyzer, if the column has one. The filter then compares texts in the
// same way as that index.
func (f *filterTerm) analyze(t *schema.Table) {
	for _, x := range t.Indexes {
		if x.Column != f.column || x.Analysis == nil || x.Analysis.Splits() {
			continue
		}
		switch target, ofElements := targetOf[f.op]; {
		case f.op == request.OpEQ && x.Attached != nil && x.Target == schema.TargetSimple:
			f.op, f.analyzed = request.OpTerm, x
		case f.op == request.OpEQ && x.SASI != nil, ofElements && target == x.Target && target != schema.TargetEntries:
			f.op, f.analyzed = request.OpAnalyzed, x
		}
	}
}
