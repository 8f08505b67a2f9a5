package parser

import (
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/helenusdb/helenus/cql"
)

// These constants limit one statement. maxStatement is the maximum size of a frame body. maxTokens keeps the memory for parsing below 100
// MiB: the parser library needs 72 bytes per token, in a slice that grows. maxDepth limits recursion through brackets, nested types, type
// hints and signs. maxChain limits the length of chains such as "a + b + c" and "a.b.c", whose trees are as deep as the chains are long.
//
// maxDepth leaves room for a literal of the deepest type that a schema can hold, inside a few brackets of its statement.
//
// Deviation: Cassandra has no such limits; deep nesting ends with a stack overflow of its thread.
const (
	maxStatement = 16 << 20
	maxTokens    = 1 << 19
	maxDepth     = 72
	maxChain     = 1000
)

// scanner splits a statement into tokens. Like Cassandra's generated lexer, it first selects a rule by looking ahead. If that rule then
// does not match, the scanner fails, even if a shorter token would match. For example, "1a" is an invalid UUID, and "-i" is an invalid
// -Infinity. Source: Lexer.g as in 5.0.6.
type scanner struct {
	text string
	pos  int
	// depth counts the open brackets. angles counts the open angle brackets (<) of types.
	depth, angles int
	// last is the kind of the previous token.
	last Kind
	// literalsOnly classifies every word that is not a literal as kindIdent, which is enough for Shape.
	literalsOnly bool
	// upper says whether the last word has capitals.
	upper bool
	err   *lexError
}

// lexError says where and why the lexer stopped. If its class is placedError, the client gets msg with the line and column added. With any
// other class, msg is the complete message. The class boundError means that a limit was exceeded, and is not a syntax error.
type lexError struct {
	offset int
	msg    string
	class  lexClass
}

// lexClass is the kind of a lexError, which determines its wording.
type lexClass uint8

// The classes of lexError.
const (
	placedError lexClass = iota
	plainError
	boundError
)

// Lex splits the text into tokens and appends them to toks. It allocates only if toks must grow or there is an error. The error is a
// *cql.Error with the code 0x2000, or 0x2200 for a statement that exceeds the limits. Along with an error, Lex returns the tokens that
// precede the faulty place.
func Lex(text string, toks []Token) ([]Token, error) {
	toks, lexErr := lex(text, toks)
	if lexErr != nil {
		return toks, lexErr.answer(text)
	}
	return toks, nil
}

// lex splits text into tokens as Lex does, but returns a *lexError. The parser needs the error in that form, because it may have to report
// a grammar error at an earlier token instead.
func lex(text string, toks []Token) ([]Token, *lexError) {
	s, err := newScanner(text)
	if err != nil {
		return toks, err
	}
	first := len(toks)
	for {
		kind, start := s.next()
		if s.err != nil {
			return toks, s.err
		}
		if kind == kindEOF {
			return toks, nil
		}
		if len(toks)-first >= maxTokens {
			return toks, tooManyTokens(start)
		}
		toks = append(toks, Token{kind, uint32(start), uint32(s.pos)})
	}
}

// tooManyTokens returns the error for a statement with more than maxTokens tokens.
func tooManyTokens(offset int) *lexError {
	return &lexError{offset, "Statement has more than " + strconv.Itoa(maxTokens) + " tokens", boundError}
}

// newScanner checks the length and encoding of text.
func newScanner(text string) (scanner, *lexError) {
	if len(text) > maxStatement {
		return scanner{}, &lexError{0, "Statement has more than " + strconv.Itoa(maxStatement) + " bytes", boundError}
	}
	if !utf8.ValidString(text) {
		at := 0
		for r, n := utf8.DecodeRuneInString(text); r != utf8.RuneError || n > 1; r, n = utf8.DecodeRuneInString(text[at:]) {
			at += n
		}
		return scanner{}, &lexError{at, "no viable alternative at character '\ufffd'", placedError}
	}
	return scanner{text: text}, nil
}

// answer returns the error for the client.
func (e *lexError) answer(text string) *cql.Error {
	switch e.class {
	case plainError:
		return syntaxError(e.msg)
	case boundError:
		return cql.Invalidf("%s", e.msg)
	}
	line, column := position(text, e.offset)
	return syntaxError("line " + strconv.Itoa(line) + ":" + strconv.Itoa(column) + " " + e.msg)
}

// at returns the byte at offset i, 0 beyond the end.
func (s *scanner) at(i int) byte {
	if i < len(s.text) {
		return s.text[i]
	}
	return 0
}

// This method stops the scanner with an error in ANTLR's wording. The message consists of the string "before", the character at the given
// offset in quotes, and the string "after".
func (s *scanner) fail(offset int, before, after string) Kind {
	char := "<EOF>"
	if offset < len(s.text) {
		r, _ := utf8.DecodeRuneInString(s.text[offset:])
		switch {
		case r == '\n':
			char = `\n`
		case r == '\t':
			char = `\t`
		case r == '\r':
			char = `\r`
		case r > 0xffff:
			char = "?" // ANTLR would see only half of a surrogate pair, and prints it as ?.
		default:
			char = string(r)
		}
	}
	s.err = &lexError{offset, before + "'" + char + "'" + after, placedError}
	return kindEOF
}

// noViable reports a character that cannot start a token.
func (s *scanner) noViable(offset int) Kind {
	return s.fail(offset, "no viable alternative at character ", "")
}

// This method stops the scanner with an error about a wrong character. The parameter "want" describes the expected character in ANTLR's
// words. ANTLR says "set null" if several characters were allowed.
func (s *scanner) mismatch(offset int, want string) Kind {
	return s.fail(offset, "mismatched character ", " expecting "+want)
}

// next returns the next token's kind and start. The token ends at s.pos. At the end, and after errors (s.err), it
// returns kindEOF.
func (s *scanner) next() (Kind, int) {
	if !s.skip() {
		return kindEOF, s.pos
	}
	start := s.pos
	if start >= len(s.text) {
		return kindEOF, start
	}
	kind := s.token(start)
	if s.err == nil {
		s.nest(kind, start)
	}
	if s.err != nil {
		return kindEOF, start
	}
	s.last = kind
	return kind, start
}

// skip skips blanks and comments. It returns false for an unclosed comment.
func (s *scanner) skip() bool {
	for s.pos < len(s.text) {
		switch c := s.text[s.pos]; {
		case classes[c] == blankClass:
			s.pos++
		case classes[c] != 0:
			return true
		case c == '-' && s.at(s.pos+1) == '-', c == '/' && s.at(s.pos+1) == '/':
			end := strings.IndexAny(s.text[s.pos:], "\n\r")
			if end < 0 {
				s.mismatch(len(s.text), "set null")
				return false
			}
			s.pos += end + 1
		case c == '/' && s.at(s.pos+1) == '*':
			end := strings.Index(s.text[s.pos+2:], "*/")
			if end < 0 {
				s.mismatch(len(s.text), "'*'")
				return false
			}
			s.pos += end + 4
		default:
			return true
		}
	}
	return true
}

// nest limits the nesting of brackets and type parameters, before any recursive code processes them.
func (s *scanner) nest(kind Kind, start int) {
	switch kind {
	case kindLParen, kindLBracket, kindLBrace, kindExpr:
		s.depth++
	case kindRParen, kindRBracket, kindRBrace:
		s.depth--
	case kindLT:
		switch s.last {
		case wordMap, wordList, wordSet, wordTuple, wordVector, wordFrozen:
			s.angles++
		}
	case kindGT:
		s.angles = max(0, s.angles-1)
	case wordAnd:
		s.angles = 0 // The open angle brackets were comparisons, as in "list < 5 AND ...".
	}
	if s.depth > maxDepth || s.angles > 2*maxDepth { // each level of a type may be wrapped in frozen<>
		s.err = tooDeep(start)
	}
}

// tooDeep returns the error for nesting deeper than maxDepth.
func tooDeep(offset int) *lexError {
	return &lexError{offset, "statement is nested deeper than " + strconv.Itoa(maxDepth) + " levels", placedError}
}

// This array gives the token kind for each character that is a complete token by itself.
var simple = [128]Kind{
	'?': kindMarker, ';': kindSemicolon, '(': kindLParen, ')': kindRParen, '[': kindLBracket, ']': kindRBracket,
	'{': kindLBrace, '}': kindRBrace, ',': kindComma, ':': kindColon, '*': kindStar, '/': kindSlash, '%': kindPercent,
	'=': kindEQ,
}

// token scans the token at start and moves s.pos to its end.
func (s *scanner) token(start int) Kind {
	c := s.text[start]
	if c < 128 && simple[c] != 0 {
		s.pos = start + 1
		return simple[c]
	}
	switch {
	case isLetter(c):
		return s.word(start)
	case isDigit(c):
		return s.number(start, start)
	}
	switch c {
	case '\'':
		return s.quoted(start)
	case '"':
		return s.name(start)
	case '$':
		return s.dollars(start)
	case '-':
		return s.minus(start)
	case '+':
		return s.pair(start, '=', kindAddTo, kindPlus)
	case '<':
		return s.pair(start, '=', kindLE, kindLT)
	case '>':
		return s.pair(start, '=', kindGE, kindGT)
	case '.':
		return s.pair(start, '.', kindRange, kindDot)
	case '!':
		if s.at(start+1) != '=' {
			return s.mismatch(start+1, "'='")
		}
		s.pos = start + 2
		return kindNEQ
	}
	return s.noViable(start)
}

// This method scans an operator of one or two characters. If the character after the one at "start" equals the parameter "second", the
// token has two characters and gets the kind "double". Otherwise the token has one character and gets the kind "single".
func (s *scanner) pair(start int, second byte, double, single Kind) Kind {
	if s.at(start+1) == second {
		s.pos = start + 2
		return double
	}
	s.pos = start + 1
	return single
}

// quoted scans a string literal in single quotes.
func (s *scanner) quoted(start int) Kind {
	for i := start + 1; ; i += 2 {
		end := strings.IndexByte(s.text[i:], '\'')
		if end < 0 {
			return s.mismatch(len(s.text), "'''")
		}
		i += end
		if s.at(i+1) != '\'' {
			s.pos = i + 1
			return kindString
		}
	}
}

// name scans a name in double quotes.
func (s *scanner) name(start int) Kind {
	for i := start + 1; ; i += 2 {
		end := strings.IndexByte(s.text[i:], '"')
		if end < 0 {
			return s.mismatch(len(s.text), `'"'`)
		}
		i += end
		if s.at(i+1) != '"' {
			s.pos = i + 1
			if s.pos == start+2 {
				return kindEmptyName
			}
			return kindQuotedName
		}
	}
}

// dollars scans a string literal of the form $$text$$. If the string is not closed, it mimics Cassandra's lexer, which stops one character
// before the end of the text and reports that character.
func (s *scanner) dollars(start int) Kind {
	if s.at(start+1) != '$' {
		return s.mismatch(start+1, "'$'")
	}
	end := strings.Index(s.text[start+2:], "$$")
	if end >= 0 {
		s.pos = start + end + 4
		return kindString
	}
	last := len(s.text) - 1
	for last > start+2 && !utf8.RuneStart(s.text[last]) {
		last--
	}
	if last < start+2 || s.text[last] == '$' {
		last = len(s.text)
	}
	return s.mismatch(last, "'$'")
}

// This method scans a name, a keyword, a UUID that begins with a letter, an ISO duration, or the token "expr(".
func (s *scanner) word(start int) Kind {
	text, c := s.text, s.text[start]
	end, seen := start+1, classes[c]
	for end < len(text) {
		class := classes[text[end]]
		if class&(digitClass|letterClass|underscoreClass) == 0 {
			break
		}
		seen |= class
		end++
	}
	s.upper = seen&upperClass != 0
	next := s.at(end)
	if next == '-' {
		if end-start == 8 && hexRun(s.text[start:end]) == 8 {
			return s.uuid(start)
		}
		if end-start == 5 && s.text[start] == 'P' && digitRun(s.text[start+1:end]) == 4 {
			return s.isoAlternative(end)
		}
	}
	s.pos = end
	word := s.text[start:end]
	if next == '(' && word == "expr" {
		s.pos = end + 1
		return kindExpr
	}
	if word[0] == 'P' && len(word) > 2 {
		if stop, bad := isoPeriod(s.text, start+1); bad < 0 && stop == end {
			return kindDuration
		}
	}
	if s.literalsOnly {
		switch c | 0x20 {
		case 't', 'f', 'n', 'i':
		default:
			return kindIdent
		}
	}
	return wordKind(word)
}

// minus scans a token that begins with - and is not a comment.
func (s *scanner) minus(start int) Kind {
	switch c := s.at(start + 1); c {
	case 'n', 'N':
		return s.negative(start, "nan")
	case 'i', 'I':
		return s.negative(start, "infinity")
	case 'P':
		stop, bad := isoPeriod(s.text, start+2)
		if stop == start+6 && s.at(stop) == '-' {
			return s.isoAlternative(stop)
		}
		if bad >= 0 {
			return s.noViable(bad)
		}
		s.pos = stop
		return kindDuration
	default:
		if isDigit(c) {
			return s.number(start, start+1)
		}
		return s.pair(start, '=', kindSubFrom, kindMinus)
	}
}

// negative scans -nan and -infinity.
func (s *scanner) negative(start int, word string) Kind {
	for i := 0; i < len(word); i++ {
		if s.at(start+1+i)|0x20 != word[i] {
			return s.mismatch(start+1+i, "set null")
		}
	}
	s.pos = start + 1 + len(word)
	return kindFloat
}

// tooLarge reports whether a floating point literal exceeds the range of a double. Cassandra detects this while
// parsing, because it converts the literal to find the best type.
func tooLarge(literal string) bool {
	f, _ := strconv.ParseFloat(literal, 64)
	return math.IsInf(f, 0)
}

// The classes of ASCII characters, as bits.
const (
	digitClass = 1 << iota
	letterClass
	underscoreClass
	hexClass
	blankClass
	upperClass
)

// classes holds the classes of each byte; bytes above ASCII have none.
var classes = func() (t [256]uint8) {
	for c := 'a'; c <= 'z'; c++ {
		t[c], t[c-'a'+'A'] = letterClass, letterClass|upperClass
	}
	for c := 'a'; c <= 'f'; c++ {
		t[c] |= hexClass
		t[c-'a'+'A'] |= hexClass
	}
	for c := '0'; c <= '9'; c++ {
		t[c] = digitClass | hexClass
	}
	t['_'] = underscoreClass
	t[' '], t['\t'], t['\n'], t['\r'] = blankClass, blankClass, blankClass, blankClass
	return t
}()

// isDigit reports whether c is one of 0 to 9.
func isDigit(c byte) bool { return classes[c]&digitClass != 0 }

// isLetter reports whether c is an ASCII letter.
func isLetter(c byte) bool { return classes[c]&letterClass != 0 }

// isHex reports whether c is a hexadecimal digit.
func isHex(c byte) bool { return classes[c]&hexClass != 0 }

// digitRun returns the number of digits at the start of text.
func digitRun(text string) int {
	n := 0
	for n < len(text) && isDigit(text[n]) {
		n++
	}
	return n
}

// hexRun counts the hexadecimal digits at the start of text. It stops counting at 9, which is enough to recognise the 8 digits that begin
// a UUID.
func hexRun(text string) int {
	n := 0
	for n < len(text) && n < 9 && isHex(text[n]) {
		n++
	}
	return n
}
