package display

import (
	"bytes"
	"math"
	"strconv"
	"strings"
)

// This method appends the number x. The parameter "precision" is the number of digits after the point, or the total number of digits if x
// is printed with an exponent.
func (f *Format) float(dst []byte, x float64, precision int) []byte {
	from := len(dst)
	switch {
	case math.IsNaN(x):
		return append(dst, "NaN"...)
	case math.IsInf(x, 1):
		return append(dst, "Infinity"...)
	case math.IsInf(x, -1):
		return append(dst, "-Infinity"...)
	case f.ThousandsSep != "":
		dst = strconv.AppendFloat(dst, x, 'f', max(precision, 1), 64)
		return f.separate(bytes.TrimSuffix(bytes.TrimRight(dst, "0"), []byte(".")), from)
	}
	if abs := math.Abs(x); abs > 1e-5 {
		if e := exponent(abs); e < precision {
			precision += e + 1
		}
	}
	return f.separate(strconv.AppendFloat(dst, x, 'g', max(precision, 1), 64), from)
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
