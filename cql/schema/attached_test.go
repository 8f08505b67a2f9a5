package schema

import "testing"

// TestTermCase holds the lower case of an index to that of Java's String.toLowerCase.
func TestTermCase(t *testing.T) {
	for text, want := range map[string]string{"ΝΙΚΟΣ": "νικος", "ΣΟΣ ΣΟ": "σος σο", "İZMİR": "i\u0307zmi\u0307r", "ÀB": "àb"} {
		if got := string((&Analysis{lower: true}).Term([]byte(text))); got != want {
			t.Errorf("%s: %s", text, got)
		}
	}
}
