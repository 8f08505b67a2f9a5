// Package lexicon holds what the analyzers of indexes know about scripts and languages: where words end, which words are
// too common to be searched, their stems, and the ASCII forms of letters.
// cql/schema puts these steps together.
package lexicon

import (
	"iter"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// maxWord is the maximum length of a word, in UTF-16 units. Longer words are left out. Source: StandardTokenizerOptions.
const maxWord = 255

// Words returns the words of a text, by the rules of UAX #29 as they were in Unicode 6.3. A run of Thai, Lao, Khmer or
// Burmese is one word, and so is each ideograph and each hiragana. The libraries for UAX #29 follow later rules, and split
// such runs into letters.
//
// Source: org.apache.cassandra.index.sasi.analyzer.StandardTokenizerImpl. Deviation: Cassandra drops the letters that
// Unicode has added since 6.3. Here they make words.
func Words(s string) iter.Seq[string] {
	return func(yield func(string) bool) {
		// This variable is the offset up to which wordEnd has scanned. A connector, such as an underscore, that lies before this offset is
		// known not to begin a word. Skipping those connectors keeps a long run of underscores from being scanned again and again.
		bare := 0
		for at := 0; at < len(s); {
			r, size := utf8.DecodeRuneInString(s[at:])
			end := classes(classOf).scan(s, at, r, &bare)
			if end == at {
				at += size
				continue
			}
			if word := s[at:end]; !isTooLong(word) && !yield(word) {
				return
			}
			at = end
		}
	}
}

// classes gives the class of each character in one version of Unicode.
type classes func(rune) class

// scan returns the end of the word that begins with the character r at an offset, or that offset if no word begins there. No connector
// before the offset *bare begins a word.
func (classOf classes) scan(s string, at int, r rune, bare *int) (end int) {
	end = at
	switch c := classOf(r); {
	case c == connector && at < *bare:
	case c == letter || c == hebrew || c == digit || c == katakana || c == connector:
		end, *bare = classOf.wordEnd(s, at)
	case c == ideograph:
		_, end = classOf.unit(s, at)
	case c == unspaced || c == unspacedMark:
		end = classOf.unspacedEnd(s, at)
	}
	return end
}

// wordEnd scans the word that begins at the offset "start". It returns the end of the word, and the offset at which the scan stopped. If
// the scan finds only connectors such as underscores, the word is empty, and "end" equals "start".
func (classOf classes) wordEnd(s string, start int) (end, read int) {
	// The variable "last" is the class of the previous character. The flag "joined" is true if punctuation ties that character to the one
	// before it.
	last, joined, begun := connector, false, false
	for end, read = start, start; ; {
		c, next := classOf.unit(s, read)
		switch {
		case c == connector, c == katakana && (last == katakana || last == connector):
			last, joined = c, false
		case (c == letter || c == hebrew || c == digit) && last != katakana:
			last, joined = c, false
		case c == singleQuote && last == hebrew && !joined:
			last = closed
		case c >= midLetter:
			following, after := classOf.unit(s, next)
			switch {
			case c == doubleQuote && last == hebrew && !joined && following == hebrew:
				last = closed
			case c != doubleQuote && c != midDigit && (last == letter || last == hebrew) && (following == letter || following == hebrew),
				c != doubleQuote && c != midLetter && last == digit && following == digit:
				last, joined = following, true
			default:
				return end, read
			}
			next = after
		default:
			return end, read
		}
		if read, begun = next, begun || c != connector; begun {
			end = read
		}
	}
}

// unit reads the character at the given offset, together with its combining marks. It returns the character's class and the offset just
// after the marks.
func (classOf classes) unit(s string, at int) (c class, end int) {
	if at == len(s) {
		return other, at
	}
	r, size := utf8.DecodeRuneInString(s[at:])
	for end = at + size; end < len(s) && s[end] >= utf8.RuneSelf; end += size {
		var next rune
		next, size = utf8.DecodeRuneInString(s[end:])
		if c := classOf(next); c != mark && c != unspacedMark {
			break
		}
	}
	return classOf(r), end
}

func (classOf classes) unspacedEnd(s string, at int) int {
	for i, r := range s[at:] {
		if c := classOf(r); c != unspaced && c != unspacedMark {
			return at + i
		}
	}
	return len(s)
}

func isTooLong(word string) bool { return len(word) > maxWord && units(word) > maxWord }

// units returns the length of a text in UTF-16 units, which is how Java measures it.
func units(s string) (n int) {
	for _, r := range s {
		n += utf16.RuneLen(r)
	}
	return n
}

// UnicodeVersion is the version of Go's Unicode tables, from which the function Words learns which characters are letters.
const UnicodeVersion = unicode.Version
