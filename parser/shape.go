package parser

import "strings"

// Shape appends the shape of a statement to dst, and its literals to lits. In the shape, each literal is replaced by $
// and a letter for its kind, words are in lower case, comments and trailing semicolons are removed, and tokens are
// separated by one blank; quoted names stay unchanged. Statements with the same shape have the same tree except for the
// texts of literals. A literal's index in lits is its Slot in the tree. So plans can be cached by shape if
// Parsed.Shaped is set. A shape is not valid CQL.
//
// Shape does not allocate if dst and lits are large enough and no string has doubled quotes. It returns the same errors
// as Lex; only Parse detects others.
func Shape(text string, dst []byte, lits []Literal) ([]byte, []Literal, error) {
	s, err := newScanner(text)
	if err != nil {
		return dst, lits, err.answer(text)
	}
	s.literalsOnly = true
	first := len(dst)
	semicolons := 0
	for {
		kind, start := s.next()
		if s.err != nil {
			return dst, lits, s.err.answer(text)
		}
		if kind == kindEOF {
			return dst, lits, nil
		}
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

// Count returns how many tokens of a statement Shape or Parse may keep. It does not allocate.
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

// WithoutLiterals returns a statement with a ? for each literal, and without comments. It ends before an invalid token.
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
