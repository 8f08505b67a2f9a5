package parser

import "strings"

// HidePasswords replaces each string after the word PASSWORD with asterisks. It returns "" if the text has invalid
// tokens.
func HidePasswords(text string) string {
	toks, err := Lex(text, nil)
	if err != nil {
		return ""
	}
	var b strings.Builder
	secret, copied := false, uint32(0)
	for _, t := range toks {
		if secret && t.Kind == kindString {
			b.WriteString(text[copied:t.Start] + "'*******'")
			copied = t.End
		}
		word := text[t.Start:t.End]
		secret = strings.EqualFold(word, "password") || secret && word == "="
	}
	return b.String() + text[copied:]
}
