package valuetext

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql/types"
)

// CQL reads the abbreviation of a time zone as a region, and takes the offset that the region has on that day. A file means the offset
// that the abbreviation stands for, and may mean another region.
var (
	// sharedZones lists the abbreviations that several zones use. CST is written in America, Cuba and China, and PST in the Philippines too.
	sharedZones = []string{"BST", "IST", "GST", "WST", "CLT", "CST", "CDT", "AST", "PST"}
	// zoneHours holds the offsets of the other abbreviations whose regions have, or once had, daylight saving time.
	zoneHours = map[string]float64{
		"AKST": -9, "AKDT": -8, "PDT": -7, "MST": -7, "MDT": -6, "EST": -5, "EDT": -4, "ADT": -3,
		"NST": -3.5, "NDT": -2.5, "BRT": -3, "ART": -3, "UYT": -3, "WET": 0, "WEST": 1, "CET": 1, "CEST": 2, "EET": 2, "EEST": 3,
		"AWST": 8, "AEST": 10, "AEDT": 11, "ACDT": 10.5, "NZST": 12, "NZDT": 13,
	}
)

// Zones lists the regions whose abbreviations a file has.
type Zones []*time.Location

// ParseZones reads regions such as Europe/London, which are separated by commas.
func ParseZones(names string) (zones Zones, err error) {
	for name := range strings.FieldsFuncSeq(names, func(r rune) bool { return r == ',' || r == ' ' }) {
		region, err := time.LoadLocation(name)
		if err != nil || !strings.Contains(name, "/") {
			return nil, fmt.Errorf("%s is no region such as Europe/London", name)
		}
		zones = append(zones, region)
	}
	return zones, nil
}

// moments returns the different Unix milliseconds at which a region's clocks show a time with an abbreviation. The parameter "wall" is that
// time as if it were in UTC.
func (z Zones) moments(wall int64, abbreviation string) (found []int64) {
	const day = 24 * 60 * 60 * 1000
	for _, region := range z {
		for _, near := range []int64{wall - day, wall + day} { // the offset may change in between
			_, offset := time.UnixMilli(near).In(region).Zone()
			at := wall - 1000*int64(offset)
			if name, then := time.UnixMilli(at).In(region).Zone(); name == abbreviation && then == offset && !slices.Contains(found, at) {
				found = append(found, at)
			}
		}
	}
	return found
}

// zonedTimestamp is like types.ParseTimestamp, but refuses the abbreviation of a zone if that leaves the moment open. The result "matches"
// is false if s is no timestamp of CQL.
func (c Parser) zonedTimestamp(s string) (ms int64, matches bool, err error) {
	const advice = "name the writer's region, such as Europe/London, in ZONES, or write an offset such as +01:00"
	ms, err = types.ParseTimestamp(s)
	blank := strings.LastIndexByte(s, ' ')
	if blank < 0 || !strings.HasSuffix(s, "T") { // all the listed abbreviations end so
		return ms, err == nil, err
	}
	zone := s[blank+1:]
	wall, unread := types.ParseTimestamp(s[:blank])
	named := c.Zones.moments(wall, zone)
	hours, seasonal := zoneHours[zone]
	meant := wall - int64(hours*float64(time.Hour.Milliseconds()))
	switch {
	case unread == nil && len(named) == 1:
		return named[0], true, nil
	case unread != nil || err != nil:
		return ms, err == nil, err
	case len(named) > 1 || slices.Contains(sharedZones, zone):
		return 0, true, c.errorf("%s stands for several time zones: "+advice, zone)
	case !seasonal || meant == ms:
		return ms, true, nil
	}
	// When clocks are set back, CQL takes the first of two hours with the same times. The next hour shows whether s is in the second.
	hour := time.Hour.Milliseconds()
	next, err := types.ParseTimestamp(time.UnixMilli(wall+hour).UTC().Format("2006-01-02 15:04:05.000 ") + zone)
	if err != nil || next != meant+hour {
		return 0, true, c.errorf("the time zone %s is unclear, because most places that use it have another offset on that day: "+advice, zone)
	}
	return meant, true, nil
}
