package parser

import (
	"errors"
	"sort"
	"strconv"
	"strings"

	"github.com/alecthomas/participle/v2"

	"github.com/helenusdb/helenus/cql"
)

// ErrIncomplete is the cause of the error for a statement that ends too early.
var ErrIncomplete = errors.New("the statement is incomplete")

// answer returns the error for the client, worded as ANTLR words it. The message has the token's line and column, the problem, and the
// part of the statement around the token.
func (u *unexpected) answer(text string, toks []Token) error {
	at := tokenAt(toks, u.token.Pos.Offset)
	what, msg, cause := "<EOF>", "line 0:-1 ", ErrIncomplete
	if at < len(toks) {
		what, cause = shownText(text, toks[at]), nil
		line, column := position(text, int(toks[at].Start))
		msg = "line " + strconv.Itoa(line) + ":" + strconv.Itoa(column) + " "
	}
	if u.want == kindEOF && !u.atEnd() {
		msg += "no viable alternative at input '" + what + "'"
	} else {
		msg += "mismatched input '" + what + "' expecting " + u.want.expected()
	}
	if from := tokenAt(toks, u.from); from < len(toks) {
		last := at
		if u.want == wordFrom && toks[at-1].Kind != kindStar {
			last = len(toks) // Cassandra's parser has looked further ahead here to distinguish the selectors.
		}
		msg += snippet(text, toks, from, last)
	}
	return syntaxError(msg).Because(cause)
}

// longestMessage is the maximum length of an error message in bytes. A limit is needed because a message may quote the statement, and the
// protocol allows at most 65535 bytes.
const longestMessage = 1 << 15

// syntaxError returns a SyntaxException. It shortens a message that is too long.
func syntaxError(message string) *cql.Error {
	if len(message) > longestMessage {
		message = strings.ToValidUTF8(message[:longestMessage], "")
	}
	return cql.Syntaxf("%s", message)
}

// tokenAt returns the index of the token at the given offset, or len(toks) if the offset is after the last token.
func tokenAt(toks []Token, offset int) int {
	return sort.Search(len(toks), func(i int) bool { return int(toks[i].Start) >= offset })
}

// atEnd reports whether the unexpected token comes after a complete statement.
func (u *unexpected) atEnd() bool { return u.Msg == behindStatement }

// behindStatement is the message for a token after a complete statement.
const behindStatement = "expected the end"

// This method returns the name of the token kind as it appears after the word "expecting" in an error message.
func (k Kind) expected() string {
	switch {
	case k >= firstKeyword:
		return "K_" + k.String()
	case k == kindEOF || isLetter(k.String()[0]):
		return k.String()
	}
	return "'" + k.String() + "'"
}

// This function converts an error of the parser library participle into an *unexpected. The library considers only the last alternative of
// a rule, so its message always names a single expected token. Where several tokens are allowed, Cassandra's parser names none. In those
// places the conversion drops the expected token.
func described(e *participle.UnexpectedTokenError, toks []Token) *unexpected {
	u := &unexpected{participle.ParseError{Pos: e.Unexpected.Pos}, e.Unexpected, e.Unexpected.Pos.Offset, kindEOF}
	at := tokenAt(toks, u.from)
	if at == 0 {
		return u
	}
	if toks[0].Kind.opensMany() && at == 1 {
		u.from = int(toks[0].Start) // Cassandra's parser chooses among the CREATE statements, for example, from the first word on.
		return u
	}
	_, want, ok := strings.Cut(e.Message(), "(expected ")
	if !ok {
		u.Msg = behindStatement
		return u
	}
	u.want = wanted(want)
	if toks[at-1].Kind.describes() {
		u.want = kindEOF
	}
	return u
}

// opensMany reports whether several statements begin with the keyword k.
func (k Kind) opensMany() bool {
	switch k.String() {
	case "CREATE", "ALTER", "DROP", "GRANT", "REVOKE", "LIST":
		return true
	}
	return false
}

// This method reports whether k is DESCRIBE or DESC. In Cassandra's grammar, a single rule covers everything after these keywords.
func (k Kind) describes() bool {
	switch k.String() {
	case "DESCRIBE", "DESC":
		return true
	}
	return false
}

// This function returns the kind of token that the parser library participle expected, or kindEOF if that is unknown. The parameter
// "grammar" is participle's description of the expected input. That description begins with either a quoted word or the name of a grammar
// rule.
func wanted(grammar string) Kind {
	if word, ok := strings.CutPrefix(grammar, `"`); ok {
		word, _, _ = strings.Cut(word, `"`)
		if k := wordKind(word); k >= firstKeyword {
			return k
		}
		for p, spelled := range spelling {
			if word == spelled {
				return Kind(p)
			}
		}
		return kindEOF
	}
	switch name, _, _ := strings.Cut(grammar, " "); strings.TrimRight(name, ")") {
	case "text":
		return kindString
	case "integer":
		return kindInteger
	case "boolean":
		return kindBoolean
	case "languageName":
		return kindIdent
	case "constants":
		return kindLBrace
	case "columnList", "termList":
		return kindLParen
	}
	return kindEOF
}
