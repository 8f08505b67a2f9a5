package request

import (
	"slices"
	"testing"
)

func TestTextOfCompositeKeys(t *testing.T) {
	for text, parts := range map[string][]string{
		"a:b": {"a", "b"}, ":": {"", ""}, `a\:b:c`: {"a:b", "c"}, `a:b\:c`: {"a", "b:c"}, `a\!:b!!`: {`a\`, "b!"}, `\\::\:`: {`\:`, ":"},
	} {
		if got := joinKeyText(parts); got != text {
			t.Errorf("%q is printed as %s, want %s", parts, got, text)
		}
		if got := SplitKeyText(text); !slices.Equal(got, parts) {
			t.Errorf("%s is read as %q, want %q", text, got, parts)
		}
	}
}
