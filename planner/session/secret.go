package session

import (
	"fmt"
	"regexp"
	"strings"
	"sync"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/parser"
	"github.com/helenusdb/helenus/planner"
)

// obscured replaces the text of a syntax error in logs and traces, because that text may quote a password.
const obscured = "Syntax Exception. Obscured for security reasons."

// beforeRoleText matches a CREATE or ALTER of a role or user, up to the opening quote of its first string literal.
var beforeRoleText = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)\b(create|alter)\s+(role|user)\b[^'$]*['$]`)
})

// tracedText returns the text of a statement as it may appear in a trace, whose readers need no right on the table. Passwords are removed.
// If the statement may name a table with masked columns, its literals are removed, and the rest of the trace shows no values either.
func (k *call) tracedText(text string) string {
	if k.namesMasked(text) {
		return parser.WithoutLiterals(text)
	}
	return withoutSecret(text)
}

// namesMasked checks whether a statement's text contains the name of a table with masked columns. If so, it sets the flag k.discreet,
// which keeps values out of the trace. It returns that flag.
func (k *call) namesMasked(text string) bool {
	if k.h.env.Masking == planner.MaskingOff || k.discreet {
		return k.discreet
	}
	lower := ""
	for t := range k.h.o.Backend.Schema().MaskedTables() {
		if lower == "" {
			lower = strings.ToLower(text)
		}
		if k.discreet = strings.Contains(lower, strings.ToLower(t.Name)); k.discreet {
			break
		}
	}
	return k.discreet
}

// tracedError returns the text of an error for a trace.
func (k *call) tracedError(err error) string {
	text := string(k.r.Body)
	e, _ := wire.AsError(err)
	if k.namesMasked(text) {
		return fmt.Sprintf("error 0x%04x", uint32(e.Code))
	}
	if e.Code == cql.CodeSyntax && cutAtPassword(text) != text {
		return obscured
	}
	if withoutSecret(text) != text {
		return cutAtPassword(err.Error())
	}
	return err.Error()
}

// withoutSecret returns a statement's text without passwords, for traces and lists that others can see. If CREATE or
// ALTER sets a role's password, it removes the password and everything after it. Source:
// org.apache.cassandra.cql3.PasswordObfuscator.
func withoutSecret(text string) string {
	if indexFold(text, "create") < 0 && indexFold(text, "alter") < 0 {
		return text
	}
	return cutAtPassword(text)
}

// cutAtPassword replaces everything after the word "password" with asterisks. If a CREATE or ALTER of a role lacks that word, the user may
// have misspelt the word. The text is then cut at its first string literal instead.
func cutAtPassword(text string) string {
	const password = "password"
	i := indexFold(text, password)
	if i >= 0 {
		return text[:i+len(password)] + " *******"
	}
	if at := beforeRoleText().FindStringIndex(text); at != nil {
		return text[:at[1]-1] + "*******"
	}
	return text
}

// indexFold is strings.Index, ignoring case. word must be ASCII.
func indexFold(text, word string) int {
	for i := range len(text) - len(word) + 1 {
		if strings.EqualFold(text[i:i+len(word)], word) {
			return i
		}
	}
	return -1
}
