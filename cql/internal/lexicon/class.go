package lexicon

import (
	"slices"
	"strings"
	"sync"
	"unicode"
)

// class is the role that a character can have in a word. It is the character's Word_Break property, with some more distinctions.
type class uint8

const (
	other class = iota
	letter
	hebrew
	digit
	katakana
	connector // such as the underscore
	mark      // belongs to the character before it
	// ideograph is the class of ideographs and of hiragana.
	ideograph
	// unspaced is the class of the letters of scripts that put no blanks between words.
	unspaced
	unspacedMark // a combining mark in a script that puts no blanks between words
	// closed is not the class of any character. The scanner uses it as its state after the end of a Hebrew abbreviation.
	closed
	// The classes from here on are punctuation that may lie within a word.
	midLetter
	midDigit
	midBoth
	singleQuote
	doubleQuote
)

// This table lists, for each class, the characters that are assigned to that class explicitly. The classes must match Unicode 6.3. For
// these characters, the right class cannot be derived from today's Unicode categories and scripts.
var listed = [...]string{
	other:        "\u200b\u3006",
	letter:       "\u05f3\u1885\u1886\u3005\u303b",
	digit:        "\u066b",
	katakana:     "\u3031\u3032\u3033\u3034\u3035\u309b\u309c\u30a0\u30fc\uff70",
	mark:         "\u1a7f\u1cf2\u1cf3",
	unspaced:     "\u109e\u109f\u19da\u19de\u19df\u1aa0\u1aa1\u1aa2\u1aa3\u1aa4\u1aa5\u1aa6\u1aa8\u1aa9\u1aaa\u1aab\u1aac\u1aad\uaa77\uaa78\uaa79\uaade\uaadf",
	unspacedMark: "\u19b0\u19b1\u19b2\u19b3\u19b4\u19b5\u19b6\u19b7\u19b8\u19b9\u19ba\u19bb\u19bc\u19bd\u19be\u19bf\u19c0\u19c8\u19c9",
	midLetter:    ":\u00b7\u02d7\u0387\u05f4\u2027\ufe13\ufe55\uff1a",
	midDigit:     ",;\u037e\u0589\u060c\u060d\u066c\u07f8\u2044\ufe10\ufe14\ufe50\ufe54\uff0c\uff1b",
	midBoth:      ".\u2018\u2019\u2024\ufe52\uff07\uff0e",
	singleQuote:  "'",
	doubleQuote:  `"`,
}

var unspacedScripts = []*unicode.RangeTable{
	unicode.Thai, unicode.Lao, unicode.Myanmar, unicode.Khmer, unicode.Tai_Le, unicode.New_Tai_Lue, unicode.Tai_Tham, unicode.Tai_Viet, unicode.Ahom,
}

// pages holds the class of each character in the Basic Multilingual Plane, in pages of 256 characters. A page is filled when it is first
// needed.
var pages = func() (all [256]func() *[256]class) {
	for high := range all {
		all[high] = sync.OnceValue(func() *[256]class {
			page := new([256]class)
			for low := range page {
				page[low] = derive(rune(high<<8 | low))
			}
			return page
		})
	}
	return all
}()

func classOf(r rune) class {
	if r > 0xffff {
		return derive(r)
	}
	return pages[r>>8]()[r&0xff]
}

// derive computes the class of r by the definitions of UAX #29, table 3.
func derive(r rune) class {
	if c := slices.IndexFunc(listed[:], func(list string) bool { return strings.ContainsRune(list, r) }); c >= 0 {
		return class(c)
	}
	isMark := unicode.In(r, unicode.M, unicode.Cf, unicode.Other_Grapheme_Extend)
	isUnspaced := unicode.In(r, unspacedScripts...)
	switch {
	case isMark && isUnspaced:
		return unspacedMark
	case isMark:
		return mark
	case unicode.IsDigit(r):
		return digit
	case unicode.Is(unicode.Pc, r):
		return connector
	case unicode.Is(unicode.Katakana, r):
		return katakana
	case unicode.In(r, unicode.Han, unicode.Hiragana):
		return ideograph
	case !unicode.In(r, unicode.L, unicode.Nl, unicode.Other_Alphabetic), r >= 0x1f130 && r <= 0x1f189: // letters in squares and circles
		return other
	case isUnspaced:
		return unspaced
	case unicode.Is(unicode.Ideographic, r):
		return ideograph
	case unicode.Is(unicode.Hebrew, r):
		return hebrew
	}
	return letter
}
