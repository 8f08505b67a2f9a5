package java

import (
	"math"
	"strings"
	"time"
)

// timeNames expands @Date and @Duration in a signature to the full names of the java.time classes. The simple names are ambiguous, because
// Cassandra's driver also has a LocalDate and a Duration.
var timeNames = strings.NewReplacer("@Date", "java.time.LocalDate", "@Duration", "java.time.Duration")

// defTime adds methods to c, as def does. In the signatures, Self stands for the class c, @Date for java.time.LocalDate, and @Duration for
// java.time.Duration.
func (c *class) defTime(signatures string, run builtin) {
	c.def(timeNames.Replace(strings.ReplaceAll(signatures, "Self", c.name)), run)
}

// defMoment adds methods that return a java.time date or time. The signatures are written as for defTime.
func (c *class) defMoment(signatures string, run func(m *machine, a args) *moment) {
	c.defTime(signatures, func(m *machine, a args) value { return ref(run(m, a)) })
}

func defineMoments() {
	for c, iso := range map[*class]*formatter{
		cInstant: isoInstant, cLocalDate: isoLocalDate, cLocalTime: isoLocalTime, cLocalDateTime: isoLocalDateTime, cZonedDateTime: isoZonedDateTime,
		cOffsetDateTime: isoOffsetDateTime, cYearMonth: isoYearMonth,
	} {
		defineMoment(c, iso)
		defineMomentArithmetic(c)
		if c != cInstant {
			defineMomentFields(c)
		}
	}
	defineMomentMakers()
	defineMomentConversions()
	defineInstant()
}

// defineMoment gives the class c the methods that all date and time classes of java.time share. The formatter "iso" is the default for the
// class's parse method.
func defineMoment(c *class, iso *formatter) {
	now := func(m *machine, a args) *moment {
		z := defaultZone
		if len(a) > 0 {
			z = a.zone(0)
		}
		return m.inZone(c, time.Now(), z)
	}
	parse := func(m *machine, a args) *moment {
		if len(a) > 1 {
			return as[*formatter](a[1].o).parseAs(m, a.units(0), c).(*moment)
		}
		return iso.parseAs(m, a.units(0), c).(*moment)
	}
	c.defMoment("static Self now()", now)
	c.defMoment("static Self parse(CharSequence)", parse)
	c.defMoment("static Self from(TemporalAccessor)", func(m *machine, a args) *moment { return m.convertTo(c, as[temporal](a[0].o)) })
	for name, sign := range map[string]int{"isBefore": -1, "isAfter": 1, "isEqual": 0} {
		if sign != 0 || aspectsOf(c)&hasDay != 0 {
			c.defTime("boolean "+name+"(Self)", func(_ *machine, a args) value { return boolean(a.moment(0).t.Compare(a.moment(1).t) == sign) })
		}
	}
	if c != cInstant {
		c.defMoment("static Self now(ZoneId)", now)
		c.defMoment("static Self parse(CharSequence, DateTimeFormatter)", parse)
		c.def("String format(DateTimeFormatter)", func(m *machine, a args) value { return as[*formatter](a[1].o).format(m, a.moment(0)) })
	}
	if c != cInstant && c != cYearMonth {
		c.defMoment("static Self ofInstant(Instant, ZoneId)", func(m *machine, a args) *moment { return m.inZone(c, a.moment(0).t, a.zone(1)) })
	}
}

// inZone returns the instant t, seen in zone z, as a value of class c.
func (m *machine) inZone(c *class, t time.Time, z *zone) *moment {
	if t = t.In(z.Location); c == cOffsetDateTime {
		z = m.offsetZone(int64(offsetOf(t)))
	}
	return m.newMoment(c, t, z)
}

func defineMomentArithmetic(c *class) {
	for name, sign := range map[string]int64{"Self plus": 1, "Self minus": -1} {
		shift := func(m *machine, a args, u *timeUnit) *moment {
			if sign < 0 && a[1].n == math.MinInt64 {
				return a.moment(0).plus(m, math.MaxInt64, u).plus(m, 1, u)
			}
			return a.moment(0).plus(m, sign*a[1].n, u)
		}
		c.defMoment(name+"(long, TemporalUnit)", func(m *machine, a args) *moment { return shift(m, a, a.unit(2)) })
		c.defMoment(name+"(TemporalAmount)", func(m *machine, a args) *moment { return as[amount](a[1].o).addTo(m, a.moment(0), sign) })
		list := []*timeUnit{unitNanos, unitSeconds, unitMinutes, unitHours, unitDays, unitWeeks, unitMonths, unitYears}
		if c == cInstant {
			list = []*timeUnit{unitNanos, unitMillis, unitSeconds}
		}
		for _, u := range list {
			if c == cInstant || aspectsOf(c)&u.needs() != 0 {
				c.defMoment(name+u.name+"(long)", func(m *machine, a args) *moment { return shift(m, a, u) })
			}
		}
	}
	c.def("long until(Temporal, TemporalUnit)", func(m *machine, a args) value { return value{n: a.moment(0).until(m, a.moment(1), a.unit(2))} })
	c.defMoment("Self with(TemporalField, long)", func(m *machine, a args) *moment { return a.moment(0).with(m, as[*timeField](a[1].o), a[2].n) })
	if aspectsOf(c)&hasFraction != 0 {
		c.defMoment("Self truncatedTo(TemporalUnit)", func(m *machine, a args) *moment { return a.moment(0).truncatedTo(m, a.unit(1)) })
	}
}

func defineMomentFields(c *class) {
	has := aspectsOf(c)
	for name, f := range map[string]*timeField{
		"Year": fieldOfYear, "Month": fieldOfMonth, "DayOfMonth": fieldOfDay, "DayOfYear": fieldOfYearDay, "Hour": fieldOfHour, "Minute": fieldOfMinute,
		"Second": fieldOfSecond, "Nano": fieldOfNano,
	} {
		if has&f.needs != 0 {
			c.def("int get"+name+map[*timeField]string{fieldOfMonth: "Value"}[f]+"()", getterOf(f))
			c.defMoment("Self with"+name+"(int)", func(m *machine, a args) *moment { return a.moment(0).with(m, f, a[1].n) })
		}
	}
	if has&hasMonth != 0 {
		c.def("Month getMonth()", func(_ *machine, a args) value { return ref(monthCycle.at(fieldOfMonth.in(a.moment(0)))) })
	}
	if has&hasDay != 0 {
		c.def("DayOfWeek getDayOfWeek()", func(_ *machine, a args) value { return ref(weekCycle.at(fieldOfWeekday.in(a.moment(0)))) })
		c.defMoment("Self with(TemporalAdjuster)", func(m *machine, a args) *moment {
			wall := wallClock(a.moment(0).t)
			return a.moment(0).showing(m, as[adjusting](a[1].o).adjust(wall))
		})
	}
	if has&hasMonth != 0 && has&hasClock == 0 {
		c.def("int lengthOfMonth()", func(_ *machine, a args) value {
			return integer(daysInMonth(a.moment(0).t.Year(), a.moment(0).t.Month()))
		})
		c.def("int lengthOfYear()", func(_ *machine, a args) value { return integer(daysInYear(a.moment(0).t.Year())) })
		c.def("boolean isLeapYear()", func(_ *machine, a args) value { return boolean(daysInYear(a.moment(0).t.Year()) == 366) })
	}
	if has&hasOffset != 0 {
		c.def("long toEpochSecond()", getterOf(fieldOfInstant))
		c.def("ZoneOffset getOffset()", func(m *machine, a args) value { return ref(m.offsetZone(fieldOfOffset.in(a.moment(0)))) })
	}
}

func getterOf(f *timeField) builtin {
	return func(m *machine, a args) value { m.step(5); return value{n: f.in(a.moment(0))} }
}

// wallOf builds a local date and time from the arguments of a factory such as LocalDateTime.of. Argument i, an int or a Month, is the
// value of fields[i].
func wallOf(a args, fields ...*timeField) time.Time {
	v := map[*timeField]int{fieldOfYear: 1970, fieldOfMonth: 1, fieldOfDay: 1}
	for i, given := range a {
		if month, ok := given.o.(*cyclic); ok {
			given.n = month.number
		}
		v[fields[i]] = int(fields[i].check(given.n))
	}
	t := time.Date(v[fieldOfYear], time.Month(v[fieldOfMonth]), v[fieldOfDay], v[fieldOfHour], v[fieldOfMinute], v[fieldOfSecond], v[fieldOfNano], time.UTC)
	if t.Day() != v[fieldOfDay] {
		throwf(cDateTime, "Invalid date '%s %d'", strings.ToUpper(time.Month(v[fieldOfMonth]).String()), v[fieldOfDay])
	}
	return t
}

func defineMomentMakers() {
	all := []*timeField{fieldOfYear, fieldOfMonth, fieldOfDay, fieldOfHour, fieldOfMinute, fieldOfSecond, fieldOfNano}
	ints := func(n int) string { return strings.TrimPrefix(strings.Repeat(", int", n), ", ") }
	for c, counts := range map[*class][]int{cYearMonth: {2}, cLocalDate: {3}, cLocalDateTime: {5, 6, 7}} {
		for _, n := range counts {
			c.defMoment("static Self of("+ints(n)+")", func(m *machine, a args) *moment { return m.newMoment(c, wallOf(a, all...), nil) })
			c.defMoment("static Self of("+strings.Replace(ints(n), ", int", ", Month", 1)+")", func(m *machine, a args) *moment {
				as[*cyclic](a[1].o)
				return m.newMoment(c, wallOf(a, all...), nil)
			})
		}
	}
	for n := 2; n <= 4; n++ {
		cLocalTime.defMoment("static Self of("+ints(n)+")", func(m *machine, a args) *moment { return m.newMoment(cLocalTime, wallOf(a, all[3:]...), nil) })
		cLocalDate.defMoment("LocalDateTime atTime("+ints(n)+")", func(m *machine, a args) *moment {
			return m.newMoment(cLocalDateTime, a.moment(0).t.Add(clockOf(wallOf(a[1:], all[3:]...))), nil)
		})
	}
	for c, z := range map[*class]string{cZonedDateTime: "ZoneId", cOffsetDateTime: "ZoneOffset"} {
		at := func(m *machine, wall time.Time, z *zone) *moment { return m.newMoment(c, atWallClock(wall, z), z) }
		c.defMoment("static Self of("+ints(7)+", "+z+")", func(m *machine, a args) *moment { return at(m, wallOf(a[:7], all...), a.zone(7)) })
		c.defMoment("static Self of(@Date, LocalTime, "+z+")", func(m *machine, a args) *moment { return at(m, joined(a.moment(0), a.moment(1)), a.zone(2)) })
		local := func(m *machine, a args) *moment { return at(m, a.moment(0).t, a.zone(1)) }
		instant := func(m *machine, a args) *moment { return m.newMoment(c, a.moment(0).t, a.zone(1)) }
		word := map[*class]string{cZonedDateTime: "Zone", cOffsetDateTime: "Offset"}[c]
		c.defMoment("static Self of(LocalDateTime, "+z+")", local)
		cLocalDateTime.defMoment(c.simple+" at"+word+"("+z+")", local)
		cInstant.defMoment(c.simple+" at"+word+"("+z+")", instant)
		c.defMoment("Self with"+word+"SameInstant("+z+")", instant)
		c.defMoment("Self with"+word+"SameLocal("+z+")", func(m *machine, a args) *moment {
			return (&moment{c, a.moment(0).t, a.zone(1)}).showing(m, wallClock(a.moment(0).t))
		})
	}
	for name, x := range map[string]struct {
		of    *class
		field *timeField
	}{"EpochDay": {cLocalDate, fieldOfEpochDay}, "SecondOfDay": {cLocalTime, fieldOfDaySeconds}, "NanoOfDay": {cLocalTime, fieldOfClock}} {
		x.of.defMoment("static Self of"+name+"(long)", func(m *machine, a args) *moment { return (&moment{of: x.of, t: dayAt(0)}).with(m, x.field, a[0].n) })
		x.of.def(map[bool]string{true: "int", false: "long"}[x.field == fieldOfDaySeconds]+" to"+name+"()", getterOf(x.field))
	}
	cLocalDate.defMoment("static Self ofYearDay(int, int)", func(m *machine, a args) *moment {
		return m.newMoment(cLocalDate, wallOf(a[:1], fieldOfYear), nil).with(m, fieldOfYearDay, a[1].n)
	})
	for name, clock := range map[string]time.Duration{"MIN": 0, "MIDNIGHT": 0, "NOON": dayLength / 2, "MAX": dayLength - 1} {
		cLocalTime.constant(name, cLocalTime.raw, ref(&moment{of: cLocalTime, t: dayAt(0).Add(clock)}))
	}
	cLocalDate.constant("EPOCH", cLocalDate.raw, ref(&moment{of: cLocalDate, t: dayAt(0)}))
}

// This function combines the date of the parameter "date" with the time of day of the parameter "clock".
func joined(date, clock *moment) time.Time { return date.t.Add(clockOf(clock.t)) }

func defineMomentConversions() {
	for to, sources := range map[*class][]*class{
		cLocalDate: {cLocalDateTime, cZonedDateTime, cOffsetDateTime}, cLocalTime: {cLocalDateTime, cZonedDateTime, cOffsetDateTime},
		cLocalDateTime: {cZonedDateTime, cOffsetDateTime}, cInstant: {cZonedDateTime, cOffsetDateTime}, cOffsetDateTime: {cZonedDateTime},
		cZonedDateTime: {cOffsetDateTime},
	} {
		for _, c := range sources {
			c.defMoment(to.name+" to"+to.simple+"()", func(m *machine, a args) *moment { return m.convertTo(to, a.moment(0)) })
		}
	}
	cZonedDateTime.def("ZoneId getZone()", func(_ *machine, a args) value { return ref(a.moment(0).zone) })
	cOffsetDateTime.defMoment("ZonedDateTime atZoneSameInstant(ZoneId)", func(m *machine, a args) *moment {
		return m.newMoment(cZonedDateTime, a.moment(0).t, a.zone(1))
	})
	join := func(m *machine, a args) *moment {
		return m.newMoment(cLocalDateTime, joined(a.moment(0), a.moment(1)), nil)
	}
	cLocalDateTime.defMoment("static Self of(@Date, LocalTime)", join)
	cLocalDate.defMoment("LocalDateTime atTime(LocalTime)", join)
	cLocalTime.defMoment("LocalDateTime atDate(@Date)", func(m *machine, a args) *moment { return join(m, args{a[1], a[0]}) })
	cLocalDate.defMoment("LocalDateTime atStartOfDay()", func(m *machine, a args) *moment { return m.newMoment(cLocalDateTime, a.moment(0).t, nil) })
	cLocalDate.defMoment("ZonedDateTime atStartOfDay(ZoneId)", func(m *machine, a args) *moment {
		t := atWallClock(a.moment(0).t, a.zone(1))
		if !wallClock(t).Equal(a.moment(0).t) { // the clocks have skipped midnight
			t, _ = t.ZoneBounds()
		}
		return m.newMoment(cZonedDateTime, t, a.zone(1))
	})
	cLocalDateTime.defMoment("Instant toInstant(ZoneOffset)", func(m *machine, a args) *moment {
		return m.newMoment(cInstant, atWallClock(a.moment(0).t, a.zone(1)), nil)
	})
	cLocalDateTime.def("long toEpochSecond(ZoneOffset)", func(_ *machine, a args) value { return value{n: atWallClock(a.moment(0).t, a.zone(1)).Unix()} })
	cLocalDateTime.defMoment("static Self ofEpochSecond(long, int, ZoneOffset)", func(m *machine, a args) *moment {
		z := a.zone(2)
		start := &moment{of: cLocalDateTime, t: dayAt(0).Add(time.Duration(fieldOfNano.check(a[1].n)) + time.Duration(z.seconds())*time.Second)}
		return start.plus(m, a[0].n, unitSeconds)
	})
	cYearMonth.defMoment("@Date atDay(int)", func(m *machine, a args) *moment {
		return m.newMoment(cLocalDate, a.moment(0).t, nil).with(m, fieldOfDay, a[1].n)
	})
	cYearMonth.defMoment("@Date atEndOfMonth()", func(m *machine, a args) *moment { return m.newMoment(cLocalDate, a.moment(0).t.AddDate(0, 1, -1), nil) })
}

func (m *machine) instantAt(millis int64) *moment {
	return m.newMoment(cInstant, time.UnixMilli(millis), nil)
}

func defineInstant() {
	c, epoch := cInstant, &moment{of: cInstant, t: dayAt(0)}
	c.constant("EPOCH", c.raw, ref(epoch))
	c.defMoment("static Self ofEpochMilli(long)", func(m *machine, a args) *moment { return m.instantAt(a[0].n) })
	c.defMoment("static Self ofEpochSecond(long)", func(m *machine, a args) *moment { return epoch.plus(m, a[0].n, unitSeconds) })
	c.defMoment("static Self ofEpochSecond(long, long)", func(m *machine, a args) *moment { return epoch.plus(m, a[1].n, unitNanos).plus(m, a[0].n, unitSeconds) })
	c.def("long toEpochMilli()", func(m *machine, a args) value { m.step(20); return exact(kLong, a.moment(0).epochMillis()) })
	c.def("long getEpochSecond()", getterOf(fieldOfInstant))
	c.def("int getNano()", getterOf(fieldOfNano))
	cDate.defMoment("Instant toInstant()", func(m *machine, a args) *moment { return m.instantAt(a.millis(0)) })
	cDate.def("static Date from(Instant)", func(m *machine, a args) value {
		millis := a.moment(0).epochMillis()
		if !millis.IsInt64() {
			throw(cIllegalArgument, "java.lang.ArithmeticException: long overflow")
		}
		return m.newDate(millis.Int64())
	})
}
