package lexicon

import (
	"regexp"
	"strings"
	"sync"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// token is a word on its way through a Chain.
type token struct {
	text string
	// at is the offset of the word in the analyzed text.
	at int
	// cjk is set if the standard tokenizer has found a Chinese, Japanese or Korean word.
	cjk bool
}

// tokenizer passes the words of a text to a callback, until that returns false.
type tokenizer func(s string, yield func(token) bool)

// standardTokens splits a text by the rules of UAX #29 in Unicode 12.1. Unlike Words, it makes words of emoji, and splits a word that
// exceeds maxWord. Source: org.apache.lucene.analysis.standard.StandardTokenizer of Lucene 9.
func standardTokens(s string, yield func(token) bool) {
	// No connector before the offset "bare" begins a word. Without this, a run of underscores would be scanned again and again.
	for at, bare := 0, 0; at < len(s); {
		r, size := utf8.DecodeRuneInString(s[at:])
		if r == ' ' || at < bare && laterClassOf(r) == connector {
			at += size
			continue
		}
		// Nearly all words end long before the limit, so the exact limit is computed only for the others.
		word := standardWord(s[at:min(at+utf8.UTFMax*maxWord, len(s))], r)
		if isTooLong(word) {
			word = standardWord(clipped(word, maxWord), r)
		}
		switch {
		case word != "":
			if !yield(token{word, at, r >= 0x1100 && isCJK(word, r)}) {
				return
			}
		case r == joiner:
			size = wordless(s[at:], func(r rune) bool { return r == joiner })
		case laterClassOf(r) == connector:
			bare = at + wordless(s[at:], func(r rune) bool { c := laterClassOf(r); return c == connector || c == mark || c == unspacedMark })
		}
		at += max(len(word), size)
	}
}

// joiner is the zero width joiner, which may begin an emoji.
const joiner = 0x200d

// wordless takes a text that begins with no word, but with a run of certain characters. It returns how many bytes of that run begin no word
// either. The end of a long run may begin one, because that word is short enough.
func wordless(s string, inRun func(rune) bool) int {
	run := s[:len(s)-len(strings.TrimLeftFunc(s, inRun))]
	if n := units(run); n >= maxWord {
		run = clipped(run, n-maxWord+1)
	}
	return len(run)
}

// standardWord returns the word with which a text begins, or "". The text's first character is r.
func standardWord(s string, r rune) string {
	bare := 0
	end := classes(laterClassOf).scan(s, 0, r, &bare)
	if c := laterClassOf(r); c == unspaced || c == unspacedMark { // such a run takes the marks of other scripts too
		end = len(s) - len(strings.TrimLeftFunc(s, func(r rune) bool {
			c := laterClassOf(r)
			return c == unspaced || c == unspacedMark || c == mark
		}))
	}
	if keycap := r <= '9' && len(s) > 1 && s[1] >= utf8.RuneSelf; keycap || r == '©' || r == '®' || r >= joiner && r < 0x3300 || r >= 0x1f000 {
		end = max(end, len(emoji().FindString(s)))
	}
	return s[:end]
}

// laterClassOf is classOf with the changes that Unicode has made between the versions 6.3 and 12.1.
func laterClassOf(r rune) class {
	if r >= 0x2c2 {
		for _, x := range laterClasses {
			if r < x.first {
				break
			}
			if r <= x.last {
				return x.class
			}
		}
	}
	return classOf(r)
}

// laterClasses lists the ranges of characters whose class has changed, in order.
var laterClasses = [...]struct {
	first, last rune
	class       class
}{
	{0x2c2, 0x2c5, letter}, {0x2d2, 0x2d7, letter}, {0x2de, 0x2df, letter}, {0x2ed, 0x2ed, letter}, {0x2ef, 0x2ff, letter}, {0x55b, 0x55c, letter},
	{0x55e, 0x55e, letter}, {0x1885, 0x1886, mark}, {0x19b0, 0x19c9, unspaced}, {0x1cf2, 0x1cf3, letter}, {0x202f, 0x202f, connector},
	{0xa720, 0xa721, letter}, {0xa789, 0xa78a, letter}, {0xab5b, 0xab5b, letter}, {0x1173a, 0x1173b, unspaced}, {0x1173f, 0x1173f, unspaced},
	{0x16fe2, 0x16fe2, other}, {0x16fe3, 0x16fe3, letter}, {0x17000, 0x18aff, other}, {0x1b170, 0x1b2ff, other},
	{0x1f130, 0x1f149, letter}, {0x1f150, 0x1f169, letter},
	{0x1f170, 0x1f189, letter}, {0x1f3fb, 0x1f3ff, mark},
}

// pictographs holds the characters with the Unicode property Extended_Pictographic, which Go's tables lack.
const pictographs = `\x{a9}\x{ae}\x{203c}\x{2049}\x{2122}\x{2139}\x{2194}-\x{2199}\x{21a9}-\x{21aa}\x{231a}-\x{231b}\x{2328}\x{2388}` +
	`\x{23cf}\x{23e9}-\x{23f3}\x{23f8}-\x{23fa}\x{24c2}\x{25aa}-\x{25ab}\x{25b6}\x{25c0}\x{25fb}-\x{25fe}\x{2600}-\x{2605}` +
	`\x{2607}-\x{2612}\x{2614}-\x{2685}\x{2690}-\x{2705}\x{2708}-\x{2712}\x{2714}\x{2716}\x{271d}\x{2721}\x{2728}\x{2733}-\x{2734}` +
	`\x{2744}\x{2747}\x{274c}\x{274e}\x{2753}-\x{2755}\x{2757}\x{2763}-\x{2767}\x{2795}-\x{2797}\x{27a1}\x{27b0}\x{27bf}` +
	`\x{2934}-\x{2935}\x{2b05}-\x{2b07}\x{2b1b}-\x{2b1c}\x{2b50}\x{2b55}\x{3030}\x{303d}\x{3297}\x{3299}\x{1f000}-\x{1f0ff}` +
	`\x{1f10d}-\x{1f10f}\x{1f12f}\x{1f16c}-\x{1f171}\x{1f17e}-\x{1f17f}\x{1f18e}\x{1f191}-\x{1f19a}\x{1f1ad}-\x{1f1e5}` +
	`\x{1f201}-\x{1f20f}\x{1f21a}\x{1f22f}\x{1f232}-\x{1f23a}\x{1f23c}-\x{1f23f}\x{1f249}-\x{1f3fa}\x{1f400}-\x{1f53d}` +
	`\x{1f546}-\x{1f64f}\x{1f680}-\x{1f6ff}\x{1f774}-\x{1f77f}\x{1f7d5}-\x{1f7ff}\x{1f80c}-\x{1f80f}\x{1f848}-\x{1f84f}` +
	`\x{1f85a}-\x{1f85f}\x{1f888}-\x{1f88f}\x{1f8ae}-\x{1f8ff}\x{1f90c}-\x{1f93a}\x{1f93c}-\x{1f945}\x{1f947}-\x{1fffd}`

// emoji matches the emoji sequence of UTS #51 with which a text begins.
var emoji = sync.OnceValue(func() *regexp.Regexp {
	const (
		marks  = `(?:[^\PM\x{fe0e}\x{fe0f}]|[^\P{Cf}\x{200b}]|[\x{ff9e}\x{ff9f}\x{1f3fb}-\x{1f3ff}])*`
		tone   = `[\x{1f3fb}-\x{1f3ff}]` + marks
		single = `(?:\x{200d}*[` + pictographs + `]` + marks + `\x{fe0f}?|` + tone + `)`
		tags   = `[\x{e0020}-\x{e007e}]+\x{e007f}`
		keycap = `[0-9#*]` + marks + `\x{fe0f}?\x{20e3}` + marks
		region = `(?:[\x{1f1e6}-\x{1f1ff}](?:` + marks + `[\x{fe0e}\x{fe0f}]?)*){2}`
	)
	x := regexp.MustCompile(`^(?:` + single + `(?:(?:\x{200d}` + single + `)*|` + tags + `)|` + keycap + `|` + region + `)`)
	x.Longest()
	return x
})

// isCJK reports whether a word with the given first character is an ideograph or a hiragana, or consists of katakana or of Hangul.
func isCJK(word string, first rune) bool {
	kind := laterClassOf(first)
	return kind == ideograph || !strings.ContainsFunc(word, func(r rune) bool {
		c := laterClassOf(r)
		isMark := (c == mark || c == unspacedMark) && r != first
		return !isMark && (c != kind || c != katakana && !unicode.Is(unicode.Hangul, r))
	})
}

// clipped returns the longest beginning of a text that has at most so many UTF-16 units.
func clipped(s string, most int) string {
	for i, r := range s {
		if most -= utf16.RuneLen(r); most < 0 {
			return s[:i]
		}
	}
	return s
}

// runsOf returns the tokenizer whose words are runs of certain characters. Source: org.apache.lucene.analysis.util.CharTokenizer.
func runsOf(belongs func(rune) bool) tokenizer {
	return func(s string, yield func(token) bool) {
		start, length := 0, 0
		for i, r := range s {
			inside := belongs(r)
			if length >= maxWord || length > 0 && !inside {
				if length = 0; !yield(token{text: s[start:i], at: start}) {
					return
				}
			}
			if length == 0 {
				start = i
			}
			if inside {
				length += utf16.RuneLen(r)
			}
		}
		if length > 0 {
			yield(token{text: s[start:], at: start})
		}
	}
}

// isNoBlank is the opposite of Java's Character.isWhitespace, for which a no-break space is no blank.
func isNoBlank(r rune) bool {
	return r == 0x85 || r == 0xa0 || r == 0x2007 || r == 0x202f || !unicode.IsSpace(r) && (r < 0x1c || r > 0x1f)
}

func wholeText(s string, yield func(token) bool) { yield(token{text: s}) }

// grams is a range of lengths, in characters.
type grams struct{ least, most int }

// beginnings yields each beginning of a word that has one of the lengths. It returns false if the callback has done so.
func (g grams) beginnings(t token, yield func(token) bool) bool {
	for n, end := 1, 0; n <= g.most && end < len(t.text); n++ {
		_, size := utf8.DecodeRuneInString(t.text[end:])
		if end += size; n >= g.least && !yield(token{text: t.text[:end], at: t.at}) {
			return false
		}
	}
	return true
}

func (g grams) atStart(s string, yield func(token) bool) { g.beginnings(token{text: s}, yield) }

func (g grams) anywhere(s string, yield func(token) bool) {
	for at := range s {
		if !g.beginnings(token{text: s[at:], at: at}, yield) {
			return
		}
	}
}
