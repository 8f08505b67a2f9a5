package parser

import (
	"io"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"
)

// definition makes our lexer available to the parser library participle. A token's Type is its Kind, and its Value is its text. The Value
// of a keyword is the word in upper case, which no name or literal can equal.
//
// The fields of the token's Pos are reused to carry data for the hand-written rules. Offset is the token's position in the text. Line is a
// literal's index among the statement's literals. Filename is the original spelling of a keyword. Column is the parsing mode, which gives
// the dialect.
type definition struct{}

// Symbols implements lexer.Definition.
func (definition) Symbols() map[string]lexer.TokenType {
	return map[string]lexer.TokenType{"EOF": lexer.EOF}
}

// Lex implements lexer.Definition.
func (d definition) Lex(_ string, r io.Reader) (lexer.Lexer, error) {
	b, err := io.ReadAll(r)
	if err != nil {
		return nil, err
	}
	toks, err := Lex(string(b), nil)
	return &stream{text: string(b), toks: toks}, err
}

// These are the modes in which a text is parsed. The mode 0 means the dialect 5.0.
const (
	modeSix = iota + 1
	modeTransaction
)

// stream supplies the tokens of a statement to the parser library participle. If the lexer has stopped with an error, a token of kind
// kindBroken follows the valid tokens.
type stream struct {
	text   string
	toks   []Token
	broken bool
	mode   int
	slots  int
}

// Next implements lexer.Lexer.
func (s *stream) Next() (lexer.Token, error) {
	if len(s.toks) == 0 {
		if s.broken {
			s.broken = false
			return lexer.Token{Type: lexer.TokenType(kindBroken), Pos: lexer.Position{Offset: len(s.text)}}, nil
		}
		return lexer.EOFToken(lexer.Position{Offset: len(s.text)}), nil
	}
	t := s.toks[0]
	s.toks = s.toks[1:]
	out := lexer.Token{Type: lexer.TokenType(t.Kind), Value: s.text[t.Start:t.End], Pos: lexer.Position{Offset: int(t.Start)}}
	out.Pos.Column = s.mode
	switch {
	case s.mode >= modeSix && t.Kind == kindIdent:
		if word := addedWord(out.Value); word != "" {
			out.Pos.Filename, out.Value = out.Value, word
		}
	case t.Kind == kindIdent && strings.EqualFold(out.Value, "TIMEOUT"): // USING TIMEOUT exists in both dialects
		out.Pos.Filename, out.Value = out.Value, "#TIMEOUT"
	case t.Kind >= firstKeyword:
		out.Pos.Filename = out.Value
		out.Value = t.Kind.String()
	case t.Kind.isLiteral():
		out.Pos.Line = s.slots
		s.slots++
	}
	return out, nil
}

// slotOf returns the index of a literal token among the statement's literals.
func slotOf(t *lexer.Token) int { return t.Pos.Line }

// written returns a word as written in the statement.
func written(t *lexer.Token) string {
	if t.Pos.Filename != "" {
		return t.Pos.Filename
	}
	return t.Value
}
