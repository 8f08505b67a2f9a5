package java

import (
	"math"
	"math/big"
	"math/rand/v2"
)

var cMath = declare("final java.lang.Math")

func defineMath() {
	cMath.constant("PI", primitives[kDouble], float(math.Pi))
	cMath.constant("E", primitives[kDouble], float(math.E))
	for name, f := range map[string]func(float64) float64{
		"sqrt": math.Sqrt, "floor": math.Floor, "ceil": math.Ceil, "rint": math.RoundToEven,
		"toRadians": func(x float64) float64 { return x * 0.017453292519943295 },
		"toDegrees": func(x float64) float64 { return x * 57.29577951308232 },
	} {
		cMath.def("static double "+name+"(double)", func(_ *machine, a args) value { return float(f(a.float(0))) })
	}
	for name, f := range elementary() {
		cMath.def("static double "+name+"(double)", func(m *machine, a args) value { m.step(50); return float(f(a.float(0))) })
	}
	for name, f := range map[string]func(a, b float64) float64{"pow": pow, "atan2": atan2, "hypot": hypot, "IEEEremainder": math.Remainder} {
		cMath.def("static double "+name+"(double, double)", func(m *machine, a args) value { m.step(100); return float(f(a.float(0), a.float(1))) })
	}
	cMath.def("static double random()", func(*machine, args) value { return float(rand.Float64()) })
	for k, whole := range map[kind]kind{kFloat: kInt, kDouble: kLong} {
		def := definer(cMath, k)
		def("static $ abs($)", func(_ *machine, a args) value { return float(math.Abs(a.float(0))) })
		def("static $ copySign($, $)", func(_ *machine, a args) value { return float(math.Copysign(a.float(0), a.float(1))) })
		def("static $ signum($)", func(_ *machine, a args) value {
			if x := a.float(0); x != 0 && !math.IsNaN(x) {
				return float(math.Copysign(1, x))
			}
			return a[0]
		})
		def("static "+primitives[whole].name+" round($)", func(_ *machine, a args) value {
			below := math.Floor(a.float(0))
			if a.float(0)-below >= 0.5 {
				below++
			}
			return value{n: truncate(whole, below)}
		})
		defineIntegerMath(whole)
	}
	for k := kInt; k <= kDouble; k++ {
		definer(cMath, k)("static $ max($, $)", extreme(k, 1))
		definer(cMath, k)("static $ min($, $)", extreme(k, -1))
	}
	cMath.def("static int floorMod(long, int)", func(_ *machine, a args) value { return value{n: floorMod(a[0].n, a[1].n)} })
	cMath.def("static int toIntExact(long)", func(_ *machine, a args) value { return exact(kInt, big.NewInt(a[0].n)) })
}

func floorDiv(a, b int64) int64 {
	if a%divisor(b) != 0 && (a < 0) != (b < 0) {
		return a/b - 1
	}
	return a / b
}

func floorMod(a, b int64) int64 { return a - floorDiv(a, b)*b }

// exact returns n as a value of the integer type k. It throws ArithmeticException if n does not fit.
func exact(k kind, n *big.Int) value {
	if !n.IsInt64() || narrow(k, n.Int64()) != n.Int64() {
		throw(cArithmetic, map[kind]string{kInt: "integer", kLong: "long"}[k]+" overflow")
	}
	return value{n: n.Int64()}
}

func defineIntegerMath(k kind) {
	def := definer(cMath, k)
	def("static $ abs($)", func(_ *machine, a args) value { return value{n: narrow(k, max(a[0].n, -a[0].n))} })
	def("static $ floorDiv($, $)", func(_ *machine, a args) value { return value{n: narrow(k, floorDiv(a[0].n, a[1].n))} })
	def("static $ floorMod($, $)", func(_ *machine, a args) value { return value{n: floorMod(a[0].n, a[1].n)} })
	def("static $ negateExact($)", func(_ *machine, a args) value { return exact(k, new(big.Int).Neg(big.NewInt(a[0].n))) })
	for name, f := range map[string]func(z, x, y *big.Int) *big.Int{"add": (*big.Int).Add, "subtract": (*big.Int).Sub, "multiply": (*big.Int).Mul} {
		def("static $ "+name+"Exact($, $)", func(_ *machine, a args) value {
			return exact(k, f(new(big.Int), big.NewInt(a[0].n), big.NewInt(a[1].n)))
		})
	}
}
