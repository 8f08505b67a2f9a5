package complete

import (
	"errors"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser"
)

// This method returns, in upper case, the keywords that are allowed at this position and begin with the given partial word.
func (p *place) keywords(word string) []string {
	unwanted := func(k string) bool { return !strings.HasPrefix(k, strings.ToUpper(word)) }
	var words []string
	for _, t := range p.tokens {
		words = append(words, strings.ToUpper(t.Text))
	}
	listed, isCommand := p.Commands[strings.Join(words, " ")]
	switch {
	case p.transaction && (len(p.tokens) == 0 || p.begins("LET", "IF", "END", "COMMIT", "APPLY")):
		listed = p.transactionKeywords()
	case len(p.tokens) == 1 && p.follows("BEGIN"):
		listed = []string{"BATCH", "COUNTER", "TRANSACTION", "UNLOGGED"}
	case len(p.tokens) == 0:
		listed = p.First
	case isCommand:
	case p.begins("COPY"):
		listed = p.copyKeywords()
	case p.isAboutFeed():
		listed = p.feedKeywords()
	default:
		listed = append(p.accepted(slices.DeleteFunc(allKeywords(), unwanted)), levelKeywords(words, word)...)
	}
	if len(p.tokens) == 1 && p.follows("CREATE", "ALTER", "DROP", "DESCRIBE", "DESC") {
		listed = append(slices.Clip(listed), "CHANGEFEED")
	}
	return slices.DeleteFunc(slices.Clone(listed), unwanted)
}

// transactionKeywords returns the keywords of a transaction's own syntax, which surrounds its SELECTs and writes.
func (p *place) transactionKeywords() []string {
	switch {
	case len(p.tokens) == 0:
		return []string{"COMMIT", "DELETE", "END", "IF", "INSERT", "LET", "SELECT", "UPDATE"}
	case p.follows("COMMIT", "APPLY"):
		return []string{"TRANSACTION"}
	case p.follows("END"):
		return []string{"IF"}
	case p.begins("END"):
		return []string{"COMMIT"}
	case p.begins("LET") || p.follows("IF", "AND", "."):
		return nil
	case p.follows("IS", "NOT"):
		return []string{"NOT", "NULL"}
	}
	return []string{"AND", "IS", "THEN"}
}

func (p *place) copyKeywords() []string {
	direction := map[bool]string{true: "FROM", false: "TO"}[p.has("FROM")]
	switch {
	case p.follows("COPY", ".", "(", ",", "="):
		return nil
	case p.follows("WITH", "AND"):
		return p.CopyOptions[direction]
	case p.follows(direction):
		return []string{map[string]string{"FROM": "STDIN", "TO": "STDOUT"}[direction]}
	case p.has("WITH"):
		return []string{"AND"}
	case p.has(direction):
		return []string{"WITH"}
	}
	return []string{"FROM", "TO"}
}

// allKeywords returns all keywords that the CQL lexer knows.
func allKeywords() (words []string) {
	for k := range 256 {
		word := parser.Kind(k).String()
		if tokens, err := parser.Lex(word, nil); err == nil && len(tokens) == 1 && tokens[0].Kind.String() == word && word != "IDENT" && word[0] >= 'A' && word[0] <= 'Z' {
			words = append(words, word)
		}
	}
	return words
}

// This method filters the given keywords, and keeps the ones that can continue the statement.
//
// Where a name is allowed, the parser accepts most keywords as names, and suggesting all of them would be useless. At such a position, a
// word is kept only if the parser reads it as a keyword. That is the case if the parser accepts some continuation after this word, but
// rejects the same continuation after an ordinary name.
func (p *place) accepted(words []string) []string {
	if !viable(p.text + " " + anyName) {
		return slices.DeleteFunc(words, func(w string) bool { return !viable(p.text + " " + w) })
	}
	sequels := sliceutil.Filter([]string{anyName, "INDEX", "BY"}, func(s string) bool { return !viable(p.text + " " + anyName + " " + s) })
	return slices.DeleteFunc(words, func(w string) bool {
		if cql.IsReserved(w) || p.wantsType() && isType(w) {
			return !viable(p.text + " " + w)
		}
		return !slices.ContainsFunc(sequels, func(s string) bool { return viable(p.text + " " + w + " " + s) })
	})
}

const anyName = "x"

// This function reports whether the text is a valid statement, or the beginning of one.
func viable(text string) bool {
	_, err := parser.Parse(text)
	return err == nil || errors.Is(err, parser.ErrIncomplete)
}

// wantsType reports whether a type is expected next, because the cursor follows the name in the definition of a column or field.
func (p *place) wantsType() bool {
	n := len(p.tokens)
	return p.begins("CREATE", "ALTER") && (p.has("TABLE") || p.has("TYPE")) && !p.has("WITH") && !p.follows("(") &&
		(p.follows("<") || n > 3 && slices.ContainsFunc([]string{"(", ",", "ADD"}, p.tokens[n-2].Is))
}

func isType(word string) bool {
	return types.Native(strings.ToLower(word)) != nil || slices.Contains([]string{"FROZEN", "LIST", "MAP", "TUPLE", "VECTOR"}, word)
}
