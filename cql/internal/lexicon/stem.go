package lexicon

import (
	"regexp"
	"strings"
	"sync"

	"github.com/blevesearch/snowballstem"
	"github.com/blevesearch/snowballstem/danish"
	"github.com/blevesearch/snowballstem/dutch"
	"github.com/blevesearch/snowballstem/english"
	"github.com/blevesearch/snowballstem/finnish"
	"github.com/blevesearch/snowballstem/french"
	"github.com/blevesearch/snowballstem/german"
	"github.com/blevesearch/snowballstem/hungarian"
	"github.com/blevesearch/snowballstem/italian"
	"github.com/blevesearch/snowballstem/norwegian"
	"github.com/blevesearch/snowballstem/portuguese"
	"github.com/blevesearch/snowballstem/romanian"
	"github.com/blevesearch/snowballstem/russian"
	"github.com/blevesearch/snowballstem/spanish"
	"github.com/blevesearch/snowballstem/swedish"
	"github.com/blevesearch/snowballstem/turkish"
)

// stemmers holds the stemmer for each language that Cassandra can stem, under Cassandra's code for that language. Other languages are not
// stemmed.
var stemmers = map[string]func(*snowballstem.Env) bool{
	"da": danish.Stem, "de": german.Stem, "en": english.Stem, "es": spanish.Stem, "fl": finnish.Stem,
	"fr": french.Stem, "hu": hungarian.Stem, "it": italian.Stem, "nl": dutch.Stem, "no": norwegian.Stem,
	"pt": portuguese.Stem, "ro": romanian.Stem, "ru": russian.Stem, "sv": swedish.Stem, "tr": turkish.Stem,
}

// HasStems reports whether Stem knows a language.
func HasStems(language string) bool { return stemmers[language] != nil }

// Stem returns the stem of a word. HasStems must be true for the language.
//
// Snowball 2.0 changed how the diaeresis is treated in Russian and French. The snowballstem library still has the older rules, so Stem
// applies that change itself.
func Stem(language, word string) string {
	marked := word
	switch language {
	case "ru":
		marked = strings.ReplaceAll(word, "ё", "е")
	case "fr":
		if strings.ContainsAny(word, "ëï") {
			end := len(word) - len(frenchVerbEnding().FindString(word))
			marked = markDiaeresis.Replace(word[:end]) + word[end:]
		}
	}
	env := snowballstem.NewEnv(marked)
	switch stemmed := stemmers[language](env); {
	// Keep the original word if the stemmer reports failure. The Turkish stemmer does so even for some words that it has shortened.
	case !stemmed:
		return word
	case language == "fr" && marked != word:
		return unmarkDiaeresis.Replace(env.Current())
	}
	return env.Current()
}

// turkishStem is Stem as Lucene applies it, which takes the shortened word even if the stemmer reports failure.
func turkishStem(word string) string {
	env := snowballstem.NewEnv(word)
	turkish.Stem(env)
	return env.Current()
}

// These variables imitate the French stemmer of Snowball 2.0. That stemmer rewrites ë and ï as He and Hi. If the ending of an -ir verb
// follows such an H, the stemmer keeps the ending.
var (
	markDiaeresis    = strings.NewReplacer("ë", "He", "ï", "Hi")
	unmarkDiaeresis  = strings.NewReplacer("He", "ë", "Hi", "ï", "H", "")
	frenchVerbEnding = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`ï(e|es|ments?|s|t|r|ra|rai|raient|rais|rait|ras|rent|rez|riez|rions|rons|ront|ssaient|ssais|ssait|ssante?s?|sse|ssent|sses|ssez|ssiez|ssions|ssons)?$`)
	})
)
