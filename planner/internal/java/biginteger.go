package java

import (
	"math/big"
	"strings"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/ram"
)

var cBigInteger = declare("java.math.BigInteger : Number; Comparable<BigInteger>")

// maxBits limits the size of a BigInteger or BigDecimal to about 79,000 digits, because a single operation on such a number cannot be
// interrupted.
const maxBits = 1 << 18

// bigInteger is a BigInteger. It is immutable.
type bigInteger struct{ *big.Int }

// fitBits accounts for the time and memory of an operation whose result has up to n bits. It throws if n exceeds maxBits.
func (m *machine) fitBits(n int) {
	if n > maxBits {
		throw(cArithmetic, "BigInteger would overflow supported range")
	}
	words := n / 64
	m.step(10 + words*words/64)
	m.alloc(2*objectBytes + n/8)
}

func (m *machine) bigInteger(n *big.Int) value {
	m.fitBits(n.BitLen())
	return ref(&bigInteger{n})
}

func (m *machine) digitsOf(n *big.Int, radix int) string {
	m.fitBits(n.BitLen())
	return n.Text(radix)
}

func (a args) big(i int) *big.Int { return as[*bigInteger](a[i].o).Int }

func (*bigInteger) class() *class           { return cBigInteger }
func (b *bigInteger) held(func(object)) int { return objectBytes + b.BitLen()/8 }
func (b *bigInteger) text(m *machine) units { return ascii(m.digitsOf(b.Int, 10)) }
func (b *bigInteger) compare(m *machine, o object) int {
	m.step(len(b.Bits()))
	return b.Cmp(as[*bigInteger](o).Int)
}

func (b *bigInteger) equals(m *machine, o object) bool {
	_, ok := o.(*bigInteger)
	return ok && b.compare(m, o) == 0
}

func (b *bigInteger) hash(m *machine) (h int32) {
	m.step(b.BitLen() / 32)
	for magnitude := b.FillBytes(make([]byte, (b.BitLen()+31)/32*4)); len(magnitude) > 0; magnitude = magnitude[4:] {
		h = 31*h + types.Int32(magnitude[:4])
	}
	return h * int32(b.Sign())
}

func (b *bigInteger) to(m *machine, k kind) int64 {
	if k >= kFloat {
		return (&decimal{types.BigDecimal{Unscaled: b.Int}}).to(m, k)
	}
	m.step(len(b.Bits()))
	return narrow(k, int64(new(big.Int).And(b.Int, new(big.Int).SetUint64(1<<64-1)).Uint64()))
}

func defineBigInteger() {
	c := cBigInteger
	for name, n := range map[string]int64{"ZERO": 0, "ONE": 1, "TWO": 2, "TEN": 10} {
		c.constant(name, c.raw, ref(&bigInteger{big.NewInt(n)}))
	}
	c.def("static BigInteger valueOf(long)", func(m *machine, a args) value { return m.bigInteger(big.NewInt(a[0].n)) })
	c.def("new(String); new(String, int)", func(m *machine, a args) value {
		s, radix := m.goText(a.units(0)), a.or(1, 10)
		checkRadix(radix)
		m.fitBits(len(s))
		n, ok := new(big.Int).SetString(s, radix)
		if !ok {
			throwf(cNumberFormat, `For input string: "%s"`, s)
		}
		return m.bigInteger(n)
	})
	c.def("new(byte[])", func(m *machine, a args) value {
		if m.fitBits(8 * a.array(0).len()); a.array(0).len() == 0 {
			throw(cNumberFormat, "Zero length BigInteger")
		}
		return m.bigInteger(types.ParseVarintBytes(a.array(0).bytes))
	})
	c.def("new(int, byte[])", func(m *machine, a args) value {
		m.fitBits(8 * a.array(1).len())
		n := new(big.Int).SetBytes(a.array(1).bytes)
		if sign := a[0].n; sign < -1 || sign > 1 || sign == 0 && n.Sign() != 0 {
			throw(cNumberFormat, "Invalid signum value")
		}
		return m.bigInteger(n.Mul(n, big.NewInt(a[0].n)))
	})
	c.def("byte[] toByteArray()", func(m *machine, a args) value { return m.byteArray(types.AppendVarint(nil, a.big(0))) })
	c.def("String toString(int)", func(m *machine, a args) value { return m.text(m.digitsOf(a.big(0), printRadix(a.int(1)))) })
	c.def("int signum()", func(_ *machine, a args) value { return integer(a.big(0).Sign()) })
	c.def("int bitLength()", func(m *machine, a args) value {
		if m.step(len(a.big(0).Bits())); a.big(0).Sign() < 0 {
			return integer(new(big.Int).Not(a.big(0)).BitLen())
		}
		return integer(a.big(0).BitLen())
	})
	c.def("boolean testBit(int)", func(m *machine, a args) value {
		if m.step(len(a.big(0).Bits())); a.int(1) < 0 {
			throw(cArithmetic, "Negative bit address")
		}
		return boolean(a.big(0).Bit(a.int(1)) == 1)
	})
	for _, k := range []kind{kInt, kLong} {
		definer(c, k)("$ $ValueExact()", func(_ *machine, a args) value { return exact(k, a.big(0)) })
	}
	defineBigArithmetic()
}

func defineBigArithmetic() {
	c := cBigInteger
	for name, f := range map[string]func(z, x *big.Int) *big.Int{"negate": (*big.Int).Neg, "abs": (*big.Int).Abs, "not": (*big.Int).Not} {
		c.def("BigInteger "+name+"()", func(m *machine, a args) value { return m.bigInteger(f(new(big.Int), a.big(0))) })
	}
	for name, f := range map[string]func(z, x, y *big.Int) *big.Int{
		"add": (*big.Int).Add, "subtract": (*big.Int).Sub, "multiply": (*big.Int).Mul, "divide": (*big.Int).Quo, "remainder": (*big.Int).Rem,
		"mod": (*big.Int).Mod, "and": (*big.Int).And, "or": (*big.Int).Or, "xor": (*big.Int).Xor,
		"gcd": func(z, x, y *big.Int) *big.Int { return z.GCD(nil, nil, x, y) },
	} {
		divides := strings.Contains("divide remainder", name)
		c.def("BigInteger "+name+"(BigInteger)", func(m *machine, a args) value {
			switch sign := a.big(1).Sign(); {
			case divides && sign == 0:
				throw(cArithmetic, "BigInteger divide by zero")
			case name == "mod" && sign <= 0:
				throw(cArithmetic, "BigInteger: modulus not positive")
			}
			m.fitBits(max(a.big(0).BitLen(), a.big(1).BitLen()))
			return m.bigInteger(f(new(big.Int), a.big(0), a.big(1)))
		})
	}
	c.def("BigInteger pow(int)", func(m *machine, a args) value {
		if a.int(1) < 0 {
			throw(cArithmetic, "Negative exponent")
		}
		return m.bigInteger(m.power(a.big(0), a[1].n))
	})
	for name, sign := range map[string]int{"Left": 1, "Right": -1} {
		c.def("BigInteger shift"+name+"(int)", func(m *machine, a args) value {
			by := sign * a.int(1)
			if by < 0 || a.big(0).Sign() == 0 {
				return m.bigInteger(new(big.Int).Rsh(a.big(0), uint(-by)))
			}
			m.fitBits(by)
			return m.bigInteger(new(big.Int).Lsh(a.big(0), uint(by)))
		})
	}
	for name, sign := range map[string]int{"max": 1, "min": -1} {
		for _, c := range []*class{cBigInteger, cBigDecimal} {
			c.def(c.simple+" "+name+"("+c.simple+")", func(m *machine, a args) value {
				if m.compare(a[0].o, a[1].o)*sign >= 0 {
					return a[0]
				}
				return a[1]
			})
		}
	}
}

func (m *machine) power(base *big.Int, exponent int64) *big.Int {
	m.fitBits(ram.Times(max(base.BitLen()-1, 0), int(min(exponent, maxBits+1))))
	return new(big.Int).Exp(base, big.NewInt(exponent), nil)
}
