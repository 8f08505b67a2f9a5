package lexicon

import (
	"hash/crc32"
	"testing"
	"unicode"
	"unicode/utf8"
)

// TestListsAreUnchanged compares the lists with sums that Bleve 2.6.3 gave. Stored indexes were built with those lists.
func TestListsAreUnchanged(t *testing.T) {
	for language, sum := range map[string]uint32{
		"ar": 0x64b942b6, "bg": 0x0f919a49, "cs": 0x15458fdc, "de": 0xf32e3365, "en": 0xbec69e3a, "es": 0x13ffa924, "fi": 0x4c49a6d6, "fr": 0x1c3c2634,
		"hi": 0xa239c321, "hu": 0xf70bb9d2, "it": 0x6e58d13e, "pl": 0xa966595d, "pt": 0x688fbcaf, "ro": 0x02086b9b, "ru": 0x66a03340, "sv": 0xad51b7cd,
	} {
		if got := StopWordsOf(language).Sum; got != sum {
			t.Errorf("the stop words of %s have the sum %#x, want %#x", language, got, sum)
		}
	}
	var sum uint32
	for r := rune(utf8.RuneSelf); r <= unicode.MaxRune; r++ {
		sum = crc32.Update(sum, crc32.IEEETable, []byte(FoldASCII(string(r))))
	}
	if sum != 0x38a5c0ff {
		t.Errorf("the ASCII forms of all characters have the sum %#x", sum)
	}
	if got := FoldASCII("a\xffÆbﬃc⑽é"); got != "a\uFFFDAEbffic(10)e" {
		t.Errorf("a mixed text folds to %q", got)
	}
}
