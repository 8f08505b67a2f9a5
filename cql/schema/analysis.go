package schema

import (
	"fmt"
	"strings"

	"golang.org/x/text/cases"
	"golang.org/x/text/language"
	"golang.org/x/text/unicode/norm"

	"github.com/helenusdb/helenus/cql/internal/lexicon"
)

// Analysis turns a text into the terms by which an index finds it. Each field enables one step, and the steps run in the order of the
// fields.
type Analysis struct {
	// chain, unless nil, replaces all other steps.
	chain *lexicon.Chain
	// If the flag "words" is set, the text is split at word boundaries. If a delimiter is given, the text is split at that character.
	words     bool
	delimiter string

	lower, upper bool
	// This field holds the stop words, which are not indexed. It may be nil.
	stop             *lexicon.StopWords
	stemmer          string // a language
	normalize, ascii bool
}

// Splits reports whether the analysis can turn one text into several terms. Splits and Terms can both be called on a nil *Analysis.
func (a *Analysis) Splits() bool { return a != nil && (a.chain != nil || a.words || a.delimiter != "") }

// String returns a text that identifies the analysis. Index files store this text, and an index is rebuilt when it changes. So if you
// change which terms a step produces, give that step a new revision number here, and leave the texts of the other steps as they are.
func (a *Analysis) String() string {
	if a == nil {
		return "none"
	}
	if a.chain != nil {
		return a.chain.String()
	}
	s := fmt.Sprintf("{%t %s %t %t %s %t %t}", a.words, a.delimiter, a.lower, a.upper, a.stemmer, a.normalize, a.ascii)
	if a.words {
		s += " words 2 of Unicode " + lexicon.UnicodeVersion
	}
	if a.stop != nil {
		s += fmt.Sprintf(" stop words %08x", a.stop.Sum)
	}
	if a.ascii {
		s += " ascii 2"
	}
	return s
}

// Terms returns an iterator over the terms of a text.
func (a *Analysis) Terms(v []byte) func(yield func([]byte) bool) {
	return func(yield func([]byte) bool) {
		if a == nil {
			yield(v)
		} else {
			a.Each(string(v), func(term string) bool { return yield([]byte(term)) })
		}
	}
}

// Each passes the terms of a text to a callback, until that returns false. The terms may share the memory of the text.
func (a *Analysis) Each(text string, yield func(string) bool) {
	switch {
	case a.chain != nil:
		a.chain.Each(text, yield)
	case a.words:
		for w := range lexicon.Words(text) {
			if w = a.cased(w); !a.stop.Has(w) && !yield(a.reduced(w)) {
				return
			}
		}
	case a.delimiter != "":
		for w := range strings.SplitSeq(text, a.delimiter) {
			if w != "" && !yield(a.term(w)) {
				return
			}
		}
	default:
		yield(a.term(text))
	}
}

// Term returns the one term of a text that is not split.
func (a *Analysis) Term(v []byte) []byte { return []byte(a.term(string(v))) }

func (a *Analysis) term(s string) string { return a.reduced(a.cased(s)) }

func (a *Analysis) cased(s string) string {
	switch {
	case a.upper:
		return cases.Upper(language.Und).String(s)
	case a.lower && strings.ContainsAny(s, "Σİ"): // strings.ToLower lacks the special cases of Unicode
		return cases.Lower(language.Und).String(s)
	case a.lower:
		return strings.ToLower(s)
	}
	return s
}

// This method applies the steps that come after the removal of stop words: stemming, Unicode normalization and ASCII folding.
func (a *Analysis) reduced(s string) string {
	if a.stemmer != "" {
		s = lexicon.Stem(a.stemmer, s)
	}
	if a.normalize {
		s = norm.NFC.String(s)
	}
	if a.ascii {
		s = lexicon.FoldASCII(s)
	}
	return s
}
