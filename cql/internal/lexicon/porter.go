package lexicon

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// form describes a stem in the terms of Porter's algorithm.
type form struct {
	// measure counts the places where a consonant follows a vowel.
	measure  int
	hasVowel bool
	// short says that the stem ends with a consonant, a vowel, and a consonant other than w, x and y. doubled says that it ends with the same
	// consonant twice.
	short, doubled bool
}

func formOf(stem string) (f form) {
	// vowels has a bit for each of the last letters. A y is a vowel after a consonant.
	vowels, letters, last := 0, 0, rune(0)
	for _, r := range stem {
		if vowels <<= 1; r == 'a' || r == 'e' || r == 'i' || r == 'o' || r == 'u' || r == 'y' && letters > 0 && vowels&2 == 0 {
			vowels, f.hasVowel = vowels|1, true
		} else if vowels&2 != 0 {
			f.measure++
		}
		f.doubled, last, letters = r == last && vowels&1 == 0, r, letters+1
	}
	f.short = letters >= 3 && vowels&7 == 2 && last != 'w' && last != 'x' && last != 'y'
	return f
}

// porterSteps holds the steps 2 to 4 of the algorithm. Each replaces the first of its endings that a word has, if the stem has the measure.
var porterSteps = [...]struct {
	measure int
	endings [][2]string
}{
	{1, [][2]string{
		{"ational", "ate"}, {"tional", "tion"}, {"enci", "ence"}, {"anci", "ance"}, {"izer", "ize"}, {"bli", "ble"}, {"alli", "al"}, {"entli", "ent"},
		{"eli", "e"}, {"ousli", "ous"}, {"ization", "ize"}, {"ation", "ate"}, {"ator", "ate"}, {"alism", "al"}, {"iveness", "ive"}, {"fulness", "ful"},
		{"ousness", "ous"}, {"aliti", "al"}, {"iviti", "ive"}, {"biliti", "ble"}, {"logi", "log"},
	}},
	{1, [][2]string{{"icate", "ic"}, {"ative"}, {"alize", "al"}, {"iciti", "ic"}, {"ical", "ic"}, {"ful"}, {"ness"}}},
	{2, [][2]string{
		{"al"}, {"ance"}, {"ence"}, {"er"}, {"ic"}, {"able"}, {"ible"}, {"ant"}, {"ement"}, {"ment"}, {"ent"}, {"ion"}, {"ou"}, {"ism"}, {"ate"}, {"iti"},
		{"ous"}, {"ive"}, {"ize"},
	}},
}

// porterTails spares most words the search among the endings. For each result of tailOf, it has a bit for each step with such an ending.
var porterTails = func() (steps [1 << 10]byte) {
	for i, step := range porterSteps {
		for _, e := range step.endings {
			steps[tailOf(e[0])] |= 1 << i
		}
	}
	return steps
}()

// tailOf hashes the last two bytes of a word.
func tailOf(word string) int { return int(word[len(word)-2]&31)<<5 | int(word[len(word)-1]&31) }

// porterStem applies Porter's algorithm of 1980, with its author's later changes, as Lucene does. Snowball's "porter" lacks those changes, and
// go-porterstemmer differs from Lucene for short words.
func porterStem(word string) string {
	if units(word) <= 2 {
		return word
	}
	word = withoutInflection(word)
	if stem, ok := strings.CutSuffix(word, "y"); ok && formOf(stem).hasVowel {
		word = stem + "i"
	}
	for i, step := range &porterSteps {
		if len(word) < 2 || porterTails[tailOf(word)]&(1<<i) == 0 {
			continue
		}
		for _, e := range step.endings {
			if !strings.HasSuffix(word, e[0]) {
				continue
			}
			if stem := word[:len(word)-len(e[0])]; formOf(stem).measure >= step.measure && (e[0] != "ion" || endsWith(stem, "s", "t")) {
				word = stem + e[1]
			}
			break
		}
	}
	if stem, ok := strings.CutSuffix(word, "e"); ok {
		if f := formOf(stem); f.measure > 1 || f.measure == 1 && !f.short {
			word = stem
		}
	}
	if strings.HasSuffix(word, "ll") && formOf(word).measure > 1 {
		return word[:len(word)-1]
	}
	return word
}

// withoutInflection cuts off the endings of plurals and participles.
func withoutInflection(word string) string {
	if endsWith(word, "sses", "ies") {
		word = word[:len(word)-2]
	} else if !strings.HasSuffix(word, "ss") {
		word = strings.TrimSuffix(word, "s")
	}
	if stem, ok := strings.CutSuffix(word, "eed"); ok {
		return word[:len(word)-min(formOf(stem).measure, 1)]
	}
	stem, ok := strings.CutSuffix(word, "ed")
	if !ok {
		if stem, ok = strings.CutSuffix(word, "ing"); !ok {
			return word
		}
	}
	switch f := formOf(stem); {
	case !f.hasVowel:
		return word
	case endsWith(stem, "at", "bl", "iz") || f.measure == 1 && f.short && !f.doubled:
		return stem + "e"
	case f.doubled && !endsWith(stem, "l", "s", "z"):
		_, size := utf8.DecodeLastRuneInString(stem)
		return stem[:len(stem)-size]
	}
	return stem
}

func endsWith(word string, endings ...string) bool {
	return slices.ContainsFunc(endings, func(e string) bool { return strings.HasSuffix(word, e) })
}
