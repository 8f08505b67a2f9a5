package java

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
)

var (
	cCalendar  = declare("java.util.Calendar : Comparable<Calendar>")
	cGregorian = declare("java.util.GregorianCalendar : Calendar")
)

// The fields of a Calendar, in the order of calendarFields.
const (
	fieldEra = iota
	fieldYear
	fieldMonth
	fieldWeek
	fieldMonthWeek
	fieldDay
	fieldYearDay
	fieldWeekday
	fieldWeekdayCount
	fieldHalfDay
	fieldHour
	fieldHourOfDay
	fieldMinute
	fieldSecond
	fieldMillisecond
	fieldZoneOffset
	fieldSummerOffset

	calendarFields = "ERA YEAR MONTH WEEK_OF_YEAR WEEK_OF_MONTH DAY_OF_MONTH DAY_OF_YEAR DAY_OF_WEEK DAY_OF_WEEK_IN_MONTH AM_PM HOUR HOUR_OF_DAY " +
		"MINUTE SECOND MILLISECOND ZONE_OFFSET DST_OFFSET"
)

// clockFields describes the Calendar fields for the time of day. Each entry has the field's unit in milliseconds, and the number of values
// that the field can take.
var clockFields = [fieldZoneOffset][2]int64{
	fieldHalfDay: {dayMillis / 2, 2}, fieldHour: {3_600_000, 12}, fieldHourOfDay: {3_600_000, 24}, fieldMinute: {60_000, 60},
	fieldSecond: {1000, 60}, fieldMillisecond: {1, 1000},
}

// reformYear is the year of the Gregorian reform. Ten days were dropped from it, so its weeks and months follow special rules.
const reformYear = 1582

// weekRule says how weeks are counted. The field "first" is Java's firstDayOfWeek, with 1 for Sunday. The field "least" is Java's
// minimalDaysInFirstWeek.
type weekRule struct{ first, least int64 }

var americanWeeks = weekRule{1, 1}

// onOrBefore returns the latest day that falls on the given weekday and is not after the given day. Days count from 1970, and weekday 1 is
// Sunday.
func onOrBefore(day, weekday int64) int64 { return day - floorMod(day+5-weekday, 7) }

// firstWeek returns the day on which week 1 of a year or month begins. The parameter "start" is the first day of that year or month.
func (r weekRule) firstWeek(start int64) int64 {
	day := onOrBefore(start+6, r.first)
	if day-start >= r.least {
		return day - 7
	}
	return day
}

// weekIn returns the number of the given day's week within a year or month. The parameter "start" is the first day of that year or month.
// Days before the first week are in week 0.
func (r weekRule) weekIn(day, start int64) int64 { return floorDiv(day-r.firstWeek(start), 7) + 1 }

// weekOf returns the week-based year and the week number of the given day. Around New Year, the week-based year can differ from the
// calendar year.
func (r weekRule) weekOf(day, year int64, startOf func(year int64) int64) (weekYear, week int64) {
	for weekYear = year + 1; day < r.firstWeek(startOf(weekYear)); {
		weekYear--
	}
	return weekYear, r.weekIn(day, startOf(weekYear))
}

func startOfYear(year int64) int64 { return civil{year: year, day: 1}.days() }

func (c civil) monthLength() int64 {
	return civil{year: c.year, month: c.month + 1, day: 1}.days() - civil{year: c.year, month: c.month, day: 1}.days()
}

func (c civil) weekYear(weeks weekRule) int64 {
	year, _ := weeks.weekOf(c.days(), c.year, startOfYear)
	if min(year, c.year) < 1 {
		panic(unsupported("the year of a week before the year 1"))
	}
	return year
}

func (c civil) field(field int, weeks weekRule) int64 {
	switch field {
	case fieldEra:
		return min(max(c.year, 0), 1)
	case fieldYear:
		return c.yearOfEra()
	case fieldMonth:
		return c.month
	case fieldWeek:
		_, week := weeks.weekOf(c.days(), c.year, startOfYear)
		return week
	case fieldMonthWeek:
		return weeks.weekIn(c.days(), civil{year: c.year, month: c.month, day: 1}.days())
	case fieldDay:
		return c.day
	case fieldYearDay:
		return c.yearDay()
	case fieldWeekday:
		return c.weekday() + 1
	case fieldWeekdayCount:
		return (c.days()-civil{year: c.year, month: c.month, day: 1}.days())/7 + 1
	}
	return c.millis / clockFields[field][0] % clockFields[field][1]
}

// calendar is a lenient GregorianCalendar. Fields that were set take effect together, when a field is next read. If fields contradict each
// other, the one that was set last wins. Source: java.util.Calendar, "Calendar Fields Resolution".
type calendar struct {
	zone   *zone
	weeks  weekRule
	millis int64
	fields [fieldZoneOffset]int64
	// stamps records the order in which the fields were set. A stamp is 0 for an unset field and 1 for a computed field. Each call of set
	// assigns a higher stamp than the call before.
	stamps [fieldZoneOffset]int64
	calls  int64
	// stale is true if fields have been set and millis has not been recomputed from them yet.
	stale bool
	// These two flags track a quirk of Java's Calendar, which sometimes computes the time in milliseconds but only some of the fields. The
	// flag "partial" is true in that state. The flag "unsure" is true if the time zone was changed in that state. If a field is set after
	// such a change, Java combines that field with fields that were never computed.
	partial, unsure bool
}

const calendarBytes = 8 * objectBytes

func (*calendar) class() *class         { return cGregorian }
func (*calendar) held(func(object)) int { return calendarBytes }
func (*calendar) text(*machine) units   { panic(unsupported("a Calendar as text")) }
func (x *calendar) hash(*machine) int32 { return hashLong(x.peek()) }

// peek returns the calendar's time in milliseconds. It works on a copy, so the fields stay as they were set.
func (x *calendar) peek() int64 {
	clone := *x
	clone.complete()
	return clone.millis
}

func (x *calendar) equals(_ *machine, o object) bool {
	other, ok := o.(*calendar)
	return ok && x.peek() == other.peek() && x.zone.id == other.zone.id && x.weeks == other.weeks
}

func (x *calendar) compare(m *machine, o object) int {
	m.step(calendarSteps)
	return cmp.Compare(x.peek(), as[*calendar](o).peek())
}

func badField(field int) {
	panic(unsupported("this use of field " + strconv.Itoa(field) + " of a Calendar"))
}

func (x *calendar) setMillis(millis int64) civil {
	c := civilOf(millis, x.zone.Location)
	x.millis, x.stale, x.partial, x.unsure = millis, false, false, false
	for field := range x.fields {
		x.fields[field], x.stamps[field] = c.field(field, x.weeks), 1
	}
	return c
}

func (x *calendar) set(field int, v int64) {
	if checkIndex(cArrayIndex, field, fieldSummerOffset+1) >= fieldZoneOffset || x.unsure {
		badField(field)
	}
	x.calls, x.partial = x.calls+1, false
	x.fields[field], x.stamps[field], x.stale = v, x.calls+1, true
}

// This method recomputes the calendar's time from the fields that were set, and returns the resulting date.
func (x *calendar) complete() civil {
	if !x.stale {
		return x.setMillis(x.millis)
	}
	v, s := &x.fields, &x.stamps
	clock := v[fieldHour] + 12*v[fieldHalfDay]
	if s[fieldHourOfDay] > 0 && s[fieldHourOfDay] >= x.both(fieldHour, fieldHalfDay) {
		clock = v[fieldHourOfDay]
	}
	clock = ((clock*60+v[fieldMinute])*60+v[fieldSecond])*1000 + v[fieldMillisecond]
	return x.setMillis(fromLocal(x.day()*dayMillis+clock, x.zone.Location))
}

// This method says how recently the pair of fields a and b was set. It returns the higher of their two values in calendar.stamps, or 0 if
// either field is unset.
func (x *calendar) both(a, b int) int64 {
	if min(x.stamps[a], x.stamps[b]) == 0 {
		return 0
	}
	return max(x.stamps[a], x.stamps[b])
}

// This method returns the value of the given field, or the given default if the field is unset.
func (x *calendar) or(field int, otherwise int64) int64 {
	if x.stamps[field] == 0 {
		return otherwise
	}
	return x.fields[field]
}

// This method returns the field that determines the day. Several fields can name a day, and the most recently set one wins.
func (x *calendar) deciding() int {
	s := &x.stamps
	inMonth, count, inYear := x.both(fieldMonthWeek, fieldWeekday), x.both(fieldWeekdayCount, fieldWeekday), x.both(fieldWeek, fieldWeekday)
	latest := max(s[fieldDay], s[fieldYearDay], inMonth, count, inYear)
	if latest == 0 {
		inMonth, count = s[fieldMonthWeek], max(s[fieldWeekdayCount], s[fieldWeekday])
		latest = max(inMonth, count, s[fieldWeek])
	}
	switch {
	case latest == s[fieldDay]:
		return fieldDay
	case latest == inMonth && s[fieldMonthWeek] >= s[fieldWeek], latest == count && s[fieldWeekdayCount] >= s[fieldWeek]:
		if inMonth > count || inMonth == count && s[fieldMonthWeek] >= s[fieldWeekdayCount] {
			return fieldMonthWeek
		}
		return fieldWeekdayCount
	case latest == s[fieldYearDay]:
		return fieldYearDay
	}
	return fieldWeek
}

// day computes the date from the calendar's fields, and returns it in days since 1970.
func (x *calendar) day() int64 {
	c := civil{year: x.or(fieldYear, 1970), month: x.fields[fieldMonth], day: 1}
	if era := x.or(fieldEra, 1); era == 0 {
		c.year = 1 - c.year
	} else if era != 1 {
		throw(cIllegalArgument, "Invalid era")
	}
	field, weekday := x.deciding(), x.or(fieldWeekday, x.weeks.first)
	n := x.or(field, 1)
	if field != fieldDay && c.year == reformYear {
		badField(field)
	}
	switch field {
	case fieldDay:
		c.day = n
		return c.days()
	case fieldYearDay:
		return startOfYear(c.year) + n - 1
	case fieldWeekdayCount:
		if n < 0 {
			return onOrBefore(c.days()+c.monthLength()+7*n+6, weekday)
		}
		return onOrBefore(c.days()+7*n-1, weekday)
	case fieldWeek:
		c.month = 0
	}
	return onOrBefore(x.weeks.firstWeek(c.days())+6, weekday) + 7*(n-1)
}

// setDate sets the era, the year, the month and the day.
func (x *calendar) setDate(c civil) {
	for _, field := range []int{fieldEra, fieldYear, fieldMonth, fieldDay} {
		x.set(field, c.field(field, x.weeks))
	}
}

func (x *calendar) add(field int, n int64) {
	if n == 0 {
		return
	}
	if field < 0 || field >= fieldZoneOffset {
		throw(cIllegalArgument, "")
	}
	switch c := x.complete(); field {
	case fieldEra:
		badField(field)
	case fieldYear, fieldMonth:
		if field == fieldYear {
			n *= 12
		}
		c.year, c.month = c.year+floorDiv(c.month+n, 12), floorMod(c.month+n, 12)
		if c.year != reformYear || c.month != 9 {
			c.day = min(c.day, c.monthLength())
		}
		x.setDate(c)
	case fieldWeek, fieldMonthWeek, fieldWeekdayCount:
		x.addLocal(7 * n * dayMillis)
	case fieldDay, fieldYearDay, fieldWeekday:
		x.addLocal(n * dayMillis)
	case fieldHalfDay:
		x.addLocal(n * dayMillis / 2)
	default:
		x.setMillis(x.millis + n*clockFields[field][0])
	}
}

// addLocal moves the local time by the given number of milliseconds. If the zone's offset changes on the way, addLocal compensates for
// that change. It does not compensate if that would move the result to another day.
func (x *calendar) addLocal(millis int64) {
	l := x.zone.Location
	local, moved := x.millis+offsetAt(x.millis, l)+millis, x.millis+millis
	if kept := local - offsetAt(moved, l); floorDiv(kept+offsetAt(kept, l), dayMillis) == floorDiv(local, dayMillis) {
		moved = kept
	}
	x.setMillis(moved)
}

func (x *calendar) get(field int) int64 {
	if x.complete(); checkIndex(cArrayIndex, field, fieldSummerOffset+1) < fieldZoneOffset {
		return x.fields[field]
	}
	// The tz database says whether summer time applies, but not by how much it shifts the clocks. So these fields are supported only where
	// the shift is the usual hour.
	t, summer := ruled(x.millis, x.zone.Location), int64(0)
	if start, end := t.ZoneBounds(); t.IsDST() {
		if summer = 3_600_000; start.Add(-1).IsDST() || end.IsDST() || offsetOf(start.Add(-1)) != offsetOf(t)-3600 || offsetOf(end) != offsetOf(t)-3600 {
			badField(field)
		}
	} else if end.IsDST() && offsetOf(end) < offsetOf(t) || slices.Contains(disputedZones, x.zone.id) {
		badField(field)
	}
	if field == fieldSummerOffset {
		return summer
	}
	return offsetAt(x.millis, x.zone.Location) - summer
}

// bounds returns the lowest and the highest value that the given field can have at the calendar's current date.
func (x *calendar) bounds(field int) (low, high int64) {
	c := civilOf(x.peek(), x.zone.Location)
	switch {
	case field == fieldMonth:
		return 0, 11
	case field == fieldWeekday:
		return 1, 7
	case field == fieldDay && c.year == reformYear && c.month == 9:
		return 1, 31
	case field == fieldDay:
		return 1, c.monthLength()
	case field == fieldYearDay:
		return 1, startOfYear(c.year+1) - startOfYear(c.year)
	case field < fieldHalfDay || field > fieldMillisecond:
		badField(field)
	}
	return 0, clockFields[field][1] - 1
}

// countWeeks sets the rule by which weeks are counted, and recomputes the week fields that were derived with the old rule.
func (x *calendar) countWeeks(r weekRule) {
	if r.first < 1 || r.first > 7 || r.least < 1 || r.least > 7 {
		panic(unsupported("weeks that are not within 1 and 7 days"))
	}
	if r == x.weeks {
		return
	}
	x.weeks = r
	clone := *x
	clone.stamps[fieldWeek], clone.stamps[fieldMonthWeek], clone.stale = 0, 0, true
	clone.complete()
	for _, field := range []int{fieldWeek, fieldMonthWeek} {
		if x.stamps[field] == 1 {
			x.fields[field] = clone.fields[field]
		}
	}
}

// calendarSteps is the CPU cost, in interpreter steps, that is charged for computing all fields of a Calendar.
const calendarSteps = 200

func defineCalendar() {
	c := cCalendar
	for field, name := range strings.Fields(calendarFields) {
		c.constant(name, tInt, integer(field))
	}
	for name, n := range map[string]int{"DATE": fieldDay, "AM": 0, "PM": 1} {
		c.constant(name, tInt, integer(n))
	}
	cGregorian.constant("BC", tInt, integer(0))
	cGregorian.constant("AD", tInt, integer(1))
	for i := range 12 {
		c.constant(strings.ToUpper(time.Month(i+1).String()), tInt, integer(i))
		c.constant(strings.ToUpper(time.Weekday(i%7).String()), tInt, integer(i%7+1))
	}
	blank := func(m *machine) *calendar {
		m.alloc(objectBytes + calendarBytes)
		m.step(calendarSteps)
		return &calendar{zone: utc, weeks: americanWeeks, stale: true}
	}
	now := func(zoned bool) builtin {
		return func(m *machine, a args) value {
			x := blank(m)
			if zoned {
				x.zone = a.zone(0)
			}
			x.setMillis(time.Now().UnixMilli())
			return ref(x)
		}
	}
	c.def("static Calendar getInstance(); static Calendar getInstance(Locale)", now(false))
	c.def("static Calendar getInstance(TimeZone); static Calendar getInstance(TimeZone, Locale)", now(true))
	cGregorian.def("new(); new(Locale)", now(false))
	cGregorian.def("new(TimeZone); new(TimeZone, Locale)", now(true))
	cGregorian.def("new(int, int, int); new(int, int, int, int, int); new(int, int, int, int, int, int)", func(m *machine, a args) value {
		x, hour := blank(m), int64(a.or(3, 0))
		x.setAll(args{a[0], a[1], a[2], {n: hour}, integer(a.or(4, 0)), integer(a.or(5, 0))})
		if x.fields[fieldHour] = hour; hour >= 12 && hour < 24 {
			x.fields[fieldHalfDay], x.fields[fieldHour] = 1, hour-12
		}
		x.stamps[fieldHalfDay], x.stamps[fieldHour] = 1, 1
		return ref(x)
	})
	defineCalendarMethods()
}

// setAll sets the year, month, day, hour, minute and second from the arguments, in that order. If there are fewer than six arguments, the
// remaining fields are unchanged.
func (x *calendar) setAll(a args) {
	for i, v := range a {
		x.set([]int{fieldYear, fieldMonth, fieldDay, fieldHourOfDay, fieldMinute, fieldSecond}[i], v.n)
	}
}

func defineCalendarMethods() {
	def := func(signatures string, run func(m *machine, x *calendar, a args) value) {
		cCalendar.def(signatures, func(m *machine, a args) value { m.step(calendarSteps); return run(m, a[0].o.(*calendar), a) })
	}
	do := func(signatures string, run func(x *calendar, a args)) {
		def(signatures, func(_ *machine, x *calendar, a args) value { run(x, a); return value{} })
	}
	millis := func(x *calendar) int64 {
		if gaps := slices.Contains(x.stamps[:], 0); x.stale {
			x.complete()
			x.partial = gaps
		}
		return x.millis
	}
	def("Date getTime()", func(m *machine, x *calendar, _ args) value { return m.newDate(millis(x)) })
	def("long getTimeInMillis()", func(_ *machine, x *calendar, _ args) value { return value{n: millis(x)} })
	def("Instant toInstant()", func(m *machine, x *calendar, _ args) value { return ref(m.instantAt(millis(x))) })
	def("TimeZone getTimeZone()", func(_ *machine, x *calendar, _ args) value { return ref(x.zone) })
	def("int get(int)", func(_ *machine, x *calendar, a args) value { return value{n: x.get(a.int(1))} })
	def("int getFirstDayOfWeek()", func(_ *machine, x *calendar, _ args) value { return value{n: x.weeks.first} })
	def("int getWeekYear()", func(_ *machine, x *calendar, _ args) value {
		return value{n: x.complete().weekYear(x.weeks)}
	})
	def("int getActualMinimum(int)", func(_ *machine, x *calendar, a args) value { low, _ := x.bounds(a.int(1)); return value{n: low} })
	def("int getActualMaximum(int)", func(_ *machine, x *calendar, a args) value { _, high := x.bounds(a.int(1)); return value{n: high} })
	def("Object clone()", func(m *machine, x *calendar, _ args) value { m.alloc(objectBytes + calendarBytes); return ref(new(*x)) })
	for name, sign := range map[string]int{"before": -1, "after": 1} {
		def("boolean "+name+"(Object)", func(m *machine, x *calendar, a args) value {
			return boolean(isInstance(a[1].o, cCalendar.raw) && x.compare(m, a[1].o) == sign)
		})
	}
	do("void setTime(Date)", func(x *calendar, a args) { x.setMillis(a.millis(1)) })
	do("void setTimeInMillis(long)", func(x *calendar, a args) { x.setMillis(a[1].n) })
	do("void setTimeZone(TimeZone)", func(x *calendar, a args) { x.zone, x.unsure = a.zone(1), x.partial })
	do("void setFirstDayOfWeek(int)", func(x *calendar, a args) { x.countWeeks(weekRule{a[1].n, x.weeks.least}) })
	do("void setMinimalDaysInFirstWeek(int)", func(x *calendar, a args) { x.countWeeks(weekRule{x.weeks.first, a[1].n}) })
	do("void clear()", func(x *calendar, _ args) { *x = calendar{zone: x.zone, weeks: x.weeks, stale: true} })
	do("void clear(int)", func(x *calendar, a args) {
		x.unsure = x.unsure || x.partial
		x.set(a.int(1), 0)
		x.stamps[a.int(1)] = 0
	})
	do("void add(int, int)", func(x *calendar, a args) { x.add(a.int(1), a[2].n) })
	do("void set(int, int)", func(x *calendar, a args) { x.set(a.int(1), a[2].n) })
	do("void set(int, int, int); void set(int, int, int, int, int); void set(int, int, int, int, int, int)", func(x *calendar, a args) { x.setAll(a[1:]) })
}
