package parser

import (
	"github.com/alecthomas/participle/v2"
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/helenusdb/helenus/parser/ast"
)

// assignment parses one assignment of SET.
//
//	assignment = column ( "=" ( term [ "+" column ] | column ("+" | "-") term | column INTEGER )
//	                    | ("+=" | "-=") term | "[" term "]" "=" term | "." field "=" term )
//
// A column on the right side must be the column that is assigned. The form "column INTEGER" covers c = c -3, because the lexer reads -3
// as one token. Source: Parser.g, columnOperation.
func (c *cursor) assignment(a *ast.Assignment) (err error) {
	if a.Column, err = c.columnName(); err != nil {
		return err
	}
	switch c.kind() {
	case kindEQ:
		c.Next()
		return c.assigned(a)
	case kindAddTo:
		a.Op = ast.AssignAdd
	case kindSubFrom:
		a.Op = ast.AssignSub
	case kindLBracket, kindDot:
		if a.Key, a.Field, err = c.place(); err != nil {
			return err
		}
		if c.kind() != kindEQ {
			return c.mismatch(kindEQ)
		}
	default:
		return c.noViable()
	}
	c.Next()
	a.Value, err = c.written()
	return err
}

// assigned parses the right side of =.
func (c *cursor) assigned(a *ast.Assignment) (err error) {
	k, next := c.kind(), c.ahead(1)
	if c.referenceFollows() && next != kindPlus && next != kindMinus && next != kindInteger {
		a.Value, err = c.written()
		return err
	}
	if k == kindEmptyName || isName(k) && next != kindLParen && next != kindDot {
		return c.combined(a)
	}
	if a.Value, err = c.term(); err != nil || !c.accept(kindPlus) {
		return err
	}
	a.Op = ast.AssignPrepend
	column, err := c.columnName()
	if err == nil && column != a.Column {
		return c.wrongColumn("<value> + X")
	}
	return err
}

// This method parses an assignment's right side of the form "column + term", "column - term" or "column INTEGER".
func (c *cursor) combined(a *ast.Assignment) (err error) {
	column, err := c.columnName()
	if err != nil {
		return err
	}
	var form string
	a.Op = ast.AssignAdd
	switch c.kind() {
	case kindPlus:
		form = "X +<value>"
	case kindMinus:
		a.Op, form = ast.AssignSub, "X -<value>"
	case kindInteger:
		form = "X + <value>"
		if c.Peek().Value[0] == '-' {
			form = "X - <value>"
		}
		a.Value = c.literal()
	default:
		return c.noViable()
	}
	if a.Value == nil {
		c.Next()
		if a.Value, err = c.term(); err != nil {
			return err
		}
	}
	if column != a.Column {
		return c.wrongColumn(form)
	}
	return nil
}

// wrongColumn returns the error for an assignment whose two columns differ, such as a = b + 1. The parameter "form" shows what the right
// side should look like, and becomes part of the message.
func (c *cursor) wrongColumn(form string) error {
	return c.refuse("Only expressions of the form X = " + form + " are supported.")
}

// assignments are the assignments of SET.
type assignments struct{ list []ast.Assignment }

// Parse implements participle.Parseable.
func (s *assignments) Parse(lex *lexer.PeekingLexer) error {
	c := cursor{PeekingLexer: lex}
	for {
		if k := c.kind(); !isName(k) && k != kindEmptyName {
			return c.noViable()
		}
		var a ast.Assignment
		if err := c.assignment(&a); err != nil {
			return err
		}
		s.list = append(s.list, a)
		if !c.accept(kindComma) {
			break
		}
	}
	if name, bad := conflict(s.list); bad {
		return c.refuse("Multiple incompatible setting of column " + name)
	}
	return nil
}

// deletion is one item of DELETE: a column, an element or a field.
type deletion struct{ ast.Assignment }

// Parse implements participle.Parseable.
func (d *deletion) Parse(lex *lexer.PeekingLexer) (err error) {
	c := cursor{PeekingLexer: lex}
	if k := c.kind(); !isName(k) && k != kindEmptyName {
		return participle.NextMatch
	}
	if d.Column, err = c.columnName(); err != nil {
		return err
	}
	d.Key, d.Field, err = c.place()
	return err
}

// conflict looks for incompatible assignments in a SET clause, and returns the column concerned. A column may be assigned only once if its
// whole value is replaced. Assignments to elements or fields, additions and removals may be repeated. Source:
// Operation.RawUpdate.isCompatibleWith.
func conflict(set []ast.Assignment) (string, bool) {
	if len(set) < 2 {
		return "", false
	}
	// For each column, this map holds 1 if a part of its value was assigned, and 2 if the whole value was assigned.
	seen := make(map[string]int, len(set))
	for _, a := range set {
		whole := a.Op == ast.AssignSet && a.Key == nil && a.Field == ""
		if before := seen[a.Column]; before == 2 || before == 1 && whole {
			return a.Column, true
		}
		seen[a.Column] = 1
		if whole {
			seen[a.Column] = 2
		}
	}
	return "", false
}
