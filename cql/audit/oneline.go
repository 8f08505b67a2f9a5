package audit

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

// oneLine escapes line breaks, other control characters and invalid UTF-8, so that a client's text cannot forge a line
// in a log.
func oneLine(text string) string {
	if !strings.ContainsFunc(text, unprintable) {
		return text
	}
	var b strings.Builder
	for len(text) > 0 {
		r, n := utf8.DecodeRuneInString(text)
		part := text[:n]
		if unprintable(r) {
			part = strings.Trim(strconv.Quote(part), `"`)
		}
		b.WriteString(part)
		text = text[n:]
	}
	return b.String()
}

func unprintable(r rune) bool {
	return r < ' ' || r > '~' && (r == utf8.RuneError || !strconv.IsPrint(r))
}
