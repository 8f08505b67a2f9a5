package java

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

var (
	cDateFormat       = declare("java.text.DateFormat")
	cSimpleDateFormat = declare("java.text.SimpleDateFormat : DateFormat")
)

// dateFormat is a SimpleDateFormat in English.
type dateFormat struct {
	pattern units
	zone    *zone
	strict  bool
	// root is true if the format's locale is Locale.ROOT.
	root bool
}

func (*dateFormat) class() *class           { return cSimpleDateFormat }
func (f *dateFormat) held(func(object)) int { return 4*objectBytes + 2*len(f.pattern) }

// datePart is one element of a SimpleDateFormat pattern. It is a pattern letter with the number of its repetitions, such as yyyy. If the
// count is 0, the letter is a literal character instead.
type datePart struct {
	letter uint16
	count  int
}

func (m *machine) dateParts(pattern units) (parts []datePart) {
	m.alloc(16 * len(pattern))
	quoted := false
	for i := 0; i < len(pattern); i++ {
		switch u := pattern[i]; {
		case u == '\'' && i+1 < len(pattern) && pattern[i+1] == u:
			parts, i = append(parts, datePart{letter: u}), i+1
		case u == '\'':
			quoted = !quoted
		case quoted || !isPatternLetter(u):
			parts = append(parts, datePart{letter: u})
		case !strings.ContainsRune(dateLetters+"zZX", rune(u)):
			throwf(cIllegalArgument, "Illegal pattern character '%c'", u)
		case i > 0 && pattern[i-1] == u:
			if parts[len(parts)-1].count++; u == 'X' && parts[len(parts)-1].count > 3 {
				throw(cIllegalArgument, "invalid ISO 8601 format: length=4")
			}
		default:
			parts = append(parts, datePart{u, 1})
		}
	}
	if quoted {
		throw(cIllegalArgument, "Unterminated quote")
	}
	return parts
}

// dateLetters lists the pattern letters that stand for Calendar fields. dateLetterFields has the field of each letter at the same index.
const dateLetters = "GyYMLwWdDEuFaHkKhmsS"

var dateLetterFields = [len(dateLetters)]int{
	fieldEra, fieldYear, fieldYear, fieldMonth, fieldMonth, fieldWeek, fieldMonthWeek, fieldDay, fieldYearDay, fieldWeekday, fieldWeekday,
	fieldWeekdayCount, fieldHalfDay, fieldHourOfDay, fieldHourOfDay, fieldHour, fieldHour, fieldMinute, fieldSecond, fieldMillisecond,
}

func (p datePart) field() int {
	return dateLetterFields[strings.IndexByte(dateLetters, byte(p.letter))]
}

// names returns the words that the pattern element can print, such as the names of the months. The word for the field's lowest value comes
// first.
func (p datePart) names(style textStyle, root bool) []string {
	switch {
	case p.letter == 'G' && root:
		return []string{"BCE", "CE"}
	case p.letter == 'G':
		return fieldNames(fieldOfEra, shortText, root)
	case p.letter == 'a':
		return fieldNames(fieldOfHalfDay, style, root)
	case p.letter == 'E':
		names := fieldNames(fieldOfWeekday, style, root)
		return slices.Concat(names[6:], names[:6])
	}
	return fieldNames(fieldOfMonth, style, root)
}

func (p datePart) isZone() bool { return p.letter|0x20 == 'z' || p.letter == 'X' }

func (p datePart) isNumber() bool {
	return p.count > 0 && !strings.ContainsRune("GaEzZX", rune(p.letter)) && (p.count <= 2 || p.field() != fieldMonth)
}

// This method returns the number that the pattern element prints for the date c. If the element prints a word, the result is that word's
// index in p.names.
func (p datePart) of(c civil) int64 {
	switch v := c.field(p.field(), americanWeeks); p.letter {
	case 'Y':
		return c.weekYear(americanWeeks)
	case 'M', 'L':
		return v + boolean(p.count <= 2).n
	case 'E':
		return v - 1
	case 'u':
		return (v+5)%7 + 1
	case 'k':
		return (v+23)%24 + 1
	case 'h':
		return (v+11)%12 + 1
	default:
		return v
	}
}

func (f *dateFormat) format(m *machine, millis int64) (out units) {
	c := civilOf(millis, f.zone.Location)
	for _, p := range m.dateParts(f.pattern) {
		text := units{p.letter}
		switch m.step(20); {
		case p.count == 0:
		case p.isZone():
			text = ascii(f.zoneText(p, ruled(millis, f.zone.Location)))
		case !p.isNumber() && p.count < 4:
			text = ascii(p.names(shortText, f.root)[p.of(c)])
		case !p.isNumber():
			text = ascii(p.names(fullText, f.root)[p.of(c)])
		case p.field() == fieldYear && p.count == 2:
			text = ascii(fmt.Sprintf("%02d", p.of(c)%100))
		default:
			text = ascii(strconv.FormatInt(p.of(c), 10))
			out = m.add(out, m.repeat(units{'0'}, p.count-len(text)))
		}
		out = m.add(out, text)
	}
	return out
}

func (f *dateFormat) zoneText(p datePart, t time.Time) string {
	switch {
	case p.letter == 'z':
		return zoneName(f.zone, t, p.count > 3)
	case p.letter == 'X' && offsetOf(t) == 0:
		return "Z"
	case p.letter == 'X':
		return (&timePart{least: min(p.count, 2), most: min(p.count, 2), colons: p.count == 3}).offsetText(offsetOf(t))
	}
	return (&timePart{least: 2, most: 2}).offsetText(offsetOf(t) / 60 * 60)
}

// dateReader parses a text with a SimpleDateFormat, and sets the parsed fields in a calendar.
type dateReader struct {
	*dateFormat
	rest string
	into calendar
	// byWeeks is true if the parsed year is a week-based year (pattern letter Y).
	byWeeks bool
}

func (r *dateReader) word(w string) bool {
	ok := len(r.rest) >= len(w) && strings.EqualFold(r.rest[:len(w)], w)
	if ok {
		r.rest = r.rest[len(w):]
	}
	return ok
}

// This method parses an integer of at most "width" characters. The returned length is 0 if there is no number.
func (r *dateReader) number(width int) (n int64, length int) {
	for length < min(width, len(r.rest)) && (r.rest[length] >= '0' && r.rest[length] <= '9' || length == 0 && r.rest[0] == '-') {
		length++
	}
	n, err := strconv.ParseInt(r.rest[:length], 10, 64)
	if r.rest = r.rest[length:]; err != nil {
		return 0, 0
	}
	return narrow(kInt, n), length
}

// This method parses the text for one pattern element, and reports whether the text matched. The parameter "abuts" is true if another
// number follows without a separator.
func (r *dateReader) read(p datePart, abuts bool) bool {
	if p.count == 0 {
		rest, ok := strings.CutPrefix(r.rest, string(rune(p.letter)))
		r.rest = rest
		return ok
	}
	if !p.isNumber() && !p.isZone() {
		for _, style := range []textStyle{fullText, shortText} {
			if i := slices.IndexFunc(p.names(style, r.root), r.word); i >= 0 {
				r.into.set(p.field(), int64(i)+boolean(p.letter == 'E').n)
				return true
			}
		}
		return false
	}
	width := len(r.rest)
	if r.rest = strings.TrimLeft(r.rest, " \t"); p.isZone() {
		// Refuse a zone name such as GMT+01:00 that follows extra blanks, because Java would ignore its offset.
		if len(r.rest) < width && p.letter != 'X' && r.rest >= "A" {
			panic(unsupported("parsing more blanks before the name of a time zone"))
		}
		return r.readZone(p)
	}
	if abuts {
		if width = p.count - (width - len(r.rest)); width > len(r.rest) {
			return false
		}
	}
	n, length := r.number(width)
	switch dial := clockFields[p.field()][1]; p.letter {
	case 'y', 'Y':
		// A two-digit year is placed in the range from 80 years ago to 19 years from now.
		if r.byWeeks = p.letter == 'Y'; p.count <= 2 && length == 2 && n >= 0 {
			first := int64(time.Now().Year() - 80)
			n = first + floorMod(n-first, 100)
		}
	case 'M', 'L':
		n--
	case 'u':
		if n >= 1 && n <= 7 {
			n = n%7 + 1
		}
	case 'h', 'k':
		if r.strict && (n < 1 || n > dial) {
			return false
		} else if n == dial {
			n = 0
		}
	}
	r.into.set(p.field(), n)
	return length > 0
}

func (r *dateReader) readZone(p datePart) bool {
	named := p.letter == 'X' && strings.HasPrefix(r.rest, "Z") && r.word("Z") || p.letter != 'X' && (r.word("GMT") || r.word("UTC"))
	if r.into.zone = utc; named && p.letter == 'X' {
		return true
	}
	sign := 60
	switch {
	case r.word("-"):
		sign = -60
	case r.word("+"):
	case !named && p.letter != 'X' && r.rest != "" && r.rest[0] >= 'A':
		panic(unsupported("parsing the names of time zones"))
	default:
		return named
	}
	digits := func() (int64, int) { return r.number(min(len(r.rest)-len(strings.TrimLeft(r.rest, "0123456789")), 2)) }
	hours, length := digits()
	minutes, more := int64(0), 2
	if (named || p.letter == 'X' && p.count > 2) && !r.word(":") {
		return false
	}
	if p.letter != 'X' || p.count > 1 {
		minutes, more = digits()
	}
	r.into.zone = &zone{Location: time.FixedZone("", sign*int(60*hours+minutes))}
	if east := int64(sign) * (60*hours + minutes); r.strict && (east < -13*3600 || east > 14*3600) {
		return false
	}
	return (length == 2 || length == 1 && named) && more == 2 && hours <= 23 && minutes <= 59
}

func (f *dateFormat) parse(m *machine, text units) int64 {
	r := &dateReader{dateFormat: f, rest: m.goText(text), into: calendar{zone: f.zone, weeks: americanWeeks, stale: true}}
	fail := func() { throwf(cParse, `Unparseable date: "%s"`, text) }
	parts := m.dateParts(f.pattern)
	for i, p := range parts {
		if m.step(20); !r.read(p, i+1 < len(parts) && parts[i+1].isNumber()) {
			fail()
		}
	}
	if len(parts) == 0 {
		fail()
	}
	x := &r.into
	if m.step(calendarSteps); r.byWeeks {
		r.applyWeekYear()
	}
	given := *x
	x.complete()
	for field, stamp := range given.stamps {
		if f.strict && stamp > 0 && given.fields[field] != x.fields[field] {
			fail()
		}
	}
	return x.millis
}

// applyWeekYear computes the date from the week-based year, the week and the weekday. Java then ignores any month and day that were also
// parsed.
func (r *dateReader) applyWeekYear() {
	x := &r.into
	year, weekday := x.fields[fieldYear], x.or(fieldWeekday, 1)
	if r.strict || year <= reformYear || weekday < 1 || weekday > 7 {
		panic(unsupported("parsing this date by Y"))
	}
	day := x.weeks.firstWeek(startOfYear(year)) + weekday - 1 + 7*(x.or(fieldWeek, 1)-1)
	x.setDate(civilOf(day*dayMillis, time.UTC))
}

func defineDateFormat() {
	cSimpleDateFormat.def("new(String); new(String, Locale)", func(m *machine, a args) value {
		m.dateParts(a.units(0))
		m.alloc(5 * objectBytes)
		return ref(&dateFormat{pattern: a.units(0), zone: utc, root: a.isRoot(1)})
	}).vetted(func(m *machine, pattern *str) { m.dateParts(pattern.u) })
	def := func(signatures string, run func(m *machine, f *dateFormat, a args) value) {
		cDateFormat.def(signatures, func(m *machine, a args) value { return run(m, a[0].o.(*dateFormat), a) })
	}
	def("void setTimeZone(TimeZone)", func(_ *machine, f *dateFormat, a args) value { f.zone = as[*zone](a[1].o); return value{} })
	def("void setLenient(boolean)", func(_ *machine, f *dateFormat, a args) value { f.strict = a[1].n == 0; return value{} })
	def("Date parse(String) throws ParseException", func(m *machine, f *dateFormat, a args) value { return m.newDate(f.parse(m, a.units(1))) })
	def("String format(Date)", func(m *machine, f *dateFormat, a args) value { return m.finish(f.format(m, a.millis(1))) })
	def("String format(Object)", func(m *machine, f *dateFormat, a args) value {
		if isInstance(a[1].o, cNumber.raw) {
			return m.finish(f.format(m, a[1].o.(number).to(m, kLong)))
		}
		if !isInstance(a[1].o, cDate.raw) {
			throw(cIllegalArgument, "Cannot format given Object as a Date")
		}
		return m.finish(f.format(m, a.millis(1)))
	})
}
