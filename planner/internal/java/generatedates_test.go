package java

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

var className = regexp.MustCompile(`.\b[A-Z][a-z][A-Za-z]+\b`)

// dateGenerator writes bodies about dates and numbers: patterns, texts for them, and calls of each member of java.time.
type dateGenerator struct {
	*generator
	calls []*method
}

func newDateGenerator(seed uint64) *dateGenerator {
	g := &dateGenerator{generator: newGenerator(seed)}
	for _, c := range classes {
		for _, name := range slices.Sorted(maps.Keys(c.methods)) {
			if strings.HasPrefix(c.name, "java.time.") && c != cFormatter && c != cAdjusters && name != "now" && name != "systemDefault" {
				g.calls = append(g.calls, slices.SortedFunc(slices.Values(c.methods[name]), func(a, b *method) int { return strings.Compare(a.label(), b.label()) })...)
			}
		}
	}
	return g
}

func (g *dateGenerator) body(i int) string {
	kinds := []func() string{
		g.member, g.member, g.member, g.member, g.ordering, g.printTime, g.parseTime, g.parseTime, g.parseISO, g.calendar, g.calendar, g.printDate, g.parseDate,
		g.printNumber, g.printNumber, g.parseNumber,
	}
	if i < len(otherBodies) {
		return otherBodies[i]
	}
	return kinds[i%len(kinds)]()
}

var otherBodies = []string{
	`return UUID.nameUUIDFromBytes("helenus".getBytes()) + " " + UUID.nameUUIDFromBytes(new byte[0]).version();`,
	`return "" + UUID.nameUUIDFromBytes(null);`,
	`Optional<String> o = Optional.ofNullable(null), p = Optional.of("a"); return o + o.orElse("b") + p + p.get() + p.hashCode() + o.isEmpty() + p.isPresent();`,
	`return Optional.of(1).equals(Optional.of(1)) + " " + (Optional.empty() == Optional.ofNullable(null)) + Optional.of(2).orElseThrow();`,
	`Optional<String> o = Optional.empty(); return o.get();`,
	`return "" + Optional.of(null);`,
	`Object[] a = List.of(1, 2).toArray(); a[0] = "x"; return Arrays.toString(a);`,
	`String[] a = new TreeSet<String>(List.of("b", "a")).toArray(new String[0]); return Arrays.toString(a);`,
	`Integer[] a = {7, 7, 7, 7}; return (List.of(1, 2).toArray(a) == a) + Arrays.toString(a);`,
	`return Arrays.toString(List.of(1).toArray(new String[1]));`,
}

// number returns mostly a small number.
func (g *dateGenerator) number() int {
	return pick(g.generator, []int{g.IntN(13), g.IntN(13), g.IntN(13), g.IntN(32), g.IntN(62), g.IntN(400), -g.IntN(40)})
}

// time returns a moment that is often near the end of a month or a year, or a change of the clocks.
func (g *dateGenerator) time() time.Time {
	t := must(time.Parse(time.DateTime, pick(g.generator, []string{
		"2021-03-14 02:30:00", "2021-03-14 07:00:00", "2021-11-07 01:30:00", "2021-11-07 06:00:00", "2020-10-25 01:00:00", "2020-02-29 12:00:00",
		"2020-12-31 23:59:59", "2017-01-01 00:00:00", "2019-01-31 00:00:00", "2018-11-04 00:00:00", "1969-12-31 23:59:59",
	})))
	switch g.IntN(8) {
	case 0, 1:
		t = t.AddDate(0, 0, g.IntN(15)-7)
	case 2, 3, 4:
		t = time.Unix(g.Int64N(2e9), 0).UTC()
	}
	return t.Add(pick(g.generator, []time.Duration{0, 0, 120 * time.Millisecond, 1234 * time.Microsecond, 999_999_999}))
}

func (g *dateGenerator) zoneName() string {
	return g.word("UTC GMT America/New_York America/New_York Europe/Berlin Asia/Kolkata America/Sao_Paulo Australia/Sydney Europe/London GMT+02:30")
}

func (g *dateGenerator) constantOf(c *class) string {
	return c.simple + "." + pick(g.generator, slices.Sorted(maps.Keys(c.fields)))
}

const momentClasses = "Instant LocalDate LocalTime LocalDateTime ZonedDateTime ZonedDateTime OffsetDateTime YearMonth"

// value returns an expression of a class or a primitive.
func (g *dateGenerator) value(name string) string {
	t := g.time()
	if g.IntN(25) == 0 {
		t = t.AddDate(pick(g.generator, []int{-2020, -3000, -1500, 9000, 200}), 0, 0)
	}
	switch name {
	case "int":
		return strconv.Itoa(g.number())
	case "long":
		return strconv.Itoa(g.number()*pick(g.generator, []int{1, 1, 1, 1, 1001, 1_000_003})) + "L"
	case "boolean":
		return g.word("true false")
	case "Instant":
		return fmt.Sprintf("Instant.ofEpochSecond(%dL, %d)", t.Unix(), t.Nanosecond())
	case "LocalDate":
		return fmt.Sprintf("LocalDate.of(%d, %d, %d)", t.Year(), t.Month(), t.Day())
	case "YearMonth":
		return fmt.Sprintf("YearMonth.of(%d, %d)", t.Year(), t.Month())
	case "LocalTime":
		return fmt.Sprintf("LocalTime.ofNanoOfDay(%dL)", clockOf(t))
	case "LocalDateTime":
		return fmt.Sprintf("LocalDateTime.ofEpochSecond(%dL, %d, ZoneOffset.UTC)", t.Unix(), t.Nanosecond())
	case "ZonedDateTime":
		return g.value("Instant") + ".atZone(" + g.value("ZoneId") + ")"
	case "OffsetDateTime":
		return g.value("Instant") + ".atOffset(" + g.value("ZoneOffset") + ")"
	case "ZoneId":
		return `ZoneId.of("` + pick(g.generator, []string{g.zoneName(), g.zoneName(), g.zoneName(), g.word("Z -03:30 UTC+1")}) + `")`
	case "ZoneOffset":
		return "ZoneOffset.ofTotalSeconds(" + g.word("0 3600 -18000 19800 -1800 3723 -30") + ")"
	case "Duration":
		return fmt.Sprintf("Duration.ofSeconds(%s, %s)", g.value("long"), g.word("0 0 500000000 -1 1234"))
	case "Period":
		return fmt.Sprintf("Period.of(%d, %d, %d)", g.number()*g.IntN(2), g.number()*g.IntN(2), g.number()*g.IntN(2))
	case "Temporal", "TemporalAccessor":
		return g.value(g.word(momentClasses))
	case "TemporalAmount":
		return g.value(g.word("Duration Period"))
	case "TemporalUnit":
		return g.constantOf(cChronoUnit)
	case "TemporalField":
		return g.constantOf(pick(g.generator, []*class{cChronoField, cChronoField, cChronoField, cChronoField, cIsoFields}))
	case "TemporalAdjuster":
		f := cAdjusters.methods[pick(g.generator, slices.Sorted(maps.Keys(cAdjusters.methods)))][0]
		return pick(g.generator, []string{g.invoke(f), g.invoke(f), g.invoke(f), g.value(g.word("Month DayOfWeek"))})
	case "DateTimeFormatter":
		return g.constantOf(cFormatter)
	case "String", "CharSequence":
		return strconv.Quote(g.spoil(g.word(`P1Y2M3W4D -P2D PT1.5S -PT-0,25S P1DT2H-3M p1m PT P P1DT MONDAY MAY +01:00 -0530 +1 +19 +01:00:30 Z UT-2 ` + g.isoText())))
	}
	return g.constantOf(libraryType(name).class)
}

// invoke returns a call of a method.
func (g *dateGenerator) invoke(f *method) string {
	var list []string
	for i, p := range f.params {
		name := p.String()
		if name == "Temporal" && !f.static && f.owner != cTimeUnit && g.IntN(4) > 0 {
			name = f.owner.simple
		} else if name == "Temporal" && i == 1 && g.IntN(4) > 0 {
			name, _, _ = strings.Cut(list[0], ".")
		}
		list = append(list, g.value(name))
	}
	of := f.owner.simple
	if !f.static {
		of = g.value(of)
	}
	return of + "." + f.name + "(" + strings.Join(list, ", ") + ")"
}

func (g *dateGenerator) member() string {
	f := pick(g.generator, g.calls)
	if g.IntN(3) == 0 { // these have the most cases
		name := g.word("plus minus with until between truncatedTo get getLong from")
		for f.name != name {
			f = pick(g.generator, g.calls)
		}
	}
	if f.result.kind == kArray {
		return "return Arrays.toString(" + g.invoke(f) + ");"
	}
	return `return "" + ` + g.invoke(f) + ";"
}

func (g *dateGenerator) ordering() string {
	name := g.word(momentClasses + " Duration")
	return fmt.Sprintf(`var a = %s; var b = %s; return a.compareTo(b) + " " + a.equals(b) + a.hashCode() + " " + %s.hashCode();`, g.value(name), g.value(name),
		g.value(g.word("Period ZoneId")))
}

// spoil sometimes makes a small change to a text.
func (g *dateGenerator) spoil(text string) string {
	if text == "" || g.IntN(3) > 0 {
		return text
	}
	i := g.IntN(len(text))
	return text[:i] + pick(g.generator, []string{"", "0", "1", "3", "9", " ", "-", strings.ToLower(text[i : i+1])}) + text[min(i+g.IntN(2), len(text)):]
}

func (g *dateGenerator) letters(letters string, most int) (pattern string) {
	for range 1 + g.IntN(5) {
		letter := letters[g.IntN(len(letters))]
		n := 1 + g.IntN(min(cmp.Or(letterFields[letter].most, 1), most))
		if g.IntN(20) == 0 || most == 4 && g.IntN(2) == 0 {
			n = 1 + g.IntN(most)
		}
		pattern += strings.Repeat(string(letter), n) + pick(g.generator, []string{" ", " ", " ", "-", ":", "", "'at'", "''"})
	}
	return pattern
}

func (g *dateGenerator) formatter(pattern string) string {
	f := "DateTimeFormatter.ofPattern(" + strconv.Quote(pattern) + pick(g.generator, []string{"", "", "", ", Locale.US", ", " + g.value("Locale")}) + ")"
	if g.IntN(5) == 0 {
		f += ".withZone(" + g.value("ZoneId") + ")"
	}
	return f
}

func (g *dateGenerator) printTime() string {
	const letters = "GyuYQqMLDdFwWEecaHkKhmsSAnNXxZOzV"
	pattern := g.letters(letters, 5)
	if g.IntN(3) == 0 {
		pattern += "[" + g.letters(letters, 5) + g.word("] ] ] . ]] # ' b")
	}
	return "return " + g.formatter(pattern) + ".format(" + g.value(g.word("ZonedDateTime ZonedDateTime Temporal")) + ");"
}

// patternAndText returns a pattern of one piece from each list, and a text that mostly fits it. A piece has the letters,
// and Go's layout or the choices for a text.
func (g *dateGenerator) patternAndText(lists ...string) (pattern, text string) {
	t := g.time()
	for _, list := range lists {
		letters, layout, _ := strings.Cut(pick(g.generator, strings.Split(list, ";")), "=")
		if strings.Contains(layout, "|") {
			layout = pick(g.generator, strings.Split(layout, "|"))
		} else {
			layout = t.Format(layout)
		}
		pattern, text = pattern+letters, text+layout
	}
	return pattern, g.spoil(text)
}

const (
	datePieces = "yyyy-MM-dd=2006-01-02;yyyyMMdd=20060102;d/M/yy=2/1/06;yyMMdd=060102;dd MMM yyyy=02 Jan 2006;EEEE, MMMM d, y=Monday, January 2, 2006;" +
		"EEE dd.MM.yyyy G=Mon 02.01.2006 AD;yyyy-DDD=2006-002;yyyy-MM=2006-01;yyyy-MM-dd=2021-02-30|2021-04-31|2021-13-01|2021-01-32|0000-01-01|12021-01-01;="
	clockPieces = "=;=; HH:mm= 15:04; HH:mm:ss= 15:04:05;'T'HHmmssSSS=T235958123|T010203004; H:m:s.SSS= 15:4:5.000; h:mm a= 3:04 PM; hh:mm= 03:04; HH= 15; a= PM;" +
		" kk:mm= 24:00| 00:10| 13:05; K a= 0 AM| 11 PM| 12 PM; HH:mm= 24:00| 24:01| 23:60; HH a= 15 PM; mm:ss= 04:05"
	zonePieces = "=;=;=;XXX=Z|+01:00|-05:30|+0100;X=Z|+01|-0530;XX=Z|+0100; Z= +0000| -0800| +1900; z= UTC| GMT| GMT+01:00"
)

func (g *dateGenerator) parseTime() string {
	pattern, text := g.patternAndText(datePieces+";uuuu-MM-dd=2006-01-02;u-M-d=-5-1-2|+5-1-2|2020-1-2;uuuu-MM-dd QQQ=2020-05-01 Q2|2020-05-01 Q3",
		clockPieces+";[ HH:mm[:ss]]=| 10:20| 10:20:30| 10; HH:mm:ss.n= 10:20:30.12", zonePieces+"; VV= Europe/Berlin| Z| +01:00| UTC;xxx'['VV']'=+05:00[Europe/Berlin]|+01:00[UTC]")
	return g.parsed(g.formatter(pattern), text)
}

// parsed returns a body that shows all that can be made of a text.
func (g *dateGenerator) parsed(formatter, text string) string {
	body := fmt.Sprintf(`var p = %s.parse(%q); String out = "";`, formatter, text)
	for _, name := range []string{g.word("LocalDate YearMonth"), g.word("LocalTime LocalDateTime"), g.word("Instant ZonedDateTime OffsetDateTime")} {
		body += fmt.Sprintf(` try { out += %s.from(p); } catch (DateTimeException x) { out += " no "; }`, name)
	}
	return body + " return out;"
}

func (g *dateGenerator) isoText() string {
	_, text := g.patternAndText("=2006-01-02;=2006-01-02;=2006-01-02;=2021-02-30|+12021-01-01|-0001-12-31|20200102|2020-01",
		"=;=T15:04;=T15:04:05;=T15:04:05.999999999;=T15:04:05.000;=T24:00:00|T23:59:60|t10:00:00.", "=;=Z|Z|z;=+01:00|-05|+05:30:10|+0100|+02:00[Europe/Berlin]|Z[UTC]")
	if g.IntN(8) == 0 {
		_, text, _ = strings.Cut(text, "T")
	}
	return strings.ReplaceAll(text, " ", "")
}

func (g *dateGenerator) parseISO() string {
	body := fmt.Sprintf(`String t = %q, out = "";`, g.isoText())
	for range 2 {
		body += fmt.Sprintf(` try { out += %s.parse(t); } catch (DateTimeParseException x) { out += " no "; }`, g.word(momentClasses))
	}
	return body + fmt.Sprintf(" try { var f = %s; out += f.format(f.parse(t)); } catch (DateTimeException x) { } return out;", g.constantOf(cFormatter))
}

func (g *dateGenerator) timeZone() string { return `TimeZone.getTimeZone("` + g.zoneName() + `")` }

func (g *dateGenerator) millis() string {
	t := g.time()
	if g.IntN(20) == 0 {
		t = t.AddDate(pick(g.generator, []int{-2030, -1000, -300}), 0, 0)
	}
	return strconv.FormatInt(t.UnixMilli(), 10) + "L"
}

func (g *dateGenerator) calendar() string {
	body := "Calendar c = Calendar.getInstance(" + g.timeZone() + "); c.setTimeInMillis(" + g.millis() + ");"
	if t := g.time(); g.IntN(4) == 0 {
		body = fmt.Sprintf("Calendar c = new GregorianCalendar(%d, %d, %d, %d, 5);", t.Year(), t.Month(), t.Day(), t.Hour())
	}
	field := func(from, to int) int { return from + g.IntN(to-from+1) }
	for range g.IntN(5) {
		set := fmt.Sprintf("set(%d, %d)", field(fieldMonth, fieldMillisecond), g.number())
		add := fmt.Sprintf("add(%d, %d)", field(fieldYear, fieldMillisecond), g.number())
		body += " c." + pick(g.generator, []string{
			set, set, set, set, add, add, add, fmt.Sprintf("set(Calendar.DAY_OF_WEEK, %d)", field(1, 7)), fmt.Sprintf("set(Calendar.YEAR, %d)", field(1990, 2030)), "clear()",
			fmt.Sprintf("clear(%d)", field(fieldEra, fieldMillisecond)), "getTime()", "get(1)", "setTimeZone(" + g.timeZone() + ")",
			fmt.Sprintf("setFirstDayOfWeek(%d)", field(1, 7)), "setMinimalDaysInFirstWeek(4)", "set(2021, 10, 7, 1, 30)",
		}) + ";"
	}
	return body + fmt.Sprintf(` String out = c.getActualMaximum(%s) + " " + c.getTimeInMillis() + " " + c.getWeekYear(); for (int i = 0; i < 17; i++) out += " " + c.get(i); return out;`,
		g.word("2 5 5 6 7 10 11"))
}

func (g *dateGenerator) dateFormat(pattern string) string {
	return fmt.Sprintf("var f = new SimpleDateFormat(%q, %s); f.setTimeZone(%s); ", pattern, g.value("Locale"), g.timeZone())
}

func (g *dateGenerator) printDate() string {
	return g.dateFormat(g.letters(dateLetters+"YwWFzZX", 4)) + "return f.format(new Date(" + g.millis() + "));"
}

func (g *dateGenerator) parseDate() string {
	pattern, text := g.patternAndText(strings.NewReplacer("d/M/yy=2/1/06;yyMMdd=060102;", "").Replace(datePieces)+ // two digits depend on today
		";YYYY-MM-dd=2006-01-02;YYYY-ww-u=2020-53-7|2021-01-1|2016-30-4;yyyy w EEE=2020 1 Mon|2021 20 Sun;yyyy MM W u=2020 05 2 3|2021 08 1 7;yyyy MM F EEE=2020 11 4 Thu|2021 05 1 Sat",
		clockPieces, zonePieces)
	return g.dateFormat(pattern) + fmt.Sprintf(`f.setLenient(%v); return "" + f.parse(%q).getTime();`, g.IntN(4) > 0, text)
}

func (g *dateGenerator) numberFormat() string {
	from := func(choices string) string { return pick(g.generator, strings.Split(choices, "|")) }
	pattern := from("||||$|'#'|-|a''") + from("#|0|##|00|#0|#,##0|#,###|##0|#,##,#0|0,000|") + from("||.|.#|.##|.0|.00|.0##|.000000|.####################") +
		from("|||||E0|E00") + from("||||%|‰| m|'%'") + from("||||||;(#)|;-0 'x'|;")
	if !strings.ContainsAny(pattern, "‰") && g.IntN(5) == 0 {
		pattern = g.spoil(pattern)
	}
	body := "var f = new DecimalFormat(" + strconv.Quote(pattern) + ");"
	switch g.IntN(8) {
	case 0:
		body = "var f = NumberFormat.get" + from("|Number|Integer|Percent") + "Instance(" + from("|"+g.value("Locale")) + ");"
	case 1:
		body = from("var f = NumberFormat.getCurrencyInstance(Locale.US);|var f = new DecimalFormat();")
	case 2:
		body += " var y = new DecimalFormatSymbols(Locale.US); y.setDecimalSeparator(','); y.setGroupingSeparator('.'); f.setDecimalFormatSymbols(y);"
	case 3:
		body += from(" f.setGroupingSize(2);| f.setDecimalSeparatorAlwaysShown(true);| f.applyPattern(\"0.0\");")
	}
	for range g.IntN(3) {
		body += " f.set" + from(fmt.Sprintf("%s%sDigits(%d)|GroupingUsed(%v)|RoundingMode(%s)", from("Minimum|Maximum"), from("Integer|Fraction|Fraction"), g.IntN(5),
			g.IntN(2) == 0, g.constantOf(cRoundingMode))) + ";"
	}
	return body
}

func (g *dateGenerator) printNumber() string {
	body := g.numberFormat() + ` return ""`
	for range 3 {
		x := float64(g.IntN(pick(g.generator, []int{10, 200, 1e7}))*5-g.IntN(2)*50) / math.Pow10(g.IntN(6))
		short := strconv.FormatFloat(x, 'f', -1, 64)
		body += " + f.format(" + pick(g.generator, []string{
			short + "d", short + "d", short + "d", short + "f", `new BigDecimal("` + short + `")`, strconv.Itoa(int(x)), strconv.FormatFloat(g.NormFloat64()*math.Pow10(g.IntN(24)-10), 'e', -1, 64),
			g.word(`-0.0 Double.NaN -1/0.0 Long.MIN_VALUE 0.995 999.9995 1e19 Integer.valueOf(1250) Double.valueOf(0.125) BigInteger.TEN.pow(25)`),
		}) + `) + " "`
	}
	return body + ";"
}

func (g *dateGenerator) parseNumber() string {
	return g.numberFormat() + fmt.Sprintf(` Number n = f.parse(%s); return n + " " + (n instanceof Long);`, pick(g.generator, []string{
		"f.format(" + g.word("0 -0.0 1234.5 -1234567 0.25 1e19 12 -0.001 Long.MAX_VALUE 1/0.0") + ")",
		strconv.Quote(g.spoil(g.word("1,234.5 12 -7 1.5E3 2E-2 50% $3 .5 1, 0 12abc 1.2.3 (4) NaN"))),
	}))
}
