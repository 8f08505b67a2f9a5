package parser

import (
	"errors"
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/alecthomas/participle/v2"
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser/ast"
)

// maxMarkers is the maximum number of bind markers in a statement. Source: org.apache.cassandra.cql3.QueryProcessor.
const maxMarkers = 65535

// Parsed is a parsed statement. Its texts may share the memory of the statement's text.
type Parsed struct {
	Statement ast.Statement
	// Markers holds the name of each bind marker, in lower case and in the order of the text. A plain ? has the name "". A name that is
	// used twice occurs twice. ast.Marker.Index is an index into this list.
	Markers []string
	// Literals holds the constants in the order of the text. ast.Literal.Slot is the index in this list.
	Literals []Literal
	// Shaped says that the tree can be reused for every statement that differs only in its literals (see Shape). That is possible if the
	// tree refers to literals only by their index. Shaped is false if the tree contains the text of a literal, as in schema statements. It
	// is also false for a type hint with a Java class or a vector dimension.
	Shaped bool
}

// Parse parses one statement of CQL 3.4.7, which may be followed by semicolons. Errors have the type *cql.Error. A syntax error has the
// code 0x2000, and Cassandra's position and wording. The code is 0x2200 if the statement has too many markers or exceeds another limit.
func Parse(text string) (*Parsed, error) { return ParseIn(cql.Dialect5, text) }

// ParseIn parses one statement as Parse does, but in the given CQL dialect.
func ParseIn(d cql.Dialect, text string) (*Parsed, error) {
	toks, lexErr := lex(text, make([]Token, 0, min(len(text)/4, 1024)))
	if lexErr != nil && lexErr.class == boundError {
		return nil, lexErr.answer(text)
	}
	explaining := explainWords(text, toks)
	toks = toks[explaining:]
	s, b := &stream{text: text, toks: toks, broken: lexErr != nil}, builder{}
	if d == cql.Dialect6 {
		if s.mode = modeSix; beginsTransaction(text, toks) {
			s.mode = modeTransaction
		}
	}
	statement, err := b.parse(s)
	if err != nil {
		return nil, answerTo(err, text, toks, lexErr)
	}
	p := &Parsed{Statement: statement}
	if b.err != nil {
		return nil, b.err
	}
	p.Literals = literals(text, toks)
	p.Shaped = shaped(p.Statement)
	p.Markers = number(p.Statement)
	if len(p.Markers) > maxMarkers {
		return nil, cql.Invalidf("Too many markers(?). %d markers exceed the allowed maximum of %d", len(p.Markers), maxMarkers)
	}
	if s, ok := p.Statement.(*ast.Select); ok {
		s.Explain, s.Analyze = explaining > 0, explaining > 1
	} else if explaining > 0 {
		p.Statement, p.Shaped = &ast.ExplainChange{Change: p.Statement}, false
	}
	return p, nil
}

// explainWords returns how many tokens the prefix EXPLAIN or EXPLAIN ANALYZE takes up at the start of a SELECT, or EXPLAIN at the start
// of CREATE, ALTER or DROP. For any other statement it returns 0, so that these words cause the same syntax error as in Cassandra.
func explainWords(text string, toks []Token) (n int) {
	for _, word := range [...]string{"explain", "analyze"} {
		if n == len(toks) || toks[n].Kind != kindIdent || !strings.EqualFold(text[toks[n].Start:toks[n].End], word) {
			break
		}
		n++
	}
	if n == 0 || n == len(toks) {
		return 0
	}
	if k := toks[n].Kind; k == wordKind("SELECT") || n == 1 && (k == wordKind("CREATE") || k == wordKind("ALTER") || k == wordKind("DROP")) {
		return n
	}
	return 0
}

// parse runs the grammar on the tokens. A text without tokens is an error too.
func (b *builder) parse(s *stream) (ast.Statement, error) {
	toks := s.toks
	peeking, err := lexer.Upgrade(s)
	if err != nil {
		return nil, err
	}
	if s.mode == modeTransaction {
		tree, err := transactionGrammar().ParseFromLexer(peeking)
		if err != nil {
			return nil, err
		}
		return b.transaction(tree.Statement, s.text), nil
	}
	tree, err := grammar().ParseFromLexer(peeking)
	switch {
	case err != nil:
		return nil, err
	case tree.Statement == nil:
		return nil, (&cursor{PeekingLexer: peeking}).noViable()
	}
	return b.statement(tree.Statement, s.text, toks), nil
}

// literals returns the values of the literal tokens.
func literals(text string, toks []Token) []Literal {
	n := sliceutil.Count(toks, func(t Token) bool { return t.Kind.isLiteral() })
	if n == 0 {
		return nil
	}
	out := make([]Literal, 0, n)
	for _, t := range toks {
		if t.Kind.isLiteral() {
			out = append(out, literal(t.Kind, text[t.Start:t.End]))
		}
	}
	return out
}

// This function numbers the bind markers of a statement in the order in which they appear in the text. It returns the markers' names.
func number(s ast.Statement) []string {
	var markers []*ast.Marker
	ast.Walk(s, func(e ast.Expr) {
		if m, ok := e.(*ast.Marker); ok {
			markers = append(markers, m)
		}
	})
	if len(markers) == 0 {
		return nil
	}
	sort.Slice(markers, func(i, j int) bool { return markers[i].Index < markers[j].Index })
	names := make([]string, len(markers))
	for i, m := range markers {
		m.Index, names[i] = i, m.Name
	}
	return names
}

// This function reports whether the syntax tree refers to literals only by their indexes, and never depends on the literals' texts.
func shaped(s ast.Statement) bool {
	switch s.(type) {
	case *ast.Select, *ast.Insert, *ast.Update, *ast.Delete, *ast.Batch, *ast.Transaction, *ast.Use, *ast.Truncate, *ast.Describe:
	default:
		return false
	}
	ok := true
	ast.Walk(s, func(e ast.Expr) {
		if h, is := e.(*ast.TypeHint); is && fixedType(h.Type) {
			ok = false
		}
	})
	return ok
}

// fixedType reports whether a type contains a literal, such as a Java class name or the dimension of a vector.
func fixedType(t *ast.TypeName) bool {
	return t.Class != "" || t.Name == "vector" && !t.IsUser || slices.ContainsFunc(t.Params, fixedType)
}

// answerTo converts an error of the grammar to the error that is sent to the client. If the grammar failed at the place where the lexer
// had stopped, answerTo returns the lexer's error instead.
func answerTo(err error, text string, toks []Token, lexErr *lexError) error {
	if refused, ok := errors.AsType[*refusal](err); ok {
		switch refused.class {
		case refusedNumber:
			return numberFormat(text, refused.Msg)
		case refusedDepth:
			return tooDeep(refused.Pos.Offset).answer(text)
		case refusedChain:
			return (&lexError{refused.Pos.Offset, "more than " + strconv.Itoa(maxChain) + " operators or field names in a row", placedError}).answer(text)
		}
		return syntaxError(refused.Msg)
	}
	var bad *unexpected
	if !errors.As(err, &bad) {
		var plain *participle.UnexpectedTokenError
		if !errors.As(err, &plain) {
			return syntaxError(err.Error())
		}
		bad = described(plain, toks)
	}
	if kindOf(&bad.token) == kindBroken {
		return lexErr.answer(text)
	}
	return bad.answer(text, toks)
}

// numberFormat returns the error for a number that Java cannot parse.
func numberFormat(text, number string) *cql.Error {
	const format = "Failed parsing statement: [%s] reason: NumberFormatException For input string: %q"
	return syntaxError(fmt.Sprintf(format, text, number))
}
