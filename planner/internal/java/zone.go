package java

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

var (
	cZoneID     = declare("java.time.ZoneId")
	cZoneOffset = declare("final java.time.ZoneOffset : ZoneId")
)

var (
	zoneZ       = &zone{cZoneOffset, "Z", time.UTC}
	defaultZone = &zone{cZoneID, "UTC", time.UTC}
)

func (z *zone) equals(_ *machine, o object) bool {
	other, ok := o.(*zone)
	return ok && z.of == other.of && z.id == other.id
}

func (z *zone) hash(m *machine) int32 {
	if z.of == cZoneOffset {
		return int32(z.seconds())
	}
	return (&str{ascii(z.id)}).hash(m)
}

// seconds returns the offset of a ZoneOffset.
func (z *zone) seconds() int { return offsetOf(dayAt(0).In(z.Location)) }

func (a args) zone(i int) *zone { return as[*zone](a[i].o) }

// offsetID formats an offset as ZoneOffset does, such as +01:00 or Z. The offset is given in seconds.
func offsetID(seconds int) string {
	if seconds == 0 {
		return "Z"
	}
	sign, n := signOf(seconds), max(seconds, -seconds)
	return strings.TrimSuffix(fmt.Sprintf("%s%02d:%02d:%02d", sign, n/3600, n/60%60, n%60), ":00")
}

func signOf(n int) string {
	if n < 0 {
		return "-"
	}
	return "+"
}

func (m *machine) offsetZone(seconds int64) *zone {
	if fieldOfOffset.check(seconds) == 0 {
		return zoneZ
	}
	m.alloc(6 * objectBytes)
	return &zone{cZoneOffset, offsetID(int(seconds)), time.FixedZone("", int(seconds))}
}

var offsetForm = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[+-](?:(\d)|(\d\d)(?:(\d\d)(\d\d)?|:(\d\d)(?::(\d\d))?)?)$`)
})

// parseOffset implements Java's ZoneOffset.of.
func (m *machine) parseOffset(id string) *zone {
	if m.step(100); id == "Z" {
		return zoneZ
	}
	parts := offsetForm().FindStringSubmatch(id)
	if parts == nil {
		throwf(cDateTime, "Invalid ID for ZoneOffset, invalid format: %.64s", id)
	}
	// number returns 0 if it is given no digits.
	number := func(digits string) int64 { n, _ := strconv.ParseInt(id[:1]+digits, 10, 64); return n }
	return m.offsetOfParts(number(parts[1]+parts[2]), number(parts[3]+parts[5]), number(parts[4]+parts[6]))
}

func (m *machine) offsetOfParts(hours, minutes, seconds int64) *zone {
	if min(hours, minutes, seconds) < 0 && max(hours, minutes, seconds) > 0 || max(minutes, -minutes, seconds, -seconds) > 59 {
		throw(cDateTime, "Zone offset minutes and seconds must be below 60, and have the sign of the hours")
	}
	return m.offsetZone(3600*hours + 60*minutes + seconds)
}

// zoneID implements Java's ZoneId.of. An unknown region is reported as unsupported rather than invalid, because Java may know that region.
func (m *machine) zoneID(id string) *zone {
	if len(id) <= 1 || id[0] == '+' || id[0] == '-' {
		return m.parseOffset(id)
	}
	m.alloc(4 * objectBytes)
	for _, prefix := range []string{"UTC", "GMT", "UT"} {
		if rest, ok := strings.CutPrefix(id, prefix); ok && (rest == "" || rest[0] == '+' || rest[0] == '-') {
			if rest != "" {
				if z := m.parseOffset(rest); z != zoneZ {
					return &zone{cZoneID, prefix + z.id, z.Location}
				}
			}
			return &zone{cZoneID, prefix, time.FixedZone(prefix, 0)}
		}
	}
	l := m.location(id)
	if l == nil {
		panic(unsupported(fmt.Sprintf("the time zone %.64q", id)))
	}
	return &zone{cZoneID, id, l}
}

// disputedZones lists the zones for which Java and the tz database disagree on the abbreviation or on the standard time.
var disputedZones = []string{"Africa/Windhoek", "America/Adak", "America/Atka", "Pacific/Johnston", "US/Aleutian"}

// zoneName returns the English name of zone z at time t. It supports only the abbreviations that are in use today, because Java and the tz
// database disagree on the others in two ways. First, Java applies today's names to past dates. Second, Java has names for zones that the
// tz database identifies only by their offset.
func zoneName(z *zone, t time.Time, long bool) string {
	name, _ := t.Zone()
	inUse := func(month time.Month) bool {
		today := time.Date(time.Now().Year(), month, 1, 0, 0, 0, 0, z.Location)
		return name == today.Format("MST") && t.IsDST() == today.IsDST()
	}
	switch {
	case name == "" || name == "UT":
		return z.id
	case long && name == "UTC":
		return "Coordinated Universal Time"
	case long && z.id == "GMT":
		return "Greenwich Mean Time"
	case long || name[0] < 'A' || !inUse(time.January) && !inUse(time.July) || slices.Contains(disputedZones, z.id):
		panic(unsupported("this name of the time zone " + z.id))
	}
	return name
}

func defineZones() {
	cZoneID.def("static ZoneId systemDefault()", func(*machine, args) value { return ref(defaultZone) })
	cZoneID.def("static ZoneId of(String)", func(m *machine, a args) value { return ref(m.zoneID(m.goText(a.units(0)))) }).
		vetted(func(m *machine, name *str) { m.zoneID(m.goText(name.u)) })
	for c, name := range map[*class]string{cZoneID: "getId", cTimeZone: "getID"} {
		c.def("String "+name+"()", func(m *machine, a args) value { return m.text(a.zone(0).id) })
	}
	cTimeZone.def("ZoneId toZoneId()", func(m *machine, a args) value { return ref(m.zoneID(a.zone(0).id)) })

	c := cZoneOffset
	c.constant("UTC", c.raw, ref(zoneZ))
	c.def("static ZoneOffset of(String)", func(m *machine, a args) value { return ref(m.parseOffset(m.goText(a.units(0)))) })
	c.def("static ZoneOffset ofHours(int); static ZoneOffset ofHoursMinutes(int, int)", func(m *machine, a args) value {
		return ref(m.offsetOfParts(a[0].n, int64(a.or(1, 0)), 0))
	})
	c.def("static ZoneOffset ofTotalSeconds(int)", func(m *machine, a args) value { return ref(m.offsetZone(a[0].n)) })
	c.def("int getTotalSeconds()", func(_ *machine, a args) value { return integer(a.zone(0).seconds()) })
}
