package types

import (
	"math"
	"math/bits"
	"strconv"
	"strings"
)

// appendFloat appends f like Java 17's Float.toString (if size is 32) or Double.toString (if size is 64). Numbers from 0.001 up to 10^7
// are printed without an exponent. There is always at least one digit after the point. Apart from that, the text has only as many digits
// as are needed to identify f. A whole number below 2^63 is an exception: it is printed with all the digits that its mantissa determines.
func appendFloat(dst []byte, f float64, size int) []byte {
	switch {
	case f != f:
		return append(dst, "NaN"...)
	case math.Signbit(f):
		dst = append(dst, '-')
		f = -f
	}
	switch {
	case f == 0:
		return append(dst, "0.0"...)
	case math.IsInf(f, 0):
		return append(dst, "Infinity"...)
	}
	digits, exponent := floatDigits(f, size)
	switch {
	case exponent >= 0 && exponent < 7:
		for len(digits) < exponent+2 {
			digits += "0"
		}
		dst = append(dst, digits[:exponent+1]...)
		dst = append(dst, '.')
		return append(dst, digits[exponent+1:]...)
	case exponent < 0 && exponent >= -3:
		dst = append(dst, "0."...)
		dst = append(dst, "00"[:-exponent-1]...)
		return append(dst, digits...)
	}
	if len(digits) == 1 {
		digits += "0"
	}
	dst = append(dst, digits[0], '.')
	dst = append(dst, digits[1:]...)
	dst = append(dst, 'E')
	return strconv.AppendInt(dst, int64(exponent), 10)
}

// floatDigits returns the decimal digits of a positive number f, without trailing zeros. It also returns the decimal exponent of the first
// digit.
func floatDigits(f float64, size int) (digits string, exponent int) {
	if f >= 1 && f < 1<<63 && f == math.Trunc(f) {
		return wholeDigits(uint64(f), size)
	}
	s := strconv.FormatFloat(f, 'e', -1, size)
	if s[1] != '.' {
		// Where one digit would be enough, Java prints the closest number with two digits, such as 4.9E-324 instead of 5E-324.
		s = strconv.FormatFloat(f, 'e', 1, size)
	}
	mantissa, exp, _ := strings.Cut(s, "e")
	exponent, _ = strconv.Atoi(exp)
	digits = strings.TrimRight(mantissa[:1]+mantissa[min(2, len(mantissa)):], "0")
	return digits, exponent
}

// wholeDigits returns the decimal digits of the whole number n, which is the exact value of a float with "size" bits. It rounds off the
// last digits if they are finer than the precision of that float's mantissa.
func wholeDigits(n uint64, size int) (digits string, exponent int) {
	mantissa := 53
	if size == 32 {
		mantissa = 24
	}
	drop := 0
	if free := bits.Len64(n) - 1 - mantissa - 1; free > 1 {
		drop = decimalDigits(1<<free) - 1
	}
	if drop > 0 {
		unit := powersOf10[drop]
		rest := n % unit
		n /= unit
		if rest >= unit/2 {
			n++
		}
	}
	digits = strconv.FormatUint(n, 10)
	return strings.TrimRight(digits, "0"), len(digits) - 1 + drop
}

// AppendText appends d like Java's BigDecimal.toString. The text has an exponent if the scale is negative, or if the first digit lies more
// than six places after the point.
func (d BigDecimal) AppendText(dst []byte) []byte {
	defer awaitTurn(d.Unscaled.BitLen())()
	if d.Scale == 0 {
		return d.Unscaled.Append(dst, 10)
	}
	if d.Unscaled.Sign() < 0 {
		dst = append(dst, '-')
	}
	digits := strings.TrimPrefix(d.Unscaled.String(), "-")
	adjusted := int64(len(digits)) - 1 - int64(d.Scale)
	if d.Scale > 0 && adjusted >= -6 {
		whole := len(digits) - int(d.Scale)
		if whole <= 0 {
			dst = append(dst, "0."...)
			for range -whole {
				dst = append(dst, '0')
			}
			return append(dst, digits...)
		}
		dst = append(dst, digits[:whole]...)
		dst = append(dst, '.')
		return append(dst, digits[whole:]...)
	}
	dst = append(dst, digits[0])
	if len(digits) > 1 {
		dst = append(dst, '.')
		dst = append(dst, digits[1:]...)
	}
	if adjusted != 0 {
		dst = append(dst, 'E')
		if adjusted > 0 {
			dst = append(dst, '+')
		}
		dst = strconv.AppendInt(dst, adjusted, 10)
	}
	return dst
}

// appendVarintText appends a big-endian two's complement number of any length in decimal.
func appendVarintText(dst, v []byte) []byte {
	if len(v) > 8 {
		return BigDecimal{Unscaled: ParseVarintBytes(v)}.AppendText(dst)
	}
	n := int64(0)
	if v[0] >= 0x80 {
		n = -1
	}
	for _, b := range v {
		n = n<<8 | int64(b)
	}
	return strconv.AppendInt(dst, n, 10)
}
