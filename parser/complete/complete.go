// Package complete suggests how an unfinished statement may continue. It asks the parser which keywords are accepted at the cursor, so the
// suggestions always match the grammar. Names come from the server's schema.
package complete

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/client/script"
)

// Completer completes statements for a session.
type Completer struct {
	Session *remote.Session
	// First lists the words with which a statement can begin.
	First []string
	// Commands maps the beginning of a shell command, in upper case, to the words that follow it.
	Commands map[string][]string
	// CopyOptions maps the words FROM and TO to the options that COPY accepts in that direction.
	CopyOptions map[string][]string
	// Files enables the completion of local file names, for the commands that take a file.
	Files bool
}

// Complete returns the partial word at the cursor, and the choices that may replace that word. The parameters "before" and "after" hold
// the text on the two sides of the cursor.
func (c *Completer) Complete(ctx context.Context, before, after string) (word string, choices []string) {
	tokens, transaction := statementOf(script.Tokens(before), len(before))
	if n := len(tokens) - 1; n >= 0 && tokens[n].End == len(before) && tokens[n].Kind != script.Mark {
		last := tokens[n]
		if c.Files && last.Kind == script.String && last.Closer == "'" && slices.ContainsFunc([]string{"SOURCE", "CAPTURE", "COPY"}, tokens[0].Is) {
			return last.Text[1:], files(last.Text[1:])
		}
		word, tokens, before = last.Text, tokens[:n], before[:last.Start]
	}
	p := place{Completer: c, tokens: tokens, transaction: transaction, all: append(slices.Clip(tokens), script.Tokens(after)...)}
	if len(tokens) > 0 {
		p.text = before[tokens[0].Start:]
	}
	found := map[string]bool{}
	for _, keyword := range p.keywords(word) {
		if word != "" && word == strings.ToLower(word) { // offer lower case if the user has typed lower case
			keyword = strings.ToLower(keyword)
		}
		found[keyword+" "] = true
	}
	for _, name := range p.names(ctx) {
		if strings.HasPrefix(name, word) || name[0] != '"' && strings.HasPrefix(name, strings.ToLower(word)) {
			found[name] = true
		}
	}
	return word, slices.Sorted(maps.Keys(found))
}

// statementOf returns the tokens of the last statement, which may be inside a batch or a transaction. It also reports whether that
// statement is inside a transaction. The parameter "end" is the length of the text from which the tokens come.
func statementOf(tokens []script.Token, end int) (last []script.Token, transaction bool) {
	from := 0
	for i, t := range tokens {
		after := func(word string) bool { return i > 0 && tokens[i-1].Is(word) }
		switch {
		// Skip the last word, because it is still being typed.
		case t.End == end && t.Kind == script.Word:
		case t.Is("TRANSACTION") && after("BEGIN"):
			from, transaction = i+1, true
		case t.Is("TRANSACTION") && (after("COMMIT") || after("APPLY")):
			transaction = false
		case t.Is(";"), t.Is("BATCH") && tokens[from].Is("BEGIN") && !after("APPLY"),
			transaction && (t.Is("THEN") || t.Is("(") && after("=") && tokens[from].Is("LET")):
			from = i + 1
		}
	}
	return tokens[from:], transaction
}

// A place is the position in a statement at which a word is to be completed. The field "tokens" holds the statement's tokens before that
// word, and the field "text" holds the text of those tokens. The field "all" holds the tokens on both sides of the cursor.
type place struct {
	*Completer
	tokens, all []script.Token
	text        string
	// transaction says that the statement is inside a transaction.
	transaction bool
}

// follows reports whether the last token is one of the words.
func (p *place) follows(words ...string) bool {
	return len(p.tokens) > 0 && slices.ContainsFunc(words, p.tokens[len(p.tokens)-1].Is)
}

func (p *place) begins(words ...string) bool {
	return len(p.tokens) > 0 && slices.ContainsFunc(words, p.tokens[0].Is)
}

func (p *place) has(word string) bool {
	return slices.ContainsFunc(p.tokens, func(t script.Token) bool { return t.Is(word) })
}

// This function returns the paths that begin with the given text. The path of a file ends with the closing quote, and the path of a folder
// ends with a slash.
func files(typed string) (paths []string) {
	folder, prefix := filepath.Split(typed)
	path := folder
	if home, err := os.UserHomeDir(); err == nil && strings.HasPrefix(path, "~/") {
		path = home + path[1:]
	}
	entries, _ := os.ReadDir(filepath.Clean(path)) // nothing is offered in a folder that cannot be read
	for _, e := range entries {
		if end := map[bool]string{true: "/", false: "'"}[e.IsDir()]; strings.HasPrefix(e.Name(), prefix) {
			paths = append(paths, folder+e.Name()+end)
		}
	}
	return paths
}
