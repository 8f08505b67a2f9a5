package lexicon

import (
	"slices"
	"strings"
	"testing"
)

// TestWordsBeyondCassandra has what the comparison with Cassandra in cql/schema cannot tell.
func TestWordsBeyondCassandra(t *testing.T) {
	for text, want := range map[string][]string{
		"𞤀𞤣𞤤𞤢𞤥 ᲒᲐᲛ 𰀀𰀁": {"𞤀𞤣𞤤𞤢𞤥", "ᲒᲐᲛ", "𰀀", "𰀁"}, // newer than Unicode 6.3
		"a\xffb\xe0":                      {"a", "b"},
		strings.Repeat("_", 1<<20) + " a": {"a"}, // read once, or the test does not end
	} {
		if got := slices.Collect(Words(text)); !slices.Equal(got, want) {
			t.Errorf("%.20q: %q", text, got)
		}
	}
}
