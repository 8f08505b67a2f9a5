package schema

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/internal/lexicon"
)

const (
	// MaxSearchTerms limits the different terms of a text search, because each of them costs a lookup in each SSTable.
	MaxSearchTerms = 256
	// MaxRankedTerms is the limit for a ranking by any word, whose query may be a whole document. A novel has about as many different words.
	MaxRankedTerms = 8192
	// chainFormat is the first format version that has other analyzers than STANDARD.
	chainFormat = 12

	// These are the options of ScyllaDB's fulltext_index. No search needs the positions of words, so they are never stored.
	fullTextAnalyzer, fullTextPositions = "analyzer", "positions"
	// fullTextStandard is what ScyllaDB means by the analyzer "standard".
	fullTextStandard = `{"tokenizer": {"name": "standard"}, "filters": [{"name": "lowercase"}, {"name": "stop"}]}`
)

func isFullText(class string) bool { return strings.EqualFold(class, "fulltext_index") }

// Ranks reports whether an index can rank texts by their words. x may be nil.
func (x *Index) Ranks() bool {
	return x != nil && x.Attached != nil && x.Analysis.Splits() && x.Column.Kind == Regular && x.Column.Type.IsString()
}

// SearchTerms returns the different terms of a search, in order. It stops when it has found more than "limit".
func (x *Index) SearchTerms(text []byte, limit int) (list [][]byte) {
	for term := range cmp.Or(x.ofQueries, x.Analysis).Terms(text) {
		if i, found := slices.BinarySearchFunc(list, term, bytes.Compare); !found {
			if list = slices.Insert(list, i, term); len(list) > limit {
				break
			}
		}
	}
	return list
}

func (x *Index) hasChain() bool { return x.Analysis != nil && x.Analysis.chain != nil }

// hasRecentChain reports whether an analyzer of the index needs format 13.
func (x *Index) hasRecentChain() bool { return x.Analysis.isRecent() || x.ofQueries.isRecent() }

func (a *Analysis) isRecent() bool { return a != nil && a.chain != nil && a.chain.Recent }

// chains returns the analyzers that the options name for stored texts and for searches. Both are nil for a plain STANDARD. That analyzer
// keeps the words that earlier versions made, so that the same definition means the same on every node and in every backup.
func (x *Index) chains() (texts, queries *Analysis, err error) {
	if isFullText(x.Options["class_name"]) {
		if v, ok := x.Options[fullTextPositions]; ok && !strings.EqualFold(v, "true") && !strings.EqualFold(v, "false") {
			return nil, nil, cql.Invalidf("Illegal value for boolean option '%s': %s", fullTextPositions, v)
		}
		name, ok := x.Options[fullTextAnalyzer]
		if !ok || strings.EqualFold(name, "standard") {
			name = fullTextStandard
		}
		texts, err = chainOf(fullTextAnalyzer, name)
		return texts, nil, err
	}
	name, analyzed := x.Options[indexAnalyzer]
	ofQueries, differs := x.Options[queryAnalyzer]
	switch {
	case differs && !analyzed:
		return nil, nil, cql.Invalidf("%s needs an %s", queryAnalyzer, indexAnalyzer)
	case x.early || !analyzed || !differs && strings.EqualFold(name, "standard"):
		return nil, nil, nil
	}
	if texts, err = chainOf(indexAnalyzer, name); err == nil && differs {
		queries, err = chainOf(queryAnalyzer, ofQueries)
	}
	return texts, queries, err
}

func chainOf(option, definition string) (*Analysis, error) {
	chain, err := lexicon.ParseChain(definition)
	if err != nil {
		return nil, cql.Invalidf("Invalid %s: %v", option, err)
	}
	return &Analysis{chain: chain}, nil
}
