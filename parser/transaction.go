package parser

import (
	"strings"
	"sync"

	"github.com/alecthomas/participle/v2"
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser/ast"
)

func beginsTransaction(text string, toks []Token) bool {
	return len(toks) > 1 && toks[0].Kind == wordKind("BEGIN") && strings.EqualFold(text[toks[1].Start:toks[1].End], "transaction")
}

// transactionRoot is the top grammar rule for a transaction. The field Statement is optional, which makes the parser library report the
// error of the alternative that got furthest into the text.
type transactionRoot struct {
	Statement *transactionStatement `parser:"( @@ ';'* )?"`
}

// transactionStatement is the grammar rule for "BEGIN TRANSACTION ... COMMIT TRANSACTION". APPLY is accepted in place of COMMIT, for the
// sake of Cassandra 5.0's cqlsh. After BEGIN, that shell keeps reading input until it sees the word APPLY. Source: Parser.g of 6.0,
// batchTxnStatement.
type transactionStatement struct {
	Timeout *durationValue   `parser:"'BEGIN' '#TRANSACTION' ( 'USING' '#TIMEOUT' @@ )?"`
	Lets    []letClause      `parser:"@@*"`
	Returns *references      `parser:"( @@ ';'"`
	Select  *placedSelect    `parser:"| @@ ';' )?"`
	If      *conditionalPart `parser:"( @@"`
	Plain   *plainPart       `parser:"| @@ ) '#TRANSACTION'"`
}

var transactionGrammar = sync.OnceValue(func() *participle.Parser[transactionRoot] {
	return participle.MustBuild[transactionRoot](participle.Lexer(definition{}), participle.UseLookahead(maxTokens+1))
})

type letClause struct {
	Name  rowName      `parser:"'#LET' @@ '=' '('"`
	Start offset       `parser:"@@"`
	Items letSelectors `parser:"'SELECT' @@"`
	Table tableName    `parser:"'FROM' @@"`
	Where relations    `parser:"'WHERE' @@"`
	Limit *intValue    `parser:"( 'LIMIT' @@ )? ')' ';'"`
}

type placedSelect struct {
	Gate   hasFrom         `parser:"@@"`
	Start  offset          `parser:"@@"`
	Select selectStatement `parser:"@@"`
}

type placedWrite struct {
	Start offset     `parser:"@@"`
	Write batchEntry `parser:"@@"`
}

type conditionalPart struct {
	Tests  []test        `parser:"'IF' @@ ( 'AND' @@ )* '#THEN'"`
	Writes []placedWrite `parser:"( @@ ';' )* '#END' 'IF' ( '#COMMIT' | 'APPLY' )"`
}

type plainPart struct {
	Writes []placedWrite `parser:"( @@ ';' )* ( '#COMMIT' | 'APPLY' )"`
}

// offset is a grammar rule that consumes no token. It only records the position of the next token in the text.
type offset struct{ at int }

// Parse implements participle.Parseable.
func (o *offset) Parse(lex *lexer.PeekingLexer) error {
	o.at = lex.Peek().Pos.Offset
	return nil
}

// rowName is the name of a LET. It must be neither a keyword nor quoted.
type rowName struct{ name string }

// Parse implements participle.Parseable.
func (n *rowName) Parse(lex *lexer.PeekingLexer) error {
	c := cursor{PeekingLexer: lex}
	if c.kind() != kindIdent {
		return c.mismatch(kindIdent)
	}
	n.name = nameText(c.Next())
	return nil
}

// letSelectors is the grammar rule for the selection of a LET, which is "*" or a list of selectors without aliases.
type letSelectors struct{ items []ast.SelectItem }

// Parse implements participle.Parseable.
func (s *letSelectors) Parse(lex *lexer.PeekingLexer) error {
	c := cursor{PeekingLexer: lex}
	for more := !c.accept(kindStar); more; more = c.accept(kindComma) {
		e, err := c.selector()
		if err != nil {
			return err
		}
		s.items = append(s.items, ast.SelectItem{Expr: e})
	}
	return nil
}

// hasFrom is a grammar rule that consumes no token. It succeeds only if FROM comes before the next semicolon.
type hasFrom struct{}

// Parse implements participle.Parseable.
func (*hasFrom) Parse(lex *lexer.PeekingLexer) error {
	if c := (cursor{PeekingLexer: lex}); !c.comesBefore(wordFrom, kindSemicolon) {
		return participle.NextMatch
	}
	return nil
}

// This type is the grammar rule for a transaction's SELECT without FROM. Such a SELECT lists values from the rows that LET has read.
type references struct{ list []*ast.Reference }

// Parse implements participle.Parseable.
func (r *references) Parse(lex *lexer.PeekingLexer) error {
	c := cursor{PeekingLexer: lex}
	if c.kind() != wordKind("SELECT") || c.comesBefore(wordFrom, kindSemicolon) {
		return participle.NextMatch
	}
	c.Next()
	for more := true; more; more = c.accept(kindComma) {
		x, err := c.reference()
		if err != nil {
			return err
		}
		r.list = append(r.list, x)
	}
	return nil
}

// comesBefore looks ahead and reports whether a token of kind k occurs before any token of the kind "end".
func (c *cursor) comesBefore(k, end Kind) bool {
	defer c.LoadCheckpoint(c.MakeCheckpoint())
	for c.kind() != k && c.kind() != end && c.kind() != kindEOF {
		c.Next()
	}
	return c.kind() == k
}

// reference parses a reference to a row that a LET has read: row, row.column, row.column.field or row.column[term].
func (c *cursor) reference() (r *ast.Reference, err error) {
	if c.kind() != kindIdent {
		return nil, c.noViable()
	}
	if r = (&ast.Reference{Row: nameText(c.Next())}); !c.accept(kindDot) {
		return r, nil
	}
	if r.Column, err = c.name(); err == nil {
		r.Key, r.Field, err = c.place()
	}
	return r, err
}

// referenceFollows reports whether the next name begins a reference, and not a call.
func (c *cursor) referenceFollows() bool {
	if !c.six() || c.kind() != kindIdent {
		return false
	}
	if c.ahead(1) == kindDot {
		return c.ahead(3) != kindLParen
	}
	return c.inTransaction() && c.ahead(1) != kindLParen
}

// This method parses a value that INSERT or SET writes. The value is a term or, in a transaction, a reference to a row that a LET has
// read.
func (c *cursor) written() (ast.Expr, error) {
	switch {
	case !c.referenceFollows():
		return c.term()
	case !c.inTransaction():
		return nil, c.noViable()
	}
	return c.reference()
}

// test is a condition of a transaction.
//
//	test = reference ( comparison term | IS [ NOT ] NULL ) | term comparison reference
type test struct{ ast.Test }

// This map gives each operator's mirror image, which has the same result when the operands are swapped. For example, < becomes >.
var mirrored = map[ast.Operator]ast.Operator{ast.EQ: ast.EQ, ast.NEQ: ast.NEQ, ast.LT: ast.GT, ast.LE: ast.GE, ast.GT: ast.LT, ast.GE: ast.LE}

// Parse implements participle.Parseable.
func (t *test) Parse(lex *lexer.PeekingLexer) (err error) {
	c := cursor{PeekingLexer: lex}
	defer c.refuseOr(&err)
	if !c.referenceFollows() {
		return t.parseMirrored(&c)
	}
	if t.Of, err = c.reference(); err != nil {
		return err
	}
	if c.accept(wordKind("IS")) {
		if t.Op = ast.IsNull; c.accept(wordNot) {
			t.Op = ast.IsNotNull
		}
		return c.expect(wordNull)
	}
	if t.Op, err = c.comparison(); err != nil {
		return err
	}
	if c.referenceFollows() {
		return c.refuse("A condition must compare a reference with a value, not with another reference")
	}
	t.Value, err = c.term()
	return err
}

func (t *test) parseMirrored(c *cursor) (err error) {
	if t.Value, err = c.term(); err != nil {
		return err
	}
	if t.Op, err = c.comparison(); err != nil {
		return err
	}
	t.Op = mirrored[t.Op]
	t.Of, err = c.reference()
	return err
}

// transaction returns the tree of a transaction.
func (b *builder) transaction(s *transactionStatement, text string) *ast.Transaction {
	out, lines := &ast.Transaction{}, places{text: text, line: 1}
	if s.Timeout != nil {
		out.Timeout = s.Timeout.Expr
	}
	for _, l := range s.Lets {
		read := &ast.Select{Items: l.Items.items, Table: l.Table.Name, Where: l.Where.list, Limit: intOrNil(l.Limit)}
		out.Lets = append(out.Lets, ast.Let{Name: l.Name.name, Placed: placed(read, &lines, l.Start)})
	}
	if s.Returns != nil {
		out.Returns = s.Returns.list
	} else if s.Select != nil {
		out.Select = new(placed(b.selectStatement(&s.Select.Select), &lines, s.Select.Start))
	}
	var writes []placedWrite
	if s.If == nil {
		writes = s.Plain.Writes
	} else {
		out.If, writes = sliceutil.Map(s.If.Tests, func(t test) ast.Test { return t.Test }), s.If.Writes
	}
	for _, w := range writes {
		out.Writes = append(out.Writes, placed(b.modification(w.Write), &lines, w.Start))
	}
	return out
}

// This type converts offsets in a text to lines and columns. The offsets must come in ascending order, so that one pass over the text is
// enough.
type places struct {
	text             string
	at, line, column int
}

func placed[S ast.Statement](s S, p *places, start offset) ast.Placed[S] {
	line, column := position(p.text[p.at:], start.at-p.at)
	if line == 1 {
		column += p.column
	}
	p.at, p.line, p.column = start.at, p.line+line-1, column
	return ast.Placed[S]{Statement: s, Line: p.line, Column: p.column + 1}
}
