package parser

import (
	"strings"

	"github.com/alecthomas/participle/v2"
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/helenusdb/helenus/parser/ast"
)

// The grammar rules for the syntax of Cassandra 6.0 must not change the syntax errors of the dialect 5.0. So none of these rules may
// consume a token when the dialect is 5.0. To ensure that, each rule begins with something that never matches in 5.0. That is either a
// word from the list addedWords, or the empty rule "six", which only tests the dialect. The one exception is USING TIMEOUT, which
// both dialects have.

// addedWords holds the token values for the words that the dialect 6.0 adds. These words are not reserved, and can still be used as names.
var addedWords = strings.Fields("#BETWEEN #CHECK #COMMENT #COMMENTS #SECURITY #LABEL #LABELS #FOR #COLUMN #FIELD #INDEXES #TIMEOUT #BYPASS #CACHE " +
	"#INCLUDED_INDEXES #EXCLUDED_INDEXES #TRANSACTION #LET #THEN #END #COMMIT")

// addedWord returns the entry of addedWords that matches the given name, or "" if there is none.
func addedWord(name string) string {
	for _, w := range addedWords {
		if len(w) == len(name)+1 && equalUpper(name, w[1:]) {
			return w
		}
	}
	return ""
}

// six is a grammar rule that consumes no token. It succeeds in the dialect 6.0, and fails in the dialect 5.0.
type six struct{}

// Parse implements participle.Parseable.
func (*six) Parse(lex *lexer.PeekingLexer) error {
	if c := (cursor{PeekingLexer: lex}); !c.six() {
		return participle.NextMatch
	}
	return nil
}

// timed is a grammar rule that consumes no token. It succeeds in the dialect 6.0, and in the dialect 5.0 before a USING clause that has a
// TIMEOUT. So any other USING clause keeps the syntax errors of Cassandra 5.0.
type timed struct{}

// Parse implements participle.Parseable.
func (*timed) Parse(lex *lexer.PeekingLexer) error {
	if c := (cursor{PeekingLexer: lex}); !c.six() && !c.beforeTimeout() {
		return participle.NextMatch
	}
	return nil
}

// beforeTimeout reports whether the next tokens are "USING [TIMESTAMP value AND] TIMEOUT". It consumes nothing.
func (c *cursor) beforeTimeout() bool {
	defer c.LoadCheckpoint(c.MakeCheckpoint())
	if !c.acceptText("USING") {
		return false
	}
	if c.acceptText("TIMESTAMP") {
		if _, err := literalOrMarker(c.PeekingLexer, kindInteger); err != nil || !c.accept(wordAnd) {
			return false
		}
	}
	return c.acceptWord("#TIMEOUT")
}

// This method reports whether the dialect is 6.0. It returns false if the cursor is at the end of the text.
func (c *cursor) six() bool { return c.Peek().Pos.Column >= modeSix }

// inTransaction reports whether the text is a transaction. It is false at the end of the text.
func (c *cursor) inTransaction() bool { return c.Peek().Pos.Column == modeTransaction }

// behindAny holds the keywords that may follow any grammar rule in the dialect 6.0. Each rule also has its own set of tokens that may
// follow it, but those sets cover only the dialect 5.0.
var behindAny = kinds("LIKE IS NOT USING WITH OR")

// This method reports whether the next token is in the given set, or begins a clause that Cassandra 5.0 lacks and this dialect has.
func (c *cursor) among(set *kindSet) bool {
	k := c.kind()
	return set.has(k) || c.six() && (behindAny.has(k) || c.Peek().Value == "#CHECK" || c.Peek().Value == "#BYPASS") ||
		c.inTransaction() && (k >= kindEQ && k <= kindNEQ || c.Peek().Value == "#THEN") || c.beforeTimeout()
}

// acceptWord consumes the next token if it is the given word, which must be an entry of addedWords.
func (c *cursor) acceptWord(word string) bool { return c.Peek().Value == word && c.accept(kindIdent) }

// acceptNot consumes the word NOT and the keyword k if they are the next two tokens and the dialect is 6.0. It reports whether it consumed
// them.
func (c *cursor) acceptNot(k Kind) bool {
	return c.six() && c.ahead(1) == k && c.accept(wordNot) && c.accept(k)
}

// addedRestriction parses the restrictions on a column that the dialect 6.0 adds: BETWEEN, NOT IN, NOT CONTAINS and the operator ":". The
// result "added" is false if no such restriction follows.
func (c *cursor) addedRestriction(r *ast.Relation) (added bool, err error) {
	switch {
	case c.acceptWord("#BETWEEN"):
		err = c.between(r, (*cursor).term)
	case c.acceptNot(wordIn):
		r.Op = ast.NotIN
		r.Values, r.Value, err = c.inValues()
	case c.acceptNot(wordContains):
		r.Op, r.Value, err = c.contained()
		r.Op += ast.NotContains - ast.Contains
	case c.six() && c.accept(kindColon):
		r.Op = ast.Matches
		r.Value, err = c.term()
	case c.six() && c.accept(wordNot):
		err = c.noViable()
	default:
		return false, nil
	}
	return true, err
}

// between parses the bounds of BETWEEN.
func (c *cursor) between(r *ast.Relation, operand func(*cursor) (ast.Expr, error)) (err error) {
	r.Op, r.Values = ast.Between, make([]ast.Expr, 2)
	if r.Values[0], err = operand(c); err == nil {
		err = c.expect(wordAnd)
	}
	if err == nil {
		r.Values[1], err = operand(c)
	}
	return err
}

// durationValue is the grammar rule for a duration literal or a bind marker.
type durationValue struct{ ast.Expr }

// Parse implements participle.Parseable.
func (v *durationValue) Parse(lex *lexer.PeekingLexer) (err error) {
	v.Expr, err = literalOrMarker(lex, kindDuration)
	return err
}

// checks is the grammar rule for a column's constraints: the word CHECK, and then one or more rules joined by AND.
//
//	rule = NOT NULL | column comparison constant | function [ "(" ")" [ comparison constant ] ]
type checks struct{ list []ast.Check }

// Parse implements participle.Parseable.
func (l *checks) Parse(lex *lexer.PeekingLexer) error {
	c := cursor{PeekingLexer: lex}
	if !c.acceptWord("#CHECK") {
		return participle.NextMatch
	}
	for more := true; more; more = c.accept(wordAnd) {
		x, err := c.check()
		if err != nil {
			return err
		}
		l.list = append(l.list, x)
	}
	return nil
}

func (l *checks) tree() []ast.Check {
	if l == nil {
		return nil
	}
	return l.list
}

var notNullCheck = ast.Check{Func: "NOT_NULL"}

func (c *cursor) check() (x ast.Check, err error) {
	if c.acceptNot(wordNull) {
		return notNullCheck, nil
	}
	name, err := c.name()
	called := err == nil && c.accept(kindLParen)
	if called {
		err = c.expect(kindRParen)
	}
	compared := c.kind() >= kindEQ && c.kind() <= kindNEQ
	if x.Column = name; called || !compared {
		x.Column, x.Func = "", strings.ToUpper(name)
	}
	if err != nil || !compared {
		return x, err
	}
	if x.Op, err = c.comparison(); !c.kind().isLiteral() {
		return x, c.noViable()
	}
	x.Term = ast.Print(c.literal())
	return x, err
}
