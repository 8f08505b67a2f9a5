package syntax

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"unicode"
	"unicode/utf16"
)

// TokenKind is the kind of a token.
type TokenKind uint8

// These are the kinds of tokens. A Word is a keyword, or one of true, false and null.
const (
	end TokenKind = iota
	identifier
	operator
	Word
	Integer
	Floating
	Character
	String
)

type token struct {
	kind  TokenKind
	text  string
	units []uint16
	line  int
	// glued is true if this token directly follows the previous one, without a space.
	glued bool
}

const keywords = " abstract assert boolean break byte case catch char class const continue default do double else enum extends final finally " +
	"float for goto if implements import instanceof int interface long native new package private protected public return short static " +
	"strictfp super switch synchronized this throw throws transient try void volatile while true false null _ "

// operators lists Java's operators and separators, the longer ones first. Each > is a token of its own, because it may close a list of
// type arguments.
const operators = "<<= ... << <= == != && || ++ -- += -= *= /= %= &= |= ^= -> :: ( ) { } [ ] ; , . @ = > < ! ~ ? : + - * / & | ^ %"

func fail(line int, format string, args ...any) {
	panic(&Error{Line: line, Message: fmt.Sprintf(format, args...)})
}

type lexer struct {
	src  []rune
	i    int
	line int
}

// unescape replaces the \uXXXX escapes. Java does so before it splits the source into tokens.
func unescape(text string) []rune {
	src := []rune(text)
	out, line := src[:0], 1
	for i := 0; i < len(src); i++ {
		switch r := src[i]; {
		case r == '\\' && i+1 < len(src) && src[i+1] == '\\':
			out = append(out, r, r)
			i++
		case r == '\\' && i+1 < len(src) && src[i+1] == 'u':
			for i++; i < len(src) && src[i] == 'u'; {
				i++
			}
			n, err := strconv.ParseUint(string(src[i:min(i+4, len(src))]), 16, 16)
			if err != nil || i+4 > len(src) {
				fail(line, "Invalid unicode")
			}
			out = append(out, rune(n))
			i += 3
		default:
			if out = append(out, r); r == '\n' {
				line++
			}
		}
	}
	return out
}

func tokens(text string) []token {
	l := &lexer{src: unescape(text), line: 1}
	var all []token
	for {
		before := l.i
		l.skipSpace()
		glued := l.i == before
		t := l.next()
		t.line, t.glued = l.line, glued
		if all = append(all, t); t.kind == end {
			return all
		}
	}
}

// peek returns the character n places ahead, or -1.
func (l *lexer) peek(n int) rune {
	if l.i+n < len(l.src) {
		return l.src[l.i+n]
	}
	return -1
}

func (l *lexer) advance() {
	if l.peek(0) == '\n' || l.peek(0) == '\r' && l.peek(1) != '\n' {
		l.line++
	}
	l.i++
}

func (l *lexer) atLineEnd() bool { return l.peek(0) == '\n' || l.peek(0) == '\r' || l.peek(0) < 0 }

func (l *lexer) skipSpace() {
	for {
		switch r := l.peek(0); {
		case r == ' ' || r == '\t' || r == '\f' || r == '\n' || r == '\r':
			l.advance()
		case r == '/' && l.peek(1) == '/':
			for !l.atLineEnd() {
				l.i++
			}
		case r == '/' && l.peek(1) == '*':
			line := l.line
			for l.i += 2; l.peek(0) != '*' || l.peek(1) != '/'; l.advance() {
				if l.peek(0) < 0 {
					fail(line, "Unexpected end of comment")
				}
			}
			l.i += 2
		default:
			return
		}
	}
}

func isDigit(r rune) bool  { return r >= '0' && r <= '9' }
func isLetter(r rune) bool { return r == '_' || r == '$' || unicode.IsLetter(r) }

// IsIdentifier reports whether the string is a valid name for a Java variable.
func IsIdentifier(name string) bool {
	other := func(r rune) bool { return !isLetter(r) && !isDigit(r) }
	return name != "" && !isDigit(rune(name[0])) && !strings.ContainsFunc(name, other) && !strings.Contains(keywords, " "+name+" ")
}

func (l *lexer) next() token {
	start := l.i
	switch r := l.peek(0); {
	case r < 0:
		return token{kind: end, text: "}"}
	case isLetter(r):
		for isLetter(l.peek(0)) || isDigit(l.peek(0)) {
			l.i++
		}
		text := string(l.src[start:l.i])
		if IsIdentifier(text) {
			return token{kind: identifier, text: text}
		}
		return token{kind: Word, text: text}
	case isDigit(r) || r == '.' && isDigit(l.peek(1)):
		return l.number()
	case r == '"' || r == '\'':
		return l.quoted(r)
	}
	ahead := string(l.src[l.i:min(l.i+3, len(l.src))])
	for op := range strings.SplitSeq(operators, " ") {
		if strings.HasPrefix(ahead, op) {
			l.i += len(op)
			return token{kind: operator, text: op}
		}
	}
	fail(l.line, `Syntax error on token "Invalid Character", delete this token`)
	return token{}
}

// numberForms returns the regular expressions for integer literals and for floating-point literals. They expect text in lower case.
var numberForms = sync.OnceValues(func() (integer, floating *regexp.Regexp) {
	digits := strings.NewReplacer("D", `\d(?:[\d_]*\d)?`, "H", `[\da-f](?:[\da-f_]*[\da-f])?`)
	return regexp.MustCompile(digits.Replace(`^(?:0xH|0b[01](?:[01_]*[01])?|D)l?$`)),
		regexp.MustCompile(digits.Replace(`^(?:(?:D\.?|(?:D)?\.D)(?:e[+-]?D)?|0x(?:H\.?|(?:H)?\.H)p[+-]?D)[fd]?$`))
})

func (l *lexer) number() token {
	start, exponent := l.i, 'e'
	if l.peek(0) == '0' && unicode.ToLower(l.peek(1)) == 'x' {
		exponent = 'p'
	}
	for r := l.peek(0); isLetter(r) || isDigit(r) || r == '.' || (r == '+' || r == '-') && unicode.ToLower(l.src[l.i-1]) == exponent; r = l.peek(0) {
		l.i++
	}
	text := string(l.src[start:l.i])
	integer, floating := numberForms()
	switch lower := strings.ToLower(text); {
	case integer.MatchString(lower):
		return token{kind: Integer, text: text}
	case !floating.MatchString(lower):
		fail(l.line, "Invalid number %s", text)
	}
	return token{kind: Floating, text: text}
}

func (l *lexer) quoted(quote rune) token {
	start, units := l.i, []uint16{}
	for l.i++; l.peek(0) != quote; {
		r := l.peek(0)
		switch {
		case l.atLineEnd() && quote == '"':
			fail(l.line, "String literal is not properly closed by a double-quote")
		case l.atLineEnd():
			fail(l.line, "Invalid character constant")
		}
		if l.i++; r == '\\' {
			r = l.escape()
		}
		if r <= 0xffff {
			units = append(units, uint16(r))
		} else {
			units = utf16.AppendRune(units, r)
		}
	}
	l.i++
	t := token{kind: String, text: string(l.src[start:l.i]), units: units}
	if quote == '\'' {
		if t.kind = Character; len(units) != 1 {
			fail(l.line, "Invalid character constant")
		}
	}
	return t
}

// escape reads what follows a backslash.
func (l *lexer) escape() rune {
	if i := strings.IndexRune(`btnfr"'\`, l.peek(0)); i >= 0 {
		l.i++
		return rune("\b\t\n\f\r\"'\\"[i])
	}
	r, digits := rune(0), 0
	for ; digits < 3 && l.peek(0) >= '0' && l.peek(0) <= '7' && r < 0o40; digits++ {
		r = r*8 + l.peek(0) - '0'
		l.i++
	}
	if digits == 0 {
		fail(l.line, `Invalid escape sequence (valid ones are  \b  \t  \n  \f  \r  \"  \'  \\ )`)
	}
	return r
}
