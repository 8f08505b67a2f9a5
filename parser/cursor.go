package parser

import (
	"strings"

	"github.com/alecthomas/participle/v2"
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/helenusdb/helenus/parser/ast"
)

// cursor reads tokens for the hand-written grammar rules. The parser library participle always takes the first alternative that matches,
// and the hand-written rules cover the syntax that cannot be parsed that way. A rule that fails leaves the cursor at the unexpected token
// and returns an error, so that participle knows how far the rule got.
type cursor struct {
	*lexer.PeekingLexer
	// depth counts how deeply type hints and signs are nested. The lexer cannot limit this nesting, because no brackets enclose it.
	depth int
}

// kind returns the kind of the next token.
func (c *cursor) kind() Kind { return kindOf(c.Peek()) }

// kindOf returns the kind of a participle token.
func kindOf(t *lexer.Token) Kind {
	if t.EOF() {
		return kindEOF
	}
	return Kind(t.Type)
}

// ahead returns the kind of the n-th token after the next one.
func (c *cursor) ahead(n int) Kind {
	mark := c.MakeCheckpoint()
	for ; n > 0; n-- {
		c.Next()
	}
	kind := c.kind()
	c.LoadCheckpoint(mark)
	return kind
}

// accept consumes the next token if it has kind k.
func (c *cursor) accept(k Kind) bool {
	if c.kind() != k {
		return false
	}
	c.Next()
	return true
}

// expect consumes a token of kind k or returns an error.
func (c *cursor) expect(k Kind) error {
	if !c.accept(k) {
		return c.mismatch(k)
	}
	return nil
}

// This type is the error for an unexpected token. Its fields help to imitate the messages of Cassandra's ANTLR parser. The field "from" is
// the offset at which that parser would have begun to choose between rules. That offset is at the unexpected token or before it. The field
// "want" is the only kind of token that was allowed, or kindEOF if several kinds were allowed.
type unexpected struct {
	participle.ParseError
	token lexer.Token
	from  int
	want  Kind
}

// mismatch returns the error for an unexpected token where only kind k is allowed.
func (c *cursor) mismatch(k Kind) error {
	t := *c.Peek()
	return &unexpected{participle.ParseError{Msg: "mismatch", Pos: t.Pos}, t, t.Pos.Offset, k}
}

// noViable returns the error for a token that fits no rule.
func (c *cursor) noViable() error { return c.noViableFrom(c.Peek()) }

// noViableFrom returns the error for a next token that fits no rule. The parameter "start" is the token at which the parser began to
// select a rule.
func (c *cursor) noViableFrom(start *lexer.Token) error {
	t := *c.Peek()
	return &unexpected{participle.ParseError{Msg: "no viable alternative", Pos: t.Pos}, t, start.Pos.Offset, kindEOF}
}

// refusal is a parse error that rejects the statement as a whole, as opposed to an error about one unexpected token.
type refusal struct {
	participle.ParseError
	class refusalClass
}

// refusalClass is the kind of a refusal, which determines its wording.
type refusalClass uint8

const (
	// refusedText marks an error whose message is complete as it stands. Such messages are copied from Cassandra's grammar.
	refusedText refusalClass = iota
	// refusedNumber means that an integer is out of range. The integer is part of the statement's syntax, not a CQL value. The message
	// holds the integer's text.
	refusedNumber
	// refusedDepth means that the statement or its tree is nested too deeply.
	refusedDepth
	// refusedChain means that too many operators or field names follow each other.
	refusedChain
)

// refusal returns an error about the whole statement, positioned at the next token.
func (c *cursor) refusal(class refusalClass, message string) error {
	return &refusal{participle.ParseError{Msg: message, Pos: c.Peek().Pos}, class}
}

// isRefusal reports whether err is a *refusal, an error about the whole statement. After such an error, no alternative rules are tried.
func isRefusal(err error) bool {
	_, ok := err.(*refusal) //nolint:errorlint // the error is never wrapped, and this is a hot path
	return ok
}

// refuse consumes the next token and returns an error with a text from Cassandra's grammar.
func (c *cursor) refuse(text string) error {
	c.Next()
	return c.refusal(refusedText, text)
}

// This method enters another level of nesting. The caller leaves that level with c.depth--.
func (c *cursor) enter() error {
	if c.depth++; c.depth > 2*maxDepth {
		return c.refusal(refusedDepth, "nested too deep")
	}
	return nil
}

// tooLong returns an error for chains of operators or field names that would make the tree too deep.
func (c *cursor) tooLong(links int) error {
	if links > maxChain {
		return c.refusal(refusedChain, "chain too long")
	}
	return nil
}

// isName reports whether a token of kind k can be a column or table name.
func isName(k Kind) bool {
	return k == kindIdent || k == kindQuotedName || k >= firstKeyword && k.class() != reservedWord
}

// isFunctionName reports whether a token of kind k can be a function's own name.
func isFunctionName(k Kind) bool {
	if k == kindIdent || k == kindQuotedName || k == wordToken || k == wordCount {
		return true
	}
	class := k.class()
	return class == basicWord || class == nativeWord
}

// nameText returns the name in a token, in lower case unless it is quoted.
func nameText(t *lexer.Token) string {
	switch kindOf(t) {
	case kindQuotedName, kindEmptyName:
		name := t.Value[1 : len(t.Value)-1]
		return strings.ReplaceAll(name, `""`, `"`)
	}
	return strings.ToLower(written(t))
}

// This method is called at the end of a grammar rule. It returns an error unless the next token is in "set", the tokens that may follow
// the rule. The parameter "start" is the rule's first token.
//
// The error says "no viable alternative" instead of naming an expected token. Cassandra's parser words it that way, because it looks one
// token ahead at the end of such rules.
func (c *cursor) follows(start *lexer.Token, set *kindSet) error {
	if k := c.kind(); k != kindEOF && k != kindBroken && !c.among(set) {
		return c.noViableFrom(start)
	}
	return nil
}

// name parses an identifier.
func (c *cursor) name() (string, error) {
	if !isName(c.kind()) {
		return "", c.noViable()
	}
	return nameText(c.Next()), nil
}

// columnName parses an identifier or the empty name "", which old tables may have.
func (c *cursor) columnName() (string, error) {
	if c.accept(kindEmptyName) {
		return "", nil
	}
	return c.name()
}

// literal parses a literal.
func (c *cursor) literal() *ast.Literal {
	t := c.Next()
	l := literal(Kind(t.Type), t.Value)
	return &ast.Literal{Kind: l.Kind, Text: l.Text, Slot: slotOf(t)}
}

// This method parses a bind marker, which is ? or :name. For now, it stores the marker's text offset in the field Index. After the whole
// statement is parsed, the function "number" replaces these offsets with the real indexes.
func (c *cursor) marker() (*ast.Marker, error) {
	t := c.Next()
	m := &ast.Marker{Index: t.Pos.Offset}
	if Kind(t.Type) == kindColon {
		name, err := c.name()
		if err != nil {
			return nil, err
		}
		m.Name = name
	}
	return m, nil
}

// markerKeyspace checks whether a ? marker is used as the keyspace of a function call, as in ?.f(x). Cassandra's grammar has a special
// error for that. The parameter "fields" is true if the marker is a selector, which may be followed by accesses to fields and elements.
func (c *cursor) markerKeyspace(t *lexer.Token, fields bool) error {
	mark := c.MakeCheckpoint()
	if !c.accept(kindDot) {
		if fields && !behindName.has(c.kind()) {
			return c.noViableFrom(t)
		}
		return nil
	}
	if !isName(c.kind()) && !isFunctionName(c.kind()) {
		return c.noViableFrom(t)
	}
	c.Next()
	switch next := c.kind(); {
	case next == kindLParen:
		return c.refuse("Bind variables cannot be used for keyspace names")
	case !fields || !behindName.has(next):
		return c.noViableFrom(t)
	}
	c.LoadCheckpoint(mark)
	return nil
}
