package lexicon

import (
	"hash/crc32"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/blevesearch/bleve/v2/analysis"
	"github.com/blevesearch/bleve/v2/analysis/lang/ar"
	"github.com/blevesearch/bleve/v2/analysis/lang/bg"
	"github.com/blevesearch/bleve/v2/analysis/lang/cs"
	"github.com/blevesearch/bleve/v2/analysis/lang/de"
	"github.com/blevesearch/bleve/v2/analysis/lang/en"
	"github.com/blevesearch/bleve/v2/analysis/lang/es"
	"github.com/blevesearch/bleve/v2/analysis/lang/fi"
	"github.com/blevesearch/bleve/v2/analysis/lang/fr"
	"github.com/blevesearch/bleve/v2/analysis/lang/hi"
	"github.com/blevesearch/bleve/v2/analysis/lang/hu"
	"github.com/blevesearch/bleve/v2/analysis/lang/it"
	"github.com/blevesearch/bleve/v2/analysis/lang/pl"
	"github.com/blevesearch/bleve/v2/analysis/lang/pt"
	"github.com/blevesearch/bleve/v2/analysis/lang/ro"
	"github.com/blevesearch/bleve/v2/analysis/lang/ru"
	"github.com/blevesearch/bleve/v2/analysis/lang/sv"
)

// StopWords is a set of the commonest words of a language, in lower case. It is immutable.
//
// Deviation: the lists are Bleve's. Most of Cassandra's lists are longer.
type StopWords struct {
	words analysis.TokenMap
	// Sum changes when the words do.
	Sum uint32
}

// stopWords has the languages for which Cassandra has a list. Source: StopWordFactory.
var stopWords = map[string]func() *StopWords{
	"ar": lazily(ar.ArabicStopWords), "bg": lazily(bg.BulgarianStopWords), "cs": lazily(cs.CzechStopWords), "de": lazily(de.GermanStopWords),
	"en": lazily(en.EnglishStopWords), "es": lazily(es.SpanishStopWords), "fi": lazily(fi.FinnishStopWords), "fr": lazily(fr.FrenchStopWords),
	"hi": lazily(hi.HindiStopWords), "hu": lazily(hu.HungarianStopWords), "it": lazily(it.ItalianStopWords), "pl": lazily(pl.PolishStopWords),
	"pt": lazily(pt.PortugueseStopWords), "ro": lazily(ro.RomanianStopWords), "ru": lazily(ru.RussianStopWords), "sv": lazily(sv.SwedishStopWords),
}

func lazily(list []byte) func() *StopWords {
	return sync.OnceValue(func() *StopWords {
		words := analysis.NewTokenMap()
		for line := range strings.Lines(string(list)) {
			words.LoadLine(line)
		}
		return &StopWords{words, crc32.ChecksumIEEE([]byte(strings.Join(slices.Sorted(maps.Keys(words)), " ")))}
	})
}

// StopWordsOf returns the set for the two letters of a language, or nil if there is none.
func StopWordsOf(language string) *StopWords {
	if load := stopWords[language]; load != nil {
		return load()
	}
	return nil
}

// Has reports whether the set has a word. s may be nil.
func (s *StopWords) Has(word string) bool { return s != nil && s.words[word] }
