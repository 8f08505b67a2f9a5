package parser

import "strings"

// snippet returns the part of the statement around an unexpected token, toks[bracket], and shows that token in brackets. The snippet
// begins ten tokens before the unexpected one. It ends two tokens after it, or with toks[last] if that comes earlier. Blanks count as
// tokens. As in Cassandra, the length of strings and quoted names is counted without quotes. Source:
// org.apache.cassandra.cql3.ErrorCollector.
func snippet(text string, toks []Token, bracket, last int) string {
	t := toks[bracket]
	from := int(t.Start)
	for i, before := bracket, 10; before > 0 && from > 0; before-- {
		switch {
		case i > 0 && int(toks[i-1].End) == from:
			i--
			from = int(toks[i].Start)
		case i > 0:
			from = int(toks[i-1].End)
		default:
			from = 0
		}
	}
	to, end := int(t.Start)+shownLength(text, t), int(t.End)
	for i, after := bracket+1, 2; after > 0 && i <= last; after-- {
		if i == len(toks) {
			return "" // Cassandra shows no snippet so close to the end of the statement.
		}
		if int(toks[i].Start) == end {
			to, end = int(toks[i].Start)+shownLength(text, toks[i]), int(toks[i].End)
			i++
		} else {
			to, end = int(toks[i].Start), int(toks[i].Start)
		}
	}
	shown := int(t.Start) + shownLength(text, t)
	to = max(to, shown)
	var b strings.Builder
	b.WriteString(" (")
	if from > 0 {
		b.WriteString("...")
	}
	b.WriteString(text[from:t.Start])
	b.WriteByte('[')
	b.WriteString(text[t.Start:shown])
	b.WriteByte(']')
	b.WriteString(text[shown:to])
	if to < len(text) {
		b.WriteString("...")
	}
	b.WriteByte(')')
	return strings.ReplaceAll(b.String(), "\n", "")
}

// shownLength returns the length of a token in a snippet, in bytes.
func shownLength(text string, t Token) int { return len(shownText(text, t)) }

// shownText returns a token as shown in messages: strings and quoted names without quotes.
func shownText(text string, t Token) string {
	s := text[t.Start:t.End]
	switch t.Kind {
	case kindString:
		return literalText(kindString, s)
	case kindQuotedName:
		return strings.ReplaceAll(s[1:len(s)-1], `""`, `"`)
	}
	return s
}
