package java

import (
	"strings"
	"time"
)

// This file implements the enums DayOfWeek and Month, the English names of the values of date and time fields, and Java's
// TemporalAdjusters.

var (
	cAdjuster  = declare("interface java.time.temporal.TemporalAdjuster")
	cAdjusters = declare("final java.time.temporal.TemporalAdjusters")
	cDayOfWeek = declare("final java.time.DayOfWeek : TemporalAdjuster; Comparable<DayOfWeek>")
	cMonth     = declare("final java.time.Month : TemporalAdjuster; Comparable<Month>")
	cYear      = declare("final java.time.Year")
	cTextStyle = declare("final java.time.format.TextStyle")
)

// textStyle is Java's TextStyle, without the STANDALONE variants.
type textStyle int

const (
	fullText textStyle = iota
	shortText
	narrowText
)

// isRoot reports whether argument i is given and is Locale.ROOT. All other locales that a user function can use are English.
func (a args) isRoot(i int) bool { return i < len(a) && as[*enum](a[i].o).name == "" }

// fieldNames returns the names of a field's values, such as the names of the months, beginning with the lowest value. Locale.ROOT has only
// short names.
func fieldNames(f *timeField, style textStyle, root bool) []string {
	switch {
	case f == fieldOfHalfDay:
		return []string{"AM", "PM"}
	case root && (f == fieldOfEra || f == fieldOfQuarter || style == narrowText):
		panic(unsupported("these names of " + f.name + " in Locale.ROOT"))
	case f == fieldOfEra:
		return [][]string{{"Before Christ", "Anno Domini"}, {"BC", "AD"}, {"B", "A"}}[style]
	case f == fieldOfQuarter:
		return [][]string{{"1st quarter", "2nd quarter", "3rd quarter", "4th quarter"}, {"Q1", "Q2", "Q3", "Q4"}, {"1", "2", "3", "4"}}[style]
	}
	names := make([]string, f.high)
	for i := range names {
		if names[i] = time.Weekday((i + 1) % 7).String(); f == fieldOfMonth {
			names[i] = time.Month(i + 1).String()
		}
		if style == narrowText {
			names[i] = names[i][:1]
		} else if style == shortText || root {
			names[i] = names[i][:3]
		}
	}
	return names
}

// cyclic is a DayOfWeek or a Month. Its number counts from 1.
type cyclic struct {
	of     *class
	field  *timeField
	number int64
}

// cycle holds the constants of the enum DayOfWeek or Month.
type cycle []*cyclic

var weekCycle, monthCycle = newCycle(cDayOfWeek, fieldOfWeekday), newCycle(cMonth, fieldOfMonth)

func newCycle(c *class, f *timeField) (all cycle) {
	for n := range f.high {
		all = append(all, &cyclic{c, f, n + 1})
	}
	return all
}

func (all cycle) at(number int64) *cyclic { return all[floorMod(number-1, int64(len(all)))] }

func (x *cyclic) class() *class       { return x.of }
func (x *cyclic) text(*machine) units { return ascii(x.name()) }

func (x *cyclic) name() string {
	return strings.ToUpper(fieldNames(x.field, fullText, false)[x.number-1])
}

func (x *cyclic) compare(_ *machine, o object) int {
	other := as[*cyclic](o)
	if other.of != x.of {
		badCast(o, x.of.raw)
	}
	return int(x.number - other.number)
}

// This interface is Java's TemporalAdjuster. An adjuster moves a date and time in UTC to another date.
type adjusting interface{ adjust(t time.Time) time.Time }

func (x *cyclic) adjust(t time.Time) time.Time {
	if x.of == cMonth {
		return addMonths(t, x.number-x.field.get(t))
	}
	return t.AddDate(0, 0, int(x.number-x.field.get(t)))
}

// adjuster is a TemporalAdjuster from the class TemporalAdjusters. It holds a function that returns the number of days to add to a date.
type adjuster struct{ days func(t time.Time) int }

func (*adjuster) class() *class                  { return cAdjuster }
func (x *adjuster) adjust(t time.Time) time.Time { return t.AddDate(0, 0, x.days(t)) }

func (all cycle) define() {
	c, f := all[0].of, all[0].field
	number := func(a args) int64 { return a[0].o.(*cyclic).number }
	for _, x := range all {
		c.constant(x.name(), c.raw, ref(x))
	}
	c.defTime("static Self of(int)", func(_ *machine, a args) value { return ref(all.at(f.check(a[0].n))) })
	c.defTime("static Self from(TemporalAccessor)", func(_ *machine, a args) value {
		n, ok := as[temporal](a[0].o).field(f)
		if !ok {
			throw(cDateTime, "Unable to obtain "+c.simple+" from TemporalAccessor")
		}
		return ref(all.at(f.check(n)))
	})
	c.defTime("static Self valueOf(String)", func(m *machine, a args) value {
		name := m.goText(a.units(0))
		if c.fields[name] == nil {
			throwf(cIllegalArgument, "No enum constant %s.%.64s", c.name, name)
		}
		return c.fields[name].value
	})
	c.defTime("static Self[] values()", func(m *machine, _ args) value {
		list := m.newArray(arrayOf(c.raw), len(all))
		for i, x := range all {
			list.refs[i] = x
		}
		return ref(list)
	})
	c.def("int getValue()", func(_ *machine, a args) value { return value{n: number(a)} })
	c.def("int ordinal()", func(_ *machine, a args) value { return value{n: number(a) - 1} })
	c.def("String name()", func(m *machine, a args) value { return m.text(a[0].o.(*cyclic).name()) })
	c.defTime("Self plus(long)", func(_ *machine, a args) value { return ref(all.at(number(a) + a[1].n%f.high)) })
	c.defTime("Self minus(long)", func(_ *machine, a args) value { return ref(all.at(number(a) - a[1].n%f.high)) })
	c.def("String getDisplayName(TextStyle, Locale)", func(m *machine, a args) value {
		return m.text(fieldNames(f, textStyle(as[*enum](a[1].o).ordinal), a.isRoot(2))[number(a)-1])
	})
}

func defineCyclics() {
	cTextStyle.enumerate("FULL SHORT NARROW")
	weekCycle.define()
	monthCycle.define()
	cMonth.def("int length(boolean)", func(_ *machine, a args) value {
		return integer(daysInMonth(2001-a.int(1), time.Month(a[0].o.(*cyclic).number)))
	})
	cYear.def("static boolean isLeap(long)", func(_ *machine, a args) value { return boolean(daysInYear(int(a[0].n%400)) == 366) })

	toMonthEnd := func(t time.Time) int { return daysInMonth(t.Year(), t.Month()) - t.Day() }
	for name, days := range map[string]func(t time.Time) int{
		"firstDayOfMonth": func(t time.Time) int { return 1 - t.Day() }, "lastDayOfMonth": toMonthEnd,
		"firstDayOfNextMonth": func(t time.Time) int { return toMonthEnd(t) + 1 },
		"firstDayOfYear":      func(t time.Time) int { return 1 - t.YearDay() },
		"lastDayOfYear":       func(t time.Time) int { return daysInYear(t.Year()) - t.YearDay() },
		"firstDayOfNextYear":  func(t time.Time) int { return daysInYear(t.Year()) - t.YearDay() + 1 },
	} {
		x := ref(&adjuster{days})
		cAdjusters.def("static TemporalAdjuster "+name+"()", func(*machine, args) value { return x })
	}
	// Each of these adjusters finds a weekday within a window of seven days. The function in the map returns the distance in days from t
	// to the start of that window.
	for name, first := range map[string]func(t time.Time) int{
		"next": func(time.Time) int { return 1 }, "nextOrSame": func(time.Time) int { return 0 }, "previous": func(time.Time) int { return -7 },
		"previousOrSame": func(time.Time) int { return -6 }, "firstInMonth": func(t time.Time) int { return 1 - t.Day() },
		"lastInMonth": func(t time.Time) int { return toMonthEnd(t) - 6 },
	} {
		cAdjusters.def("static TemporalAdjuster "+name+"(DayOfWeek)", func(m *machine, a args) value {
			weekday := as[*cyclic](a[0].o).number
			m.alloc(2 * objectBytes)
			return ref(&adjuster{func(t time.Time) int {
				return first(t) + int(floorMod(weekday-fieldOfWeekday.get(t)-int64(first(t)), 7))
			}})
		})
	}
}
