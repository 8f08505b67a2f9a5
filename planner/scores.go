package planner

import (
	"bytes"
	"cmp"
	"math"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/storage/request"
)

var (
	errOtherScore = cql.Invalidf("A ranking in the selection or the WHERE clause must have the same column and text or vector as one in ORDER BY")
	errThreshold  = cql.Invalidf("The only restriction on a score is BM25(column, text) > 0, and it cannot be combined with RRF")
)

// ranksWords reports whether an ORDER BY clause has BM25.
func ranksWords(orders []ast.Order) bool {
	return slices.ContainsFunc(orders, func(o ast.Order) bool { return o.BM25 != nil || ranksWords(o.Fused) })
}

// words analyzes the text of a search. Whatever a person types must not fail, so the result may have no words.
func (n *Ranking) words(text []byte) (*request.Words, error) {
	if n.all {
		f, err := analyzedFilter(n.Index, 0, text)
		return &request.Words{List: f.Values, All: true}, err
	}
	list := n.Index.SearchTerms(text, schema.MaxRankedTerms)
	if len(list) > schema.MaxRankedTerms {
		return nil, cql.Invalidf("A ranking by column %s may have at most %d different words", n.column.Name, schema.MaxRankedTerms)
	}
	return &request.Words{List: list}, nil
}

// repeat is a call of BM25 or ANN outside of ORDER BY. It stands for the ranking that has the same query, which is known only once the values
// are bound.
type repeat struct {
	query Term
	// lists holds the positions in Nearest.Lists of the rankings that it may stand for.
	lists []int
	shown bool
}

// repeat prepares a further call of a ranking. If "only" is not negative, the call must repeat the ranking at that position.
func (s *scope) repeat(near *Nearest, column string, byWords bool, query ast.Expr, only int) (_ *repeat, err error) {
	var r repeat
	for i, n := range near.lists() {
		if n.ByWords == byWords && n.column.Name == column && (only < 0 || only == i) {
			r.lists = append(r.lists, i)
		}
	}
	if r.lists == nil {
		return nil, errOtherScore
	}
	r.query, err = s.columnTerm(query, near.Lists[r.lists[0]].column)
	near.repeats = append(near.repeats, r)
	return &near.repeats[len(near.repeats)-1], err
}

// Repeated checks the calls of rankings outside of ORDER BY. For each call, it returns the position of its ranking in n.Lists, or -1 if the
// selection does not need that score.
func (n *Nearest) Repeated(env *Env) (lists []int, _ error) {
	for _, r := range n.repeats {
		v, _, err := r.query.Eval(env)
		i := slices.IndexFunc(r.lists, func(i int) bool {
			query, _, _ := n.Lists[i].query.Eval(env) // Request reports the error
			return v != nil && bytes.Equal(v, query)
		})
		if err != nil || i < 0 {
			return nil, cmp.Or[error](err, errOtherScore)
		}
		if lists = append(lists, -1); r.shown {
			lists[len(lists)-1] = r.lists[i]
		}
	}
	for _, t := range n.zero {
		if v, _, err := t.Eval(env); err != nil || len(v) != 4 || types.Float32(v) != 0 {
			return nil, cmp.Or[error](err, errThreshold)
		}
	}
	return lists, nil
}

// scoresRelation prepares "BM25(column, text) > 0", which ScyllaDB requires. It filters nothing, because the ranking has only such rows.
func (s *scope) scoresRelation(rel *ast.Relation, near *Nearest) error {
	if _, err := s.repeat(near, rel.Columns[0], true, rel.Key, -1); err != nil {
		return err
	}
	if len(near.Lists) > 1 {
		return errThreshold
	}
	t, err := s.term(rel.Value, s.named("bm25("+rel.Columns[0]+")", types.TFloat))
	near.zero = append(near.zero, t)
	return err
}

// scoreSelectable is bm25(column, text), ann(column, vector) or rrf(rankings) in a selection.
type scoreSelectable struct {
	function string
	args     []selectable
	// A call of rrf has "fused" instead of a column and a query.
	column *schema.Column
	query  ast.Expr
	fused  []*scoreSelectable
}

func (s *scope) scoreSelectable(e *ast.Call, args []selectable) (selectable, error) {
	x := &scoreSelectable{function: e.Func.Name, args: args}
	for i, arg := range args {
		if c, ok := arg.(*columnSelectable); ok && i == 0 && len(args) == 2 && x.function != "rrf" {
			x.column, x.query = c.column, e.Args[1]
			return x, nil
		}
		if part, ok := arg.(*scoreSelectable); ok && part.fused == nil && x.function == "rrf" {
			x.fused = append(x.fused, part)
		}
	}
	if len(x.fused) < max(len(args), 2) {
		return nil, errOtherScore
	}
	return x, nil
}

func (x *scoreSelectable) exactType() *types.Type { return types.TFloat }
func (x *scoreSelectable) name() string           { return "system." + x.function + "(" + namesOf(x.args) + ")" }
func (x *scoreSelectable) assignable(recv Spec) (types.Assignability, error) {
	return typeMatch(types.TFloat, recv)
}

func (x *scoreSelectable) columns(f func(*schema.Column)) {
	if x.column != nil {
		f(x.column)
	}
	for _, part := range x.fused {
		f(part.column)
	}
}

func (x *scoreSelectable) build(b *selectionBuilder, _ *types.Type) (Selector, error) {
	near := b.s.ranking
	if x.fused != nil {
		if len(x.fused) != len(near.lists()) {
			return nil, errOtherScore
		}
		for i, part := range x.fused {
			if _, err := b.s.repeat(near, part.column.Name, part.function == "bm25", part.query, i); err != nil {
				return nil, err
			}
		}
		return fusedScore, nil
	}
	r, err := b.s.repeat(near, x.column.Name, x.function == "bm25", x.query, -1)
	if err != nil {
		return nil, err
	}
	if r.shown = true; len(near.Lists) > 1 { // another ranking may have found the row, which must then be scored by its value
		b.read(Fetch{Column: x.column})
	}
	return scoreSelector(len(near.repeats) - 1), nil
}

// scoreSelector returns the score at a position of Input.Scores, or Input.Fused.
type scoreSelector int

const fusedScore scoreSelector = -1

func (scoreSelector) Type() *types.Type { return types.TFloat }
func (x scoreSelector) Eval(in *Input, _ *Env) ([]byte, error) {
	score := in.Fused
	if x != fusedScore {
		score = in.Scores[x]
	}
	if math.IsNaN(float64(score)) {
		return nil, nil
	}
	return types.AppendFloat32(nil, score), nil
}
