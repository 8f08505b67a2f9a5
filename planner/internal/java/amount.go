package java

import (
	"cmp"
	"fmt"
	"math/big"
	"math/bits"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"
)

var (
	_       = declare("interface java.time.temporal.TemporalAmount")
	cSpan   = declare("final java.time.Duration : TemporalAmount; Comparable<java.time.Duration>")
	cPeriod = declare("final java.time.Period : TemporalAmount")
)

// amount is Java's TemporalAmount: a Duration or a Period. addTo adds the amount to x if sign is 1, and subtracts it if sign is -1.
type amount interface {
	addTo(m *machine, x *moment, sign int64) *moment
}

// span is a java.time.Duration, held in nanoseconds. The number of its seconds fits in a long.
type span struct{ nanos *big.Int }

func (m *machine) newSpan(nanos *big.Int) value {
	s := &span{nanos}
	m.alloc(3 * objectBytes)
	m.step(20)
	s.split()
	return ref(s)
}

func (a args) span(i int) *span { return as[*span](a[i].o) }

// split returns the duration's whole seconds, rounded down, and the remaining nanoseconds.
func (s *span) split() (seconds, nanos int64) {
	whole, rest := new(big.Int).DivMod(s.nanos, big.NewInt(1e9), new(big.Int))
	return exact(kLong, whole).n, rest.Int64()
}

func (*span) class() *class { return cSpan }

func (s *span) hash(*machine) int32 {
	seconds, nanos := s.split()
	return hashLong(seconds) + 51*int32(nanos)
}

func (s *span) equals(_ *machine, o object) bool {
	other, ok := o.(*span)
	return ok && s.nanos.Cmp(other.nanos) == 0
}

func (s *span) compare(_ *machine, o object) int {
	seconds, nanos := s.split()
	otherSeconds, otherNanos := as[*span](o).split()
	return cmp.Or(cmp.Compare(seconds, otherSeconds), int(nanos-otherNanos))
}

func (s *span) text(*machine) units {
	hours, rest := new(big.Int).QuoRem(s.nanos, big.NewInt(int64(time.Hour)), new(big.Int))
	d, out := time.Duration(rest.Int64()), "PT"
	if hours.Sign() != 0 {
		out += hours.String() + "H"
	}
	if minutes := int64(d % time.Hour / time.Minute); minutes != 0 {
		out += fmt.Sprintf("%dM", minutes)
	}
	if d%time.Minute != 0 || s.nanos.Sign() == 0 {
		out += strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%.9f", (d%time.Minute).Seconds()), "0"), ".") + "S"
	}
	return ascii(out)
}

func (s *span) addTo(m *machine, x *moment, sign int64) *moment {
	if s.nanos.Sign() == 0 {
		return x
	}
	x.checkUnit(unitSeconds)
	return x.plusNanos(m, new(big.Int).Mul(s.nanos, big.NewInt(sign)))
}

// nanosOf converts a count n of the unit u to nanoseconds. It throws if u is longer than a day.
func nanosOf(n int64, u *timeUnit) *big.Int {
	if u.length == 0 {
		throw(cTemporalType, "Unit must not have an estimated duration")
	}
	return times(n, int64(u.length))
}

var amountForms = sync.OnceValues(func() (span, period *regexp.Regexp) {
	const n = `(?:([-+]?\d+)`
	return regexp.MustCompile(`(?i)^([-+]?)P` + n + `D)?(?:T` + n + `H)?` + n + `M)?` + n + `(?:[.,](\d{0,9}))?S)?)?$`),
		regexp.MustCompile(`(?i)^([-+]?)P` + n + `Y)?` + n + `M)?` + n + `W)?` + n + `D)?$`)
})

// parseAmount matches the text of a Duration or Period against the given regular expression. It returns the captured groups, and the
// values of the first four numeric groups. The numbers are negated if the text begins with a minus.
func (m *machine) parseAmount(text units, form *regexp.Regexp, size int) (groups []string, numbers [4]int64) {
	m.step(100 + 8*len(text))
	s := m.goText(text)
	groups = form.FindStringSubmatch(s)
	ok := groups != nil && strings.Join(groups[2:], "") != "" && !strings.HasSuffix(s, "T")
	for i := 0; ok && i < len(numbers); i++ {
		n, err := strconv.ParseInt(cmp.Or(groups[2+i], "0"), 10, size)
		if numbers[i], ok = n, err == nil; groups[1] == "-" {
			numbers[i] = -n
		}
	}
	if !ok {
		throwf(cDateTimeParse, "Text '%.64s' cannot be parsed to an amount of time", s)
	}
	return groups, numbers
}

func (m *machine) parseSpan(text units) value {
	form, _ := amountForms()
	groups, numbers := m.parseAmount(text, form, 64)
	// The fraction is padded or cut to nine digits, which always parse.
	fraction, _ := strconv.ParseInt((groups[6] + "000000000")[:9], 10, 64)
	if strings.HasPrefix(groups[5], "-") != (groups[1] == "-") {
		fraction = -fraction
	}
	sum := big.NewInt(fraction)
	for i, u := range []*timeUnit{unitDays, unitHours, unitMinutes, unitSeconds} {
		sum.Add(sum, nanosOf(numbers[i], u))
	}
	if !new(big.Int).Div(sum, big.NewInt(1e9)).IsInt64() {
		throw(cDateTimeParse, "Text cannot be parsed to a Duration: overflow")
	}
	return m.newSpan(sum)
}

func defineSpan() {
	c := cSpan
	def := func(signatures string, f func(a args) *big.Int) {
		c.defTime(signatures, func(m *machine, a args) value { return m.newSpan(f(a)) })
	}
	c.constant("ZERO", c.raw, ref(&span{new(big.Int)}))
	c.defTime("static Self parse(CharSequence)", func(m *machine, a args) value { return m.parseSpan(a.units(0)) })
	c.defTime("static Self between(Temporal, Temporal)", func(m *machine, a args) value {
		from := a.moment(0)
		to := m.convertTo(from.of, a.moment(1))
		from.checkUnit(unitSeconds)
		return m.newSpan(nanosBetween(from.t, to.t))
	})
	def("static Self of(long, TemporalUnit)", func(a args) *big.Int { return nanosOf(a[0].n, a.unit(1)) })
	def("static Self ofSeconds(long, long)", func(a args) *big.Int { return new(big.Int).Add(times(a[0].n, 1e9), big.NewInt(a[1].n)) })
	def("Self negated()", func(a args) *big.Int { return new(big.Int).Neg(a.span(0).nanos) })
	def("Self abs()", func(a args) *big.Int { return new(big.Int).Abs(a.span(0).nanos) })
	def("Self multipliedBy(long)", func(a args) *big.Int { return new(big.Int).Mul(a.span(0).nanos, big.NewInt(a[1].n)) })
	def("Self dividedBy(long)", func(a args) *big.Int { return new(big.Int).Quo(a.span(0).nanos, big.NewInt(divisor(a[1].n))) })
	lengths := []*timeUnit{unitNanos, unitMillis, unitSeconds, unitMinutes, unitHours, unitDays}
	for name, op := range map[string]func(z, x, y *big.Int) *big.Int{"Self plus": (*big.Int).Add, "Self minus": (*big.Int).Sub} {
		def(name+"(Self)", func(a args) *big.Int { return op(new(big.Int), a.span(0).nanos, a.span(1).nanos) })
		def(name+"(long, TemporalUnit)", func(a args) *big.Int { return op(new(big.Int), a.span(0).nanos, nanosOf(a[1].n, a.unit(2))) })
		for _, u := range lengths {
			def(name+u.name+"(long)", func(a args) *big.Int { return op(new(big.Int), a.span(0).nanos, nanosOf(a[1].n, u)) })
		}
	}
	for _, u := range lengths {
		def("static Self of"+u.name+"(long)", func(a args) *big.Int { return nanosOf(a[0].n, u) })
		defineSpanReaders(u)
	}
	c.def("boolean isZero()", func(_ *machine, a args) value { return boolean(a.span(0).nanos.Sign() == 0) })
	c.def("boolean isNegative()", func(_ *machine, a args) value { return boolean(a.span(0).nanos.Sign() < 0) })
	c.def("long getSeconds()", c.methods["toSeconds"][0].run)
	c.def("int getNano()", c.methods["toNanosPart"][0].run)
}

// defineSpanReaders adds two methods to Duration for the unit u. For hours, they are toHours and toHoursPart. toHours counts all hours in
// the duration. toHoursPart counts only the hours that remain after the full days.
func defineSpanReaders(u *timeUnit) {
	cSpan.def("long to"+u.name+"()", func(m *machine, a args) value {
		if m.step(20); u.length < time.Second {
			return value{n: wholeUnits(a.span(0).nanos, u.length)}
		}
		seconds, _ := a.span(0).split()
		return value{n: seconds / int64(u.length/time.Second)}
	})
	whole := cSpan.methods["to"+u.name][0].run
	if u == unitDays {
		cSpan.def("long toDaysPart()", whole)
		return
	}
	cSpan.def("int to"+u.name+"Part()", func(m *machine, a args) value {
		switch _, nanos := a.span(0).split(); {
		case u.length < time.Second:
			return value{n: nanos / int64(u.length)}
		case u == unitHours:
			return value{n: whole(m, a).n % 24}
		}
		return value{n: whole(m, a).n % 60}
	})
}

// period is a java.time.Period. Each of its three numbers fits in a Java int.
type period struct{ years, months, days int64 }

func (m *machine) newPeriod(years, months, days int64) value {
	m.alloc(objectBytes)
	for _, n := range []int64{years, months, days} {
		if narrow(kInt, n) != n {
			throw(cArithmetic, "integer overflow")
		}
	}
	return ref(&period{years, months, days})
}

func (*period) class() *class        { return cPeriod }
func (p *period) totalMonths() int64 { return 12*p.years + p.months }

func (p *period) hash(*machine) int32 {
	return int32(uint32(p.years) + bits.RotateLeft32(uint32(p.months), 8) + bits.RotateLeft32(uint32(p.days), 16))
}

func (p *period) equals(_ *machine, o object) bool {
	other, ok := o.(*period)
	return ok && *p == *other
}

func (p *period) text(*machine) units {
	out := "P"
	for i, n := range []int64{p.years, p.months, p.days} {
		if n != 0 || i == 2 && out == "P" {
			out += strconv.FormatInt(n, 10) + "YMD"[i:i+1]
		}
	}
	return ascii(out)
}

func (p *period) addTo(m *machine, x *moment, sign int64) *moment {
	// Convert to local time, add both the months and the days, and only then convert back. Converting back after the months alone could
	// land on a local time that the zone skips when its clocks change.
	if x.zone != nil {
		return x.showing(m, p.addTo(m, &moment{of: cLocalDateTime, t: wallClock(x.t)}, sign).t)
	}
	if p.totalMonths() != 0 {
		x = x.plus(m, sign*p.totalMonths(), unitMonths)
	}
	if p.days != 0 {
		x = x.plus(m, sign*p.days, unitDays)
	}
	return x
}

// periodBetween implements Java's Period.between.
func periodBetween(m *machine, a args) value {
	from, to := a.moment(0).t, a.moment(1).t
	months, days := fieldOfMonthCount.get(to)-fieldOfMonthCount.get(from), int64(to.Day()-from.Day())
	switch {
	case months > 0 && days < 0:
		months--
		days = epochDay(to) - epochDay(addMonths(from, months))
	case months < 0 && days > 0:
		months, days = months+1, days-int64(daysInMonth(to.Year(), to.Month()))
	}
	return m.newPeriod(months/12, months%12, days)
}

func definePeriod() {
	c := cPeriod
	def := func(signatures string, run func(m *machine, p *period, a args) value) {
		c.defTime(signatures, func(m *machine, a args) value { return run(m, a[0].o.(*period), a) })
	}
	// This function returns p + n*q. A huge n is clamped to a value that cannot overflow an int64. The result still overflows a Java int,
	// as it must.
	sum := func(m *machine, p, q *period, n int64) value {
		if n != narrow(kInt, n) {
			n = min(max(n, -1<<33), 1<<33)
		}
		return m.newPeriod(p.years+n*q.years, p.months+n*q.months, p.days+n*q.days)
	}
	c.constant("ZERO", c.raw, ref(&period{}))
	c.def("static Period of(int, int, int)", func(m *machine, a args) value { return m.newPeriod(a[0].n, a[1].n, a[2].n) })
	c.def("static Period ofWeeks(int)", func(m *machine, a args) value { return m.newPeriod(0, 0, 7*a[0].n) })
	c.defTime("static Period between(@Date, @Date)", periodBetween)
	cLocalDate.defTime("Period until(@Date)", periodBetween)
	c.def("static Period parse(CharSequence)", func(m *machine, a args) value {
		_, form := amountForms()
		_, n := m.parseAmount(a.units(0), form, 32)
		return m.newPeriod(n[0], n[1], 7*n[2]+n[3])
	})
	for name, one := range map[string]*period{"Years": {years: 1}, "Months": {months: 1}, "Days": {days: 1}} {
		c.def("static Period of"+name+"(int)", func(m *machine, a args) value { return sum(m, &period{}, one, a[0].n) })
		def("int get"+name+"()", func(_ *machine, p *period, _ args) value {
			return value{n: p.years*one.years + p.months*one.months + p.days*one.days}
		})
		def("Self plus"+name+"(long)", func(m *machine, p *period, a args) value { return sum(m, p, one, a[1].n) })
		def("Self minus"+name+"(long)", func(m *machine, p *period, a args) value { return sum(m, p, one, -a[1].n) })
	}
	def("Self plus(Self)", func(m *machine, p *period, a args) value { return sum(m, p, as[*period](a[1].o), 1) })
	def("Self minus(Self)", func(m *machine, p *period, a args) value { return sum(m, p, as[*period](a[1].o), -1) })
	def("Self multipliedBy(int); Self negated()", func(m *machine, p *period, a args) value { return sum(m, &period{}, p, int64(a.or(1, -1))) })
	def("Self normalized()", func(m *machine, p *period, _ args) value {
		return m.newPeriod(p.totalMonths()/12, p.totalMonths()%12, p.days)
	})
	def("long toTotalMonths()", func(_ *machine, p *period, _ args) value { return value{n: p.totalMonths()} })
	def("boolean isZero()", func(_ *machine, p *period, _ args) value { return boolean(*p == period{}) })
	def("boolean isNegative()", func(_ *machine, p *period, _ args) value { return boolean(min(p.years, p.months, p.days) < 0) })
}
