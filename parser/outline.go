package parser

import (
	"bytes"
	"unicode/utf8"
)

// MaxOutline is the length in bytes after which an outline is cut.
const MaxOutline = 4 << 10

// Outline returns the text under which the statistics show a valid statement. It overwrites buf, and allocates only if buf is too small.
//
// The outline has no comments, and a ? in place of each literal and bind marker. Blanks and the case of words are normalized. A collection
// literal or an IN list shows only "...", and a batch shows each of its different statements once. So statements that differ only in
// their values, or in the number of values, have the same outline.
func Outline(buf []byte, text string) []byte {
	o := outliner{out: buf[:0]}
	s, err := newScanner(text)
	s.literalsOnly = true
	for err == nil && len(o.out) <= MaxOutline {
		kind, start := s.next()
		if s.err != nil || kind == kindEOF {
			break
		}
		o.add(kind, text[start:min(s.pos, start+MaxOutline+1)])
	}
	if len(o.out) <= MaxOutline {
		return bytes.TrimSuffix(o.out, []byte(";"))
	}
	end := MaxOutline
	for end > 0 && !utf8.RuneStart(o.out[end]) {
		end--
	}
	return append(o.out[:end], " ..."...)
}

// outliner builds an outline from tokens.
type outliner struct {
	out []byte
	// last is the kind of the last token that is shown. If that token was one of outlineWords, "word" holds it, and "before" the word before.
	last         Kind
	word, before string
	// hidden counts the brackets that are open in a list that is not shown.
	hidden int
	// part is the offset in "out" of the current statement of a batch, or 0.
	part int
}

// outlineWords maps the words that an outline shows in upper case to that form. Keywords that are common as names are left out.
var outlineWords = func() map[string]string {
	words := map[string]string{}
	for w := range bytes.FieldsSeq([]byte("SELECT DISTINCT JSON AS FROM WHERE AND OR IN NOT CONTAINS LIKE BETWEEN GROUP ORDER BY ASC DESC ANN OF PER PARTITION " +
		"LIMIT ALLOW FILTERING INSERT INTO VALUES UPDATE SET DELETE USING TTL IF EXISTS BEGIN UNLOGGED BATCH APPLY TRANSACTION LET THEN COMMIT IS NULL EXPLAIN")) {
		words[string(bytes.ToLower(w))] = string(w)
	}
	return words
}()

func (o *outliner) add(kind Kind, token string) {
	opens := kind == kindLParen || kind == kindLBracket || kind == kindLBrace
	if o.hidden > 0 {
		if opens {
			o.hidden++
		} else if kind == kindRParen || kind == kindRBracket || kind == kindRBrace {
			if o.hidden--; o.hidden == 0 {
				o.out, o.last = append(o.out, token...), kind
			}
		}
		return
	}
	if o.last == kindColon { // this is the name of a marker, for which the colon has put a ?
		o.last = kindMarker
		return
	}
	if kind == kindSemicolon && o.last == kindSemicolon {
		return
	}
	if o.needsBlank(kind) {
		o.out = append(o.out, ' ')
	}
	word := ""
	switch {
	case kind.isLiteral() || kind == kindColon:
		o.out = append(o.out, '?')
	case kind == kindIdent || kind >= firstKeyword:
		kind, word = kindIdent, o.addWord(token)
	case opens && (kind != kindLParen || o.word == "IN"):
		o.out, o.hidden = append(append(o.out, token...), "..."...), 1
	default:
		o.out = append(o.out, token...)
	}
	if o.word != "" || kind == kindLParen {
		o.before = o.word
	}
	o.last, o.word = kind, word
}

func (o *outliner) needsBlank(kind Kind) bool {
	switch kind {
	case kindComma, kindRParen, kindDot, kindSemicolon:
		return false
	case kindLParen, kindLBracket:
		if (o.last == kindIdent || o.last == kindQuotedName) && (o.word == "" || o.word == "TTL") {
			return o.before == "INTO"
		}
	}
	return len(o.out) > 0 && o.last != kindLParen && o.last != kindDot && o.last != kindExpr
}

// addWord appends a keyword or a name, and returns it if it is one of outlineWords.
func (o *outliner) addWord(token string) string {
	at := len(o.out)
	o.out = append(o.out, token...)
	lower(o.out[at:])
	word := outlineWords[string(o.out[at:])]
	if word == "" || o.last == kindDot {
		return ""
	}
	switch o.out = o.out[:at]; word {
	case "NULL":
		if o.word != "IS" && o.word != "NOT" {
			word = "?"
		}
	case "INSERT", "UPDATE", "DELETE", "APPLY":
		if o.part > 0 && o.last != kindSemicolon && o.word != "THEN" {
			o.out = append(o.out[:at-1], "; "...)
		}
		if o.part > 0 && bytes.Contains(o.out[:o.part], o.out[o.part:]) {
			o.out = o.out[:o.part]
		}
		o.part = len(o.out)
	}
	o.out = append(o.out, word...)
	return word
}
