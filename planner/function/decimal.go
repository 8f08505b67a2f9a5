package function

import (
	"math"
	"math/big"

	"github.com/helenusdb/helenus/cql/types"
)

// Limits of decimal arithmetic. Source: org.apache.cassandra.db.marshal.DecimalType.
const (
	// maxDigits is the precision, in digits, to which sums, differences and products are rounded.
	maxDigits = 10000
	// minDivisionDigits is the minimum number of significant digits in a quotient, before trailing zeros are removed.
	minDivisionDigits = 32
	// maxDivisionScale is the maximum scale of a quotient.
	maxDivisionScale = 1000
	// maxShift limits how much the scales of two operands may differ. It also limits the number of digits in the operands of a division.
	// Deviation: Helenus rejects larger operations, while Cassandra computes them for minutes.
	maxShift = maxDigits
)

// digits returns the number of decimal digits of n; 1 for 0.
func digits(n *big.Int) int {
	if n.Sign() == 0 {
		return 1
	}
	estimate := int(float64(n.BitLen()-1) * math.Log10(2))
	if n.CmpAbs(pow10(int64(estimate))) >= 0 {
		// n is at least 10^estimate, so it has more digits than the estimate says.
		estimate++
	}
	if n.CmpAbs(pow10(int64(estimate))) >= 0 {
		estimate++
	}
	return estimate
}

// pow10 returns 10^n for n >= 0.
func pow10(n int64) *big.Int { return new(big.Int).Exp(big.NewInt(10), big.NewInt(n), nil) }

// divideHalfUp returns a/b rounded to the nearest integer, half away from zero.
func divideHalfUp(a, b *big.Int) *big.Int {
	q, r := new(big.Int).QuoRem(a, b, new(big.Int))
	if r.Sign() == 0 {
		return q
	}
	if r.Lsh(r, 1).CmpAbs(b) >= 0 {
		q.Add(q, big.NewInt(int64(a.Sign()*b.Sign())))
	}
	return q
}

// setScale returns d with another scale. If digits are lost, it rounds half up.
func setScale(d types.BigDecimal, scale int32) types.BigDecimal {
	diff := int64(scale) - int64(d.Scale)
	if diff >= 0 {
		return types.BigDecimal{Unscaled: new(big.Int).Mul(d.Unscaled, pow10(diff)), Scale: scale}
	}
	if -diff > int64(digits(d.Unscaled)) {
		return types.BigDecimal{Unscaled: new(big.Int), Scale: scale}
	}
	return types.BigDecimal{Unscaled: divideHalfUp(d.Unscaled, pow10(-diff)), Scale: scale}
}

// This function returns the integer part of d. If that integer would end in more than maxShift zeros, building it would be too expensive,
// so the function returns 0. That result is still correct for callers that keep only the low bits, because those bits are all zero.
func whole(d types.BigDecimal) *big.Int {
	switch {
	case d.Scale == 0:
		return d.Unscaled
	case d.Scale < 0:
		if d.Scale < -maxShift {
			return new(big.Int)
		}
		return new(big.Int).Mul(d.Unscaled, pow10(-int64(d.Scale)))
	case int64(d.Scale) > int64(digits(d.Unscaled)):
		return new(big.Int)
	}
	return new(big.Int).Quo(d.Unscaled, pow10(int64(d.Scale)))
}

// This function returns d, rounded to at most the given number of significant digits.
func rounded(d types.BigDecimal, precision int) types.BigDecimal {
	for {
		drop := digits(d.Unscaled) - precision
		if drop <= 0 {
			return d
		}
		// Rounding up a number such as 999 adds a digit. That extra digit is then removed too.
		d = types.BigDecimal{Unscaled: divideHalfUp(d.Unscaled, pow10(int64(drop))), Scale: d.Scale - int32(drop)}
	}
}

// addDecimals returns a+b rounded to maxDigits. Source: java.math.BigDecimal.add with a MathContext.
func addDecimals(a, b types.BigDecimal) types.BigDecimal {
	scale := max(a.Scale, b.Scale)
	if a.Unscaled.Sign() == 0 || b.Unscaled.Sign() == 0 {
		return addZero(a, b, scale)
	}
	if placeOf(a) < placeOf(b) {
		a, b = b, a
	}
	// The operand b is too small to affect any digit of the rounded sum, so do not compute the exact sum. Return the other operand,
	// rounded or padded with zeros to the precision maxDigits.
	if gap := placeOf(a) - placeOf(b); gap > maxDigits+2 && int64(b.Scale)-int64(a.Scale) > 2*maxDigits {
		fill := int64(maxDigits - digits(a.Unscaled))
		if fill <= 0 {
			return rounded(a, maxDigits)
		}
		return types.BigDecimal{Unscaled: new(big.Int).Mul(a.Unscaled, pow10(fill)), Scale: a.Scale + int32(fill)}
	}
	sum := new(big.Int).Add(setScale(a, scale).Unscaled, setScale(b, scale).Unscaled)
	return rounded(types.BigDecimal{Unscaled: sum, Scale: scale}, maxDigits)
}

// placeOf returns the power of ten at which the first digit of d stands, such as 0 for 7 and 2 for 345.
func placeOf(d types.BigDecimal) int64 { return int64(digits(d.Unscaled)) - 1 - int64(d.Scale) }

// addZero adds two numbers, at least one of which is zero. The result is the other number, converted to the given scale. A lower scale is
// used if the result would otherwise have more than maxDigits digits.
func addZero(a, b types.BigDecimal, scale int32) types.BigDecimal {
	other := a
	if a.Unscaled.Sign() == 0 {
		other = b
	}
	if other.Unscaled.Sign() == 0 {
		return types.BigDecimal{Unscaled: new(big.Int), Scale: scale}
	}
	other = rounded(other, maxDigits)
	room := int64(maxDigits - digits(other.Unscaled))
	return setScale(other, int32(min(int64(scale), int64(other.Scale)+room)))
}

// multiplyDecimals returns a*b rounded to maxDigits.
func multiplyDecimals(a, b types.BigDecimal) (d types.BigDecimal, what string) {
	scale := int64(a.Scale) + int64(b.Scale)
	switch {
	case scale > math.MaxInt32:
		return d, "Underflow"
	case scale < math.MinInt32:
		return d, "Overflow"
	}
	return rounded(types.BigDecimal{Unscaled: new(big.Int).Mul(a.Unscaled, b.Unscaled), Scale: int32(scale)}, maxDigits), ""
}

// farApart is the error for operands whose scales differ by more than maxShift.
const farApart = "The scales of the operands are too far apart"

// manyDigits is the error for operands of a division with more than maxShift digits.
const manyDigits = "The operands have too many digits"

// tooLong reports whether d has too many digits for a division.
func tooLong(d types.BigDecimal) bool { return digits(d.Unscaled) > maxShift }

// divideDecimals returns a/b, rounded half up. The quotient is computed with at least 32 significant digits and a scale of at most 1000.
// Its trailing zeros are then removed. b must not be zero. Source: DecimalType.divide.
func divideDecimals(a, b types.BigDecimal) (d types.BigDecimal, what string) {
	if a.Unscaled.Sign() == 0 {
		return types.BigDecimal{Unscaled: new(big.Int)}, ""
	}
	first := (int64(digits(a.Unscaled)) - int64(a.Scale)) - (int64(digits(b.Unscaled)) - int64(b.Scale))
	scale := max(minDivisionDigits-first, int64(a.Scale), int64(b.Scale), minDivisionDigits)
	scale = min(scale, maxDivisionScale)
	shift := scale - int64(a.Scale) + int64(b.Scale)
	if shift > maxShift || shift < -maxShift {
		return d, farApart
	}
	if tooLong(a) || tooLong(b) {
		return d, manyDigits
	}
	n, m := a.Unscaled, b.Unscaled
	if shift >= 0 {
		n = new(big.Int).Mul(n, pow10(shift))
	} else {
		m = new(big.Int).Mul(m, pow10(-shift))
	}
	return stripZeros(types.BigDecimal{Unscaled: divideHalfUp(n, m), Scale: int32(scale)}), ""
}

// stripZeros removes trailing zeros.
func stripZeros(d types.BigDecimal) types.BigDecimal {
	if d.Unscaled.Sign() == 0 {
		return types.BigDecimal{Unscaled: new(big.Int)}
	}
	ten, n, r := big.NewInt(10), new(big.Int).Set(d.Unscaled), new(big.Int)
	for q := new(big.Int); ; n, q = q, n {
		if q.QuoRem(n, ten, r); r.Sign() != 0 || d.Scale == math.MinInt32 {
			return types.BigDecimal{Unscaled: n, Scale: d.Scale}
		}
		d.Scale--
	}
}

// remainderDecimals returns the remainder of a/b, which has the sign of the dividend. The divisor must not be zero. As in Java, the result
// has the larger of the operands' scales, unless the integer quotient is zero or has trailing zeros. Source:
// java.math.BigDecimal.remainder.
func remainderDecimals(a, b types.BigDecimal) (d types.BigDecimal, what string) {
	scale := max(a.Scale, b.Scale)
	if int64(scale)-int64(a.Scale) > maxShift || int64(scale)-int64(b.Scale) > maxShift {
		return d, farApart
	}
	if tooLong(a) || tooLong(b) {
		return d, manyDigits
	}
	q, r := new(big.Int).QuoRem(setScale(a, scale).Unscaled, setScale(b, scale).Unscaled, new(big.Int))
	to := a.Scale
	if q.Sign() != 0 {
		ten, zero := big.NewInt(10), new(big.Int)
		for to = scale; to > a.Scale; to-- {
			if q.QuoRem(q, ten, zero); zero.Sign() != 0 {
				break
			}
		}
	}
	return setScale(types.BigDecimal{Unscaled: r, Scale: scale}, to), ""
}
