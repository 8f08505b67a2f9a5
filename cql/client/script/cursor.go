package script

import (
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
)

// Cursor reads the arguments of a command. A method that reports false has consumed nothing.
type Cursor struct{ rest []Token }

// Arguments returns a cursor that points just after the first word of a statement.
func Arguments(st Statement) *Cursor {
	tokens := Tokens(st.Text)
	if last := len(tokens) - 1; last > 0 && tokens[last].Is(";") {
		tokens = tokens[:last]
	}
	return &Cursor{tokens[1:]}
}

// Done reports whether all arguments are consumed.
func (c *Cursor) Done() bool { return len(c.rest) == 0 }

// Accept consumes the given sequence of keywords and punctuation marks if it comes next, and reports whether it did.
func (c *Cursor) Accept(words ...string) bool {
	if len(c.rest) < len(words) {
		return false
	}
	if !slices.EqualFunc(c.rest[:len(words)], words, Token.Is) {
		return false
	}
	c.rest = c.rest[len(words):]
	return true
}

// OneOf consumes one of the keywords and returns it, or returns "".
func (c *Cursor) OneOf(words ...string) string {
	for _, w := range words {
		if c.Accept(w) {
			return w
		}
	}
	return ""
}

// Take consumes the next token if it has the given kind, and returns the token's value.
func (c *Cursor) Take(kind Kind) (string, bool) {
	if c.Done() || c.rest[0].Kind != kind {
		return "", false
	}
	t := c.rest[0]
	c.rest = c.rest[1:]
	return t.Value(), true
}

// Joined consumes a run of words, minus signs and dots with no blank between them, such as -0.5 or a UUID, and returns its text.
func (c *Cursor) Joined() string {
	var text strings.Builder
	for end := -1; !c.Done(); c.rest = c.rest[1:] {
		t := c.rest[0]
		if end >= 0 && t.Start != end || t.Kind != Word && !t.Is("-") && !t.Is(".") {
			break
		}
		text.WriteString(t.Text)
		end = t.End
	}
	return text.String()
}

// Name consumes the name of a keyspace, table or column.
func (c *Cursor) Name() (string, bool) {
	if c.Done() {
		return "", false
	}
	t := c.rest[0]
	if t.Kind != QuotedName && (t.Kind != Word || t.Text[0] <= '9' || cql.IsReserved(t.Text)) {
		return "", false
	}
	c.rest = c.rest[1:]
	return t.Name(), true
}

// Qualified consumes a name with an optional keyspace.
func (c *Cursor) Qualified() (keyspace, name string, ok bool) {
	before := *c
	if name, ok = c.Name(); ok && c.Accept(".") {
		keyspace = name
		if name, ok = c.Name(); !ok {
			*c = before
		}
	}
	return keyspace, name, ok
}
