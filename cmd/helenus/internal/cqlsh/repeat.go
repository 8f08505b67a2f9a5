package cqlsh

import (
	"context"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client/script"
	"github.com/helenusdb/helenus/parser"
)

// conditionWithin is the number of tokens within which every statement has its IF EXISTS or IF NOT EXISTS.
const conditionWithin = 10

// repeatable rewrites a statement so that it also succeeds if it has been applied before. Any other fault of the statement still fails it.
// The membership of a role has no such form. For it, the result "undo" is a statement that must run first, and that may fail.
func repeatable(text string) (undo, again string) {
	words := script.Tokens(text)
	isAny := func(i int, choices ...string) bool {
		return i < len(words) && slices.ContainsFunc(choices, words[i].Is)
	}
	switch {
	case len(words) > 3 && isAny(0, "GRANT") && isAny(2, "TO"):
		return "REVOKE " + words[1].Text + " FROM " + words[3].Text, text
	case len(words) > 3 && isAny(0, "REVOKE") && isAny(2, "FROM"):
		return "GRANT " + words[1].Text + " TO " + words[3].Text, text
	case !isAny(0, "CREATE", "DROP", "ALTER", "ADD"):
		return "", text
	}
	// The grammar knows where each kind of statement takes its condition.
	for i, word := range words[:min(len(words), conditionWithin)] {
		if isAny(0, "ALTER") && !isAny(i, "ADD", "DROP", "RENAME") {
			continue
		}
		for _, condition := range []string{" IF NOT EXISTS ", " IF EXISTS "} {
			again = text[:word.End] + condition + text[word.End:]
			if _, err := parser.ParseIn(cql.Dialect6, again); err == nil && !isAny(1, "OR") {
				return "", again
			}
		}
	}
	return "", text
}

// prepareRepeat returns the statement to run in place of one that may have been applied already.
func (sh *shell) prepareRepeat(ctx context.Context, st script.Statement) script.Statement {
	var undo string
	if undo, st.Text = repeatable(st.Text); undo != "" {
		_ = sh.query(ctx, script.Statement{Text: undo}) // it fails if the statement was not applied
	}
	return st
}
