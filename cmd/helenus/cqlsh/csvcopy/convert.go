package csvcopy

import (
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cmd/helenus/cqlsh/display"
	"github.com/helenusdb/helenus/cql/types"
)

// converter reads values as its format prints them. What is ambiguous is an error.
type converter struct {
	*display.Format
	// inCompound says that the value is an element. There a point is a decimal one too, because a comma may part elements.
	inCompound bool
}

// append appends the encoding of the value that s spells.
func (c converter) append(dst []byte, t *types.Type, s string) (_ []byte, err error) {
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
		// Days are printed for the years that Python lacks. Other numbers are a spreadsheet's, or 20240131.
		if days, err := strconv.ParseInt(s, 10, 32); err == nil && (days < -719162 || days > 2932896 && (days < 1e7 || days > 3e7)) {
			return types.AppendDate(dst, int32(days)), nil
		} else if !strings.Contains(s[1:], "-") {
			return nil, errors.New("a date is written as YYYY-MM-DD")
		} else if len(s) < len("YYYY-MM-DD") && shortDate.FindString(s) == s {
			s, _ = paddedDate(s)
		}
	case types.Blob, types.Custom:
		if len(s) < 2 || !strings.EqualFold(s[:2], "0x") {
			return nil, errors.New("a blob begins with 0x")
		}
		return hex.AppendDecode(dst, []byte(s[2:]))
	case types.UUID, types.Timeuuid:
		if len(s) == 38 {
			s = strings.TrimSuffix(strings.TrimPrefix(s, "{"), "}")
		} else if len(s) == 32 && !strings.Contains(s, "-") {
			s = s[:8] + "-" + s[8:12] + "-" + s[12:16] + "-" + s[16:20] + "-" + s[20:]
		}
	}
	v, err := t.FromString(s)
	return append(dst, v...), err
}

func (c converter) boolean(dst []byte, s string) ([]byte, error) {
	for i, word := range [...]string{c.True, c.False, "true", "false"} {
		if strings.EqualFold(s, word) {
			return types.AppendBool(dst, i%2 == 0), nil
		}
	}
	return nil, fmt.Errorf("it is neither %s nor %s; BOOLSTYLE sets other words", c.True, c.False)
}

func (c converter) number(dst []byte, t *types.Type, s string) (_ []byte, err error) {
	if c.ThousandsSep != "" || c.DecimalSep != "." {
		if s, err = c.plainNumber(s); err != nil {
			return nil, err
		}
	}
	var n int64
	var x float64
	switch t.Kind {
	case types.Int:
		n, err = strconv.ParseInt(s, 10, 32)
		dst = types.AppendInt32(dst, int32(n))
	case types.Bigint, types.Counter:
		n, err = strconv.ParseInt(s, 10, 64)
		dst = types.AppendInt64(dst, n)
	case types.Float:
		x, err = strconv.ParseFloat(s, 32)
		dst = types.AppendFloat32(dst, float32(x))
	case types.Double:
		x, err = strconv.ParseFloat(s, 64)
		dst = types.AppendFloat64(dst, x)
	default:
		var v []byte
		v, err = t.FromString(s)
		dst = append(dst, v...)
	}
	switch {
	case err == nil && s != "":
		return dst, nil
	case strings.Contains(s, ",") || t.IsInteger() && strings.Contains(s, "."):
		return nil, fmt.Errorf("it is not of type %s; DECIMALSEP and THOUSANDSSEP set the separators", t)
	}
	return nil, fmt.Errorf("it is not of type %s", t)
}

// plainNumber removes the thousands separators, and makes the decimal one a point.
func (c converter) plainNumber(s string) (string, error) {
	whole, fraction, found := strings.Cut(s, c.DecimalSep)
	if c.ThousandsSep != "" {
		if last := strings.LastIndex(whole, c.ThousandsSep); last >= 0 && len(whole)-last-len(c.ThousandsSep) != 3 {
			return "", fmt.Errorf("THOUSANDSSEP '%s' is not followed by three digits", c.ThousandsSep)
		}
		whole = strings.ReplaceAll(whole, c.ThousandsSep, "")
	}
	if strings.Contains(whole, ".") && (found || c.ThousandsSep != "" || !c.inCompound) {
		return "", fmt.Errorf("it has a point, but DECIMALSEP is '%s'", c.DecimalSep)
	}
	if found {
		return whole + "." + fraction, nil
	}
	return whole, nil
}
