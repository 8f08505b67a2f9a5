package java

import (
	"cmp"
	"regexp"
	"strconv"
	"sync"
	"time"
)

var (
	cDate     = declare("java.util.Date : Comparable<Date>")
	cTimeZone = declare("java.util.TimeZone")
	cDay      = declare("final " + driver + "LocalDate")
)

const dayMillis = 86_400_000

// date is a java.util.Date.
type date struct{ millis int64 }

func (m *machine) newDate(millis int64) value {
	m.alloc(objectBytes)
	return ref(&date{millis})
}

func (a args) millis(i int) int64 { return as[*date](a[i].o).millis }

func (*date) class() *class                      { return cDate }
func (d *date) hash(*machine) int32              { return hashLong(d.millis) }
func (d *date) compare(_ *machine, o object) int { return cmp.Compare(d.millis, as[*date](o).millis) }

func (d *date) equals(_ *machine, o object) bool {
	other, ok := o.(*date)
	return ok && other.millis == d.millis
}

func (d *date) text(m *machine) units {
	return (&dateFormat{pattern: ascii("EEE MMM dd HH:mm:ss zzz y"), zone: utc}).format(m, d.millis)
}

// zone is a TimeZone or a ZoneId. The default zone is UTC on every node, so that all nodes compute the same results.
type zone struct {
	of *class
	id string
	*time.Location
}

var utc = &zone{cTimeZone, "UTC", time.UTC}

func (z *zone) class() *class       { return z.of }
func (z *zone) text(*machine) units { return ascii(z.id) }

var (
	zoneForms = sync.OnceValues(func() (offset, region *regexp.Regexp) {
		return regexp.MustCompile(`^(?:GMT|UTC)?([+-])(\d\d?)(?::?(\d\d))?$`), regexp.MustCompile(`^(?:[A-Z][A-Za-z]+(?:/[\w+-]+)+|UTC|GMT|CET|EET|WET|EST)$`)
	})
	// regions caches each loaded *time.Location by its name.
	regions sync.Map
)

// location looks up a time zone by its name, which is a region or an offset. It returns nil if the zone is unknown.
func (m *machine) location(name string) *time.Location {
	m.step(200 + 8*len(name))
	offset, region := zoneForms()
	if parts := offset.FindStringSubmatch(name); parts != nil {
		hours, _ := strconv.Atoi(parts[2])
		minutes, _ := strconv.Atoi(parts[3])
		if hours > 23 || minutes > 59 {
			return nil
		}
		sign, _ := strconv.Atoi(parts[1] + "60")
		return time.FixedZone("", sign*(60*hours+minutes))
	}
	if known, ok := regions.Load(name); ok {
		return known.(*time.Location)
	}
	if m.step(stepsPerPause); !region.MatchString(name) {
		return nil
	}
	l, err := time.LoadLocation(name)
	if err == nil {
		regions.Store(name, l)
	}
	return l
}

// This type is a date and time in the calendar of java.util, which is Julian before 15 October 1582. Months count from 0, and year 0 is 1
// BC. A value that is out of range carries over into the next larger unit.
type civil struct {
	year, month, day int64
	// millis is the time since midnight.
	millis int64
}

// firstGregorianDay is 15 October 1582, in days since 1970.
const firstGregorianDay = -141427

// This function helps to find the UTC offset that Java's TimeZone gives an instant in zone l. It returns a time that has this offset. From
// 1900 on, the result is the instant itself. For earlier instants, Java uses the zone's present standard offset. The result is then a date
// of the current year that is outside summer time.
func ruled(millis int64, l *time.Location) time.Time {
	const year1900 = -2_208_988_800_000
	if millis >= year1900 {
		return time.UnixMilli(millis).In(l)
	}
	t := time.Date(time.Now().Year(), time.January, 1, 0, 0, 0, 0, l)
	if t.IsDST() {
		t = t.AddDate(0, 6, 0)
	}
	return t
}

// offsetAt returns the offset of a TimeZone in milliseconds.
func offsetAt(millis int64, l *time.Location) int64 {
	_, seconds := ruled(millis, l).Zone()
	return int64(seconds) * 1000
}

func civilOf(millis int64, in *time.Location) civil {
	local := floorMod(millis, dayMillis) + offsetAt(millis, in)
	days := floorDiv(millis, dayMillis) + floorDiv(local, dayMillis)
	c := civil{millis: floorMod(local, dayMillis)}
	shift := int64(0)
	// The Julian calendar repeats every four years. So the date is shifted into the years 1968 to 1971, whose leap days are the same in
	// both calendars.
	if days < firstGregorianDay {
		shift = floorDiv(days+718, 1461)
		days -= 1461*shift + 13
	}
	t := time.Unix(days*86400, 0).UTC()
	c.year, c.month, c.day = int64(t.Year())+4*shift, int64(t.Month())-1, int64(t.Day())
	return c
}

// days returns the days since 1970.
func (c civil) days() int64 {
	year, month := c.year+floorDiv(c.month, 12), time.Month(floorMod(c.month, 12)+1)
	gregorian := func(year int64) int64 {
		return time.Date(int(year), month, 1, 0, 0, 0, 0, time.UTC).Unix()/86400 + c.day - 1
	}
	if days := gregorian(year); days >= firstGregorianDay {
		return days
	}
	shift := floorDiv(year-1968, 4)
	return gregorian(year-4*shift) + 1461*shift + 13
}

// weekday returns the day of the week, with 0 for Sunday.
func (c civil) weekday() int64 { return floorMod(c.days()+4, 7) }
func (c civil) yearDay() int64 { return c.days() - civil{year: c.year, day: 1}.days() + 1 }

// yearOfEra returns the year within its era. Years BC are positive too: 1 BC is 1, and 2 BC is 2.
func (c civil) yearOfEra() int64 { return max(c.year, 1-c.year) }

// fromLocal converts a local time in zone l to an instant. Both are in milliseconds since 1970. When the clocks change, some local times
// are skipped or repeated. Such a time is taken as standard time.
func fromLocal(local int64, l *time.Location) int64 {
	if after := offsetAt(local+dayMillis, l); offsetAt(local-after, l) == after {
		return local - after
	}
	return local - offsetAt(local-dayMillis, l)
}

// day is the LocalDate of Cassandra's driver, in days since 1970.
type day struct{ days int32 }

func (*day) class() *class         { return cDay }
func (d *day) hash(*machine) int32 { return d.days }
func (d *day) time() time.Time     { return time.Unix(int64(d.days)*86400, 0).UTC() }

// year returns the year within its era, as the Java driver does.
func (d *day) year() int { return max(d.time().Year(), 1-d.time().Year()) }

func (d *day) equals(_ *machine, o object) bool {
	other, ok := o.(*day)
	return ok && *other == *d
}

func (d *day) text(m *machine) units {
	return m.sprintf("%d-%02d-%02d", d.year(), d.time().Month(), d.time().Day()).o.(*str).u
}

func defineDates() {
	c := cDate
	c.def("new()", func(m *machine, _ args) value { return m.newDate(time.Now().UnixMilli()) })
	c.def("new(long)", func(m *machine, a args) value { return m.newDate(a[0].n) })
	c.def("long getTime()", func(_ *machine, a args) value { return value{n: a.millis(0)} })
	c.def("void setTime(long)", func(_ *machine, a args) value { a[0].o.(*date).millis = a[1].n; return value{} })
	c.def("boolean before(Date)", func(_ *machine, a args) value { return boolean(a.millis(0) < a.millis(1)) })
	c.def("boolean after(Date)", func(_ *machine, a args) value { return boolean(a.millis(0) > a.millis(1)) })
	for name, of := range map[string]func(c civil) int64{
		"Year": func(c civil) int64 { return c.yearOfEra() - 1900 }, "Month": func(c civil) int64 { return c.month },
		"Date": func(c civil) int64 { return c.day }, "Day": civil.weekday, "Hours": func(c civil) int64 { return c.millis / 3_600_000 },
		"Minutes": func(c civil) int64 { return c.millis / 60_000 % 60 }, "Seconds": func(c civil) int64 { return c.millis / 1000 % 60 },
	} {
		c.def("int get"+name+"()", func(_ *machine, a args) value { return value{n: of(civilOf(a.millis(0), time.UTC))} })
	}

	cTimeZone.def("static TimeZone getDefault()", func(*machine, args) value { return ref(utc) })
	cTimeZone.def("static TimeZone getTimeZone(String)", func(m *machine, a args) value { return ref(m.timeZone(as[*str](a[0].o))) }).
		vetted(func(m *machine, name *str) { m.timeZone(name) })
	cTimeZone.def("int getOffset(long)", func(_ *machine, a args) value {
		return value{n: offsetAt(a[1].n, a[0].o.(*zone).Location)}
	})

	c = cDay
	newDay := func(m *machine, days int64) value {
		if m.alloc(objectBytes); days != narrow(kInt, days) {
			throw(cIllegalArgument, "Date should be in the range -5877641-06-23 to 5881580-07-11")
		}
		return ref(&day{int32(days)})
	}
	c.def("static "+c.name+" fromDaysSinceEpoch(int)", func(m *machine, a args) value { return newDay(m, a[0].n) })
	c.def("static "+c.name+" fromMillisSinceEpoch(long)", func(m *machine, a args) value { return newDay(m, a[0].n/dayMillis) })
	c.def("int getDaysSinceEpoch()", func(_ *machine, a args) value { return integer(int(a[0].o.(*day).days)) })
	c.def("int getYear()", func(_ *machine, a args) value { return integer(a[0].o.(*day).year()) })
	c.def("int getMonth()", func(_ *machine, a args) value { return integer(int(a[0].o.(*day).time().Month())) })
	c.def("int getDay()", func(_ *machine, a args) value { return integer(a[0].o.(*day).time().Day()) })
}

// timeZone implements TimeZone.getTimeZone, but refuses an unknown name, for which Java returns GMT. Returning GMT here could be wrong,
// because Java knows more names than Helenus does.
func (m *machine) timeZone(name *str) *zone {
	id := m.goText(name.u)
	l := m.location(id)
	if l == nil || l.String() == "" && id[0] != 'G' {
		panic(unsupported("the time zone " + strconv.Quote(id[:min(len(id), 64)])))
	}
	if m.alloc(4 * objectBytes); l.String() == "" {
		id = "GMT" + time.Time{}.In(l).Format("-07:00")
	}
	return &zone{cTimeZone, id, l}
}
