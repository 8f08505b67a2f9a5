package function

import (
	"math"
	"math/big"

	"github.com/cockroachdb/apd/v3"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
)

// mathDigits is the precision of exp, log and log10 for decimals and varints. Source: DecimalType. Deviation: Cassandra
// returns more digits for arguments with more digits.
const mathDigits = 32

// mathFunction is a function of one number whose result has the same type.
type mathFunction struct {
	name    string
	float   func(float64) float64
	decimal func(types.BigDecimal) (types.BigDecimal, error)
}

// mathFunctions are abs, exp, log, log10 and round. Source: MathFcts, NumberType.
func mathFunctions() []*Function {
	var all []*Function
	for _, m := range []mathFunction{
		{"exp", math.Exp, expDecimal}, {"log", math.Log, logDecimal}, {"log10", log10, log10Decimal},
	} {
		for _, t := range numbers {
			all = append(all, scalar(m.name, list(t), t, func(args [][]byte) ([]byte, error) { return m.apply(t, args[0]) }))
		}
	}
	for _, t := range numbers {
		all = append(all,
			scalar("abs", list(t), t, func(args [][]byte) ([]byte, error) { return abs(t, args[0]) }),
			scalar("round", list(t), t, func(args [][]byte) ([]byte, error) { return round(t, args[0]), nil }))
	}
	return all
}

// apply computes with doubles or, for varint and decimal, with decimals.
func (m *mathFunction) apply(t *types.Type, v []byte) ([]byte, error) {
	x := decode(t, v)
	switch t.Kind {
	case types.Varint, types.Decimal:
		if len(v) > maxVarintBytes {
			return nil, cql.Invalidf("The argument of %s is too long", m.name)
		}
		d, _ := x.decimal()
		d, err := m.decimal(d)
		if err != nil {
			return nil, err
		}
		if t.Kind == types.Varint {
			if d.Scale < -maxShift {
				return nil, errOverflow
			}
			return types.AppendVarint(nil, whole(d)), nil
		}
		return types.AppendDecimal(nil, d), nil
	case types.Float:
		return types.AppendFloat32(nil, float32(m.float(x.f))), nil
	case types.Double:
		return types.AppendFloat64(nil, m.float(x.f)), nil
	}
	result := number{kind: types.Double, f: m.float(float64(x.i))}
	if result.f >= -float64(lowest(t)) {
		return nil, overflowError(m.name, t)
	}
	if t.Kind == types.Bigint || t.Kind == types.Counter {
		return appendInteger(t, result.long()), nil
	}
	return appendInteger(t, int64(result.narrow())), nil
}

// errOverflow is the error for a result that is too large for a decimal.
var errOverflow = cql.Serverf("java.lang.ArithmeticException: Overflow")

// toAPD converts d for the decimal library.
func toAPD(d types.BigDecimal) *apd.Decimal {
	var x apd.Decimal
	x.Coeff.SetMathBigInt(new(big.Int).Abs(d.Unscaled))
	x.Exponent = -d.Scale
	x.Negative = d.Unscaled.Sign() < 0
	return &x
}

// fromAPD is the inverse of toAPD.
func fromAPD(x *apd.Decimal) types.BigDecimal {
	n := x.Coeff.MathBigInt()
	if x.Negative {
		n.Neg(n)
	}
	return types.BigDecimal{Unscaled: n, Scale: -x.Exponent}
}

// guardDigits is the number of extra digits that intermediate results carry to absorb rounding errors. An argument with a large scale can
// use up ten of them.
const guardDigits = 20

// apdContext returns a context with guard digits that rounds half up.
func apdContext() *apd.Context {
	return &apd.Context{
		Precision: mathDigits + guardDigits, MaxExponent: apd.MaxExponent, MinExponent: apd.MinExponent, Rounding: apd.RoundHalfUp,
		Traps: apd.DefaultTraps,
	}
}

// ln10 is the natural logarithm of 10 with 70 digits.
var ln10, _, _ = apd.NewFromString("2.302585092994045684017991454684364207601101488628772976033327900967572")

// split writes d as m * 10^k, with m between 1 and 10, and returns m and k. The math functions then need not handle large scales.
func split(d types.BigDecimal) (mantissa *apd.Decimal, exponent int64) {
	if n := digits(d.Unscaled) - (mathDigits + guardDigits); n > 0 {
		d = rounded(d, mathDigits+guardDigits)
	}
	exponent = placeOf(d)
	mantissa = toAPD(types.BigDecimal{Unscaled: d.Unscaled, Scale: int32(digits(d.Unscaled) - 1)})
	return mantissa, exponent
}

// expDecimal computes e^d. It writes d as r + k * ln(10), with an integer k, and returns e^r * 10^k.
func expDecimal(d types.BigDecimal) (types.BigDecimal, error) {
	// If d has more than ten digits, the result's exponent exceeds 32 bits. If d is below 10^-50, the result is 1.
	const most, least = 10, -50
	switch place := placeOf(d); {
	case d.Unscaled.Sign() == 0:
		return types.BigDecimal{Unscaled: big.NewInt(1)}, nil
	case place < least:
		return types.BigDecimal{Unscaled: pow10(mathDigits - 1), Scale: mathDigits - 1}, nil
	case place > most && d.Unscaled.Sign() < 0:
		return d, cql.Serverf("java.lang.ArithmeticException: Underflow")
	case place > most:
		return d, errOverflow
	}
	c, x := apdContext(), toAPD(rounded(d, mathDigits+guardDigits))
	var k, r, e apd.Decimal
	if _, err := c.Quo(&k, x, ln10); err != nil {
		return d, errOverflow
	}
	if _, err := c.Floor(&k, &k); err != nil {
		return d, errOverflow
	}
	tens, err := k.Int64()
	if err != nil {
		return d, errOverflow
	}
	if _, err := c.Mul(&r, &k, ln10); err != nil {
		return d, errOverflow
	}
	if _, err := c.Sub(&r, x, &r); err != nil {
		return d, errOverflow
	}
	if _, err := c.Exp(&e, &r); err != nil {
		return d, errOverflow
	}
	result := rounded(fromAPD(&e), mathDigits)
	scale := int64(result.Scale) - tens
	switch {
	case scale > math.MaxInt32:
		return d, cql.Serverf("java.lang.ArithmeticException: Underflow")
	case scale < math.MinInt32:
		return d, errOverflow
	}
	return types.BigDecimal{Unscaled: result.Unscaled, Scale: int32(scale)}, nil
}

// logDecimal computes the natural logarithm of d. It writes d as m * 10^k, with m between 1 and 10, and returns ln(m) + k * ln(10).
func logDecimal(d types.BigDecimal) (types.BigDecimal, error) {
	if d.Unscaled.Sign() <= 0 {
		return d, cql.Serverf("java.lang.ArithmeticException: Natural log of number zero or less")
	}
	mantissa, exponent := split(d)
	c := apdContext()
	var x, tens apd.Decimal
	if _, err := c.Ln(&x, mantissa); err != nil {
		return d, errOverflow
	}
	if _, err := c.Mul(&tens, ln10, apd.New(exponent, 0)); err != nil {
		return d, errOverflow
	}
	if _, err := c.Add(&x, &x, &tens); err != nil {
		return d, errOverflow
	}
	if x.IsZero() {
		return types.BigDecimal{Unscaled: new(big.Int)}, nil // the result is a plain 0, without the scale of the computation
	}
	return rounded(fromAPD(&x), mathDigits), nil
}

// log10Decimal computes the logarithm of d to base 10. It writes d as m * 10^k, with m between 1 and 10, and returns k + log10(m).
func log10Decimal(d types.BigDecimal) (types.BigDecimal, error) {
	if d.Unscaled.Sign() <= 0 {
		return d, cql.Serverf("java.lang.ArithmeticException: Log10 of number zero or less")
	}
	mantissa, exponent := split(d)
	c := apdContext()
	var x apd.Decimal
	if _, err := c.Log10(&x, mantissa); err != nil {
		return d, errOverflow
	}
	if _, err := c.Add(&x, &x, apd.New(exponent, 0)); err != nil {
		return d, errOverflow
	}
	if x.IsZero() {
		return types.BigDecimal{Unscaled: new(big.Int), Scale: -mathDigits - 1}, nil // this is the scale that results from dividing log(1) by log(10)
	}
	return rounded(fromAPD(&x), mathDigits), nil
}

// abs returns the absolute value of v.
func abs(t *types.Type, v []byte) ([]byte, error) {
	x := decode(t, v)
	switch t.Kind {
	case types.Varint:
		return types.AppendVarint(nil, new(big.Int).Abs(x.n)), nil
	case types.Decimal:
		return types.AppendDecimal(nil, types.BigDecimal{Unscaled: new(big.Int).Abs(x.d.Unscaled), Scale: x.d.Scale}), nil
	case types.Float:
		return types.AppendFloat32(nil, float32(math.Abs(x.f))), nil
	case types.Double:
		return types.AppendFloat64(nil, math.Abs(x.f)), nil
	}
	if x.i < 0 {
		return negateInteger("abs", t, x.i)
	}
	return appendInteger(t, x.i), nil
}

// round rounds to the nearest integer. A tie is rounded up, except that a decimal is rounded away from zero. As with Java's Math.round,
// the result must fit into 32 bits for floats and into 64 bits for doubles.
func round(t *types.Type, v []byte) []byte {
	x := decode(t, v)
	switch t.Kind {
	case types.Decimal:
		if x.d.Scale < -maxShift {
			return v
		}
		return types.AppendDecimal(nil, setScale(x.d, 0))
	case types.Float:
		return types.AppendFloat32(nil, float32(saturate(roundHalfUp(x.f), math.MinInt32, math.MaxInt32)))
	case types.Double:
		return types.AppendFloat64(nil, float64(saturate(roundHalfUp(x.f), math.MinInt64, math.MaxInt64)))
	}
	return v
}

// roundHalfUp returns the nearest integer, the greater one if two are equally close.
func roundHalfUp(f float64) float64 {
	n := math.Floor(f)
	if f-n >= 0.5 {
		n++
	}
	return n
}

// log10 is math.Log10, but exact for powers of ten.
func log10(x float64) float64 {
	y := math.Log10(x)
	if n := math.Round(y); math.Abs(n) < 400 && math.Pow10(int(n)) == x {
		return n
	}
	return y
}
