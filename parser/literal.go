package parser

import (
	"strings"

	"github.com/helenusdb/helenus/parser/ast"
)

// Literal is a constant that was taken out of a statement. Text is its value without quotes and escapes. Text shares the statement's
// memory, unless the constant contained doubled quotes. The syntax tree refers to a Literal by its index in Parsed.Literals (see
// ast.Literal.Slot).
type Literal struct {
	Kind ast.LiteralKind
	Text string
}

// literalKinds holds the ast.LiteralKind for each kind of literal token. It is indexed by the token's kind minus kindString.
var literalKinds = [...]ast.LiteralKind{
	ast.StringLiteral, ast.IntegerLiteral, ast.FloatLiteral, ast.BooleanLiteral, ast.DurationLiteral, ast.UUIDLiteral,
	ast.HexLiteral,
}

// shapeMarks holds one letter for each entry of literalKinds. Shape writes that letter in place of a literal of that kind.
const shapeMarks = "SIFBDUH"

// literal returns the value of a literal token.
func literal(kind Kind, text string) Literal {
	return Literal{literalKinds[kind-kindString], literalText(kind, text)}
}

// literalText returns the value of a literal token. -NaN is NaN, as in Cassandra.
func literalText(kind Kind, text string) string {
	switch kind {
	case kindString:
		if text[0] == '$' {
			return text[2 : len(text)-2]
		}
		text = text[1 : len(text)-1]
		if strings.IndexByte(text, '\'') >= 0 {
			return strings.ReplaceAll(text, "''", "'")
		}
	case kindHex:
		return text[2:]
	case kindFloat:
		switch {
		case isDigit(text[len(text)-1]) || text[len(text)-1] == '.':
		case text[len(text)-1]|0x20 == 'n':
			return "NaN"
		case text[0] == '-':
			return "-Infinity"
		default:
			return "Infinity"
		}
	}
	return text
}
