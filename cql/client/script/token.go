// Package script cuts cqlsh's input into statements, and statements into tokens. It knows strings, comments and batches,
// but no grammar, because the server may know statements that Helenus does not.
package script

import (
	"strings"
	"unicode/utf8"
)

// Kind is the kind of a token.
type Kind uint8

// The kinds. A Word is a keyword, a name without quotes or a number.
const (
	// Blank is white space or a comment.
	Blank Kind = iota
	Word
	String
	QuotedName
	Mark
	Invalid
)

// Token is text[Start:End] of a statement.
type Token struct {
	Kind       Kind
	Text       string
	Start, End int
	// Closer is the text that would close an unclosed string, quoted name or comment. It is "" for all other tokens.
	Closer string
}

// Is reports whether t is the keyword or punctuation mark s, ignoring case.
func (t Token) Is(s string) bool { return strings.EqualFold(t.Text, s) }

// Value returns a string or quoted name without its quotes, and other tokens as they are.
func (t Token) Value() string {
	if t.Kind != String && t.Kind != QuotedName {
		return t.Text
	}
	text := t.Text + t.Closer
	if quote := text[:1]; quote != "$" {
		return strings.ReplaceAll(text[1:len(text)-1], quote+quote, quote)
	}
	return text[2 : len(text)-2]
}

// Name returns the identifier that t stands for: an unquoted word in lower case, or a quoted name without its quotes.
func (t Token) Name() string {
	if t.Kind == Word {
		return strings.ToLower(t.Text)
	}
	return t.Value()
}

// Tokens returns the tokens of text without blanks and comments.
func Tokens(text string) (tokens []Token) {
	for at := 0; at < len(text); {
		t := tokenAt(text, at)
		if at = t.End; t.Kind != Blank {
			tokens = append(tokens, t)
		}
	}
	return tokens
}

func tokenAt(text string, at int) Token {
	t := Token{Kind: Mark, Start: at, End: at + 1}
	switch c, rest := text[at], text[at:]; {
	case isWordByte(c) && c != '_', strings.HasPrefix(rest, "µ"):
		t.Kind = Word
		for t.End < len(text) && (isWordByte(text[t.End]) || text[t.End-1:t.End+1] == "µ") {
			t.End++
		}
	case c == ' ' || c >= '\t' && c <= '\r':
		t.Kind = Blank
	// A byte order mark can appear in the middle of a script that was concatenated from several files.
	case strings.HasPrefix(rest, "\ufeff"):
		t.Kind, t.End = Blank, at+len("\ufeff")
	case strings.HasPrefix(rest, "--"), strings.HasPrefix(rest, "//"):
		t.Kind, t.End = Blank, len(text)
		if n := strings.IndexAny(rest, "\r\n"); n >= 0 {
			t.End = at + n
		}
	case strings.HasPrefix(rest, "/*"):
		t.Kind = Blank
		t.End, t.Closer = closing(text, at+2, "*/")
	case strings.HasPrefix(rest, "$$"):
		t.Kind = String
		t.End, t.Closer = closing(text, at+2, "$$")
	case c == '\'':
		t.Kind = String
		t.End, t.Closer = closing(text, at+1, "'")
	case c == '"':
		t.Kind = QuotedName
		t.End, t.Closer = closing(text, at+1, `"`)
	case strings.IndexByte(":*;-+=%/,().<>![]{}?", c) < 0:
		_, size := utf8.DecodeRuneInString(rest)
		t.Kind, t.End = Invalid, at+size
	}
	t.Text = text[at:t.End]
	return t
}

// This function searches the text for the closing delimiter "closer", and returns the offset just after the delimiter. If the delimiter is
// not found, "end" is the length of the text, and "missing" is the delimiter. A doubled quote does not count as a delimiter.
func closing(text string, from int, closer string) (end int, missing string) {
	for {
		n := strings.Index(text[from:], closer)
		if n < 0 {
			return len(text), closer
		}
		from += n + len(closer)
		if len(closer) > 1 || !strings.HasPrefix(text[from:], closer) {
			return from, ""
		}
		from++
	}
}

func isWordByte(c byte) bool {
	return c == '_' || c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
}
