package java

import (
	"math"
	"math/big"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql/types"
)

var (
	cBigDecimal   = declare("java.math.BigDecimal : Number; Comparable<BigDecimal>")
	cRoundingMode = declare("final java.math.RoundingMode")
	cMathContext  = declare("final java.math.MathContext")
)

// The rounding modes, in the order of RoundingMode.
const (
	awayFromZero = iota
	towardZero
	toCeiling
	toFloor
	halfUp
	halfDown
	halfEven
	unnecessary

	roundingModes = "UP DOWN CEILING FLOOR HALF_UP HALF_DOWN HALF_EVEN UNNECESSARY"
)

// decimal is a BigDecimal. It is immutable.
type decimal struct{ types.BigDecimal }

// mathContext is Java's MathContext. A precision of 0 means that the number of digits is unlimited.
type mathContext struct{ precision, mode int }

func (*mathContext) class() *class { return cMathContext }

var bigTen = big.NewInt(10)

func (m *machine) newDecimal(unscaled *big.Int, scale int64) *decimal {
	if m.fitBits(unscaled.BitLen()); scale != narrow(kInt, scale) {
		throw(cArithmetic, map[bool]string{true: "Underflow", false: "Overflow"}[scale > 0])
	}
	return &decimal{types.BigDecimal{Unscaled: unscaled, Scale: int32(scale)}}
}

func (a args) decimal(i int) *decimal { return as[*decimal](a[i].o) }

func (*decimal) class() *class           { return cBigDecimal }
func (d *decimal) held(func(object)) int { return objectBytes + d.Unscaled.BitLen()/8 }
func (d *decimal) hash(m *machine) int32 { return 31*(&bigInteger{d.Unscaled}).hash(m) + d.Scale }

func (d *decimal) text(m *machine) units {
	m.fitBits(d.Unscaled.BitLen())
	return ascii(d.AppendText(nil))
}

func (d *decimal) equals(m *machine, o object) bool {
	other, ok := o.(*decimal)
	m.step(len(d.Unscaled.Bits()))
	return ok && d.Scale == other.Scale && d.Unscaled.Cmp(other.Unscaled) == 0
}

func (d *decimal) compare(m *machine, o object) int {
	other := as[*decimal](o)
	m.fitBits(max(d.Unscaled.BitLen(), other.Unscaled.BitLen()))
	return types.TDecimal.Compare(types.AppendDecimal(nil, d.BigDecimal), types.AppendDecimal(nil, other.BigDecimal))
}

func (d *decimal) to(m *machine, k kind) int64 {
	if k < kFloat {
		return (&bigInteger{m.setScale(d, 0, towardZero).Unscaled}).to(m, k)
	}
	// The error is ignored, because a number that is out of range becomes infinity.
	f, _ := strconv.ParseFloat(d.text(m).String(), sizes[k])
	return bitsOf(f)
}

func (m *machine) precision(d *decimal) int {
	return len(strings.TrimPrefix(m.digitsOf(d.Unscaled, 10), "-"))
}

// shifted returns n times 10^places.
func (m *machine) shifted(n *big.Int, places int64) *big.Int {
	if places <= 0 || n.Sign() == 0 {
		return n
	}
	p := m.power(bigTen, places)
	return p.Mul(p, n)
}

// quotient returns a / b, rounded to an integer with the given rounding mode.
func (m *machine) quotient(a, b *big.Int, mode int) *big.Int {
	m.fitBits(min(a.BitLen(), maxBits))
	q, r := new(big.Int).QuoRem(a, b, new(big.Int))
	if r.Sign() == 0 {
		return q
	}
	if mode == unnecessary {
		throw(cArithmetic, "Rounding necessary")
	}
	sign, half := a.Sign()*b.Sign(), r.Lsh(r, 1).CmpAbs(b)
	if [...]bool{
		awayFromZero: true, toCeiling: sign > 0, toFloor: sign < 0, halfUp: half >= 0, halfDown: half > 0, halfEven: half > 0 || half == 0 && q.Bit(0) == 1,
	}[mode] {
		q.Add(q, big.NewInt(int64(sign)))
	}
	return q
}

func checkDivisor(a, b *decimal) {
	if b.Unscaled.Sign() == 0 {
		throw(cArithmetic, map[bool]string{true: "Division undefined", false: "Division by zero"}[a.Unscaled.Sign() == 0])
	}
}

// divideAt returns a / b, rounded to the given scale.
func (m *machine) divideAt(a, b *decimal, scale int64, mode int) *decimal {
	divisor(int64(b.Unscaled.Sign()))
	places := scale - int64(a.Scale) + int64(b.Scale)
	// Limit a negative shift, so that no huge divisor is built. At this limit the quotient is already so close to zero that every smaller
	// quotient rounds to the same result.
	places = max(places, -int64(a.Unscaled.BitLen())-1)
	return m.newDecimal(m.quotient(m.shifted(a.Unscaled, places), m.shifted(b.Unscaled, -places), mode), scale)
}

var decimalOne = &decimal{types.BigDecimal{Unscaled: big.NewInt(1)}}

func (m *machine) setScale(d *decimal, scale, mode int) *decimal {
	return m.divideAt(d, decimalOne, int64(scale), mode)
}

// roundDigits rounds d to the given number of significant digits. A precision of 0 leaves d unchanged.
func (m *machine) roundDigits(d *decimal, precision, mode int) *decimal {
	for precision > 0 && m.precision(d) > precision {
		d = m.divideAt(d, decimalOne, int64(d.Scale)-int64(m.precision(d)-precision), mode)
	}
	return d
}

// stripZeros removes the trailing zeros of d by lowering its scale. The removal stops when the scale reaches the parameter "least".
func (m *machine) stripZeros(d *decimal, least int64) *decimal {
	if d.Unscaled.Sign() == 0 {
		return m.newDecimal(d.Unscaled, least)
	}
	digits := m.digitsOf(d.Unscaled, 10)
	scale := int64(d.Scale) - int64(len(digits)-len(strings.TrimRight(digits, "0")))
	return m.divideAt(d, decimalOne, max(scale, min(least, int64(d.Scale))), towardZero)
}

// divide returns a / b with the precision of c, or the exact quotient if that precision is 0. An exact result gets the scale that is
// nearest to a.Scale - b.Scale.
func (m *machine) divide(a, b *decimal, c mathContext) *decimal {
	checkDivisor(a, b)
	preferred, digits := int64(a.Scale)-int64(b.Scale), c.precision
	if digits == 0 {
		digits = m.precision(a) + (10*m.precision(b)+2)/3
	}
	scale := preferred + int64(digits+m.precision(b)-m.precision(a))
	rough := m.divideAt(a, b, scale, towardZero)
	if m.precision(rough) > digits {
		scale--
	}
	if c.precision == 0 && m.product(rough, b).compare(m, a) != 0 {
		throw(cArithmetic, "Non-terminating decimal expansion; no exact representable decimal result.")
	}
	q := m.roundDigits(m.divideAt(a, b, scale, c.mode), digits, c.mode)
	if m.product(q, b).compare(m, a) != 0 {
		return q
	}
	return m.stripZeros(q, preferred)
}

func (m *machine) product(a, b *decimal) *decimal {
	return m.newDecimal(new(big.Int).Mul(a.Unscaled, b.Unscaled), int64(a.Scale)+int64(b.Scale))
}

// combine brings a and b to the greater of their two scales, and applies f to the unscaled values.
func (m *machine) combine(a, b *decimal, f func(z, x, y *big.Int) *big.Int) *decimal {
	scale := int64(max(a.Scale, b.Scale))
	return m.newDecimal(f(new(big.Int), m.shifted(a.Unscaled, scale-int64(a.Scale)), m.shifted(b.Unscaled, scale-int64(b.Scale))), scale)
}

func (m *machine) plainText(d *decimal) string {
	if d.Scale <= 0 {
		return m.digitsOf(m.shifted(d.Unscaled, -int64(d.Scale)), 10)
	}
	digits, negative := strings.CutPrefix(m.digitsOf(d.Unscaled, 10), "-")
	m.alloc(3 * int(d.Scale))
	digits = strings.Repeat("0", max(int(d.Scale)+1-len(digits), 0)) + digits
	point := len(digits) - int(d.Scale)
	return map[bool]string{true: "-"}[negative] + digits[:point] + "." + digits[point:]
}

func (m *machine) parseDecimal(u units) *decimal {
	m.fitBits(len(u))
	d, ok := types.ParseDecimal(u.String())
	if !ok {
		throw(cNumberFormat, "")
	}
	return m.newDecimal(d.Unscaled, int64(d.Scale))
}

// decimalOfDouble returns the decimal number that Java prints for f, which may differ from the exact binary value of f.
func (m *machine) decimalOfDouble(f float64) *decimal {
	return m.parseDecimal(primitiveText(kDouble, bitsOf(f)))
}

// exactDecimal returns the exact binary value of f as a decimal number.
func (m *machine) exactDecimal(f float64) *decimal {
	if !isFinite(f) {
		throw(cNumberFormat, "Infinite or NaN")
	}
	r := new(big.Rat).SetFloat64(f)
	scale := int64(r.Denom().BitLen() - 1)
	return m.newDecimal(new(big.Int).Mul(r.Num(), m.power(big.NewInt(5), scale)), scale)
}

// roundingMode returns argument i as a rounding mode. The parameter "number" is true if the Java method takes the mode as an int, and
// false if it takes a RoundingMode.
func (a args) roundingMode(i int, number bool) int {
	if !number {
		return as[*enum](a[i].o).ordinal
	}
	if a.int(i) < 0 || a.int(i) > unnecessary {
		throw(cIllegalArgument, "Invalid rounding mode")
	}
	return a.int(i)
}

// context returns argument i as a MathContext. If the call has no such argument, the precision is unlimited.
func (a args) context(i int) mathContext {
	if i < len(a) {
		return *as[*mathContext](a[i].o)
	}
	return mathContext{}
}

func defineBigDecimal() {
	c := cBigDecimal
	cRoundingMode.enumerate(roundingModes)
	for i, name := range strings.Fields(roundingModes) {
		c.constant("ROUND_"+name, tInt, integer(i))
	}
	for name, precision := range map[string]int{"UNLIMITED": 0, "DECIMAL32": 7, "DECIMAL64": 16, "DECIMAL128": 34} {
		cMathContext.constant(name, cMathContext.raw, ref(&mathContext{precision, halfEven}))
	}
	cMathContext.def("new(int); new(int, RoundingMode)", func(m *machine, a args) value {
		x := &mathContext{a.int(0), halfUp}
		if m.alloc(objectBytes); x.precision < 0 {
			throw(cIllegalArgument, "Digits < 0")
		}
		if len(a) > 1 {
			x.mode = a.roundingMode(1, false)
		}
		return ref(x)
	})
	for name, n := range map[string]int64{"ZERO": 0, "ONE": 1, "TEN": 10} {
		c.constant(name, c.raw, ref(&decimal{types.BigDecimal{Unscaled: big.NewInt(n)}}))
	}
	c.def("new(String)", func(m *machine, a args) value { return ref(m.parseDecimal(a.units(0))) })
	c.def("new(long); static BigDecimal valueOf(long); static BigDecimal valueOf(long, int)", func(m *machine, a args) value {
		return ref(m.newDecimal(big.NewInt(a[0].n), int64(a.or(1, 0))))
	})
	c.def("new(BigInteger); new(BigInteger, int)", func(m *machine, a args) value { return ref(m.newDecimal(a.big(0), int64(a.or(1, 0)))) })
	c.def("static BigDecimal valueOf(double)", func(m *machine, a args) value { return ref(m.decimalOfDouble(a.float(0))) })
	c.def("new(double)", func(m *machine, a args) value { return ref(m.exactDecimal(a.float(0))) })
	c.def("int signum()", func(_ *machine, a args) value { return integer(a.decimal(0).Unscaled.Sign()) })
	c.def("int scale()", func(_ *machine, a args) value { return integer(int(a.decimal(0).Scale)) })
	c.def("int precision()", func(m *machine, a args) value { return integer(m.precision(a.decimal(0))) })
	c.def("BigInteger unscaledValue()", func(m *machine, a args) value { return m.bigInteger(a.decimal(0).Unscaled) })
	c.def("BigInteger toBigInteger()", func(m *machine, a args) value { return m.bigInteger(m.setScale(a.decimal(0), 0, towardZero).Unscaled) })
	c.def("String toPlainString()", func(m *machine, a args) value { return m.text(m.plainText(a.decimal(0))) })
	for _, k := range []kind{kInt, kLong} {
		definer(c, k)("$ $ValueExact()", func(m *machine, a args) value { return exact(k, m.setScale(a.decimal(0), 0, unnecessary).Unscaled) })
	}
	defineDecimalArithmetic()
}

func defineDecimalArithmetic() {
	def := func(signatures string, f func(m *machine, d *decimal, a args) *decimal) {
		cBigDecimal.def("BigDecimal "+strings.ReplaceAll(signatures, "; ", "; BigDecimal "), func(m *machine, a args) value {
			return ref(f(m, a.decimal(0), a))
		})
	}
	for name, f := range map[string]func(m *machine, a, b *decimal) *decimal{
		"add":      func(m *machine, a, b *decimal) *decimal { return m.combine(a, b, (*big.Int).Add) },
		"subtract": func(m *machine, a, b *decimal) *decimal { return m.combine(a, b, (*big.Int).Sub) },
		"multiply": (*machine).product,
	} {
		def(name+"(BigDecimal); "+name+"(BigDecimal, MathContext)", func(m *machine, d *decimal, a args) *decimal {
			return m.roundDigits(f(m, d, a.decimal(1)), a.context(2).precision, a.context(2).mode)
		})
	}
	def("divide(BigDecimal); divide(BigDecimal, MathContext)", func(m *machine, d *decimal, a args) *decimal {
		return m.divide(d, a.decimal(1), a.context(2))
	})
	for name, number := range map[string]bool{"RoundingMode": false, "int": true} {
		def("divide(BigDecimal, "+name+")", func(m *machine, d *decimal, a args) *decimal {
			return m.divideAt(d, a.decimal(1), int64(d.Scale), a.roundingMode(2, number))
		})
		def("divide(BigDecimal, int, "+name+")", func(m *machine, d *decimal, a args) *decimal {
			return m.divideAt(d, a.decimal(1), a[2].n, a.roundingMode(3, number))
		})
		def("setScale(int, "+name+")", func(m *machine, d *decimal, a args) *decimal {
			return m.setScale(d, a.int(1), a.roundingMode(2, number))
		})
	}
	def("setScale(int)", func(m *machine, d *decimal, a args) *decimal { return m.setScale(d, a.int(1), unnecessary) })
	def("remainder(BigDecimal)", func(m *machine, d *decimal, a args) *decimal {
		by := a.decimal(1)
		preferred := int64(d.Scale) - int64(by.Scale)
		checkDivisor(d, by)
		whole := m.stripZeros(m.divideAt(d, by, 0, towardZero), preferred)
		whole = m.divideAt(whole, decimalOne, max(preferred, int64(whole.Scale)), towardZero)
		return m.combine(d, m.product(whole, by), (*big.Int).Sub)
	})
	def("round(MathContext)", func(m *machine, d *decimal, a args) *decimal {
		return m.roundDigits(d, a.context(1).precision, a.context(1).mode)
	})
	def("negate()", func(m *machine, d *decimal, _ args) *decimal {
		return m.newDecimal(new(big.Int).Neg(d.Unscaled), int64(d.Scale))
	})
	def("abs()", func(m *machine, d *decimal, _ args) *decimal {
		return m.newDecimal(new(big.Int).Abs(d.Unscaled), int64(d.Scale))
	})
	def("pow(int)", func(m *machine, d *decimal, a args) *decimal {
		if a.int(1) < 0 || a.int(1) > 999999999 {
			throw(cArithmetic, "Invalid operation")
		}
		return m.newDecimal(m.power(d.Unscaled, a[1].n), int64(d.Scale)*a[1].n)
	})
	def("stripTrailingZeros()", func(m *machine, d *decimal, _ args) *decimal {
		return m.stripZeros(d, math.MinInt32*int64(d.Unscaled.Sign()&1))
	})
	for name, sign := range map[string]int64{"Left": 1, "Right": -1} {
		def("movePoint"+name+"(int)", func(m *machine, d *decimal, a args) *decimal {
			if a[1].n == 0 {
				return d
			}
			moved := m.newDecimal(d.Unscaled, int64(d.Scale)+sign*a[1].n)
			return m.setScale(moved, max(int(moved.Scale), 0), unnecessary)
		})
	}
}
