package java

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// This type holds the date and time fields that a DateTimeFormatter has parsed from a text. Source: java.time.format.Parsed.
type parsed struct {
	fields map[*timeField]int64
	zone   *zone
	// wall is the local date and time of day that were derived from the parsed fields. Possibly only the date or only the time of day is
	// known, and parsed.has records which.
	wall time.Time
	has  aspects
}

const parsedBytes = 1024

func (*parsed) class() *class         { return cAccessor }
func (*parsed) held(func(object)) int { return parsedBytes }
func (*parsed) text(*machine) units {
	panic(unsupported("the result of DateTimeFormatter.parse as text"))
}
func (p *parsed) zoneID() *zone { return p.zone }

func (p *parsed) field(f *timeField) (int64, bool) {
	if v, ok := p.fields[f]; ok {
		return v, true
	}
	if p.has&f.needs == 0 && f.needs == hasFraction && f != fieldOfNano {
		nanos, ok := p.fields[fieldOfNano]
		return nanos / int64(f.unit.length), ok
	}
	return f.get(p.wall), p.has&f.needs != 0
}

// parseAs parses all of text as a value of the java.time class c. If c is nil, it returns the parsed fields without converting them.
func (f *formatter) parseAs(m *machine, text units, c *class) temporal {
	m.alloc(parsedBytes)
	defer func() {
		failure := recover()
		if t, ok := failure.(*throwable); ok && t.of.extends(cDateTime) {
			throwf(cDateTimeParse, "Text '%s' could not be parsed%s", text[:min(len(text), 64)], strings.TrimPrefix(t.String(), t.of.name))
		} else if failure != nil {
			panic(failure)
		}
	}()
	r := &timeReader{formatter: f, m: m, text: text, parsed: parsed{fields: map[*timeField]int64{}, zone: f.zone}}
	if !r.read(f.parts) || r.at < len(text) {
		throwf(cDateTimeParse, "at index %d", r.at)
	}
	p := new(r.parsed)
	if p.resolve(m, f.iso); c == nil {
		return p
	}
	return m.convertTo(c, p)
}

// timeReader parses a text according to the pattern of a DateTimeFormatter.
type timeReader struct {
	formatter *formatter
	parsed
	m    *machine
	text units
	at   int
}

// word consumes w if it comes next, and reports whether it did.
func (r *timeReader) word(w units) bool {
	for i, u := range w {
		if r.at+i == len(r.text) || r.text[r.at+i] != u && (!r.formatter.iso || !isPatternLetter(u) || r.text[r.at+i] != u^0x20) {
			return false
		}
	}
	r.at += len(w)
	return true
}

// digits returns how many digits come next. It stops counting at the given maximum.
func (r *timeReader) digits(most int) (n int) {
	for n < most && r.at+n < len(r.text) && r.text[r.at+n] >= '0' && r.text[r.at+n] <= '9' {
		n++
	}
	r.m.step(n)
	return n
}

// take reads n digits as a number.
func (r *timeReader) take(n int) (v int64, ok bool) {
	v, err := strconv.ParseInt(r.text[r.at:r.at+n].String(), 10, 64)
	r.at += n
	return v, err == nil
}

// set records the value v for the field f. It returns false if the field already had a different value.
func (p *parsed) set(f *timeField, v int64) bool {
	old, was := p.fields[f]
	p.fields[f] = v
	return !was || old == v
}

func (r *timeReader) read(parts []timePart) bool {
	for i := range parts {
		if r.m.step(40 + len(parts[i].text)); !r.readPart(&parts[i]) {
			return false
		}
	}
	return true
}

func (r *timeReader) readPart(p *timePart) bool {
	switch f := p.field; {
	case f == fieldOfWeek, f == fieldOfWeekYear, f == fieldOfMonthWeek, f == fieldOfWeekdayUS, f == fieldOfDayMillis, f == fieldOfClock,
		p.kind == localOffsetPart, p.kind == namePart && p.style == narrowText:
		panic(unsupported("parsing this form of " + f.name))
	}
	switch p.kind {
	case literalPart:
		return r.word(p.text)
	case optionalPart:
		before, at := parsed{fields: maps.Clone(r.fields), zone: r.zone}, r.at
		if r.m.step(100); !r.read(p.inner) {
			r.parsed, r.at = before, at
		}
		return true
	case numberPart, centuryPart:
		return r.readNumber(p)
	case fractionPart:
		if !r.word(p.text) {
			return true
		}
		n := r.digits(p.most)
		// The result is 0 if there are no digits.
		v, _ := r.take(n)
		for range 9 - n {
			v *= 10
		}
		return n >= p.least && r.set(p.field, v)
	case namePart:
		for i, name := range fieldNames(p.field, p.style, r.formatter.root) {
			if r.word(ascii(name)) {
				return r.set(p.field, p.field.low+int64(i))
			}
		}
		return false
	case offsetPart:
		seconds, ok := r.readOffset(p)
		return ok && r.set(p.field, seconds)
	case instantPart:
		return r.readInstant(p)
	}
	return r.readZone(p)
}

func (r *timeReader) readNumber(p *timePart) bool {
	plus := p.sign == plusIfWide && r.word(units{'+'})
	minus := !plus && p.sign != noSign && r.word(units{'-'})
	n := r.digits(p.most + p.leaves)
	if n < p.least {
		return false
	}
	n = max(p.least, n-p.leaves)
	v, ok := r.take(n)
	switch {
	case !ok, minus && v == 0, !minus && p.sign == plusIfWide && plus != (n > p.least):
		return false
	case minus:
		v = -v
	case p.kind == centuryPart:
		v += 2000
	}
	return r.set(p.field, v)
}

func (r *timeReader) readOffset(p *timePart) (seconds int64, ok bool) {
	if r.word(p.text) {
		return 0, true
	}
	sign := int64(1)
	if r.word(units{'-'}) {
		sign = -1
	} else if !r.word(units{'+'}) {
		return 0, false
	}
	for i, length := range []int64{3600, 60, 1}[:p.most] {
		before := r.at
		if (i == 0 || !p.colons || r.word(units{':'})) && r.digits(2) == 2 {
			if v, _ := r.take(2); v < 60 {
				if seconds += v * length; seconds >= daySeconds {
					throw(cDateTime, "Value out of range: Hour[0-23], Minute[0-59], Second[0-59]")
				}
				continue
			}
		}
		r.at = before
		return sign * seconds, i >= p.least || i > 0 && p.lenient
	}
	return sign * seconds, true
}

// readInstant parses an ISO instant. It also accepts 24:00:00 for the end of a day, and a leap second.
func (r *timeReader) readInstant(p *timePart) bool {
	if !r.read(p.inner) {
		return false
	}
	v := r.fields
	if v[fieldOfHour] == 23 && v[fieldOfMinute] == 59 && v[fieldOfSecond] == 60 {
		v[fieldOfSecond]--
	}
	whole := &parsed{fields: maps.Clone(v)}
	whole.resolveDate(r.m, true)
	whole.resolveClock(false)
	whole.resolveInstant(r.m)
	r.fields = map[*timeField]int64{fieldOfInstant: whole.fields[fieldOfInstant], fieldOfNano: v[fieldOfNano]}
	return true
}

// readZone reads an offset, UTC or GMT with an optional offset, or a region.
func (r *timeReader) readZone(p *timePart) bool {
	begin, prefix := r.at, ""
	for _, name := range []string{"UTC", "GMT", "UT"} {
		if end := min(begin+len(name), len(r.text)); prefix == "" && slices.Equal(r.text[begin:end], ascii(name)) {
			prefix, r.at = name, end
		}
	}
	end := r.at
	if r.at < len(r.text) && (r.text[r.at] == '+' || r.text[r.at] == '-') {
		seconds, ok := r.readOffset(&isoOffset)
		if ok && max(seconds, -seconds) <= fieldOfOffset.high {
			if r.zone = r.m.offsetZone(seconds); prefix != "" {
				r.zone = r.m.zoneID(prefix + strings.TrimPrefix(r.zone.id, "Z"))
			}
			return true
		}
		r.at = end
	}
	if prefix != "" {
		r.zone = r.m.zoneID(prefix)
		return true
	}
	if r.at == len(r.text) || !isPatternLetter(r.text[r.at]) {
		return false
	}
	for r.at < min(len(r.text), begin+64) && (isPatternLetter(r.text[r.at]) || strings.ContainsRune("/_+-0123456789", rune(r.text[r.at]))) {
		r.at++
	}
	id := r.text[begin:r.at].String()
	if id != "Z" && (len(id) == 1 || p.kind == zoneNamePart && !strings.Contains(id, "/")) {
		panic(unsupported("parsing the names of time zones"))
	}
	r.zone = r.m.zoneID(id)
	return true
}

// remove deletes the field f from the parsed fields, and returns the value that it had.
func (p *parsed) remove(f *timeField) (int64, bool) {
	v, ok := p.fields[f]
	delete(p.fields, f)
	return v, ok
}

func (p *parsed) hold(fields ...*timeField) bool {
	for _, f := range fields {
		if _, ok := p.fields[f]; !ok {
			return false
		}
	}
	return true
}

// derive records a value that was computed from other fields. It throws if the field f already has a different value.
func (p *parsed) derive(f *timeField, v int64) {
	if !p.set(f, v) {
		throw(cDateTime, "Conflict found: "+f.name+" has two values")
	}
}

// resolve combines the parsed fields into a date, a time of day and an instant, as far as the fields suffice. It throws if a remaining
// field contradicts the result.
func (p *parsed) resolve(m *machine, strict bool) {
	if seconds, ok := p.fields[fieldOfInstant]; ok {
		if p.zone != nil {
			p.wall, p.has = wallClock(time.Unix(seconds, p.fields[fieldOfNano]).In(p.zone.Location)), aspectsOf(cLocalDateTime)
			p.fields[fieldOfOffset] = p.wall.Unix() - seconds
		}
		return
	}
	p.resolveDate(m, strict)
	date := p.wall
	p.resolveClock(strict)
	for f, v := range p.fields {
		if f.needs&(hasClock|hasFraction) != 0 {
			f.check(v)
		}
		if p.has&f.needs != 0 && f.get(date.Add(clockOf(p.wall))) != v {
			throw(cDateTime, "Conflict found: "+f.name+" differs from the other fields")
		}
	}
	maps.DeleteFunc(p.fields, func(f *timeField, _ int64) bool { return p.has&f.needs != 0 })
	if p.hold(fieldOfSecond) && !p.hold(fieldOfNano) {
		p.fields[fieldOfNano] = 0
	}
	p.resolveInstant(m)
}

func (p *parsed) resolveDate(m *machine, strict bool) {
	p.wall = dayAt(0)
	if n, ok := p.remove(fieldOfEraYear); ok {
		fieldOfEraYear.check(n)
		era, told := p.remove(fieldOfEra)
		if year, ok := p.fields[fieldOfYear]; told && era == 0 || !told && ok && year <= 0 {
			n = 1 - n
		}
		p.derive(fieldOfYear, n)
	}
	byMonth := p.hold(fieldOfYear, fieldOfMonth, fieldOfDay)
	if !byMonth && !p.hold(fieldOfYear, fieldOfYearDay) {
		return
	}
	take := func(f *timeField) int64 { v, _ := p.remove(f); return f.check(v) }
	x := (&moment{of: cLocalDate, t: p.wall}).with(m, fieldOfYear, take(fieldOfYear))
	if byMonth {
		x = x.with(m, fieldOfMonth, take(fieldOfMonth))
		day := take(fieldOfDay)
		if !strict {
			day = min(day, int64(daysInMonth(x.t.Year(), x.t.Month())))
		}
		x = x.with(m, fieldOfDay, day)
	} else {
		x = x.with(m, fieldOfYearDay, take(fieldOfYearDay))
	}
	p.wall, p.has = x.t, hasMonth|hasDay
}

func (p *parsed) resolveClock(strict bool) {
	for _, pair := range [][2]*timeField{{fieldOfDial, fieldOfHour}, {fieldOfHalfDial, fieldOfHalfHour}} {
		if v, ok := p.remove(pair[0]); ok {
			p.derive(pair[1], pair[0].check(cmp.Or(v, pair[0].high))%pair[0].high)
		}
	}
	hour, minute, second, nano := p.hold(fieldOfHour), p.hold(fieldOfMinute), p.hold(fieldOfSecond), p.hold(fieldOfNano)
	if p.hold(fieldOfHalfDay) && (p.hold(fieldOfHalfHour) || !hour && !minute && !second && !nano) {
		half, _ := p.remove(fieldOfHalfDay)
		v, ok := p.remove(fieldOfHalfHour)
		// If only AM or PM is known, the hour is the middle of that half of the day.
		if hour = true; !ok {
			v = 6
		}
		p.derive(fieldOfHour, 12*half+fieldOfHalfHour.check(v))
	}
	if !hour || !minute && (second || nano) || !second && nano {
		return
	}
	var clock time.Duration
	for _, f := range []*timeField{fieldOfNano, fieldOfSecond, fieldOfMinute, fieldOfHour} {
		v, _ := p.remove(f)
		if f != fieldOfHour || v != 24 || clock != 0 || strict {
			f.check(v)
		}
		clock += time.Duration(v) * f.unit.length
	}
	p.wall, p.has = p.wall.Add(clock), p.has|hasClock|hasFraction
}

func (p *parsed) resolveInstant(m *machine) {
	z := p.zone
	if p.has != aspectsOf(cLocalDateTime) {
		return
	}
	if seconds, ok := p.fields[fieldOfOffset]; ok {
		z = m.offsetZone(seconds)
	}
	if z != nil {
		p.fields[fieldOfInstant] = atWallClock(p.wall, z).Unix()
	}
}
