package shellword

import "testing"

func TestQuote(t *testing.T) {
	for text, want := range map[string]string{"": "''", "/data/Shop-1": "/data/Shop-1", "a b": "'a b'", "a$b": "'a$b'", "o'k": `'o'\''k'`} {
		if got := Quote(text); got != want {
			t.Errorf("%q becomes %s, want %s", text, got, want)
		}
	}
}
