package valuetext

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/itchyny/timefmt-go"

	"github.com/helenusdb/helenus/cql/client/display"
)

// timeFormat parses times in a DATETIMEFORMAT as strictly as Python's strptime does. The timefmt library alone would accept 21 as a year
// for %Y, read any zone name as UTC, and turn 30 February into a day in March. So a regular expression first splits the text into its
// fields.
type timeFormat struct {
	pattern *regexp.Regexp // nil if the format is malformed
	// This field holds one strptime directive letter for each capturing group of the regular expression.
	directives []byte
}

var (
	// fieldPatterns maps a strptime directive to the regular expression that its text must match.
	fieldPatterns = map[byte]string{
		'Y': `\d{4}`, 'G': `\d{4}`, 'y': `\d\d`, 'm': `1[0-2]|0?[1-9]`, 'd': `3[01]|[12]\d|[0 ]?[1-9]`, 'H': `2[0-3]|[01 ]?\d`, 'I': `1[0-2]|[0 ]?[1-9]`,
		'M': `[0-5]?\d`, 'S': `[0-5]?\d`, 'f': `\d{1,6}`, 'j': `\d{1,3}`, 's': `-?\d+`, 'z': `[+-]\d\d(?::?[0-5]\d(?::?[0-5]\d)?)?|Z`, 'p': `[ap]m`,
		'a': `[a-z]{3}`, 'b': `[a-z]{3}`, 'A': `[a-z]+`, 'B': `[a-z]+`, 'Z': `[a-z]+`,
	}
	// synonyms maps a directive to the other directives that it abbreviates.
	synonyms = map[byte]string{
		'F': "%Y-%m-%d", 'T': "%H:%M:%S", 'X': "%H:%M:%S", 'R': "%H:%M", 'D': "%m/%d/%y", 'x': "%m/%d/%y", 'r': "%I:%M:%S %p", 'v': "%d-%b-%Y",
		'c': "%a %b %d %H:%M:%S %Y", '+': "%a %b %d %H:%M:%S %Z %Y", 'e': "%d", 'k': "%H", 'l': "%I", 'h': "%b", 'P': "%p", 'n': " ", 't': " ",
	}
	// timeFormats caches each *timeFormat by the text of its format.
	timeFormats sync.Map
)

func timeFormatOf(text string) *timeFormat {
	if f, ok := timeFormats.Load(text); ok {
		return f.(*timeFormat)
	}
	f := new(timeFormat)
	// If the format is not valid UTF-8, the pattern stays nil and matches nothing.
	f.pattern, _ = regexp.Compile("(?i)^" + f.translate(text) + "$")
	timeFormats.Store(text, f)
	return f
}

// translate converts a strptime format to a regular expression, and records the format's directives in f.
func (f *timeFormat) translate(format string) (pattern string) {
	for format != "" {
		literal, rest, _ := strings.Cut(format, "%")
		pattern += blanks.ReplaceAllLiteralString(regexp.QuoteMeta(literal), `\s+`)
		if rest = strings.TrimLeft(rest, "-_0^#:"); rest == "" {
			break
		}
		switch d := rest[0]; {
		case d == '%':
			pattern += "%"
		case synonyms[d] != "":
			pattern += f.translate(synonyms[d])
		default:
			f.directives, pattern = append(f.directives, d), pattern+"("+cmp.Or(fieldPatterns[d], `\d{1,2}`)+")"
		}
		format = rest[1:]
	}
	return pattern
}

var (
	blanks       = regexp.MustCompile(`\s+`)
	errNoSuchDay = errors.New("the month has no such day")
)

// This method parses s as a time. The result "matches" reports whether s fits the format. If s fits but is not a valid time, such as 30
// February, the method returns an error.
func (f *timeFormat) parse(s string) (t time.Time, matches bool, err error) {
	var found []string
	if f.pattern != nil {
		found = f.pattern.FindStringSubmatch(s)
	}
	if found == nil {
		return t, false, nil
	}
	var format, text string
	for i, d := range f.directives {
		switch field := strings.TrimSpace(found[i+1]); {
		case d == 'Z' && !slices.Contains(f.directives, 'z') && !slices.Contains([]string{"UTC", "GMT", "Z"}, strings.ToUpper(field)):
			return t, true, fmt.Errorf("the zone %s is not known; %%z reads an offset", field)
		case d == 'Z', d == 'p' && !slices.Contains(f.directives, 'I'):
		default:
			format, text = format+"%"+string(d)+"|", text+strings.ToUpper(field)+"|"
		}
	}
	if t, err = timefmt.Parse(text, format); err != nil {
		return t, false, nil //nolint:nilerr // the text may have another format
	}
	for i, d := range f.directives {
		if n, _ := strconv.Atoi(strings.TrimSpace(found[i+1])); d == 'd' && n != t.Day() || d == 'j' && n != t.YearDay() {
			return t, true, errNoSuchDay
		}
	}
	return t, true, nil
}

// timestamp parses s in the format of the option DATETIMEFORMAT, or else as a CQL timestamp. It returns Unix milliseconds.
func (c Parser) timestamp(s string) (int64, error) {
	if c.TimeFormat != display.DefaultTimeFormat {
		if t, matches, err := timeFormatOf(c.TimeFormat).parse(s); matches {
			return t.UnixMilli(), err
		}
	}
	ms, matches, err := c.zonedTimestamp(s)
	if matches && err != nil {
		return 0, err
	}
	if err != nil {
		// Unlike the CQL parser, ParseInt accepts a number of milliseconds with a leading plus sign.
		if ms, err := strconv.ParseInt(s, 10, 64); err == nil {
			return ms, nil
		}
		if t, matches, err := timeFormatOf(display.DefaultTimeFormat).parse(s); matches && c.TimeFormat == display.DefaultTimeFormat {
			return t.UnixMilli(), err
		}
	}
	if err != nil || strings.EqualFold(s, "now") {
		return 0, c.errorf("it is no time in the format %s, in ISO 8601 or in milliseconds; DATETIMEFORMAT sets the format", c.TimeFormat)
	}
	if day, ok := paddedDate(s); ok && day[8:] > "28" || ok && (day[5:7] > "12" || day[5:7] == "00" || day[8:] == "00") {
		if _, err := time.Parse(time.DateOnly, day); err != nil {
			// The CQL parser accepts a day that does not exist by moving to another day, so refuse it here.
			return 0, errNoSuchDay
		}
	}
	return ms, nil
}

// paddedDate returns the date that s begins with, such as 2024-3-1, as YYYY-MM-DD.
func paddedDate(s string) (date string, ok bool) {
	if len(s) >= 10 && s[4] == '-' && s[7] == '-' && isDigit(s[9]) {
		return s[:10], true
	}
	found := shortDate().FindStringSubmatch(s)
	if found == nil {
		return "", false
	}
	return fmt.Sprintf("%s-%02s-%02s", found[1], found[2], found[3]), true
}

var shortDate = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(\d{4})-(\d\d?)-(\d\d?)`)
})

func isDigit(c byte) bool { return c >= '0' && c <= '9' }
