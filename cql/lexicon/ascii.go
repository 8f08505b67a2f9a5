package lexicon

import (
	"strings"
	"unicode/utf8"

	"github.com/blevesearch/bleve/v2/analysis/char/asciifolding"
)

// FoldASCII replaces Latin letters, digits and punctuation by their ASCII forms, and leaves all other characters alone.
// Source: org.apache.lucene.analysis.miscellaneous.ASCIIFoldingFilter.
func FoldASCII(s string) string {
	if !strings.ContainsFunc(s, func(r rune) bool { return r >= utf8.RuneSelf }) {
		return s
	}
	return string(asciifolding.New().Filter([]byte(s)))
}
