package parser

import (
	"github.com/alecthomas/participle/v2"
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/helenusdb/helenus/parser/ast"
)

// orderHead begins an entry of ORDER BY. The dialect 5.0 has only the first form.
//
//	orderHead = column | column BM25 OF term | ranking | RRF "(" ranking { "," ranking } ")"
//	ranking   = ( ANN | BM25 ) "(" column "," term ")"
type orderHead struct{ ast.Order }

// Parse implements participle.Parseable.
func (o *orderHead) Parse(lex *lexer.PeekingLexer) (err error) {
	c := cursor{PeekingLexer: lex}
	switch {
	case !isName(c.kind()) && c.kind() != kindEmptyName:
		return participle.NextMatch
	case c.acceptCall("RRF"):
		o.Fused, err = c.rankings()
	case c.six() && c.ahead(1) == kindLParen:
		o.Order, err = c.ranking()
	default:
		if o.Column, err = c.columnName(); err != nil || !c.six() || !c.acceptText("BM25") {
			return err
		}
		if err = c.expect(wordKind("OF")); err == nil {
			o.BM25, err = c.term()
		}
	}
	if k := c.kind(); err == nil && (k == wordKind("ASC") || k == wordKind("DESC") || k == wordKind("ANN")) {
		return c.refuse("A ranking always returns the best rows first, and cannot be followed by " + k.String())
	}
	return err
}

// acceptCall consumes a name and an opening bracket if they are next, and the dialect is 6.0.
func (c *cursor) acceptCall(name string) bool {
	return c.six() && c.ahead(1) == kindLParen && c.acceptText(name) && c.accept(kindLParen)
}

// rankings parses what follows "RRF(".
func (c *cursor) rankings() (list []ast.Order, _ error) {
	for more := true; more; more = c.accept(kindComma) {
		o, err := c.ranking()
		if err != nil {
			return nil, err
		}
		list = append(list, o)
	}
	return list, c.expect(kindRParen)
}

func (c *cursor) ranking() (o ast.Order, err error) {
	switch o.Call = true; {
	case c.acceptCall("ANN"):
		o.Column, o.ANN, err = c.rankingArguments()
	case c.acceptCall("BM25"):
		o.Column, o.BM25, err = c.rankingArguments()
	default:
		err = c.refuse("Expected a ranking: ANN(column, vector) or BM25(column, text)")
	}
	return o, err
}

// rankingArguments parses what follows "ANN(" or "BM25(".
func (c *cursor) rankingArguments() (name string, query ast.Expr, err error) {
	if name, err = c.columnName(); err == nil {
		err = c.expect(kindComma)
	}
	if err == nil {
		query, err = c.term()
	}
	if err == nil {
		err = c.expect(kindRParen)
	}
	return name, query, err
}

// scores parses what follows "BM25(" in a WHERE clause.
func (c *cursor) scores(r *ast.Relation) (err error) {
	r.Op, r.Columns = ast.Scores, make([]string, 1)
	if r.Columns[0], r.Key, err = c.rankingArguments(); err == nil {
		err = c.expect(kindGT)
	}
	if err == nil {
		r.Value, err = c.term()
	}
	return err
}
