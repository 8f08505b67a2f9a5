// Package valuetext converts between CQL values and their spellings in files. A Parser reads the fields of cqlsh's COPY. A Converter builds
// on it for helenus load, whose formats all yield a Datum. AppendField and AppendJSON print values without loss.
package valuetext

import (
	"encoding/hex"
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/helenusdb/helenus/cql/client/display"
	"github.com/helenusdb/helenus/cql/types"
)

// Parser parses CSV fields into CQL values. It accepts the text that COPY TO prints with the same display.Format, and returns an error
// for ambiguous text.
type Parser struct {
	*display.Format
	Zones Zones
	// inCompound says that the value is an element of a collection, vector, tuple or UDT. A point is then always accepted as the decimal
	// separator, because a comma may separate elements.
	inCompound bool
	// flags says that errors name the flags of helenus load, and not the options of COPY.
	flags bool
}

// errorf returns an error that names options. The format has the names of COPY.
func (c Parser) errorf(format string, args ...any) error {
	if c.flags {
		format = strings.NewReplacer("DECIMALSEP", "--decimal-separator", "THOUSANDSSEP", "--thousands-separator",
			"DATETIMEFORMAT", "--time-format", "ZONES", "--zones").Replace(format)
	}
	return fmt.Errorf(format, args...)
}

// Append appends the encoding of the value that s spells.
func (c Parser) Append(dst []byte, t *types.Type, s string) (_ []byte, err error) {
	if t.Kind == types.Text {
		return append(dst, s...), nil
	}
	if t.Kind != types.Ascii {
		s = strings.TrimSpace(s)
	}
	switch {
	case t.IsNumeric():
		return c.number(dst, t, s)
	case len(t.Elems) > 0:
		v, err := c.compound(t, s)
		return append(dst, v...), err
	case s == "" && t.Kind != types.Ascii && t.Kind != types.Duration:
		return nil, errors.New("Empty values are not allowed")
	}
	switch t.Kind {
	case types.Boolean:
		return c.boolean(dst, s)
	case types.Timestamp:
		ms, err := c.timestamp(s)
		return types.AppendInt64(dst, ms), err
	case types.Duration:
		if s == "" {
			return types.AppendDuration(dst, types.DurationValue{}), nil
		}
	case types.Date:
		// COPY TO prints a date as a number of days if its year is outside Python's range, so accept such numbers. Any other number is
		// refused, because it is probably a spreadsheet's day count or a date like 20240131.
		if days, err := strconv.ParseInt(s, 10, 32); err == nil && (days < -719162 || days > 2932896 && (days < 1e7 || days > 3e7)) {
			return types.AppendDate(dst, int32(days)), nil
		} else if !strings.Contains(s[1:], "-") {
			return nil, errors.New("a date is written as YYYY-MM-DD")
		} else if len(s) != len("YYYY-MM-DD") || s[0] == '+' || s[8] == ' ' {
			if found := looseDate().FindStringSubmatch(s); found != nil {
				s = fmt.Sprintf("%s-%02s-%02s", found[1], found[2], strings.TrimSpace(found[3]))
			}
		}
	case types.Blob, types.Custom:
		// The prefix \x, which PostgreSQL writes, is accepted too.
		if len(s) < 2 || !strings.EqualFold(s[:2], "0x") && s[:2] != `\x` {
			return nil, errors.New("a blob begins with 0x")
		}
		for group := range strings.FieldsSeq(s[2:]) {
			if dst, err = hex.AppendDecode(dst, []byte(group)); err != nil {
				return nil, err
			}
		}
		return dst, nil
	case types.UUID, types.Timeuuid:
		return appendUUID(dst, t, s)
	case types.Inet:
		address, err := netip.ParseAddr(s)
		if err != nil || address.Zone() != "" {
			return nil, errors.New("it is no IP address")
		}
		return append(dst, address.AsSlice()...), nil
	case types.Time:
		if len(s) == len("HH:MM:SS.nnnnnnnnn") && isDigit(s[0]) && s[8] == '.' { // as COPY TO writes it
			break
		}
		if found := looseTime().FindStringSubmatch(s); found != nil {
			s = fmt.Sprintf("%02s:%02s:%02s.%s", found[1], found[2], found[3], (found[4] + "000000000")[:9])
		} else if strings.Contains(s, ":") || c.flags || clockDigits().MatchString(s) && strings.Trim(s, "0") != "" {
			// COPY takes a number for nanoseconds, but 0930 more likely means half past nine.
			return nil, errors.New("a time is written as HH:MM:SS, with up to nine digits after a point")
		}
	}
	v, err := t.FromString(s)
	return append(dst, v...), err
}

// These patterns match the dates and times of day that cqlsh accepts.
var (
	looseDate = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^\+?(\d{4})-(\d\d?)-([ \d]?\d)$`)
	})
	looseTime = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(\d\d?):(\d\d?):(\d\d?)(?:\.(\d{0,9}))?$`)
	})
)

// clockDigits matches a number that may be a time of day without its colons.
var clockDigits = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^([01]?\d|2[0-3])([0-5]\d){0,2}$`)
})

// appendUUID parses a UUID of 32 hex digits. As in Python, hyphens may stand anywhere, and the text may have braces or the prefix of a
// URN.
func appendUUID(dst []byte, t *types.Type, s string) ([]byte, error) {
	digits := strings.ReplaceAll(strings.Trim(strings.TrimPrefix(strings.TrimPrefix(s, "urn:"), "uuid:"), "{}"), "-", "")
	out, err := hex.AppendDecode(dst, []byte(digits))
	if err != nil || len(digits) != 32 {
		return nil, errors.New("a UUID has 32 hex digits")
	}
	return out, t.Validate(out[len(dst):])
}

func (c Parser) boolean(dst []byte, s string) ([]byte, error) {
	for i, word := range [...]string{c.True, c.False, "true", "false"} {
		if strings.EqualFold(s, word) {
			return types.AppendBool(dst, i%2 == 0), nil
		}
	}
	return nil, fmt.Errorf("it is neither %s nor %s; BOOLSTYLE sets other words", c.True, c.False)
}
