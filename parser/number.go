package parser

import "strings"

// This method scans a token that begins with a digit, or with a minus sign and a digit. The parameter "start" is the offset of the token,
// and "first" is the offset of the token's first digit. The token can be an integer, a float, a duration, a hexadecimal number or a UUID.
func (s *scanner) number(start, first int) Kind {
	negative := first > start
	if !negative {
		if s.text[first] == '0' && s.at(first+1)|0x20 == 'x' {
			text, end := s.text, first+2
			for end < len(text) && isHex(text[end]) {
				end++
			}
			s.pos = end
			return kindHex
		}
		if s.at(first+8) == '-' && hexRun(s.text[first:]) == 8 && !s.floatLikeUUID(first) {
			return s.uuid(first)
		}
	}
	end := first + digitRun(s.text[first:])
	// mayUUID says that the digits so far could be the beginning of a UUID, provided that a hexadecimal letter follows.
	mayUUID := !negative && end-first < 8
	switch c := s.at(end) | 0x20; {
	case s.at(end) == '.':
		return s.fraction(start, end)
	case c == 'e':
		return s.exponent(start, first, end, mayUUID)
	case c == 'd' && mayUUID:
		return s.daysOrUUID(first, end)
	case c == 'y' || c == 'm' || c == 'w' || c == 'd' || c == 'h' || c == 's' || c == 'u' || c == 'n' || s.at(end) == 0xc2:
		return s.units(end)
	case isHex(c) && isLetter(c) && mayUUID:
		return s.uuid(first)
	}
	s.pos = end
	return kindInteger
}

// floatLikeUUID reports whether a token that begins like a UUID is really a float, such as 2293751e-2. The text at the offset "first" must
// begin with eight hexadecimal digits and a dash.
func (s *scanner) floatLikeUUID(first int) bool {
	if digitRun(s.text[first:]) != 7 || s.at(first+7)|0x20 != 'e' {
		return false
	}
	digits := digitRun(s.text[first+9:])
	next := s.at(first + 9 + digits)
	return digits > 4 || digits == 4 && next != '-' || digits > 0 && digits < 4 && !isHex(next)
}

// fewDigits lets the lexer skip a range check. A number without an exponent always fits into a double if it has fewer digits than this
// before the dot.
const fewDigits = 300

// fraction scans the rest of a number, starting at its dot. The texts "1." and "1.5" are floats, but "1..2" begins with an integer and the
// range operator.
func (s *scanner) fraction(start, dot int) Kind {
	if s.at(dot+1) == '.' {
		if s.at(dot+2) == '.' {
			s.pos = dot + 1
			return kindFloat
		}
		s.pos = dot
		return kindInteger
	}
	end := dot + 1 + digitRun(s.text[dot+1:])
	if s.at(end)|0x20 == 'e' {
		if end = s.power(end); end < 0 {
			return kindEOF
		}
	} else if dot-start < fewDigits {
		s.pos = end
		return kindFloat
	}
	return s.float(start, end)
}

// exponent scans the rest of a number whose digits are followed by the letter e.
func (s *scanner) exponent(start, first, e int, mayUUID bool) Kind {
	next := s.at(e + 1)
	if !isDigit(next) && next != '+' && next != '-' {
		switch {
		case !mayUUID:
			return s.loop(e + 1)
		case isHex(next) && e+1-first < 8:
			return s.uuid(first)
		}
		return s.noViable(e + 1)
	}
	end := s.power(e)
	if end < 0 {
		return kindEOF
	}
	if c := s.at(end); isHex(c) && mayUUID && end-first < 8 && isDigit(next) {
		return s.uuid(first)
	}
	return s.float(start, end)
}

// This method scans the exponent whose letter e is at the given offset. It returns the offset at which the exponent ends, or -1 if the
// exponent has no digits.
func (s *scanner) power(e int) int {
	end := e + 1
	if c := s.at(end); c == '+' || c == '-' {
		end++
	}
	if !isDigit(s.at(end)) {
		s.loop(end)
		return -1
	}
	return end + digitRun(s.text[end:])
}

// This method stops the scanner with the error for an exponent without digits. The message is the one that ANTLR gives when a repetition
// matches nothing.
func (s *scanner) loop(offset int) Kind {
	return s.fail(offset, "required (...)+ loop did not match anything at character ", "")
}

// float ends a floating point token. It reports an error if the number exceeds the range of a double.
func (s *scanner) float(start, end int) Kind {
	s.pos = end
	if tooLarge(s.text[start:end]) {
		s.err = &lexError{start, "Failed parsing statement: [" + s.text + "] reason: NumberFormatException Character I is neither " +
			`a decimal digit number, decimal point, nor "e" notation exponential mark.`, plainError}
	}
	return kindFloat
}

// daysOrUUID scans a token whose digits are followed by the letter d. The token is either a duration, such as 1d, or a UUID, such as
// 1d345678-...
func (s *scanner) daysOrUUID(first, d int) Kind {
	next := s.at(d + 1)
	if isHex(next) && isLetter(next) && d+1-first < 8 {
		return s.uuid(first)
	}
	if isDigit(next) {
		end := d + 1 + digitRun(s.text[d+1:])
		if c := s.at(end); end-first < 8 && isHex(c) && isLetter(c) && c|0x20 != 'd' {
			return s.uuid(first)
		}
	}
	return s.units(d)
}

// units scans the rest of a duration, in which units and numbers alternate. The parameter i is the offset of the first unit.
func (s *scanner) units(i int) Kind {
	for {
		c := s.at(i) | 0x20
		switch {
		case c == 'm':
			i++
			if c := s.at(i) | 0x20; c == 'o' || c == 's' {
				i++
			}
		case c == 'y' || c == 'w' || c == 'd' || c == 'h' || c == 's':
			i++
		case c == 'u' || c == 'n' || strings.HasPrefix(s.text[min(i, len(s.text)):], "µ"):
			i++
			if c != 'u' && c != 'n' {
				i++
			}
			if s.at(i)|0x20 != 's' {
				return s.mismatch(i, "set null")
			}
			i++
		default:
			return s.noViable(i)
		}
		if !isDigit(s.at(i)) {
			s.pos = i
			return kindDuration
		}
		i += digitRun(s.text[i:])
	}
}

// uuid scans a UUID at start, after the lexer has selected that rule.
func (s *scanner) uuid(start int) Kind {
	const groups = "########-####-####-####-############"
	for i := range len(groups) {
		c := s.at(start + i)
		if groups[i] == '-' && c != '-' {
			return s.mismatch(start+i, "'-'")
		}
		if groups[i] == '#' && !isHex(c) {
			return s.mismatch(start+i, "set null")
		}
	}
	s.pos = start + len(groups)
	return kindUUID
}

// isoPeriod scans an ISO 8601 duration after its letter P. The result "stop" is the offset at which the longest valid duration ends. The
// result "bad" is the offset of an incomplete part, or -1 if there is none.
func isoPeriod(text string, i int) (stop, bad int) {
	if !strings.HasPrefix(text[i:], "T") {
		if n := digitRun(text[i:]); n > 0 && strings.HasPrefix(text[i+n:], "W") {
			return i + n + 1, -1
		}
		if i, bad = isoUnits(text, i, "YMD"); bad >= 0 || !strings.HasPrefix(text[i:], "T") {
			return i, bad
		}
	}
	return isoUnits(text, i+1, "HMS")
}

// isoUnits scans one or more parts of an ISO 8601 duration, such as 1Y2M. Each part is a number followed by a letter. The parameter
// "units" lists the allowed letters, in the order in which they must appear. The result "stop" is the offset at which the scan ended. The
// result "bad" is the offset of an error, or -1 if there is none.
func isoUnits(text string, i int, units string) (stop, bad int) {
	for first := true; ; first = false {
		n := digitRun(text[i:])
		if n == 0 && !first || units == "" {
			return i, -1
		}
		i += n
		at := -1
		if n > 0 && i < len(text) {
			at = strings.IndexByte(units, text[i])
		}
		if at < 0 {
			return i, i
		}
		i, units = i+1, units[at+1:]
	}
}

// isoAlternative scans the rest of P0001-02-03T04:05:06 from its first dash.
func (s *scanner) isoAlternative(dash int) Kind {
	const rest = "-##-##T##:##:##"
	for i := range len(rest) {
		c := s.at(dash + i)
		if rest[i] == '#' && !isDigit(c) {
			return s.mismatch(dash+i, "set null")
		}
		if rest[i] != '#' && rest[i] != c {
			return s.mismatch(dash+i, "'"+rest[i:i+1]+"'")
		}
	}
	s.pos = dash + len(rest)
	return kindDuration
}
