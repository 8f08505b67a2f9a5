package java

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

var cFormatter = declare("final java.time.format.DateTimeFormatter")

// formatter is a DateTimeFormatter. It is immutable. The code in timepattern.go builds a formatter from a pattern, and the code in
// timeparse.go parses text with a formatter.
type formatter struct {
	parts []timePart
	// size is the memory that the formatter's parts use, in bytes.
	size int
	// zone is the zone that was set by withZone, or nil.
	zone *zone
	// root is true if the formatter's locale is Locale.ROOT.
	root bool
	// iso is true for the predefined formatters, such as ISO_LOCAL_DATE. They parse letters in either case. They reject a date such as 30
	// February, which other formatters read as the last day of the month.
	iso bool
}

func (*formatter) class() *class           { return cFormatter }
func (f *formatter) held(func(object)) int { return objectBytes + f.size }
func (*formatter) text(*machine) units     { panic(unsupported("a DateTimeFormatter as text")) }

func literal(text string) timePart        { return timePart{text: ascii(text)} }
func optional(parts ...timePart) timePart { return timePart{kind: optionalPart, inner: parts} }
func twoDigits(f *timeField) timePart     { return numberOf(f, 2, 2, noSign) }
func isoOf(parts ...timePart) *formatter  { return &formatter{parts: parts, iso: true} }
func (f *formatter) then(parts ...timePart) *formatter {
	return isoOf(slices.Concat(f.parts, parts)...)
}

var (
	isoOffset     = timePart{kind: offsetPart, field: fieldOfOffset, text: units{'Z'}, least: 2, most: 3, colons: true}
	lenientOffset = timePart{kind: offsetPart, field: fieldOfOffset, text: units{'Z'}, least: 2, most: 3, colons: true, lenient: true}
	isoFraction   = timePart{kind: fractionPart, field: fieldOfNano, text: units{'.'}, most: 9}
	isoRegion     = optional(literal("["), timePart{kind: regionPart}, literal("]"))

	isoYearMonth = isoOf(numberOf(fieldOfYear, 4, 10, plusIfWide), literal("-"), twoDigits(fieldOfMonth))
	isoLocalDate = isoYearMonth.then(literal("-"), twoDigits(fieldOfDay))
	isoLocalTime = isoOf(twoDigits(fieldOfHour), literal(":"), twoDigits(fieldOfMinute), optional(literal(":"), twoDigits(fieldOfSecond), optional(isoFraction)))

	isoLocalDateTime  = isoLocalDate.then(literal("T")).then(isoLocalTime.parts...)
	isoOffsetDateTime = isoLocalDateTime.then(lenientOffset)
	isoZonedDateTime  = isoOffsetDateTime.then(isoRegion)
	isoInstant        = isoOf(timePart{kind: instantPart, field: fieldOfInstant, inner: isoLocalDate.then(
		literal("T"), twoDigits(fieldOfHour), literal(":"), twoDigits(fieldOfMinute), literal(":"), twoDigits(fieldOfSecond), isoFraction, isoOffset,
	).parts})
)

// This type is the state of one call of DateTimeFormatter.format.
type printing struct {
	*formatter
	m    *machine
	what temporal
	// This field is the time zone to print. It is nil if the value has no zone, or only an offset.
	in  *zone
	out units
}

func (f *formatter) format(m *machine, what temporal) value {
	p := &printing{formatter: f, m: m, what: what, in: what.zoneID()}
	if _, isInstant := what.field(fieldOfInstant); f.zone != nil {
		if p.in = f.zone; isInstant {
			p.what = m.newMoment(cZonedDateTime, m.convertTo(cInstant, what).t, f.zone)
		}
	}
	switch missing := p.print(f.parts); {
	case missing == nil:
	case missing.field == nil:
		throw(cDateTime, "Unable to extract ZoneId from temporal")
	default:
		throw(cTemporalType, "Unsupported field: "+missing.field.name)
	}
	return m.finish(p.out)
}

// print appends the formatted parts to p.out. If the value lacks a field that a part needs, print stops and returns that part. Otherwise
// it returns nil.
func (p *printing) print(parts []timePart) (missing *timePart) {
	for i := range parts {
		part := &parts[i]
		switch p.m.step(40); {
		case part.kind == literalPart:
			p.out = p.m.add(p.out, part.text)
		case part.kind == optionalPart:
			if before := len(p.out); p.print(part.inner) != nil {
				p.out = p.out[:before]
			}
		case part.field == nil:
			if p.in == nil || part.kind == regionPart && p.in.of == cZoneOffset {
				return part
			}
			p.out = p.m.add(p.out, ascii(p.zoneText(part)))
		default:
			v, ok := p.what.field(part.field)
			if !ok {
				return part
			}
			p.out = p.m.add(p.out, ascii(p.fieldText(part, v)))
		}
	}
	return nil
}

func (p *printing) zoneText(part *timePart) string {
	if part.kind != zoneNamePart || p.in.of == cZoneOffset {
		return p.in.id
	}
	x, ok := p.what.(*moment)
	switch {
	case ok && x.zone != nil:
		return zoneName(p.in, x.t, part.style == fullText)
	case ok && x.of == cLocalDateTime:
		return zoneName(p.in, atWallClock(x.t, p.in), part.style == fullText)
	}
	panic(unsupported("the name of a time zone without a date and a time"))
}

func (p *printing) fieldText(part *timePart, v int64) string {
	switch part.kind {
	case namePart:
		return fieldNames(part.field, part.style, p.root)[part.field.check(v)-part.field.low]
	case centuryPart:
		return fmt.Sprintf("%02d", max(v, -v)%100)
	case fractionPart:
		digits := fmt.Sprintf("%09d", v)
		if digits = digits[:min(max(len(strings.TrimRight(digits, "0")), part.least), part.most)]; digits == "" {
			return ""
		}
		return part.text.String() + digits
	case offsetPart:
		if text := part.offsetText(int(v)); strings.Trim(text, "+-0:") != "" {
			return text
		}
		return part.text.String()
	case localOffsetPart:
		text := strings.TrimPrefix(offsetID(int(v)), "Z")
		if part.style != fullText && len(text) == len("+01:00") {
			text = strings.TrimSuffix(text, ":00")
		}
		if part.style != fullText && text != "" && text[1] == '0' {
			text = text[:1] + text[2:]
		}
		return "GMT" + text
	case instantPart:
		nanos, _ := p.what.field(fieldOfNano)
		return (&moment{of: cInstant, t: time.Unix(v, nanos).UTC()}).text(p.m).String()
	}
	digits, sign := strconv.FormatInt(max(v, -v), 10), ""
	switch {
	case len(digits) > part.most || v < 0 && part.sign == noSign:
		throwf(cDateTime, "Field %s cannot be printed as the value %d does not fit", part.field.name, v)
	case v < 0:
		sign = "-"
	case part.sign == plusIfWide && len(digits) > part.least:
		sign = "+"
	}
	return sign + strings.Repeat("0", max(part.least-len(digits), 0)) + digits
}

// offsetText prints an offset. Minutes and seconds that are not required are left out if they are zero.
func (p *timePart) offsetText(seconds int) string {
	n := max(seconds, -seconds)
	groups := []string{fmt.Sprintf("%02d", n/3600), fmt.Sprintf("%02d", n/60%60), fmt.Sprintf("%02d", n%60)}[:p.most]
	for len(groups) > p.least && groups[len(groups)-1] == "00" {
		groups = groups[:len(groups)-1]
	}
	if p.colons {
		return signOf(seconds) + strings.Join(groups, ":")
	}
	return signOf(seconds) + strings.Join(groups, "")
}

func defineFormatter() {
	c, basicOffset := cFormatter, lenientOffset
	basicOffset.colons = false
	for name, f := range map[string]*formatter{
		"ISO_LOCAL_DATE": isoLocalDate, "ISO_LOCAL_TIME": isoLocalTime, "ISO_LOCAL_DATE_TIME": isoLocalDateTime, "ISO_INSTANT": isoInstant,
		"ISO_OFFSET_DATE_TIME": isoOffsetDateTime, "ISO_ZONED_DATE_TIME": isoZonedDateTime, "ISO_OFFSET_DATE": isoLocalDate.then(isoOffset),
		"ISO_DATE": isoLocalDate.then(optional(isoOffset)), "ISO_TIME": isoLocalTime.then(optional(isoOffset)),
		"ISO_DATE_TIME":  isoLocalDateTime.then(optional(isoOffset, isoRegion)),
		"BASIC_ISO_DATE": isoOf(numberOf(fieldOfYear, 4, 4, noSign), twoDigits(fieldOfMonth), twoDigits(fieldOfDay), optional(basicOffset)),
	} {
		c.constant(name, c.raw, ref(f))
	}
	c.defTime("static Self ofPattern(String); static Self ofPattern(String, Locale)", func(m *machine, a args) value {
		m.alloc(2 * objectBytes)
		return ref(&formatter{root: a.isRoot(1), parts: m.timeParts(a.units(0)), size: timePartBytes * len(a.units(0))})
	})
	methods(c.methods["ofPattern"]).vetted(func(m *machine, pattern *str) { m.timeParts(pattern.u) })
	changed := func(change func(f *formatter, a args)) builtin {
		return func(m *machine, a args) value {
			f := *a[0].o.(*formatter)
			m.alloc(2 * objectBytes)
			change(&f, a)
			return ref(&f)
		}
	}
	c.defTime("Self withZone(ZoneId)", changed(func(f *formatter, a args) { f.zone, _ = a[1].o.(*zone) }))
	c.defTime("Self withLocale(Locale)", changed(func(f *formatter, a args) { f.root = a.isRoot(1) }))
	c.def("String format(TemporalAccessor)", func(m *machine, a args) value { return a[0].o.(*formatter).format(m, as[temporal](a[1].o)) })
	c.def("TemporalAccessor parse(CharSequence)", func(m *machine, a args) value { return ref(a[0].o.(*formatter).parseAs(m, a.units(1), nil)) })
}
