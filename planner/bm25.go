package planner

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/storage/request"
)

var (
	errOtherScore = cql.Invalidf("BM25() in the selection or the WHERE clause must have the same column and text as a BM25 in ORDER BY")
	errThreshold  = cql.Invalidf("The only restriction on a score is BM25(column, text) > 0, and it cannot be combined with RRF")
)

// ranksWords reports whether an ORDER BY clause has BM25.
func ranksWords(orders []ast.Order) bool {
	return slices.ContainsFunc(orders, func(o ast.Order) bool { return o.BM25 != nil || ranksWords(o.Fused) })
}

// words analyzes the text of a search.
func (n *Ranking) words(text []byte, env *Env) (*request.Words, error) {
	for _, t := range n.same {
		if v, _, err := t.Eval(env); err != nil || !bytes.Equal(v, text) {
			return nil, cmp.Or[error](err, errOtherScore)
		}
	}
	for _, t := range n.zero {
		if v, _, err := t.Eval(env); err != nil || len(v) != 4 || types.Float32(v) != 0 {
			return nil, cmp.Or[error](err, errThreshold)
		}
	}
	f, err := analyzedFilter(n.Index, 0, text)
	if err == nil && len(f.Values) == 0 {
		err = cql.Invalidf("A BM25 search needs at least one word, but the analyzer of column %s finds none in the text. It may have only stop words", n.column.Name)
	}
	return &request.Words{List: f.Values, All: n.all}, err
}

// repeated prepares a further call of BM25, and returns the position of the ranking that it repeats.
func (s *scope) repeated(near *Nearest, column string, text ast.Expr) (int, error) {
	i := slices.IndexFunc(near.lists(), func(n *Ranking) bool { return n.ByWords && n.column.Name == column })
	if i < 0 {
		return 0, errOtherScore
	}
	n := near.Lists[i]
	t, err := s.columnTerm(text, n.column)
	n.same = append(n.same, t)
	return i, err
}

// scoresRelation prepares "BM25(column, text) > 0", which ScyllaDB requires. It filters nothing, because the ranking has only such rows.
func (s *scope) scoresRelation(rel *ast.Relation, near *Nearest) error {
	if _, err := s.repeated(near, rel.Columns[0], rel.Key); err != nil {
		return err
	}
	if len(near.Lists) > 1 {
		return errThreshold
	}
	t, err := s.term(rel.Value, s.named("bm25("+rel.Columns[0]+")", types.TFloat))
	near.Lists[0].zero = append(near.Lists[0].zero, t)
	return err
}

// scoreSelectable is bm25(column, text) in a selection.
type scoreSelectable struct {
	column *schema.Column
	text   ast.Expr
	args   []selectable
}

func (s *scope) scoreSelectable(e *ast.Call, args []selectable) (selectable, error) {
	if len(args) == 2 {
		if c, ok := args[0].(*columnSelectable); ok {
			return &scoreSelectable{c.column, e.Args[1], args}, nil
		}
	}
	return nil, errOtherScore
}

func (x *scoreSelectable) exactType() *types.Type         { return types.TFloat }
func (x *scoreSelectable) name() string                   { return "system.bm25(" + namesOf(x.args) + ")" }
func (x *scoreSelectable) columns(f func(*schema.Column)) { f(x.column) }
func (x *scoreSelectable) assignable(recv Spec) (types.Assignability, error) {
	return typeMatch(types.TFloat, recv)
}

func (x *scoreSelectable) build(b *selectionBuilder, _ *types.Type) (Selector, error) {
	i, err := b.s.repeated(b.s.ranking, x.column.Name, x.text)
	if err == nil {
		b.s.ranking.Lists[i].Shown = true
		b.read(Fetch{Column: x.column})
	}
	return scoreSelector(i), err
}

// scoreSelector returns the score of the ranking at a position of Nearest.Lists.
type scoreSelector int

func (scoreSelector) Type() *types.Type { return types.TFloat }
func (x scoreSelector) Eval(in *Input, _ *Env) ([]byte, error) {
	return types.AppendFloat32(nil, in.Scores[x]), nil
}
