package valuetext

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"github.com/helenusdb/helenus/cql/types"
)

// number parses s as a number of type t, and appends its encoding. It accepts the same spellings as Python.
func (c Parser) number(dst []byte, t *types.Type, s string) (_ []byte, err error) {
	for i := range len(s) {
		if s[i] == '_' || s[i] > unicode.MaxASCII {
			s = asciiDigits(s)
			break
		}
	}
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
	case types.Float: // rounded to 64 bits and then to 32 bits, as in cqlsh
		if x, err = parseFloat(s); math.IsInf(float64(float32(x)), 0) && !math.IsInf(x, 0) {
			err = strconv.ErrRange
		} else if c.flags && err == nil && !math.IsNaN(x) { // rounding twice can miss the nearest float
			x, err = strconv.ParseFloat(s, 32)
		}
		dst = binary.BigEndian.AppendUint32(dst, math.Float32bits(float32(x)))
	case types.Double:
		x, err = parseFloat(s)
		dst = binary.BigEndian.AppendUint64(dst, math.Float64bits(x))
	// Type.FromString limits the digits, but a file may hold any number that a table can.
	case types.Varint:
		if v, ok := new(big.Int).SetString(s, 10); ok {
			dst = types.AppendVarint(dst, v)
		} else {
			err = strconv.ErrSyntax
		}
	case types.Decimal:
		if v, ok := types.ParseDecimal(s); ok {
			dst = types.AppendDecimal(dst, v)
		} else {
			err = strconv.ErrSyntax
		}
	default:
		var v []byte
		v, err = t.FromString(s)
		dst = append(dst, v...)
	}
	switch {
	case err == nil && s != "":
		return dst, nil
	case strings.Contains(s, ",") || t.IsInteger() && strings.Contains(s, "."):
		return nil, c.errorf("it is not of type %s; DECIMALSEP and THOUSANDSSEP set the separators", t)
	}
	return nil, fmt.Errorf("it is not of type %s", t)
}

// parseFloat parses a number as Python does. Unlike strconv.ParseFloat, it rejects hexadecimal numbers, accepts a sign before NaN, and
// returns the bits of Python's NaN.
func parseFloat(s string) (float64, error) {
	x, err := strconv.ParseFloat(s, 64)
	switch {
	case err == nil && strings.ContainsAny(s, "xX"):
		return 0, strconv.ErrSyntax
	case math.IsNaN(x) || err != nil && (strings.EqualFold(s, "-nan") || strings.EqualFold(s, "+nan")):
		const quietNaN = 0x7ff8 << 48
		if s[0] == '-' {
			return math.Float64frombits(1<<63 | quietNaN), nil
		}
		return math.Float64frombits(quietNaN), nil
	}
	return x, err
}

// holdsDigits reports whether v, which is the encoding of a float or a double, has all significant digits of the number s. So it holds
// 0.1, although no binary fraction equals that number.
func holdsDigits(v []byte, s string) bool {
	// Above the number "smallest", a float keeps any 6 decimal digits, and a double any 15. No double has more than 767.
	const smallest, mostDigits = 1e-37, 767
	x, sure := 0.0, 15
	if len(v) == 4 {
		x, sure = float64(types.Float32(v)), 6
	} else {
		x = types.Float64(v)
	}
	if len(s) <= sure && math.Abs(x) > smallest {
		return true
	}
	var written, printed [32]byte
	digits := significant(append(written[:0], s...))
	if len(digits) == 0 {
		return true
	}
	prints := func(precision int) bool {
		return bytes.Equal(digits, significant(strconv.AppendFloat(printed[:0], x, 'e', precision, 8*len(v))))
	}
	return prints(-1) || len(digits) <= mostDigits && prints(len(digits)-1)
}

// significant returns the digits before a number's exponent, without the zeros at both ends. It overwrites the number.
func significant(number []byte) []byte {
	digits := number[:0]
	for _, c := range number {
		if c == 'e' || c == 'E' {
			break
		} else if isDigit(c) {
			digits = append(digits, c)
		}
	}
	return bytes.Trim(digits, "0")
}

// asciiDigits replaces the digits of non-Latin writing systems with ASCII digits, and removes each underscore between two digits.
func asciiDigits(s string) string {
	in, out := []rune(s), []rune(nil)
	for i, r := range in {
		switch {
		case r == '_' && i > 0 && i+1 < len(in) && unicode.IsDigit(in[i-1]) && unicode.IsDigit(in[i+1]):
			continue
		case unicode.IsDigit(r): // Unicode stores each script's digits 0 to 9 consecutively
			zero := r
			for unicode.IsDigit(zero - 1) {
				zero--
			}
			r = '0' + (r-zero)%10
		}
		out = append(out, r)
	}
	return string(out)
}

// pointedThousands matches a number whose point may be a thousands separator.
var pointedThousands = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[-+]?[1-9]\d{0,2}\.\d{3}$`)
})

// plainNumber removes the thousands separators from s, and replaces the decimal separator with a point.
func (c Parser) plainNumber(s string) (string, error) {
	whole, fraction, found := strings.Cut(s, c.DecimalSep)
	if c.ThousandsSep != "" {
		if last := strings.LastIndex(whole, c.ThousandsSep); last >= 0 && len(whole)-last-len(c.ThousandsSep) != 3 {
			return "", c.errorf("THOUSANDSSEP '%s' is not followed by three digits", c.ThousandsSep)
		}
		whole = strings.ReplaceAll(whole, c.ThousandsSep, "")
	}
	if strings.Contains(whole, ".") && (found || !c.inCompound && pointedThousands().MatchString(s)) {
		return "", c.errorf("it has a point, but DECIMALSEP is '%s'", c.DecimalSep)
	}
	if found {
		return whole + "." + fraction, nil
	}
	return whole, nil
}
