package java

import (
	"math"
	"strings"
	"time"
	"unicode"
)

var (
	cTimeUnit    = declare("interface java.time.temporal.TemporalUnit")
	cTimeField   = declare("interface java.time.temporal.TemporalField")
	cChronoUnit  = declare("final java.time.temporal.ChronoUnit : TemporalUnit")
	cChronoField = declare("final java.time.temporal.ChronoField : TemporalField")
	cIsoFields   = declare("final java.time.temporal.IsoFields")
)

// timeUnit is a ChronoUnit. A unit of up to one day has a fixed length. A unit of one day or more is counted in days or in months.
type timeUnit struct {
	name         string
	length       time.Duration
	days, months int64
}

var (
	unitNanos   = &timeUnit{name: "Nanos", length: 1}
	unitMicros  = &timeUnit{name: "Micros", length: time.Microsecond}
	unitMillis  = &timeUnit{name: "Millis", length: time.Millisecond}
	unitSeconds = &timeUnit{name: "Seconds", length: time.Second}
	unitMinutes = &timeUnit{name: "Minutes", length: time.Minute}
	unitHours   = &timeUnit{name: "Hours", length: time.Hour}
	unitHalves  = &timeUnit{name: "HalfDays", length: dayLength / 2}
	unitDays    = &timeUnit{name: "Days", length: dayLength, days: 1}
	unitWeeks   = &timeUnit{name: "Weeks", days: 7}
	unitMonths  = &timeUnit{name: "Months", months: 1}
	unitYears   = &timeUnit{name: "Years", months: 12}
)

func (*timeUnit) class() *class         { return cChronoUnit }
func (u *timeUnit) text(*machine) units { return ascii(u.name) }
func (a args) unit(i int) *timeUnit     { return as[*timeUnit](a[i].o) }

func (u *timeUnit) needs() aspects {
	switch {
	case u.months > 0:
		return hasMonth
	case u.days > 0:
		return hasDay
	}
	return hasClock
}

// timeField is a TemporalField.
type timeField struct {
	name      string
	needs     aspects
	low, high int64
	get       func(t time.Time) int64
	// unit is the amount by which a date or time moves when the field grows by one. It is nil if Helenus does not support setting the
	// field.
	unit *timeUnit
}

// clockField returns a field of the time of day, such as MinuteOfHour. The field counts the unit u from 0, and the parameter "values" says
// how many values the field has.
func clockField(name string, u *timeUnit, values int64) *timeField {
	f := &timeField{name, hasClock, 0, values - 1, func(t time.Time) int64 { return int64(clockOf(t)/u.length) % values }, u}
	if time.Duration(values)*u.length == time.Second {
		f.needs = hasFraction
	}
	return f
}

// dialField returns a field of hours that counts as a clock face does: it shows 12 or 24 in place of 0.
func dialField(name string, values int64) *timeField {
	return &timeField{name, hasClock, 1, values, func(t time.Time) int64 { return (int64(t.Hour())+values-1)%values + 1 }, unitHours}
}

func dateField(name string, needs aspects, low, high int64, u *timeUnit, get func(t time.Time) int) *timeField {
	return &timeField{name, needs, low, high, func(t time.Time) int64 { return int64(get(t)) }, u}
}

// weekFields returns two fields: the number of the week within its year, and the year to which the week belongs.
func weekFields(r weekRule) (week, year *timeField) {
	of := func(t time.Time) (year, week int64) {
		return r.weekOf(epochDay(t), int64(t.Year()), func(year int64) int64 { return epochDay(time.Date(int(year), 1, 1, 0, 0, 0, 0, time.UTC)) })
	}
	return &timeField{"WeekOfWeekBasedYear", hasDay, 1, 53, func(t time.Time) int64 { _, week := of(t); return week }, nil},
		&timeField{"WeekBasedYear", hasDay, -maxYear, maxYear, func(t time.Time) int64 { year, _ := of(t); return year }, nil}
}

var (
	fieldOfNano       = clockField("NanoOfSecond", unitNanos, 1e9)
	fieldOfClock      = clockField("NanoOfDay", unitNanos, daySeconds*1e9)
	fieldOfDayMillis  = clockField("MilliOfDay", unitMillis, dayMillis)
	fieldOfSecond     = clockField("SecondOfMinute", unitSeconds, 60)
	fieldOfDaySeconds = clockField("SecondOfDay", unitSeconds, daySeconds)
	fieldOfMinute     = clockField("MinuteOfHour", unitMinutes, 60)
	fieldOfHour       = clockField("HourOfDay", unitHours, 24)
	fieldOfHalfHour   = clockField("HourOfAmPm", unitHours, 12)
	fieldOfHalfDay    = clockField("AmPmOfDay", unitHalves, 2)
	fieldOfDial       = dialField("ClockHourOfDay", 24)
	fieldOfHalfDial   = dialField("ClockHourOfAmPm", 12)

	fieldOfWeekday    = dateField("DayOfWeek", hasDay, 1, 7, unitDays, func(t time.Time) int { return int(t.Weekday()+6)%7 + 1 })
	fieldOfAlignedDay = dateField("AlignedDayOfWeekInMonth", hasDay, 1, 7, unitDays, func(t time.Time) int { return (t.Day()-1)%7 + 1 })
	fieldOfDay        = dateField("DayOfMonth", hasDay, 1, 31, unitDays, time.Time.Day)
	fieldOfYearDay    = dateField("DayOfYear", hasDay, 1, 366, unitDays, time.Time.YearDay)
	fieldOfMonth      = dateField("MonthOfYear", hasMonth, 1, 12, unitMonths, func(t time.Time) int { return int(t.Month()) })
	fieldOfQuarter    = dateField("QuarterOfYear", hasMonth, 1, 4, nil, func(t time.Time) int { return int(t.Month()+2) / 3 })
	fieldOfYear       = dateField("Year", hasMonth, -maxYear, maxYear, unitYears, time.Time.Year)
	fieldOfEraYear    = dateField("YearOfEra", hasMonth, 1, maxYear+1, nil, func(t time.Time) int { return max(t.Year(), 1-t.Year()) })
	fieldOfEra        = dateField("Era", hasMonth, 0, 1, nil, func(t time.Time) int { return min(max(t.Year(), 0), 1) })
	fieldOfOffset     = dateField("OffsetSeconds", hasOffset, -18*3600, 18*3600, nil, offsetOf)
	fieldOfEpochDay   = &timeField{"EpochDay", hasDay, -365_243_219_162, 365_241_780_471, epochDay, unitDays}
	fieldOfInstant    = &timeField{"InstantSeconds", hasInstant, math.MinInt64, math.MaxInt64, time.Time.Unix, nil}
	fieldOfMonthCount = &timeField{"ProlepticMonth", hasMonth, -12 * maxYear, 12*maxYear + 11, func(t time.Time) int64 {
		return int64(t.Year())*12 + int64(t.Month()) - 1
	}, unitMonths}

	// These fields count weeks as in the United States. They are available only through the patterns of a DateTimeFormatter.
	fieldOfWeek, fieldOfWeekYear = weekFields(americanWeeks)
	fieldOfWeekdayUS             = dateField("DayOfWeek", hasDay, 1, 7, nil, func(t time.Time) int { return int(t.Weekday()) + 1 })
	fieldOfMonthWeek             = dateField("WeekOfMonth", hasDay, 0, 6, nil, func(t time.Time) int {
		return int(americanWeeks.weekIn(epochDay(t), epochDay(t)-int64(t.Day())+1))
	})
)

func (f *timeField) text(*machine) units { return ascii(f.name) }

func (f *timeField) class() *class {
	if f == fieldOfQuarter || strings.Contains(f.name, "WeekBased") {
		return cTimeField
	}
	return cChronoField
}

// check returns v if it is in the range of the field.
func (f *timeField) check(v int64) int64 {
	if v < f.low || v > f.high {
		throwf(cDateTime, "Invalid value for %s (valid values %d - %d): %d", f.name, f.low, f.high, v)
	}
	return v
}

// This method returns the value that the field f has in x. It throws if x lacks that field.
func (f *timeField) in(x temporal) int64 {
	v, ok := x.field(f)
	if !ok {
		throw(cTemporalType, "Unsupported field: "+f.name)
	}
	return v
}

// This method returns a copy of x in which the field f has the value v.
func (x *moment) with(m *machine, f *timeField, v int64) *moment {
	if f.unit == nil {
		panic(unsupported("setting the field " + f.name))
	}
	wall, by := wallClock(x.t), f.check(v)-f.in(x)
	switch {
	case f == fieldOfDial || f == fieldOfHalfDial:
		wall = wall.Add(time.Duration(v%f.high-(v-by)%f.high) * time.Hour)
	case f.unit.months > 0:
		wall = addMonths(wall, by*f.unit.months)
	case f.unit.days > 0:
		if wall = dayAt(epochDay(wall) + by*f.unit.days).Add(clockOf(wall)); (f == fieldOfDay || f == fieldOfYearDay) && f.get(wall) != v {
			throwf(cDateTime, "Invalid date: %s %d", f.name, v)
		}
	// Setting the milliseconds or microseconds clears the finer digits.
	case f.unit.length < time.Second:
		wall = wall.Add(time.Duration(by)*f.unit.length - clockOf(wall)%f.unit.length)
	default:
		wall = wall.Add(time.Duration(by) * f.unit.length)
	}
	return x.showing(m, wall)
}

// constantName turns DayOfWeek into DAY_OF_WEEK.
func constantName(name string) string {
	var out []rune
	for i, r := range strings.Replace(name, "AmPm", "Ampm", 1) {
		if i > 0 && unicode.IsUpper(r) {
			out = append(out, '_')
		}
		out = append(out, unicode.ToUpper(r))
	}
	return string(out)
}

func defineTimeFields() {
	for _, u := range []*timeUnit{
		unitNanos, unitMicros, unitMillis, unitSeconds, unitMinutes, unitHours, unitHalves, unitDays, unitWeeks, unitMonths, unitYears,
		{name: "Decades", months: 120}, {name: "Centuries", months: 1200}, {name: "Millennia", months: 12000},
	} {
		cChronoUnit.constant(constantName(u.name), cChronoUnit.raw, ref(u))
	}
	cTimeUnit.def("long between(Temporal, Temporal)", func(m *machine, a args) value {
		return value{n: a.moment(1).until(m, a.moment(2), a.unit(0))}
	})
	for _, f := range []*timeField{
		fieldOfNano, fieldOfClock, fieldOfDayMillis, fieldOfSecond, fieldOfDaySeconds, fieldOfMinute, fieldOfHour, fieldOfHalfHour, fieldOfHalfDay,
		fieldOfDial, fieldOfHalfDial, fieldOfWeekday, fieldOfAlignedDay, fieldOfDay, fieldOfYearDay, fieldOfMonth, fieldOfYear, fieldOfEraYear,
		fieldOfEra, fieldOfOffset, fieldOfEpochDay, fieldOfInstant, fieldOfMonthCount, clockField("MicroOfSecond", unitMicros, 1e6),
		clockField("MilliOfSecond", unitMillis, 1000), clockField("MinuteOfDay", unitMinutes, 24*60),
		dateField("AlignedWeekOfMonth", hasDay, 1, 5, unitWeeks, func(t time.Time) int { return (t.Day() + 6) / 7 }),
		dateField("AlignedWeekOfYear", hasDay, 1, 53, unitWeeks, func(t time.Time) int { return (t.YearDay() + 6) / 7 }),
	} {
		cChronoField.constant(constantName(f.name), cChronoField.raw, ref(f))
	}
	week, year := weekFields(weekRule{first: 2, least: 4})
	for _, f := range []*timeField{fieldOfQuarter, week, year} {
		cIsoFields.constant(constantName(f.name), cTimeField.raw, ref(f))
	}

	c := cAccessor
	c.def("long getLong(TemporalField)", func(m *machine, a args) value {
		m.step(20)
		return value{n: as[*timeField](a[1].o).in(as[temporal](a[0].o))}
	})
	c.def("int get(TemporalField)", func(m *machine, a args) value {
		f := as[*timeField](a[1].o)
		v := f.in(as[temporal](a[0].o))
		if m.step(20); f.high > math.MaxInt32 {
			thrown := cTemporalType
			if a[0].o.class() == cYearMonth {
				thrown = cDateTime
			}
			throwf(thrown, "Invalid field '%s' for get() method, use getLong() instead", f.name)
		}
		return value{n: f.check(v)}
	})
}
