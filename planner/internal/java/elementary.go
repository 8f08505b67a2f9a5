package java

import "math"

// Go's elementary functions can be off by several units in the last place: Log10(1000) is below 3. Java's functions are within one unit,
// and nearly always return the nearest double. So this file computes them with twice the precision, and then rounds the result.

// This type is a number with twice the precision of a double. Its value is hi + lo, and hi is that value rounded to a double.
type wide struct{ hi, lo float64 }

var (
	wideOne  = wide{hi: 1}
	wideLn2  = wide{0.6931471805599453, 2.3190468138462996e-17}
	wideLn10 = wide{2.302585092994046, -2.1707562233822494e-16}
)

func exactSum(a, b float64) wide {
	s := a + b
	t := s - a
	return wide{s, (a - (s - t)) + (b - t)}
}

func (a wide) add(b wide) wide {
	s, t := exactSum(a.hi, b.hi), exactSum(a.lo, b.lo)
	s = exactSum(s.hi, s.lo+t.hi)
	return exactSum(s.hi, s.lo+t.lo)
}

func (a wide) neg() wide       { return wide{-a.hi, -a.lo} }
func (a wide) sub(b wide) wide { return a.add(b.neg()) }

func (a wide) mul(b wide) wide {
	// The explicit conversion keeps the Go compiler from fusing this product with a later addition.
	p := float64(a.hi * b.hi)
	return exactSum(p, math.FMA(a.hi, b.hi, -p)+(a.hi*b.lo+a.lo*b.hi))
}

func (a wide) div(b wide) wide {
	q := a.hi / b.hi
	return exactSum(q, a.sub(b.mul(wide{hi: q})).hi/b.hi)
}

func (a wide) sqrt() wide {
	r := wide{hi: math.Sqrt(a.hi)}
	return exactSum(r.hi, a.sub(r.mul(r)).hi/(2*r.hi))
}

// series sums a power series, given its first term and a function that computes each further term. It stops when the terms become too
// small to change the sum.
func series(first wide, next func(term wide, n float64) (carried, added wide)) wide {
	sum := first
	for n, term := 1.0, first; ; n++ {
		var added wide
		if term, added = next(term, n); !(math.Abs(added.hi) > 1e-25*math.Abs(sum.hi)) {
			return sum
		}
		sum = sum.add(added)
	}
}

// expm1 returns e^a - 1. |a| must be below 700.
func (a wide) expm1() wide {
	if math.Abs(a.hi) > 0.5 {
		return a.exp().sub(wideOne)
	}
	return series(a, func(t wide, n float64) (wide, wide) { t = t.mul(a).div(wide{hi: n + 1}); return t, t })
}

func (a wide) exp() wide {
	k := math.Round(a.hi / math.Ln2)
	r := a.sub(wideLn2.mul(wide{hi: k})).expm1().add(wideOne)
	return wide{math.Ldexp(r.hi, int(k)), math.Ldexp(r.lo, int(k))}
}

// log returns the natural logarithm of a, which must be positive and finite.
func (a wide) log() wide {
	f, k := math.Frexp(a.hi)
	if f < math.Sqrt2/2 {
		k--
	}
	x := wide{math.Ldexp(a.hi, -k), math.Ldexp(a.lo, -k)}
	s := x.sub(wideOne).div(x.add(wideOne))
	square := s.mul(s)
	half := series(s, func(t wide, n float64) (wide, wide) { t = t.mul(square); return t, t.div(wide{hi: 2*n + 1}) })
	return half.add(half).add(wideLn2.mul(wide{hi: float64(k)}))
}

// sincos returns the sine and the cosine of x. |x| must be below 1e15.
func sincos(x float64) (sin, cos wide) {
	k, r := math.Round(x/(math.Pi/2)), wide{hi: x}
	for _, part := range []float64{1.5707963267948966, 6.123233995736766e-17, -1.4973849048591698e-33} {
		r = r.sub(wide{hi: part}.mul(wide{hi: k}))
	}
	square := r.mul(r).neg()
	sin = series(r, func(t wide, n float64) (wide, wide) { t = t.mul(square).div(wide{hi: 2 * n * (2*n + 1)}); return t, t })
	cos = wideOne.sub(sin.mul(sin)).sqrt()
	for range int64(k) & 3 {
		sin, cos = cos, sin.neg()
	}
	return sin, cos
}

func angle(y, x wide) float64 {
	t := math.Atan2(y.hi, x.hi)
	sin, cos := sincos(t)
	return t + y.mul(cos).sub(x.mul(sin)).hi/(x.hi*cos.hi+y.hi*sin.hi)
}

// This function reports whether x can be multiplied by a number of similar size without overflow or underflow.
func moderate(x float64) bool { return math.Abs(x) > 1e-140 && math.Abs(x) < 1e140 }

// elementary returns the one-argument functions of java.lang.Math by name. Special and extreme arguments are passed to Go's own functions.
func elementary() map[string]func(float64) float64 {
	within := func(low, high float64, rough func(float64) float64, fine func(x wide) float64) func(float64) float64 {
		return func(x float64) float64 {
			if x > low && x < high && x != 0 && (math.Abs(x) > 1e-140 || low == 0) {
				return fine(wide{hi: x})
			}
			return rough(x)
		}
	}
	inf := math.Inf(1)
	leg := func(x wide) wide { return wideOne.sub(x.mul(x)).sqrt() }
	return map[string]func(float64) float64{
		"exp": within(-708, 709.7, math.Exp, func(x wide) float64 { return x.exp().hi }),
		// Go and Java use the same algorithms for expm1, log1p and cbrt.
		"expm1": math.Expm1,
		"log1p": math.Log1p,
		"cbrt":  math.Cbrt,
		"log":   within(0, inf, math.Log, func(x wide) float64 { return x.log().hi }),
		"log10": within(0, inf, math.Log10, func(x wide) float64 { return x.log().div(wideLn10).hi }),
		"sin":   within(-1e15, 1e15, math.Sin, func(x wide) float64 { s, _ := sincos(x.hi); return s.hi }),
		"cos":   within(-1e15, 1e15, math.Cos, func(x wide) float64 { _, c := sincos(x.hi); return c.hi }),
		"tan":   within(-1e15, 1e15, math.Tan, func(x wide) float64 { s, c := sincos(x.hi); return s.div(c).hi }),
		"asin":  within(-1, 1, math.Asin, func(x wide) float64 { return angle(x, leg(x)) }),
		"acos":  within(-1, 1, math.Acos, func(x wide) float64 { return angle(leg(x), x) }),
		"atan":  within(-1e140, 1e140, math.Atan, func(x wide) float64 { return angle(x, wideOne) }),
		"sinh":  within(-700, 700, math.Sinh, func(x wide) float64 { return x.expm1().sub(x.neg().expm1()).hi / 2 }),
		"cosh":  within(-700, 700, math.Cosh, func(x wide) float64 { return x.exp().add(x.neg().exp()).hi / 2 }),
		"tanh":  within(-40, 40, math.Tanh, func(x wide) float64 { e := x.add(x).expm1(); return e.div(e.add(wide{hi: 2})).hi }),
	}
}

func pow(x, y float64) float64 {
	rough := math.Pow(x, y)
	switch {
	case math.IsNaN(y) || math.Abs(x) == 1 && math.IsInf(y, 0):
		return math.NaN()
	case y == 2:
		return x * x
	case !isFinite(rough) || math.Abs(rough) < 1e-300 || math.Abs(x) == 1 || y == 0:
		return rough
	}
	return math.Copysign(wide{hi: math.Abs(x)}.log().mul(wide{hi: y}).exp().hi, rough)
}

func atan2(y, x float64) float64 {
	if !moderate(x) || !moderate(y) {
		return math.Atan2(y, x)
	}
	return angle(wide{hi: y}, wide{hi: x})
}

func hypot(x, y float64) float64 {
	if !moderate(x) || !moderate(y) {
		return math.Hypot(x, y)
	}
	a, b := wide{hi: x}, wide{hi: y}
	return a.mul(a).add(b.mul(b)).sqrt().hi
}
