package java

import (
	"math"
	"slices"
	"strings"
)

// numberPatternReader reads the pattern of a DecimalFormat. Source: the description of java.text.DecimalFormat.
type numberPatternReader struct {
	whole, rest units
	multiplier  int64
}

func (r *numberPatternReader) malformed() {
	throwf(cIllegalArgument, `Malformed pattern "%s"`, r.whole[:min(len(r.whole), 64)])
}

// skip consumes the character u if it comes next, and reports whether it did.
func (r *numberPatternReader) skip(u uint16) bool {
	ok := len(r.rest) > 0 && r.rest[0] == u
	if ok {
		r.rest = r.rest[1:]
	}
	return ok
}

func (r *numberPatternReader) before(set string) bool {
	return len(r.rest) > 0 && strings.ContainsRune(set, rune(r.rest[0]))
}

const digitMarks = "#0,."

// affix reads the text before or after the digits.
func (r *numberPatternReader) affix() (text units) {
	quoted := false
	for len(r.rest) > 0 && (quoted || !r.before(digitMarks+";")) {
		u := r.rest[0]
		switch r.rest = r.rest[1:]; {
		case u == '\'' && !r.skip('\''):
			quoted = !quoted
			continue
		case quoted:
		case u == '¤':
			panic(unsupported("the sign for a currency in a pattern"))
		case u == '%' || u == '‰':
			if r.multiplier != 1 {
				r.malformed()
			}
			r.multiplier = map[uint16]int64{'%': 100, '‰': 1000}[u]
		}
		text = append(text, u)
	}
	if quoted {
		r.malformed()
	}
	return text
}

// suffix reads the text after the digits.
func (r *numberPatternReader) suffix() units {
	text := r.affix()
	if r.before(digitMarks) {
		panic(unsupported("text between the digits of a pattern"))
	}
	return text
}

// digits reads the digits of the positive pattern into f.
func (r *numberPatternReader) digits(f *numberFormat) {
	// These variables count the digit marks in a pattern such as ##0.0#: the # marks on the left, the 0 marks, and the # marks on the
	// right.
	var left, zeros, right int
	point, group := -1, -1
	for ; r.before(digitMarks); r.rest = r.rest[1:] {
		switch u := r.rest[0]; {
		case u == ',':
			group = 0
			continue
		case u == '.' && point >= 0, u == '0' && right > 0:
			r.malformed()
		case u == '.':
			point = left + zeros + right
		case u == '0':
			zeros++
		case zeros > 0:
			right++
		default:
			left++
		}
		if group >= 0 && point < 0 {
			group++
		}
	}
	if f.exponentDigits = 0; r.skip('E') {
		for r.skip('0') {
			f.exponentDigits++
		}
		if left+zeros == 0 || f.exponentDigits == 0 {
			r.malformed()
		}
	}
	// Parse the suffix on a copy of the reader, only to refuse a suffix that contains the digit marks # or 0. Java would count those marks
	// as digits of the pattern.
	new(*r).suffix()
	// A pattern without a 0, such as #.##, still has one required digit.
	if zeros == 0 && left > 0 && point >= 0 {
		n := max(point, 1)
		left, zeros, right = n-1, 1, left-n
	}
	if point < 0 && right > 0 || point >= 0 && (point < left || point > left+zeros) || group == 0 {
		r.malformed()
	}
	if max(group, f.exponentDigits) > math.MaxInt8 {
		panic(unsupported("so many digits in a group or an exponent"))
	}
	all := left + zeros + right
	if f.showsPoint = point == 0 || point == all; point < 0 {
		point = all
	}
	f.whole, f.fraction = digitRange{point - left, math.MaxInt32}, digitRange{max(left+zeros-point, 0), all - point}
	if f.groups, f.groupSize = group > 0, max(group, 0); f.exponentDigits > 0 {
		f.whole.most = point
	}
}

// apply implements DecimalFormat.applyPattern.
func (f *numberFormat) apply(m *machine, pattern units) {
	m.alloc(8 * len(pattern))
	if len(pattern) == 0 {
		panic(unsupported("an empty pattern for numbers"))
	}
	r, next := &numberPatternReader{whole: pattern, rest: pattern, multiplier: 1}, *f
	if next.positive.prefix = r.affix(); r.before(";") {
		r.malformed()
	}
	r.digits(&next)
	next.positive.suffix = r.suffix()
	next.negative, next.multiplier = next.positive, r.multiplier
	if r.multiplier = 1; r.skip(';') && len(r.rest) > 0 {
		next.negative.prefix = r.affix()
		for r.before(digitMarks + "E") {
			r.rest = r.rest[1:]
		}
		if next.negative.suffix = r.suffix(); len(r.rest) > 0 {
			r.malformed()
		}
	}
	if slices.Equal(next.negative.prefix, next.positive.prefix) && slices.Equal(next.negative.suffix, next.positive.suffix) {
		next.negative.prefix = slices.Concat(units{'-'}, next.positive.prefix)
	}
	*f = next
}
