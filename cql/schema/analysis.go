package schema

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/blevesearch/snowballstem"
	"github.com/clipperhouse/uax29/v2/words"
	"golang.org/x/text/cases"
	"golang.org/x/text/language"
	"golang.org/x/text/unicode/norm"
)

// Analysis turns a text into the terms by which an index finds it. The steps come in the order of the fields.
type Analysis struct {
	// words splits at Unicode's word boundaries, and delimiter at a character.
	words     bool
	delimiter string

	lower, upper     bool
	stemmer          string // a key of stemmers
	normalize, ascii bool
}

// maxWord is the most characters of a word; longer ones are no terms. Source: StandardTokenizerOptions.
const maxWord = 255

// Splits reports whether a text can have several terms. a may be nil, as in Terms.
func (a *Analysis) Splits() bool { return a != nil && (a.words || a.delimiter != "") }

// String tells analyses apart. Index files store it, so a change builds them again.
func (a *Analysis) String() string {
	if a == nil {
		return "none"
	}
	return fmt.Sprint(*a)
}

// Terms calls yield with each term of a text, until it returns false.
func (a *Analysis) Terms(v []byte) func(yield func([]byte) bool) {
	return func(yield func([]byte) bool) {
		switch {
		case a == nil:
			yield(v)
		case a.words:
			for all := words.FromString(string(v)); all.Next(); {
				if w := all.Value(); isTerm(w) && !yield(a.term(w)) {
					return
				}
			}
		case a.delimiter != "":
			for w := range strings.SplitSeq(string(v), a.delimiter) {
				if w != "" && !yield(a.term(w)) {
					return
				}
			}
		default:
			yield(a.term(string(v)))
		}
	}
}

// List returns the terms of a text, each once.
func (a *Analysis) List(v []byte) [][]byte {
	list := slices.SortedFunc(a.Terms(v), func(x, y []byte) int { return strings.Compare(string(x), string(y)) })
	return slices.CompactFunc(list, func(x, y []byte) bool { return string(x) == string(y) })
}

// Term returns the one term of a text that is not split.
func (a *Analysis) Term(v []byte) []byte { return a.term(string(v)) }

func isTerm(word string) bool {
	return utf8.RuneCountInString(word) <= maxWord && strings.ContainsFunc(word, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) })
}

func (a *Analysis) term(s string) []byte {
	switch {
	case a.upper:
		s = cases.Upper(language.Und).String(s)
	case a.lower && strings.ContainsAny(s, "Σİ"): // Java's lower case differs from Go's for these two
		s = cases.Lower(language.Und).String(s)
	case a.lower:
		s = strings.ToLower(s)
	}
	if a.stemmer != "" {
		env := snowballstem.NewEnv(s)
		stemmers[a.stemmer](env)
		s = env.Current()
	}
	if a.normalize {
		s = norm.NFC.String(s)
	}
	if a.ascii {
		s = foldASCII(s)
	}
	return append([]byte{}, s...)
}

// letters maps letters that are not ASCII letters with a diacritic to their ASCII equivalents. Source:
// org.apache.lucene.analysis.miscellaneous.ASCIIFoldingFilter.
var letters = map[rune]string{
	'ß': "ss", 'æ': "ae", 'Æ': "AE", 'œ': "oe", 'Œ': "OE", 'ø': "o", 'Ø': "O", 'ł': "l", 'Ł': "L", 'đ': "d", 'Đ': "D", 'ð': "d", 'Ð': "D",
	'þ': "th", 'Þ': "TH", 'ı': "i", 'ŋ': "n", 'Ŋ': "N", 'ħ': "h", 'Ħ': "H", 'ŧ': "t", 'Ŧ': "T", 'ẞ': "SS",
	'‘': "'", '’': "'", '“': `"`, '”': `"`, '«': `"`, '»': `"`, '–': "-", '—': "-",
}

// foldASCII replaces letters by their ASCII equivalents.
func foldASCII(s string) string {
	var b strings.Builder
	for _, r := range s {
		if r < utf8.RuneSelf {
			b.WriteRune(r)
			continue
		}
		plain, ok := letters[r]
		if !ok {
			plain = strings.Map(func(r rune) rune {
				if unicode.Is(unicode.Mn, r) {
					return -1
				}
				return r
			}, norm.NFKD.String(string(r)))
		}
		if strings.ContainsFunc(plain, func(r rune) bool { return r >= utf8.RuneSelf }) {
			plain = string(r)
		}
		b.WriteString(plain)
	}
	return b.String()
}
