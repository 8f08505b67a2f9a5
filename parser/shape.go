package parser

import (
	"bytes"
	"strings"

	"github.com/helenusdb/helenus/internal/ram"
)

// Shape appends the shape of a statement to dst, and its literals to lits. The shape is the statement's text in a normal form, and is not
// valid CQL. Each literal is replaced by $ and a letter for its kind. Words are in lower case, and tokens are separated by one blank.
// Comments and trailing semicolons are removed. Quoted names stay unchanged.
//
// Statements with the same shape have the same tree except for the texts of literals. A literal's index in lits is its Slot in the tree.
// So plans can be cached by shape if Parsed.Shaped is set.
//
// Many languages print a vector as a list that mixes integers and floats. Vectors of equal length could then have different shapes. So in
// such a list, every number but the first becomes $N. This is safe because all these numbers are assigned to the same type, which must
// accept both kinds.
//
// Shape does not allocate if dst and lits are large enough and no string has doubled quotes. For a long statement, it charges the memory
// of the tokens to the given memory account, which may be nil. Shape fails if that charge is refused, and otherwise returns the same
// errors as Lex. Only Parse detects other errors.
func Shape(text string, dst []byte, lits []Literal, tab *ram.Tab) ([]byte, []Literal, error) {
	s, err := newScanner(text)
	if err != nil {
		return dst, lits, err.answer(text)
	}
	s.literalsOnly = true
	first := len(dst)
	semicolons := 0
	var list numberList
	for n := 1; ; n++ {
		kind, start := s.next()
		if s.err != nil {
			return dst, lits, s.err.answer(text)
		}
		if kind == kindEOF {
			return dst, lits, nil
		}
		if n > maxTokens {
			return dst, lits, tooManyTokens(start).answer(text)
		}
		if n%chargeEvery == 0 {
			if err := tab.Take(chargeEvery * shapeBytes); err != nil {
				return dst, lits, err
			}
		}
		list.see(kind, dst)
		if kind == kindSemicolon {
			semicolons++
			continue
		}
		for ; semicolons > 0; semicolons-- {
			dst = append(dst, ' ', ';')
		}
		if len(dst) > first {
			dst = append(dst, ' ')
		}
		switch {
		case kind.isLiteral():
			dst = append(dst, '$', shapeMarks[kind-kindString])
			lits = append(lits, literal(kind, text[start:s.pos]))
		case kind == kindIdent || kind >= firstKeyword:
			from := len(dst)
			dst = append(dst, text[start:s.pos]...)
			if s.upper {
				lower(dst[from:])
			}
		case s.pos == start+1:
			dst = append(dst, text[start])
		default:
			dst = append(dst, text[start:s.pos]...)
		}
	}
}

// shapeBytes is the memory that Shape charges for each token. It covers the token's text in the result, its Literal, and the caller's
// copies of both. Shape charges in advance, for chargeEvery tokens at a time.
const shapeBytes, chargeEvery = 96, 1024

// numberList detects lists of numbers while Shape goes through the tokens of a statement.
type numberList struct {
	from             int // the offset in Shape's output just after the list's opening bracket; 0 outside of a list
	integers, floats bool
}

// This method must be called for each token, before Shape appends the token to its output. At the end of a list that mixes integers and
// floats, the method rewrites that list in the output. Every number but the first then has the placeholder $N.
func (l *numberList) see(kind Kind, shape []byte) {
	switch kind {
	case kindInteger:
		l.integers = true
	case kindFloat:
		l.floats = true
	case kindComma:
	case kindLBracket:
		*l = numberList{from: len(shape) + 1}
	default:
		if kind == kindRBracket && l.from > 0 && l.integers && l.floats {
			marks := shape[l.from:]
			for i := bytes.IndexByte(marks, '$') + 2; i < len(marks); i++ {
				if marks[i-1] == '$' {
					marks[i] = 'N'
				}
			}
		}
		l.from = 0
	}
}

// Count returns the number of tokens in a statement, so that the caller can estimate the memory that Parse will need. It does not
// allocate.
func Count(text string) (n int) {
	s, err := newScanner(text)
	s.literalsOnly = true
	for err == nil && s.err == nil && n <= maxTokens {
		if kind, _ := s.next(); kind == kindEOF {
			break
		}
		n++
	}
	return n
}

// lower converts ASCII letters to lower case, in place.
func lower(word []byte) {
	for i, c := range word {
		if classes[c]&upperClass != 0 {
			word[i] = c | 0x20
		}
	}
}

// WithoutLiterals returns the text of a statement without comments, and with a ? in place of each literal. If the text has an invalid
// token, the result ends before that token.
func WithoutLiterals(text string) string {
	toks, _ := lex(text, nil)
	var b strings.Builder
	for i, t := range toks {
		if i > 0 && t.Start > toks[i-1].End {
			b.WriteByte(' ')
		}
		if t.Kind.isLiteral() {
			b.WriteByte('?')
		} else {
			b.WriteString(text[t.Start:t.End])
		}
	}
	return b.String()
}
