package valuetext

import (
	"cmp"
	"errors"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql/client/display"
	"github.com/helenusdb/helenus/cql/types"
)

// Style says how a file spells numbers and times. The zero value means the standard spellings.
type Style struct {
	DecimalSep, ThousandsSep string
	// TimeFormat is a format of strptime, or the unit of times that are numbers: s, ms, us or ns.
	TimeFormat string
	// Zones is a text that ParseZones accepts. The JSON of a style identifies a load, so it omits new fields that are not set.
	Zones string `json:",omitempty"`
}

// Rules say which changes the values of a column must not undergo.
type Rules struct {
	// Exact refuses a value that would be rounded. It is meant for a primary key, where rounding merges rows.
	Exact bool
	// Guessed says that the column's type was inferred from other values, so the user has not asked for any conversion.
	Guessed bool
}

// Converter turns a Datum into a value of a column's type. It refuses a datum that may mean something else. It is not safe for
// concurrent use.
type Converter struct {
	Rules
	// Warning, unless "", says how a value was rounded. The caller clears it.
	Warning string
	// DoubtsPoint says that a point may separate thousands, as is usual in files whose delimiter is a semicolon.
	DoubtsPoint bool

	style        Style
	local, plain Parser // with and without the style's separators
	scanner      Scanner
}

// NewConverter returns a converter for values of at most the given size in bytes.
func NewConverter(style Style, limit int) *Converter {
	plain := display.Default()
	if strings.Contains(style.TimeFormat, "%") {
		plain.TimeFormat = style.TimeFormat
	}
	local := plain
	local.DecimalSep, local.ThousandsSep = cmp.Or(style.DecimalSep, "."), style.ThousandsSep
	zones, _ := ParseZones(style.Zones) // the caller has checked them
	return &Converter{
		style: style, local: Parser{Format: &local, flags: true}, plain: Parser{Format: &plain, Zones: zones, flags: true},
		scanner: Scanner{Loose: true, Limit: limit},
	}
}

// IsNullFor reports whether the datum means null in a column of type t. A blank text does, unless the column holds texts.
func (d Datum) IsNullFor(t *types.Type) bool {
	return d.Kind == Null || d.Kind == Text && !t.IsString() && strings.TrimSpace(d.Text) == ""
}

// IsNull is like Datum.IsNullFor, but a guessed type does not turn a blank string into null.
func (c *Converter) IsNull(t *types.Type, d Datum) bool {
	return d.IsNullFor(t) && (!c.Guessed || !d.Quoted)
}

// Append appends the encoding of a datum that is not null.
func (c *Converter) Append(dst []byte, t *types.Type, d Datum) (_ []byte, err error) {
	switch {
	case c.Guessed && !c.keeps(t, d):
		return nil, errWrongGuess(t)
	case len(t.Elems) > 0:
		return c.compound(dst, t, d)
	case t.Kind == types.Duration && d.Kind == Object:
		return c.duration(dst, d)
	case d.Kind == Typed && (d.Type.Kind == t.Kind || d.Type.Kind == types.Blob && takesBytes(t, len(d.Text))):
		out := append(dst, d.Text...)
		return out, t.Validate(out[len(dst):])
	case d.Kind == Typed && d.Type.Kind == types.Float && t.Kind == types.Double:
		return types.AppendFloat64(dst, float64(types.Float32([]byte(d.Text)))), nil
	case t.IsString():
		out := append(dst, d.String()...)
		return out, t.Validate(out[len(dst):])
	}
	s := strings.TrimSpace(d.String())
	switch {
	case t.IsNumeric():
		return c.number(dst, t, s, d.Kind == Text)
	case t.Kind == types.Boolean:
		return appendBoolean(dst, s)
	case t.Kind == types.Timestamp:
		ms, err := c.timestamp(s)
		return types.AppendInt64(dst, ms), err
	case t.Kind == types.Date:
		return c.date(dst, s)
	case strings.HasPrefix(s, `\x`):
		return nil, errors.New(`PostgreSQL and DuckDB mean different bytes by \x: write a blob as 0x and hex digits, or use Parquet`)
	}
	return c.plain.Append(dst, t, s)
}

// takesBytes reports whether n bytes without a type are the encoding of a value of type t.
func takesBytes(t *types.Type, n int) bool {
	return t.IsString() || t.Kind == types.Custom || n == 16 && (t.Kind == types.UUID || t.Kind == types.Timeuuid)
}

func appendBoolean(dst []byte, s string) ([]byte, error) {
	for i, word := range [...]string{"true", "false", "1", "0", "t", "f", "yes", "no", "y", "n", "1.0", "0.0"} {
		if strings.EqualFold(s, word) {
			return types.AppendBool(dst, i%2 == 0), nil
		}
	}
	return nil, errors.New("it is neither true nor false")
}

// number appends a number. The style's separators apply only if the number is a text.
func (c *Converter) number(dst []byte, t *types.Type, s string, isText bool) (_ []byte, err error) {
	switch {
	case !isText:
	case c.style.DecimalSep != "" || c.style.ThousandsSep != "":
		if s, err = c.local.plainNumber(s); err != nil {
			return nil, err
		}
	case len(s) > 4 && s[len(s)-4] == '.' && (c.DoubtsPoint || t.IsInteger()) && pointedThousands().MatchString(s):
		return nil, errors.New("its point may separate thousands: give --decimal-separator, and --thousands-separator if it does")
	}
	// pandas turns a column of integers into floats as soon as it has a null.
	if whole, zeros, found := strings.Cut(s, "."); found && t.IsInteger() && strings.Trim(zeros, "0") == "" {
		if x, _ := strconv.ParseFloat(whole, 64); math.Abs(x) >= 1<<53 {
			return nil, errors.New("it is a floating-point number that may have lost digits: write the column as integers, such as Int64 in pandas")
		}
		s = whole
	}
	out, err := c.plain.number(dst, t, s)
	switch {
	case err != nil || !t.IsFloating() || holdsDigits(out[len(dst):], s):
		return out, err
	case c.Guessed:
		return nil, errWrongGuess(t)
	}
	return out, c.round("numbers are rounded to the digits that the type stores")
}

// round notes that a value loses digits, or refuses that.
func (c *Converter) round(warning string) error {
	if c.Exact {
		return errors.New("rows could overwrite each other, because in this key " + warning + ". A column of type text keeps all digits, and --round-keys drops them")
	}
	c.Warning = warning
	return nil
}

// UnitOf returns the unit of times that a time format names, or 0.
func UnitOf(timeFormat string) time.Duration {
	return map[string]time.Duration{"s": time.Second, "ms": time.Millisecond, "us": time.Microsecond, "ns": time.Nanosecond}[timeFormat]
}

// timestamp returns the Unix milliseconds that s spells.
func (c *Converter) timestamp(s string) (int64, error) {
	formatted := c.plain.TimeFormat != display.DefaultTimeFormat
	if !formatted && len(s) > len(time.DateTime) && s[len(time.DateOnly)] == 'T' {
		if t, err := time.Parse(time.RFC3339, s); err == nil {
			return c.millis(t)
		}
	}
	if formatted {
		if t, matches, err := timeFormatOf(c.plain.TimeFormat).parse(s); err != nil {
			return 0, err
		} else if matches {
			return c.millis(t)
		}
	}
	if digits, explicit := strings.CutSuffix(s, "ms"); explicit {
		return strconv.ParseInt(digits, 10, 64)
	}
	if !strings.Contains(s, ":") { // a failed ParseInt allocates its error
		if n, err := strconv.ParseInt(strings.TrimSuffix(s, ".0"), 10, 64); err == nil {
			return c.sinceEpoch(n)
		}
	}
	ms, err := c.plain.timestamp(s)
	_, fraction, _ := strings.Cut(s, ".")
	for i := 0; i < len(fraction) && isDigit(fraction[i]) && err == nil; i++ {
		if i >= 3 && fraction[i] != '0' {
			return ms, c.round(cutTimes)
		}
	}
	return ms, err
}

const cutTimes = "timestamps are cut to the milliseconds that CQL stores"

func (c *Converter) millis(t time.Time) (ms int64, err error) {
	if t.Nanosecond()%1e6 != 0 {
		err = c.round(cutTimes)
	}
	return t.UnixMilli(), err
}

// sinceEpoch converts a time that is a number. Without a unit, the number must be plausible only as milliseconds: from 1979 to 2286.
// A smaller one may be seconds, a spreadsheet's days, or a date such as 202401311200.
func (c *Converter) sinceEpoch(n int64) (int64, error) {
	unit := UnitOf(c.style.TimeFormat)
	switch {
	case unit == 0 && n >= 3e11 && n < 1e13, unit == time.Millisecond:
		return n, nil
	case unit == 0:
		return 0, errors.New("the unit of this number is unclear: give --time-format with s, ms, us, ns or a format such as %Y%m%d")
	case unit == time.Second && (n > 1e11 || n < -1e11):
		return 0, errors.New("it is too large for a time in seconds")
	}
	return c.millis(TimeAt(n, unit))
}

// TimeAt returns the time that is n units after 1970 began. The unit is at most a second.
func TimeAt(n int64, unit time.Duration) time.Time {
	perSecond := int64(time.Second / unit)
	return time.Unix(n/perSecond, n%perSecond*int64(unit)).UTC()
}

// date appends a date. It also accepts a timestamp at midnight in UTC, because pandas has no dates.
func (c *Converter) date(dst []byte, s string) ([]byte, error) {
	if strings.Count(s, "-") >= 2 && c.style.TimeFormat == "" {
		if out, err := c.plain.Append(dst, types.TDate, s); err == nil {
			return out, nil
		}
	}
	const day = 24 * 60 * 60 * 1000
	ms, err := c.timestamp(s)
	if err == nil && int64(int32(ms/day))*day != ms {
		err = errors.New("it has a time of day in UTC, which a date cannot store")
	}
	return types.AppendDate(dst, int32(ms/day)), err
}
