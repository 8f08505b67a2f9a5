package java

import (
	"strings"
)

// partKind is a kind of timePart.
type partKind uint8

const (
	literalPart partKind = iota
	numberPart
	centuryPart // two digits of a year from 2000 on
	fractionPart
	namePart
	offsetPart
	localOffsetPart // such as GMT+1
	zonePart
	regionPart // a zone with a name, as opposed to an offset
	zoneNamePart
	instantPart
	optionalPart
)

// signRule says which signs a number has.
type signRule uint8

const (
	noSign signRule = iota
	minusSign
	// plusIfWide puts a plus before a number that has more than the minimum number of digits.
	plusIfWide
)

// timePart is a piece of a DateTimeFormatter.
type timePart struct {
	kind  partKind
	field *timeField
	// text has a different meaning for each kind of part. For a literal, it is the text itself. For an offset, it is the text that stands
	// for zero. For a fraction, it is the decimal point.
	text units
	// The fields "least" and "most" are the minimum and maximum number of digits. For an offset, they count components instead: hours,
	// minutes and seconds.
	least, most int
	sign        signRule
	// Other numbers may follow this number without a separator. This is how many digits the parser must leave for them.
	leaves int
	style  textStyle
	// colons is true if colons separate the hours, minutes and seconds of an offset.
	colons bool
	// lenient lets an offset be parsed without its minutes.
	lenient bool
	inner   []timePart
}

const (
	timePartBytes = 128
	maxDigits     = 19
	// maxOptional bounds how deep optional sections are nested.
	maxOptional = 16
)

func numberOf(f *timeField, least, most int, sign signRule) timePart {
	return timePart{kind: numberPart, field: f, least: least, most: most, sign: sign}
}

func (p *timePart) isNumber() bool {
	return p.kind == numberPart || p.kind == centuryPart || p.kind == fractionPart && p.text == nil
}

// patternReader turns a pattern into parts. Source: java.time.format.DateTimeFormatterBuilder.appendPattern.
type patternReader struct {
	rest  units
	depth int
}

func (m *machine) timeParts(pattern units) []timePart {
	m.alloc(2 * timePartBytes * len(pattern))
	return (&patternReader{rest: pattern}).section()
}

// section reads up to the end of the pattern or of an optional section.
func (r *patternReader) section() (parts []timePart) {
	// The variable "first" is the index of the part that begins the current run of adjacent numbers, or -1. Only the first number of a run
	// may vary in width.
	first := -1
	for len(r.rest) > 0 {
		if r.rest[0] == ']' {
			if r.rest = r.rest[1:]; r.depth == 0 {
				throw(cIllegalArgument, "Pattern invalid as it contains ] without previous [")
			}
			break
		}
		switch p := r.part(); {
		case !p.isNumber():
			parts, first = append(parts, p), -1
		case first >= 0 && p.least == p.most && p.sign == noSign:
			parts[first].leaves += p.most
			parts = append(parts, p)
		default:
			if first >= 0 {
				parts[first].leaves = 0
			}
			parts, first = append(parts, p), len(parts)
		}
	}
	return parts
}

func isPatternLetter(u uint16) bool { return u|0x20 >= 'a' && u|0x20 <= 'z' }

func (r *patternReader) part() timePart {
	u, count := r.rest[0], 1
	for isPatternLetter(u) && count < len(r.rest) && r.rest[count] == u {
		count++
	}
	switch r.rest = r.rest[count:]; {
	case isPatternLetter(u):
		return letterPart(byte(u), count)
	case u == '\'':
		return timePart{text: r.quoted()}
	case u == '{' || u == '}' || u == '#':
		throwf(cIllegalArgument, "Pattern includes reserved character: '%c'", u)
	case u == '[':
		if r.depth++; r.depth > maxOptional {
			panic(unsupported("so many optional sections in each other"))
		}
		defer func() { r.depth-- }()
		return timePart{kind: optionalPart, inner: r.section()}
	}
	return timePart{text: units{u}}
}

// quoted reads a literal after its first quote.
func (r *patternReader) quoted() (text units) {
	for i := 0; i < len(r.rest); i++ {
		if r.rest[i] == '\'' {
			if i++; i == len(r.rest) || r.rest[i] != '\'' {
				if r.rest = r.rest[i:]; text == nil {
					return units{'\''}
				}
				return text
			}
		}
		text = append(text, r.rest[i])
	}
	throw(cIllegalArgument, "Pattern ends with an incomplete string literal")
	return nil
}

// letterFields maps a pattern letter to the field that it prints, and to the maximum number of times that the letter may be repeated.
var letterFields = map[byte]struct {
	*timeField
	most int
}{
	'G': {fieldOfEra, 5}, 'y': {fieldOfEraYear, maxDigits}, 'u': {fieldOfYear, maxDigits}, 'Y': {fieldOfWeekYear, maxDigits}, 'Q': {fieldOfQuarter, 5},
	'q': {fieldOfQuarter, 5}, 'M': {fieldOfMonth, 5}, 'L': {fieldOfMonth, 5}, 'D': {fieldOfYearDay, 3}, 'd': {fieldOfDay, 2}, 'F': {fieldOfAlignedDay, 1},
	'w': {fieldOfWeek, 2}, 'W': {fieldOfMonthWeek, 1}, 'E': {fieldOfWeekday, 5}, 'e': {fieldOfWeekday, 5}, 'c': {fieldOfWeekday, 5},
	'a': {fieldOfHalfDay, 1}, 'H': {fieldOfHour, 2}, 'k': {fieldOfDial, 2}, 'K': {fieldOfHalfHour, 2}, 'h': {fieldOfHalfDial, 2}, 'm': {fieldOfMinute, 2},
	's': {fieldOfSecond, 2}, 'S': {fieldOfNano, 9}, 'A': {fieldOfDayMillis, maxDigits}, 'n': {fieldOfNano, maxDigits}, 'N': {fieldOfClock, maxDigits},
	'X': {fieldOfOffset, 5}, 'x': {fieldOfOffset, 5}, 'Z': {fieldOfOffset, 5}, 'O': {fieldOfOffset, 4}, 'z': {nil, 4}, 'V': {nil, 2},
}

// letterPart returns the formatter element for a pattern letter that is repeated count times.
func letterPart(letter byte, count int) timePart {
	f, known := letterFields[letter]
	among := func(letters string) bool { return strings.IndexByte(letters, letter) >= 0 }
	style := map[int]textStyle{1: shortText, 2: shortText, 3: shortText, 4: fullText, 5: narrowText}[count]
	switch {
	case among("Bgpv"):
		panic(unsupported(string(rune(letter)) + " in a pattern of DateTimeFormatter"))
	case !known:
		throwf(cIllegalArgument, "Unknown pattern letter: %c", letter)
	case count > f.most || letter == 'c' && count == 2 || letter == 'V' && count == 1 || letter == 'O' && count%3 != 1:
		throwf(cIllegalArgument, "Wrong number of pattern letters: %c", letter)
	case letter == 'V':
		return timePart{kind: zonePart}
	case letter == 'z':
		return timePart{kind: zoneNamePart, style: style}
	case letter == 'O' || letter == 'Z' && count == 4:
		return timePart{kind: localOffsetPart, field: fieldOfOffset, style: style}
	case f.timeField == fieldOfOffset:
		return offsetLetters(letter, count)
	case letter == 'S':
		return timePart{kind: fractionPart, field: fieldOfNano, least: count, most: count}
	case among("GEa") || among("QqMLec") && count > 2:
		return timePart{kind: namePart, field: f.timeField, style: style}
	case among("yuY") && count == 2:
		return timePart{kind: centuryPart, field: f.timeField, least: 2, most: 2}
	case among("yuY") && count > 3:
		return numberOf(f.timeField, count, maxDigits, plusIfWide)
	case among("ec"):
		return numberOf(fieldOfWeekdayUS, count, count, noSign)
	case among("yuY") || count == 1 && !among("AnNwW"):
		return numberOf(f.timeField, count, maxDigits, minusSign)
	case among("AnND"):
		return numberOf(f.timeField, count, f.most, noSign)
	}
	return numberOf(f.timeField, count, 2, noSign)
}

// offsetLetters returns the formatter element for a zone offset, whose pattern letter X, x or Z is repeated count times.
func offsetLetters(letter byte, count int) timePart {
	if letter == 'Z' {
		if letter = 'X'; count < 4 {
			letter, count = 'x', 2
		}
	}
	p := timePart{kind: offsetPart, field: fieldOfOffset, text: units{'Z'}, least: min(count, 2), most: 2 + count/4, colons: count == 3 || count == 5}
	if letter == 'x' {
		p.text = ascii(p.offsetText(0))
	}
	return p
}
