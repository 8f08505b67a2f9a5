package lexicon

import (
	_ "embed"
	"hash/crc32"
	"strings"
	"sync"
)

// stopList has one line for each language that has stop words in Cassandra (source: StopWordFactory). A line holds the two-letter language
// code, followed by the stop words in sorted order. data/LICENSES.txt names the authors of the lists. The languages for which only
// Lucene has stop words are listed by their full names, so that no locale of SASI finds them.
//
//go:embed data/stopwords.txt
var stopList string

// StopWords is a set of the commonest words of a language, in lower case. It is immutable.
//
// Deviation: the lists are Bleve's. Most of Cassandra's lists are longer.
type StopWords struct {
	words map[string]bool
	// Sum is a checksum of the words. If it changes, the indexes that use these words are built again.
	Sum uint32
}

var stopWords = sync.OnceValue(func() map[string]*StopWords {
	all := map[string]*StopWords{}
	for line := range strings.Lines(stopList) {
		language, list, _ := strings.Cut(strings.TrimSpace(line), " ")
		s := &StopWords{map[string]bool{}, crc32.ChecksumIEEE([]byte(list))}
		for word := range strings.FieldsSeq(list) {
			s.words[word] = true
		}
		all[language] = s
	}
	return all
})

// StopWordsOf returns the stop words for a two-letter language code, or nil if there are none.
func StopWordsOf(language string) *StopWords { return stopWords()[language] }

// Has reports whether the set has a word. s may be nil.
func (s *StopWords) Has(word string) bool { return s != nil && s.words[word] }
