package parser

// Kind is the kind of a token: one for each keyword, punctuation mark, and kind of literal or name. Source:
// org.apache.cassandra.cql3 Lexer.g.
type Kind uint8

// Token is a token at text[Start:End] of the statement, including quotes and escapes. Blanks and comments are not
// tokens.
type Token struct {
	Kind       Kind
	Start, End uint32
}

// The kinds that are not keywords.
const (
	kindEOF    Kind = iota
	kindBroken      // position where the lexer stopped with an error; only used within the grammar
	kindIdent
	kindQuotedName
	kindEmptyName // ""
	kindString    // '..' and $$..$$
	kindInteger
	kindFloat // including NaN and Infinity
	kindBoolean
	kindDuration
	kindUUID
	kindHex
	kindMarker    // ?
	kindExpr      // expr( is a single token, as in Cassandra's grammar
	kindSemicolon // ;
	kindLParen    // (
	kindRParen    // )
	kindLBracket  // [
	kindRBracket  // ]
	kindLBrace    // {
	kindRBrace    // }
	kindComma     // ,
	kindDot       // .
	kindRange     // ..
	kindColon     // :
	kindPlus      // +
	kindMinus     // -
	kindStar      // *
	kindSlash     // /
	kindPercent   // %
	kindAddTo     // +=
	kindSubFrom   // -=
	kindEQ        // =
	kindLT        // <
	kindLE        // <=
	kindGT        // >
	kindGE        // >=
	kindNEQ       // !=
	firstKeyword
)

// spelling holds the text of each punctuation mark, and the names of the other kinds in error messages.
var spelling = [firstKeyword]string{
	kindEOF: "EOF", kindBroken: "BROKEN", kindIdent: "IDENT", kindQuotedName: "QUOTED_NAME", kindEmptyName: "EMPTY_QUOTED_NAME",
	kindString: "STRING_LITERAL", kindInteger: "INTEGER", kindFloat: "FLOAT", kindBoolean: "BOOLEAN",
	kindDuration: "DURATION", kindUUID: "UUID", kindHex: "HEXNUMBER", kindMarker: "?", kindExpr: "expr(", kindSemicolon: ";",
	kindLParen: "(", kindRParen: ")", kindLBracket: "[", kindRBracket: "]", kindLBrace: "{", kindRBrace: "}",
	kindComma: ",", kindDot: ".", kindRange: "..", kindColon: ":", kindPlus: "+", kindMinus: "-", kindStar: "*",
	kindSlash: "/", kindPercent: "%", kindAddTo: "+=", kindSubFrom: "-=", kindEQ: "=", kindLT: "<", kindLE: "<=",
	kindGT: ">", kindGE: ">=", kindNEQ: "!=",
}

// isLiteral reports whether a token of kind k is a literal, which Shape replaces by a placeholder. NULL does not count, because it is a
// keyword.
func (k Kind) isLiteral() bool { return k >= kindString && k <= kindHex }

// String returns the name of the kind. For a punctuation mark that is its text, and for a keyword it is the word in upper case. Any other
// kind has the name that ANTLR gives it.
func (k Kind) String() string {
	if k < firstKeyword {
		return spelling[k]
	}
	if int(k-firstKeyword) < len(keywords) {
		return keywords[k-firstKeyword].word
	}
	return "unknown"
}
