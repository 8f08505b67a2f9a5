package parser

import (
	"github.com/alecthomas/participle/v2"
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/helenusdb/helenus/parser/ast"
)

// levelStatement is the grammar rule for ScyllaDB's statements that change service levels. They exist in both dialects:
//
//	CREATE SERVICE LEVEL [IF NOT EXISTS] name [WITH options]
//	ALTER SERVICE LEVEL [IF EXISTS] name WITH options
//	DROP SERVICE LEVEL [IF EXISTS] name
//	ATTACH SERVICE LEVEL name TO role
//	DETACH SERVICE LEVEL FROM role
//
// The new words are no keywords. The rule consumes nothing unless it finds SERVICE LEVEL, so all other statements keep their errors.
type levelStatement struct {
	level ast.Level
	with  []ast.Property
}

// Parse implements participle.Parseable.
func (s *levelStatement) Parse(lex *lexer.PeekingLexer) (err error) {
	c, start, l := cursor{PeekingLexer: lex}, lex.MakeCheckpoint(), &s.level
	l.Verb = ast.Verb(c.acceptOneOf("CREATE", "ALTER", "DROP", "ATTACH", "DETACH"))
	if l.Verb == "" || !c.acceptService("LEVEL") {
		lex.LoadCheckpoint(start)
		return participle.NextMatch
	}
	switch l.Verb {
	case ast.Attach:
		if l.Name, err = c.nameAfter(); err == nil {
			l.Role, err = c.nameAfter("TO")
		}
	case ast.Detach:
		l.Role, err = c.nameAfter("FROM")
	default:
		err = s.definition(&c)
	}
	return err
}

// definition parses what follows SERVICE LEVEL in CREATE, ALTER and DROP.
func (s *levelStatement) definition(c *cursor) (err error) {
	l := &s.level
	switch l.If = c.acceptText("IF"); {
	case !l.If:
		l.Name, err = c.nameAfter()
	case l.Verb == ast.Create:
		l.Name, err = c.nameAfter("NOT", "EXISTS")
	default:
		l.Name, err = c.nameAfter("EXISTS")
	}
	if err != nil || l.Verb == ast.Drop {
		return err
	}
	for more := c.acceptText("WITH"); more; more = c.accept(wordAnd) {
		option, err := c.levelOption()
		if err != nil {
			return err
		}
		s.with = append(s.with, option)
	}
	if l.Verb == ast.Alter && len(s.with) == 0 {
		return c.noViable()
	}
	return nil
}

// levelOption parses "name = value". Unlike the property of a table, the value may be null.
func (c *cursor) levelOption() (p ast.Property, err error) {
	if p.Name, err = c.name(); err == nil {
		err = c.expect(kindEQ)
	}
	switch {
	case err != nil:
	case c.accept(wordNull):
		p.Value = &ast.Literal{Kind: ast.NullLiteral, Text: "null", Slot: -1}
	case c.kind().isLiteral():
		p.Value = c.literal()
	default:
		err = c.noViable()
	}
	return p, err
}

func (b *builder) level(s *levelStatement) ast.Statement {
	for _, p := range s.with {
		s.level.With = b.addProperty(s.level.With, p)
	}
	return &s.level
}

// listLevels is the grammar rule for the statements that list service levels. It consumes nothing of any other LIST statement.
//
//	LIST SERVICE LEVEL name
//	LIST ALL [ATTACHED] SERVICE LEVELS
//	LIST ( ATTACHED | EFFECTIVE ) SERVICE LEVEL OF role
type listLevels struct{ list ast.ListLevels }

// Parse implements participle.Parseable.
func (s *listLevels) Parse(lex *lexer.PeekingLexer) (err error) {
	c, start, l := cursor{PeekingLexer: lex}, lex.MakeCheckpoint(), &s.list
	if !c.acceptText("LIST") {
		return participle.NextMatch
	}
	all := c.acceptText("ALL")
	l.Kind = ast.LevelList(c.acceptOneOf("ATTACHED", "EFFECTIVE"))
	var name string
	switch {
	case all && l.Kind != ast.EffectiveLevel && c.acceptService("LEVELS"):
		return nil
	case all || !c.acceptService("LEVEL"):
		lex.LoadCheckpoint(start)
		return participle.NextMatch
	case l.Kind == ast.DefinedLevels:
		name, err = c.nameAfter()
	default:
		name, err = c.nameAfter("OF")
	}
	l.Name = &name
	return err
}

// acceptService consumes SERVICE and the given word, which an underscore may join. If it returns false, it may have consumed SERVICE.
func (c *cursor) acceptService(word string) bool {
	return c.acceptText("SERVICE_"+word) || c.acceptText("SERVICE") && c.acceptText(word)
}

// nameAfter consumes the given words, and then the name of a role or a service level, which is an identifier or a string.
func (c *cursor) nameAfter(words ...string) (string, error) {
	if err := c.expectTexts(words...); err != nil {
		return "", err
	}
	if c.kind() == kindString {
		return c.literal().Text, nil
	}
	return c.name()
}
