package display

import (
	"bytes"
	"math"
	"strconv"
	"strings"
)

// precision says how a float or a double is rounded.
type precision struct {
	// digits is the number of digits after the point, or the total number of digits if the number is printed with an exponent.
	digits int
	// exact adds as many digits as it takes to read the number back.
	exact bool
}

// float appends the number x, which is stored in the given number of bits.
func (f *Format) float(dst []byte, x float64, bits int, p precision) []byte {
	switch {
	case math.IsNaN(x):
		return append(dst, "NaN"...)
	case math.IsInf(x, 1):
		return append(dst, "Infinity"...)
	case math.IsInf(x, -1):
		return append(dst, "-Infinity"...)
	}
	from, form := len(dst), byte('f')
	if abs := math.Abs(x); f.ThousandsSep == "" && (abs < 1e-4 || abs >= 1e16) { // as in Python
		form = 'e'
	}
	dst = f.rounded(dst, x, p.digits)
	// COPY FROM reads a float as a double, and rounds that again. So a few floats need the digits of the double.
	for size := bits; p.exact && size <= 64 && !readsAs(dst[from:], x, bits); size *= 2 {
		dst = strconv.AppendFloat(dst[:from], x, form, -1, size)
	}
	return f.separate(dst, from)
}

func readsAs(text []byte, x float64, bits int) bool {
	read, _ := strconv.ParseFloat(string(text), 64) // a number that was rounded out of range becomes infinite
	return read == x || bits == 32 && float64(float32(read)) == x
}

// rounded appends the finite number x as cqlsh does, but without the format's separators.
func (f *Format) rounded(dst []byte, x float64, digits int) []byte {
	if f.ThousandsSep != "" {
		dst = strconv.AppendFloat(dst, x, 'f', max(digits, 1), 64)
		return bytes.TrimSuffix(bytes.TrimRight(dst, "0"), []byte("."))
	}
	if abs := math.Abs(x); abs > 1e-5 {
		if e := exponent(abs); e < digits {
			digits += e + 1
		}
	}
	return strconv.AppendFloat(dst, x, 'g', max(digits, 1), 64)
}

// exponent returns the logarithm of x, rounded toward zero. math.Log10 is not exact at powers of ten.
func exponent(x float64) (e int) {
	for x >= math.Pow10(e+1) {
		e++
	}
	for x <= math.Pow10(e-1) {
		e--
	}
	return e
}

// separate rewrites the number in dst[from:] with the format's thousands separator and decimal separator.
func (f *Format) separate(dst []byte, from int) []byte {
	if f.DecimalSep == "." && f.ThousandsSep == "" {
		return dst
	}
	number := string(dst[from:])
	dst = dst[:from]
	whole := strings.IndexAny(number+".", ".eE")
	for i, c := range []byte(number) {
		if i > 0 && i < whole && number[i-1] != '-' && (whole-i)%3 == 0 {
			dst = append(dst, f.ThousandsSep...)
		}
		if c == '.' {
			dst = append(dst, f.DecimalSep...)
		} else {
			dst = append(dst, c)
		}
	}
	return dst
}
