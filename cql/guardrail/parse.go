package guardrail

//lint:file-ignore ST1005 the texts are Cassandra's

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// parse converts the text of a setting. Source: org.apache.cassandra.config.GuardrailsOptions.
func (s Setting) parse(text string) (value, error) {
	switch {
	case s.kind == flag:
		if text != "true" && text != "false" {
			return value{}, errors.New("Use 'true' or 'false' values for booleans")
		}
		return value{on: (text == "true") == (s.level == warn)}, nil
	case text == "" || text == "null":
		return value{}, nil
	case s.kind == list:
		return s.parseList(text)
	case s.kind == count:
		return s.parseCount(text)
	case s.kind == duration:
		n, ok := withUnit(text, map[string]int64{"us": 1, "µs": 1, "ms": 1e3, "s": 1e6, "m": 60e6, "h": 3600e6, "d": 86400e6})
		if !ok {
			return value{}, fmt.Errorf("Invalid duration: %s Accepted units:[MICROSECONDS, MILLISECONDS, SECONDS, MINUTES, HOURS, DAYS] "+
				"where case matters and only non-negative values.", text)
		}
		return value{on: true, n: n, text: text}, nil
	}
	n, ok := withUnit(text, map[string]int64{"B": 1, "KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30})
	switch {
	case !ok:
		return value{}, fmt.Errorf("Invalid data storage: %s Accepted units:[BYTES, KIBIBYTES, MEBIBYTES, GIBIBYTES] "+
			"where case matters and only non-negative values are accepted", text)
	case n == 0:
		return value{}, fmt.Errorf("Invalid value for %s: 0 is not allowed; if attempting to disable use an empty value", s.Name)
	}
	return value{on: true, n: n, text: text}, nil
}

// withUnit parses a number with a unit. The result is small enough to be added to a timestamp.
func withUnit(text string, units map[string]int64) (int64, bool) {
	unit := strings.TrimLeft(text, "0123456789")
	n, err := strconv.ParseInt(strings.TrimSuffix(text, unit), 10, 64)
	factor := units[unit]
	return n * factor, err == nil && factor > 0 && n <= math.MaxInt64/2/factor
}

func (s Setting) parseCount(text string) (value, error) {
	n, err := strconv.ParseInt(text, 10, 64)
	switch {
	case err != nil || n > math.MaxInt32 && s.Rule != PartitionTombstones:
		return value{}, fmt.Errorf("For input string: %q", text)
	case n == -1:
		return value{}, nil
	case n == 0:
		return value{}, fmt.Errorf("Invalid value for %s: 0 is not allowed; if attempting to disable use -1", s.Name)
	case n < 0:
		return value{}, fmt.Errorf("Invalid value %d for %s: negative values are not allowed, outside of -1 which disables the guardrail", n, s.Name)
	case s.Rule == DiskUsage && n > 100:
		return value{}, fmt.Errorf("Invalid value %d for %s: maximum allowed value is 100", n, s.Name)
	}
	return value{on: true, n: n, text: strconv.FormatInt(n, 10)}, nil
}

func (s Setting) parseList(text string) (value, error) {
	words := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(", []", r) })
	if s.Rule == TableProperties {
		for i, w := range words {
			words[i] = strings.ToLower(w)
		}
		words = cql.HashSetOrder(words)
		if unknown := slices.DeleteFunc(slices.Clone(words), schema.IsTableOption); len(unknown) > 0 {
			return value{}, fmt.Errorf("Invalid value for %s: '%s' do not parse as valid table properties", s.Name, bracketed(unknown))
		}
		return value{on: len(words) > 0, words: words}, nil
	}
	levels := make([]cql.Consistency, len(words))
	for i, w := range words {
		var ok bool
		if levels[i], ok = cql.ParseConsistency(w); !ok {
			return value{}, fmt.Errorf("No enum constant org.apache.cassandra.db.ConsistencyLevel.%s", w)
		}
	}
	return value{on: len(words) > 0, words: levelNames(levels)}, nil
}

// levelNames sorts consistency levels and returns their names, each once.
func levelNames(levels []cql.Consistency) (names []string) {
	slices.Sort(levels)
	return sliceutil.Append(names, slices.Compact(levels), cql.Consistency.String)
}
