package parser

import (
	"strings"

	"github.com/alecthomas/participle/v2"
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/parser/ast"
)

// feedStatement is the grammar rule for the statements about change feeds, which exist in both dialects:
//
//	CREATE CHANGEFEED [IF NOT EXISTS] name FOR table, .. [INTO 'sink'] [WITH properties]
//	ALTER CHANGEFEED [IF EXISTS] name ( PAUSE | RESUME | RESCAN | RESET | CLAIM | ADD table, .. [WITH properties] | DROP table, .. | SET properties )
//	DROP CHANGEFEED [IF EXISTS] name
//	DESCRIBE CHANGEFEED name
//
// The word CHANGEFEED is no keyword. The rule consumes nothing unless that word is the second one, so all other statements keep their errors.
type feedStatement struct {
	feed ast.Feed
	with []property
}

// acceptText consumes the next token if it is the given word, whether that is a keyword or not.
func (c *cursor) acceptText(word string) bool {
	is := !c.Peek().EOF() && strings.EqualFold(written(c.Peek()), word)
	if is {
		c.Next()
	}
	return is
}

// acceptOneOf consumes the next token if it is one of the given words, and returns that word or "".
func (c *cursor) acceptOneOf(words ...string) string {
	for _, w := range words {
		if c.acceptText(w) {
			return w
		}
	}
	return ""
}

// expectTexts consumes the given words.
func (c *cursor) expectTexts(words ...string) error {
	for _, w := range words {
		if !c.acceptText(w) {
			return c.noViable()
		}
	}
	return nil
}

// Parse implements participle.Parseable.
func (s *feedStatement) Parse(lex *lexer.PeekingLexer) (err error) {
	c, start, f := cursor{PeekingLexer: lex}, lex.MakeCheckpoint(), &s.feed
	f.Action = c.acceptOneOf("CREATE", "ALTER", "DROP", "DESCRIBE", "DESC")
	describes := strings.HasPrefix(f.Action, "DESC")
	// DESCRIBE CHANGEFEED without a further name describes a keyspace or a table that is called so.
	if f.Action == "" || !c.acceptText("CHANGEFEED") || describes && !isName(c.kind()) {
		lex.LoadCheckpoint(start)
		return participle.NextMatch
	}
	if f.If = !describes && c.acceptText("IF"); f.If && f.Action == "CREATE" {
		err = c.expectTexts("NOT", "EXISTS")
	} else if f.If {
		err = c.expectTexts("EXISTS")
	}
	if err == nil {
		f.Name, err = c.name()
	}
	switch {
	case err != nil:
	case describes:
		f.Action = "DESCRIBE"
	case f.Action == "CREATE":
		err = s.definition(&c)
	case f.Action == "ALTER":
		err = s.alteration(&c)
	}
	return err
}

// definition parses what follows the name in CREATE CHANGEFEED.
func (s *feedStatement) definition(c *cursor) error {
	if err := c.expectTexts("FOR"); err != nil {
		return err
	}
	if err := s.tables(c); err != nil {
		return err
	}
	if c.acceptText("INTO") {
		var sink text
		if err := c.require(&sink); err != nil {
			return err
		}
		s.feed.Sink = &sink.Text
	}
	return s.properties(c, c.acceptText("WITH"))
}

// alteration parses what follows the name in ALTER CHANGEFEED.
func (s *feedStatement) alteration(c *cursor) error {
	switch s.feed.Action = c.acceptOneOf("PAUSE", "RESUME", "RESCAN", "RESET", "CLAIM", "ADD", "DROP", "SET"); s.feed.Action {
	case "":
		return c.noViable()
	case "ADD":
		if err := s.tables(c); err != nil {
			return err
		}
		return s.properties(c, c.acceptText("WITH"))
	case "DROP":
		s.feed.Action = "DROP TABLES"
		return s.tables(c)
	}
	return s.properties(c, s.feed.Action == "SET")
}

// tables parses a list of tables.
func (s *feedStatement) tables(c *cursor) error {
	for more := true; more; more = c.accept(kindComma) {
		var t tableName
		// The rule tableName refuses a name without a keyspace unless one of Cassandra's statements allows the token behind that name.
		if isName(c.kind()) && c.ahead(1) != kindDot {
			t.Name.Name = nameText(c.Next())
		} else if err := c.require(&t); err != nil {
			return err
		}
		s.feed.Tables = append(s.feed.Tables, t.Name)
	}
	return nil
}

// properties parses a list of properties, if one is expected.
func (s *feedStatement) properties(c *cursor, expected bool) error {
	for more := expected; more; more = c.accept(wordAnd) {
		var p property
		if err := c.require(&p); err != nil {
			return err
		}
		s.with = append(s.with, p)
	}
	return nil
}

// require parses a rule that must come next.
func (c *cursor) require(rule participle.Parseable) error {
	if err := rule.Parse(c.PeekingLexer); err != participle.NextMatch { //nolint:errorlint // that error is never wrapped
		return err
	}
	return c.noViable()
}

func (b *builder) feed(s *feedStatement) ast.Statement {
	if s.feed.Action == "DESCRIBE" {
		return &ast.Describe{Kind: cql.DescribeFeed, Target: ast.Name{Name: s.feed.Name}}
	}
	for _, p := range s.with {
		s.feed.With = b.addProperty(s.feed.With, p.Property)
	}
	return &s.feed
}
