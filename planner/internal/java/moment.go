package java

import (
	"cmp"
	"fmt"
	"math/big"
	"math/bits"
	"strings"
	"time"
)

// This file has the dates and times of java.time, and their arithmetic. momentmethods.go declares their methods.

var (
	cAccessor       = declare("interface java.time.temporal.TemporalAccessor")
	_               = declare("interface java.time.temporal.Temporal : TemporalAccessor")
	cInstant        = declare("final java.time.Instant : Temporal; Comparable<Instant>")
	cLocalDate      = declare("final java.time.LocalDate : Temporal; Comparable<java.time.LocalDate>")
	cLocalTime      = declare("final java.time.LocalTime : Temporal; Comparable<LocalTime>")
	cLocalDateTime  = declare("final java.time.LocalDateTime : Temporal; Comparable<LocalDateTime>")
	cZonedDateTime  = declare("final java.time.ZonedDateTime : Temporal; Comparable<ZonedDateTime>")
	cOffsetDateTime = declare("final java.time.OffsetDateTime : Temporal; Comparable<OffsetDateTime>")
	cYearMonth      = declare("final java.time.YearMonth : Temporal; Comparable<YearMonth>")
	cDateTime       = declare("java.time.DateTimeException : RuntimeException")
	cDateTimeParse  = declare("java.time.format.DateTimeParseException : DateTimeException")
	cTemporalType   = declare("java.time.temporal.UnsupportedTemporalTypeException : DateTimeException")
)

// aspects is a set of components of a java.time value, such as the day, the time of day and the offset. It says which components a class
// has, or which ones a field or unit needs.
type aspects uint8

const (
	hasMonth aspects = 1 << iota // a year and a month
	hasDay
	hasClock
	// hasFraction stands for the fraction of a second.
	hasFraction
	hasInstant
	hasOffset
)

func aspectsOf(c *class) aspects {
	switch c {
	case cInstant:
		return hasFraction | hasInstant
	case cYearMonth:
		return hasMonth
	case cLocalDate:
		return hasMonth | hasDay
	case cLocalTime:
		return hasClock | hasFraction
	case cLocalDateTime:
		return hasMonth | hasDay | hasClock | hasFraction
	}
	return hasMonth | hasDay | hasClock | hasFraction | hasInstant | hasOffset
}

// moment is an immutable value of one of the Temporal classes, such as Instant or LocalDate. The components that its class lacks have the
// values of 1970-01-01T00:00 UTC.
type moment struct {
	of   *class
	t    time.Time
	zone *zone // nil unless the class has an offset
}

const (
	maxYear    = 999_999_999
	daySeconds = 86_400
	dayLength  = 24 * time.Hour
)

// newMoment converts t to a value of the java.time class c, and drops the components that c lacks. z is the zone of t.
func (m *machine) newMoment(c *class, t time.Time, z *zone) *moment {
	m.step(20)
	if m.alloc(2 * objectBytes); t.Year() < -maxYear || t.Year() > maxYear {
		throw(cDateTime, "Invalid value for Year")
	}
	switch c {
	case cInstant:
		t = t.UTC()
	case cYearMonth:
		t = time.Date(t.Year(), t.Month(), 1, 0, 0, 0, 0, time.UTC)
	case cLocalDate:
		t = dayAt(epochDay(t))
	case cLocalTime:
		t = dayAt(0).Add(clockOf(t))
	case cLocalDateTime:
		t = wallClock(t)
	default:
		return &moment{c, t.In(z.Location), z}
	}
	return &moment{of: c, t: t}
}

func offsetOf(t time.Time) int {
	_, seconds := t.Zone()
	return seconds
}

// wallClock returns the time in UTC that has the same date and time of day as t has in its own zone.
func wallClock(t time.Time) time.Time { return t.UTC().Add(time.Duration(offsetOf(t)) * time.Second) }

func epochDay(t time.Time) int64 { return floorDiv(wallClock(t).Unix(), daySeconds) }
func dayAt(days int64) time.Time { return time.Unix(days*daySeconds, 0).UTC() }

// clockOf returns the time of day.
func clockOf(t time.Time) time.Duration { return wallClock(t).Sub(dayAt(epochDay(t))) }

func daysInMonth(year int, month time.Month) int {
	return time.Date(year, month+1, 0, 0, 0, 0, 0, time.UTC).Day()
}

func daysInYear(year int) int { return 337 + daysInMonth(year, time.February) }

// atWallClock returns the earliest instant at which the local time in zone z is t. If a clock change skips that local time, atWallClock
// uses the offset from before the change.
func atWallClock(t time.Time, z *zone) time.Time {
	at := func(probe time.Duration) time.Time {
		return t.Add(-time.Duration(offsetOf(t.Add(probe).In(z.Location))) * time.Second).In(z.Location)
	}
	before, after := at(-dayLength), at(dayLength)
	if !wallClock(before).Equal(t) && wallClock(after).Equal(t) {
		return after
	}
	return before
}

// This method returns a copy of x with the local date and time "wall". The copy has the same class and zone. It also has the same offset,
// if that offset is valid at the new time.
func (x *moment) showing(m *machine, wall time.Time) *moment {
	if x.zone == nil {
		return m.newMoment(x.of, wall, nil)
	}
	if t := wall.Add(-time.Duration(offsetOf(x.t)) * time.Second).In(x.zone.Location); wallClock(t).Equal(wall) {
		return m.newMoment(x.of, t, x.zone)
	}
	return m.newMoment(x.of, atWallClock(wall, x.zone), x.zone)
}

func (a args) moment(i int) *moment { return as[*moment](a[i].o) }

func (x *moment) class() *class         { return x.of }
func (x *moment) has(some aspects) bool { return aspectsOf(x.of)&some != 0 }

// compare implements compareTo. It returns exactly the number that Java returns, and not only the same sign, because user functions print
// that number.
func (x *moment) compare(m *machine, o object) int {
	y := as[*moment](o)
	if x.of != y.of {
		badCast(o, x.of.raw)
	}
	instants := cmp.Or(cmp.Compare(x.t.Unix(), y.t.Unix()), x.t.Nanosecond()-y.t.Nanosecond())
	walls := cmp.Or(x.t.Year()-y.t.Year(), int(x.t.Month()-y.t.Month()), x.t.Day()-y.t.Day(), cmp.Compare(clockOf(x.t), clockOf(y.t)))
	switch {
	case x.of == cZonedDateTime:
		return cmp.Or(instants, walls, m.compare(&str{ascii(x.zone.id)}, &str{ascii(y.zone.id)}))
	case x.of == cInstant, x.of == cOffsetDateTime && x.zone.id != y.zone.id:
		return cmp.Or(instants, walls)
	}
	return walls
}

func (x *moment) hash(m *machine) (h int32) {
	year, month := int32(x.t.Year()), int32(x.t.Month())
	switch {
	case x.of == cInstant:
		return hashLong(x.t.Unix()) + 51*int32(x.t.Nanosecond())
	case x.of == cYearMonth:
		return year ^ month<<27
	case x.has(hasDay):
		h = year&^0x7ff ^ (year<<11 + month<<6 + int32(x.t.Day()))
	}
	if x.of == cZonedDateTime {
		h ^= int32(bits.RotateLeft32(uint32(x.zone.hash(m)), 3))
	}
	return h ^ hashLong(int64(clockOf(x.t))) ^ int32(offsetOf(x.t))
}

func (x *moment) equals(m *machine, o object) bool {
	other, ok := o.(*moment)
	return ok && x.of == other.of && x.compare(m, o) == 0
}

func (x *moment) text(m *machine) units {
	var parts []string
	if m.step(50); x.of != cLocalTime {
		layout := "%04d-%02d"
		if x.t.Year() < 0 || x.t.Year() > 9999 && x.of != cYearMonth {
			layout = "%+05d-%02d"
		}
		parts = append(parts, fmt.Sprintf(layout, x.t.Year(), x.t.Month()))
	}
	if x.has(hasDay | hasInstant) {
		parts[0] += x.t.Format("-02")
	}
	if x.has(hasFraction) {
		parts = append(parts, x.t.Format(x.clockLayout()))
	}
	s := strings.Join(parts, "T")
	if x.has(hasInstant) {
		s += offsetID(offsetOf(x.t))
	}
	if x.zone != nil && x.zone.of != cZoneOffset {
		s += "[" + x.zone.id + "]"
	}
	return ascii(s)
}

func (x *moment) clockLayout() string {
	switch nanos := x.t.Nanosecond(); {
	case nanos%1000 != 0:
		return "15:04:05.000000000"
	case nanos%1_000_000 != 0:
		return "15:04:05.000000"
	case nanos != 0:
		return "15:04:05.000"
	case x.t.Second() != 0 || x.of == cInstant:
		return "15:04:05"
	}
	return "15:04"
}

// checkUnit throws unless the class of x supports arithmetic in the unit u.
func (x *moment) checkUnit(u *timeUnit) {
	if !x.has(u.needs()) && (x.of != cInstant || u.length == 0) {
		throw(cTemporalType, "Unsupported unit: "+u.name)
	}
}

// addMonths adds n months to t, which must be in UTC. If the resulting month is too short for the day of t, the result is that month's
// last day.
func addMonths(t time.Time, n int64) time.Time {
	months := int64(t.Year())*12 + int64(t.Month()) - 1
	if n < -24*maxYear || n > 24*maxYear {
		throw(cDateTime, "Invalid value for Year")
	}
	year, month := int(fieldOfYear.check(floorDiv(months+n, 12))), time.Month(floorMod(months+n, 12)+1)
	return time.Date(year, month, min(t.Day(), daysInMonth(year, month)), 0, 0, 0, 0, time.UTC).Add(clockOf(t))
}

func times(a, b int64) *big.Int { return new(big.Int).Mul(big.NewInt(a), big.NewInt(b)) }

func (x *moment) plus(m *machine, n int64, u *timeUnit) *moment {
	switch x.checkUnit(u); {
	// Java 17 computes a wrong result for 256 or more half days.
	case u == unitHalves && x.has(hasDay) && (n >= 256 || n <= -256):
		panic(unsupported("adding so many half days"))
	case u.months > 12:
		return x.plus(m, exact(kLong, times(n, u.months/12)).n, unitYears)
	case u.months > 0:
		return x.showing(m, addMonths(wallClock(x.t), min(max(n, -1<<40), 1<<40)*u.months))
	case u.days > 0 && x.of != cInstant:
		days := times(n, u.days)
		exact(kLong, days)
		return x.showing(m, dayAt(fieldOfEpochDay.check(exact(kLong, days.Add(days, big.NewInt(epochDay(x.t)))).n)).Add(clockOf(x.t)))
	}
	return x.plusNanos(m, times(n, int64(u.length)))
}

func (x *moment) plusNanos(m *machine, nanos *big.Int) *moment {
	if m.step(30); x.of == cLocalTime {
		nanos = new(big.Int).Mod(nanos, big.NewInt(int64(dayLength)))
	}
	seconds, rest := new(big.Int).DivMod(nanos, big.NewInt(1e9), new(big.Int))
	if seconds.Add(seconds, big.NewInt(x.t.Unix())); x.of == cInstant {
		exact(kLong, seconds)
	}
	if seconds.BitLen() > 56 {
		throw(cDateTime, "Invalid value for Year")
	}
	return m.newMoment(x.of, time.Unix(seconds.Int64(), int64(x.t.Nanosecond())+rest.Int64()).In(x.t.Location()), x.zone)
}

func nanosBetween(a, b time.Time) *big.Int {
	n := times(b.Unix()-a.Unix(), 1e9)
	return n.Add(n, big.NewInt(int64(b.Nanosecond()-a.Nanosecond())))
}

func wholeUnits(nanos *big.Int, length time.Duration) int64 {
	return exact(kLong, new(big.Int).Quo(nanos, big.NewInt(int64(length)))).n
}

func (x *moment) epochMillis() *big.Int {
	return new(big.Int).Div(nanosBetween(dayAt(0), x.t), big.NewInt(1e6))
}

// This method returns how many complete units u lie between x and the given end.
func (x *moment) until(m *machine, end temporal, u *timeUnit) int64 {
	y := m.convertTo(x.of, end)
	from, to := x.t, y.t.In(x.t.Location())
	switch x.checkUnit(u); {
	// Java 17 rounds both instants down to milliseconds before it subtracts them.
	case x.of == cInstant && u.length == time.Millisecond:
		return exact(kLong, new(big.Int).Sub(y.epochMillis(), x.epochMillis())).n
	case x.of == cInstant && u.length == time.Microsecond:
		return wholeUnits(nanosBetween(from, to), 1) / 1000
	case u.days+u.months == 0:
		return wholeUnits(nanosBetween(from, to), u.length)
	}
	if from, to = wallClock(from), wallClock(to); u.days > 0 {
		return wholeUnits(nanosBetween(from, to), time.Duration(u.days)*dayLength)
	}
	if late := cmp.Compare(clockOf(to), clockOf(from)); late == -to.Compare(from) { // the last day is not complete
		to = to.AddDate(0, 0, late)
	}
	packed := func(t time.Time) int64 { return fieldOfMonthCount.get(t)*32 + int64(t.Day()) }
	return (packed(to) - packed(from)) / 32 / u.months
}

func (x *moment) truncatedTo(m *machine, u *timeUnit) *moment {
	if u.length == 0 {
		throw(cTemporalType, "Unit is too large to be used for truncation")
	}
	return x.showing(m, wallClock(x.t).Add(-clockOf(x.t)%u.length))
}

// temporal is a TemporalAccessor: a java.time value, or the fields that a DateTimeFormatter has parsed.
type temporal interface {
	object
	field(f *timeField) (v int64, ok bool)
	// zoneID returns the value's time zone. It returns nil if the value has no zone, or only an offset.
	zoneID() *zone
}

func (x *moment) field(f *timeField) (int64, bool) { return f.get(x.t), x.has(f.needs) }

func (x *moment) zoneID() *zone {
	if x.of == cZonedDateTime {
		return x.zone
	}
	return nil
}

// convertTo converts a value to the java.time class c, as LocalDate.from and the like do.
func (m *machine) convertTo(c *class, from temporal) *moment {
	if x, ok := from.(*moment); ok && x.of == c {
		return x
	}
	need := func(f *timeField) int64 {
		v, ok := from.field(f)
		if !ok {
			throw(cDateTime, "Unable to obtain "+c.simple+" from TemporalAccessor")
		}
		return f.check(v)
	}
	t, has := dayAt(0), aspectsOf(c)
	switch {
	case c == cYearMonth:
		t = time.Date(int(need(fieldOfYear)), time.Month(need(fieldOfMonth)), 1, 0, 0, 0, 0, time.UTC)
	case has&hasInstant != 0:
		z := from.zoneID()
		_, told := from.field(fieldOfOffset)
		if c == cOffsetDateTime && (told || z == nil || z.of != cZoneOffset) || c == cZonedDateTime && z == nil {
			z = m.offsetZone(need(fieldOfOffset))
		}
		return m.newMoment(c, time.Unix(need(fieldOfInstant), need(fieldOfNano)).UTC(), z)
	case has&hasDay != 0:
		t = dayAt(need(fieldOfEpochDay))
	}
	if has&hasClock != 0 {
		t = t.Add(time.Duration(need(fieldOfClock)))
	}
	return m.newMoment(c, t, nil)
}
