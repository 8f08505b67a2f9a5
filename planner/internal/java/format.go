package java

import (
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"github.com/helenusdb/helenus/cql/types"
)

var (
	cIllegalFormat      = declare("java.util.IllegalFormatException : IllegalArgumentException")
	cFormatConversion   = declare("java.util.IllegalFormatConversionException : IllegalFormatException")
	cFormatCodePoint    = declare("java.util.IllegalFormatCodePointException : IllegalFormatException")
	cFormatUnknown      = declare("java.util.UnknownFormatConversionException : IllegalFormatException")
	cFormatArgument     = declare("java.util.MissingFormatArgumentException : IllegalFormatException")
	cFormatWidth        = declare("java.util.MissingFormatWidthException : IllegalFormatException")
	cFormatPrecision    = declare("java.util.IllegalFormatPrecisionException : IllegalFormatException")
	cFormatFlags        = declare("java.util.IllegalFormatFlagsException : IllegalFormatException")
	cFormatFlagsForKind = declare("java.util.FormatFlagsConversionMismatchException : IllegalFormatException")
)

// specifier is a piece of a String.format pattern: literal text, and the conversion such as %5d that follows the text, if any. Source:
// java.util.Formatter.
type specifier struct {
	before         units
	written, flags string
	// index is the position of the argument, counted from 1. 0 means the next argument.
	index            int
	width, precision int // -1 if not given
	conversion       byte
}

var specifierForm = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^%(?:(\d{1,9})\$)?([-#+ 0,(<]*)(\d{0,9})(?:\.(\d{1,9}))?([a-zA-Z%])`)
})

// maxSpecifier is the maximum length of one format specifier, such as %5d.
const maxSpecifier = 48

func (m *machine) parseFormat(format units) (all []specifier) {
	for {
		i := m.search(format, units{'%'}, 0, 1)
		if m.alloc(4 * objectBytes); i < 0 {
			return append(all, specifier{before: format})
		}
		m.step(100)
		rest := format[i:min(i+maxSpecifier, len(format))].String()
		parts := specifierForm().FindStringSubmatch(rest)
		if parts == nil {
			throwf(cFormatUnknown, "Conversion = '%.1s'", (rest + "%")[1:])
		}
		number := func(digits string) int {
			if n, err := strconv.Atoi(digits); err == nil {
				return n
			}
			return -1
		}
		s := specifier{format[:i], parts[0], parts[2], max(number(parts[1]), 0), number(parts[3]), number(parts[4]), parts[5][0]}
		s.check()
		all, format = append(all, s), format[i+len(s.written):]
	}
}

func (s *specifier) has(flags string) bool { return strings.ContainsAny(s.flags, flags) }

func (s *specifier) check() {
	forbidden, known := map[byte]string{
		's': "#+ 0,(", 'S': "#+ 0,(", 'b': "#+ 0,(", 'B': "#+ 0,(", 'c': "#+ 0,(", 'C': "#+ 0,(", 'd': "#", 'o': ",", 'x': ",", 'X': ",",
		'e': ",", 'E': ",", 'f': "", '%': "", 'n': "",
	}[s.conversion]
	switch {
	case strings.ContainsRune("tTgGaAhH", rune(s.conversion)):
		panic(unsupported("%" + string(s.conversion) + " in a format"))
	case !known:
		throwf(cFormatUnknown, "Conversion = '%c'", s.conversion)
	case s.precision >= 0 && strings.ContainsRune("cCdoxX%n", rune(s.conversion)):
		throwf(cFormatPrecision, "%d", s.precision)
	case s.width < 0 && (s.has("-") || s.has("0") && !strings.Contains(forbidden, "0")):
		throw(cFormatWidth, s.written)
	case s.has(forbidden):
		s.mismatch()
	case s.has("+") && s.has(" ") || s.has("-") && s.has("0"):
		throwf(cFormatFlags, "Flags = '%s'", s.flags)
	}
}

func (s *specifier) mismatch() {
	throwf(cFormatFlagsForKind, "Conversion = %c, Flags = %s", s.conversion, s.flags)
}

func defineFormat() {
	cString.def("static String format(String, Object...); static String format(Locale, String, Object...)", func(m *machine, a args) value {
		given, _ := a[len(a)-1].o.(*array)
		var out units
		next, last := 0, -1
		for _, s := range m.parseFormat(a.units(len(a) - 2)) {
			var arg object
			if out = m.add(out, s.before); s.conversion == 0 {
				break
			}
			if s.conversion != '%' && s.conversion != 'n' {
				if s.index > 0 {
					last = s.index - 1
				} else if !s.has("<") {
					last, next = next, next+1
				}
				if last < 0 || given != nil && last >= given.len() {
					throwf(cFormatArgument, "Format specifier '%s'", s.written)
				}
				if given != nil {
					arg = given.refs[last]
				}
			}
			out = s.print(m, out, arg)
		}
		return m.finish(out)
	}).vetted(func(m *machine, format *str) { m.parseFormat(format.u) })
}

func (s *specifier) print(m *machine, out units, arg object) units {
	u := s.convert(m, arg)
	if s.conversion >= 'A' && s.conversion <= 'Z' {
		u = m.changeCase(u, true)
	}
	padding := m.repeat(units{' '}, s.width-len(u))
	if s.has("-") {
		return m.add(out, u, padding)
	}
	return m.add(out, padding, u)
}

func (s *specifier) convert(m *machine, arg object) units {
	b, _ := arg.(*box)
	switch lower := s.conversion | 0x20; {
	case s.conversion == '%':
		return units{'%'}
	case lower == 'n':
		return units{'\n'}
	case lower == 'b' || lower == 's' || arg == nil:
		if lower == 'b' && (b == nil || b.kind != kBoolean) {
			arg = m.box(kBoolean, boolean(arg != nil).n)
		}
		u := m.toText(arg)
		if s.precision >= 0 {
			u = u[:min(s.precision, len(u))]
		}
		return u
	case lower == 'c':
		if b != nil && b.kind >= kByte && b.kind <= kInt {
			if b.n < 0 || b.n > unicode.MaxRune {
				throwf(cFormatCodePoint, "Code point = %#x", uint32(b.n))
			}
			return codePointUnits(int(b.n))
		}
	case lower == 'e' || lower == 'f':
		if d, ok := arg.(*decimal); ok {
			return s.fraction(m, d, d.Unscaled.Sign() < 0)
		}
		if b != nil && b.kind >= kFloat {
			return s.floating(m, floatOf(b.n))
		}
	case b != nil && b.kind.isIntegral() && b.kind != kChar && lower != 'd':
		if s.has("(+ ") {
			s.mismatch()
		}
		return s.whole(m, new(big.Int).SetUint64(unsigned(b.kind, b.n)))
	case b != nil && b.kind.isIntegral() && b.kind != kChar:
		return s.whole(m, big.NewInt(b.n))
	default:
		if n, ok := arg.(*bigInteger); ok {
			return s.whole(m, n.Int)
		}
	}
	throwf(cFormatConversion, "%c != %s", s.conversion|0x20, arg.class().name)
	return nil
}

func (s *specifier) whole(m *machine, n *big.Int) units {
	radix, prefix := 10, ""
	switch s.conversion {
	case 'o':
		radix, prefix = 8, "0"
	case 'x', 'X':
		radix, prefix = 16, "0x"
	}
	if !s.has("#") {
		prefix = ""
	}
	return s.signed(m, n.Sign() < 0, prefix, strings.TrimPrefix(m.digitsOf(n, radix), "-"), "")
}

func (s *specifier) floating(m *machine, f float64) units {
	plain := *s
	switch plain.width, plain.flags = 0, strings.ReplaceAll(s.flags, ",", ""); {
	case math.IsNaN(f):
		return ascii("NaN")
	case math.IsInf(f, 0):
		return plain.signed(m, f < 0, "", "Infinity", "")
	}
	// Java rounds the digits of Double.toString, and not the exact binary value.
	return s.fraction(m, m.decimalOfDouble(f), math.Signbit(f))
}

func (s *specifier) fraction(m *machine, d *decimal, negative bool) units {
	places, exponent := s.precision, ""
	if places < 0 {
		places = 6
	}
	if s.conversion != 'f' {
		place := int64(0)
		if d = m.roundDigits(d, places+1, halfUp); d.Unscaled.Sign() != 0 {
			place = int64(m.precision(d)) - 1 - int64(d.Scale)
		}
		d = m.newDecimal(d.Unscaled, int64(d.Scale)+place)
		exponent = m.sprintf("e%+03d", place).o.(*str).u.String()
	}
	text := m.plainText(&decimal{types.BigDecimal{Unscaled: new(big.Int).Abs(m.setScale(d, places, halfUp).Unscaled), Scale: int32(places)}})
	whole, fraction, ok := strings.Cut(text, ".")
	if ok || s.has("#") {
		fraction = "." + fraction
	}
	return s.signed(m, negative, "", whole, fraction+exponent)
}

// This method assembles a formatted number. It adds the sign, the thousands separators and the leading zeros that the flags ask for.
func (s *specifier) signed(m *machine, negative bool, prefix, whole, rest string) units {
	switch {
	case negative && s.has("("):
		prefix, rest = "("+prefix, rest+")"
	case negative:
		prefix = "-" + prefix
	case s.has("+"):
		prefix = "+" + prefix
	case s.has(" "):
		prefix = " " + prefix
	}
	var digits units
	for i := range len(whole) {
		if s.has(",") && i > 0 && (len(whole)-i)%3 == 0 {
			digits = append(digits, ',')
		}
		digits = append(digits, uint16(whole[i]))
	}
	var zeros units
	if s.has("0") {
		zeros = m.repeat(units{'0'}, s.width-len(prefix)-len(digits)-len(rest))
	}
	return m.concat(ascii(prefix), zeros, digits, ascii(rest))
}
