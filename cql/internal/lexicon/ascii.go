package lexicon

import (
	_ "embed"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"
)

// asciiList has a line for each ASCII form: the form, and then the hexadecimal code points that fold to it.
// data/LICENSES.txt names its source.
//
//go:embed data/ascii.txt
var asciiList string

var asciiForms = sync.OnceValue(func() map[rune]string {
	forms := map[rune]string{}
	for line := range strings.Lines(asciiList) {
		form, points, _ := strings.Cut(line, " ")
		for point := range strings.FieldsSeq(points) {
			r, _ := strconv.ParseInt(point, 16, 32) // TestListsAreUnchanged finds a wrong number
			forms[rune(r)] = form
		}
	}
	return forms
})

// FoldASCII replaces Latin letters, digits and punctuation by their ASCII forms, and leaves all other characters alone.
// Source: org.apache.lucene.analysis.miscellaneous.ASCIIFoldingFilter.
func FoldASCII(s string) string {
	if !strings.ContainsFunc(s, func(r rune) bool { return r >= utf8.RuneSelf }) {
		return s
	}
	var folded strings.Builder
	folded.Grow(len(s))
	forms := asciiForms()
	for _, r := range s {
		if form, ok := forms[r]; ok {
			folded.WriteString(form)
		} else {
			folded.WriteRune(r)
		}
	}
	return folded.String()
}
