package config

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// The units of DurationSpec, DataStorageSpec and DataRateSpec. They are case-sensitive, and fractions are not allowed.
var (
	timeUnits = []unit{
		{"ns", 1}, {"us", int64(time.Microsecond)}, {"µs", int64(time.Microsecond)}, {"ms", int64(time.Millisecond)},
		{"s", int64(time.Second)}, {"m", int64(time.Minute)}, {"h", int64(time.Hour)}, {"d", 24 * int64(time.Hour)},
	}
	sizeUnits = []unit{{"KiB", 1 << 10}, {"MiB", 1 << 20}, {"GiB", 1 << 30}, {"B", 1}}
	rateUnits = []unit{{"B/s", 1}, {"KiB/s", 1 << 10}, {"MiB/s", 1 << 20}}
)

type unit struct {
	name   string
	factor int64
}

func parseDuration(s string) (time.Duration, error) {
	n, err := parseUnit(s, timeUnits, "a duration such as 10s or 500ms")
	return time.Duration(n), err
}

func parseSize(s string) (int64, error) { return parseUnit(s, sizeUnits, "a size such as 32MiB") }

// parseRate returns bytes per second. Source: org.apache.cassandra.config.DataRateSpec.
func parseRate(s string) (int64, error) { return parseUnit(s, rateUnits, "a rate such as 64MiB/s") }

// withUnit formats n with the largest unit that divides n without a remainder. 0 becomes "", because it means automatic or unlimited.
func withUnit(n int64, units []unit) string {
	if n == 0 {
		return ""
	}
	best := unit{factor: 0}
	for _, u := range units {
		if n%u.factor == 0 && u.factor > best.factor {
			best = u
		}
	}
	return strconv.FormatInt(n/best.factor, 10) + best.name
}

func parseUnit(s string, units []unit, want string) (int64, error) {
	i := len(s) - len(strings.TrimLeft(s, "0123456789"))
	for _, u := range units {
		if i > 0 && s[i:] == u.name {
			n, err := strconv.ParseInt(s[:i], 10, 64)
			if err != nil || n > (1<<63-1)/u.factor {
				return 0, fmt.Errorf("%q is out of range", s)
			}
			return n * u.factor, nil
		}
	}
	return 0, fmt.Errorf("expected %s, not %q", want, s)
}
