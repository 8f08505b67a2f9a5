package request

import (
	"bytes"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/row"
)

// Matcher says how a term of a stored text is compared with a term of a query. The zero value requires the two terms to be equal.
type Matcher byte

// The flags of a Matcher.
const (
	// AnyBefore lets the text's term have extra characters before the query's term.
	AnyBefore Matcher = 1 << iota
	// AnyAfter lets the text's term have extra characters after the query's term.
	AnyAfter
)

// Analyzed returns a filter for a text search with the index x. The index's analyzer splits the text into terms, and a row matches if the
// indexed column has all these terms.
func Analyzed(x *schema.Index, how Matcher, text []byte) Filter {
	return Filter{Column: x.Column, Op: OpAnalyzed, Key: append([]byte{byte(how)}, x.Name...), Values: x.SearchTerms(text, schema.MaxSearchTerms)}
}

// Matcher returns the index and the Matcher that were passed to the function Analyzed to create the filter. The index is nil if it has
// been dropped.
func (f *Filter) Matcher(t *schema.Table) (*schema.Index, Matcher) {
	for _, x := range t.Indexes {
		if len(f.Key) > 0 && x.Name == string(f.Key[1:]) && x.Column.ID == f.Column.ID {
			return x, Matcher(f.Key[0])
		}
	}
	return nil, 0
}

// matchAnalyzed reports whether the given cells of a column together contain all terms of the filter.
func (f *Filter) matchAnalyzed(t *schema.Table, cells ...row.Cell) bool {
	x, how := f.Matcher(t)
	if x == nil || len(f.Values) == 0 {
		return false
	}
	missing := slices.Clone(f.Values)
	for i := range cells {
		text := cells[i].Value
		if x.Target == schema.TargetKeys || x.Target == schema.TargetValues && x.Column.Type.Kind == types.Set {
			text = cells[i].Path
		}
		for term := range x.Analysis.Terms(text) {
			missing = slices.DeleteFunc(missing, func(wanted []byte) bool { return how.matches(term, wanted) })
			if len(missing) == 0 {
				return true
			}
		}
	}
	return false
}

func (m Matcher) matches(term, wanted []byte) bool {
	switch m {
	case AnyBefore | AnyAfter:
		return bytes.Contains(term, wanted)
	case AnyBefore:
		return bytes.HasSuffix(term, wanted)
	case AnyAfter:
		return bytes.HasPrefix(term, wanted)
	}
	return bytes.Equal(term, wanted)
}

// SplitLike splits a LIKE pattern into its literal text and a Matcher, which says whether other characters may precede or follow that
// text.
func SplitLike(pattern []byte) (text []byte, how Matcher) {
	text, after := bytes.CutSuffix(pattern, []byte("%"))
	text, before := bytes.CutPrefix(text, []byte("%"))
	if before {
		how |= AnyBefore
	}
	if after {
		how |= AnyAfter
	}
	return text, how
}
