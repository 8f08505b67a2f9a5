package java

import (
	"math"

	"github.com/helenusdb/helenus/planner/internal/java/syntax"
)

func (c *compiler) unary(n *syntax.Unary) *expr {
	var e *expr
	if l, ok := n.Of.(*syntax.Literal); ok {
		e = c.literal(l, n.Op == "-")
	} else {
		e = c.value(n.Of)
	}
	k := e.t.unboxed()
	switch {
	case n.Op == "(":
		return e
	case n.Op == "!" && k == kBoolean:
		e = c.branches(c.convert(e, tBoolean))
		of := e.eval
		return c.fold(&expr{t: tBoolean, ifTrue: e.ifFalse, ifFalse: e.ifTrue, eval: func(m *machine) value { return value{n: of(m).n ^ 1} }}, e)
	case n.Op == "!" || !k.isNumeric() || n.Op == "~" && !k.isIntegral():
		failAt(n, "The operator %s is undefined for the argument type(s) %s", n.Op, e.t)
	}
	k = max(k, kInt)
	e = c.convert(e, primitives[k])
	of, eval := e.eval, e.eval
	switch {
	case n.Op == "~":
		eval = func(m *machine) value { return value{n: ^of(m).n} }
	case n.Op == "-" && k.isIntegral():
		eval = func(m *machine) value { return value{n: narrow(k, -of(m).n)} }
	case n.Op == "-":
		eval = func(m *machine) value { return float(-floatOf(of(m).n)) }
	}
	return c.fold(&expr{t: e.t, eval: eval}, e)
}

func undefined(at syntax.Node, op string, l, r *expr) {
	failAt(at, "The operator %s is undefined for the argument type(s) %s, %s", op, l.t, r.t)
}

// logical compiles && and ||.
func (c *compiler) logical(n *syntax.Binary) *expr {
	and := n.Op == "&&"
	given := c.value(n.L)
	l := c.branches(given)
	if c.assigned = l.ifFalse; and {
		c.assigned = l.ifTrue
	}
	r := c.branches(c.value(n.R))
	if l.t.unboxed() != kBoolean || r.t.unboxed() != kBoolean {
		undefined(n, n.Op, l, r)
	}
	e, decides := &expr{t: tBoolean, ifTrue: l.ifTrue.and(r.ifTrue), ifFalse: r.ifFalse}, int64(1)
	if and {
		e.ifTrue, e.ifFalse, decides = r.ifTrue, l.ifFalse.and(r.ifFalse), 0
	}
	c.assigned = e.ifTrue.and(e.ifFalse)
	left, right := c.convert(l, tBoolean).eval, c.convert(r, tBoolean).eval
	e.eval = func(m *machine) value {
		if v := left(m); v.n == decides {
			return v
		}
		return right(m)
	}
	return c.fold(e, l, r)
}

// binary compiles an operator that evaluates both operands.
func (c *compiler) binary(at syntax.Node, op string, l, r *expr) *expr {
	x, y := l.t.unboxed(), r.t.unboxed()
	equality := op == "==" || op == "!="
	// k is the type to which both operands are promoted.
	k := max(x, y, kInt)
	switch {
	case op == "+" && (l.t == tString || r.t == tString):
		return c.fold(concatenation(l, r), l, r)
	case equality && l.t.isReference() && r.t.isReference():
		if !castable(l.t, r.t) {
			failAt(at, "Incompatible operand types %s and %s", l.t, r.t)
		}
		left, right, want := l.eval, r.eval, op == "=="
		return c.fold(&expr{t: tBoolean, eval: func(m *machine) value { return boolean((left(m).o == right(m).o) == want) }}, l, r)
	case x == kBoolean && y == kBoolean && (equality || op == "&" || op == "|" || op == "^"):
		k = kBoolean
	case !x.isNumeric() || !y.isNumeric():
		undefined(at, op, l, r)
	case op == "<<" || op == ">>" || op == ">>>":
		if !y.isIntegral() {
			undefined(at, op, l, r)
		}
		k, r = max(x, kInt), c.convert(r, primitives[y])
	}
	left, right := c.convert(l, primitives[k]).eval, c.convert(r, primitives[k]).eval
	e := &expr{t: tBoolean}
	if k >= kFloat {
		e.eval = compareFloats(op, left, right)
	} else {
		e.eval = compareIntegers(op, left, right)
	}
	if e.eval == nil {
		if e.t = primitives[k]; k >= kFloat {
			e.eval = floatOperator(op, k, left, right)
		} else {
			e.eval = integerOperator(op, k, left, right)
		}
	}
	if e.eval == nil {
		undefined(at, op, l, r)
	}
	return c.fold(e, l, r)
}

func concatenation(l, r *expr) *expr {
	left, right, x, y := l.eval, r.eval, l.t.kind, r.t.kind
	return &expr{t: tString, eval: func(m *machine) value {
		a := m.textOf(x, left(m))
		return m.join(a, m.textOf(y, right(m)))
	}}
}

func compareIntegers(op string, l, r code) code {
	switch op {
	case "==":
		return func(m *machine) value { return boolean(l(m).n == r(m).n) }
	case "!=":
		return func(m *machine) value { return boolean(l(m).n != r(m).n) }
	case "<":
		return func(m *machine) value { return boolean(l(m).n < r(m).n) }
	case "<=":
		return func(m *machine) value { return boolean(l(m).n <= r(m).n) }
	case ">":
		return func(m *machine) value { return boolean(l(m).n > r(m).n) }
	case ">=":
		return func(m *machine) value { return boolean(l(m).n >= r(m).n) }
	}
	return nil
}

func compareFloats(op string, l, r code) code {
	holds := map[string]func(a, b float64) bool{
		"==": func(a, b float64) bool { return a == b }, "!=": func(a, b float64) bool { return a != b },
		"<": func(a, b float64) bool { return a < b }, "<=": func(a, b float64) bool { return a <= b },
		">": func(a, b float64) bool { return a > b }, ">=": func(a, b float64) bool { return a >= b },
	}[op]
	if holds == nil {
		return nil
	}
	return func(m *machine) value { return boolean(holds(floatOf(l(m).n), floatOf(r(m).n))) }
}

// divisor returns n. It throws ArithmeticException if n is zero.
func divisor(n int64) int64 {
	if n == 0 {
		throw(cArithmetic, "/ by zero")
	}
	return n
}

// integerOperator returns the closure that evaluates the binary operator op on ints, longs or booleans.
func integerOperator(op string, k kind, l, r code) code {
	// The variable "spare" is the number of high bits in an int64 that the Java type does not use. The variable "places" is the mask for a
	// shift distance.
	spare, places := uint8(32), int64(31)
	if k == kLong {
		spare, places = 0, 63
	}
	wrap := func(n int64) value { return value{n: n << spare >> spare} }
	switch op {
	case "+":
		return func(m *machine) value { return wrap(l(m).n + r(m).n) }
	case "-":
		return func(m *machine) value { return wrap(l(m).n - r(m).n) }
	case "*":
		return func(m *machine) value { return wrap(l(m).n * r(m).n) }
	case "/":
		return func(m *machine) value { return wrap(l(m).n / divisor(r(m).n)) }
	case "%":
		return func(m *machine) value { return wrap(l(m).n % divisor(r(m).n)) }
	case "&":
		return func(m *machine) value { return value{n: l(m).n & r(m).n} }
	case "|":
		return func(m *machine) value { return value{n: l(m).n | r(m).n} }
	case "^":
		return func(m *machine) value { return value{n: l(m).n ^ r(m).n} }
	case "<<":
		return func(m *machine) value { return wrap(l(m).n << (r(m).n & places)) }
	case ">>":
		return func(m *machine) value { return value{n: l(m).n >> (r(m).n & places)} }
	}
	return func(m *machine) value { return wrap(int64(uint64(l(m).n) << spare >> spare >> (r(m).n & places))) }
}

// floatOperator returns the closure that evaluates op on floats or doubles, or nil if op is not defined for them. Floats are computed as
// doubles and then rounded, which gives the same result for these operators.
func floatOperator(op string, k kind, l, r code) code {
	f := map[string]func(a, b float64) float64{
		"+": func(a, b float64) float64 { return a + b }, "-": func(a, b float64) float64 { return a - b },
		"*": func(a, b float64) float64 { return a * b }, "/": func(a, b float64) float64 { return a / b }, "%": math.Mod,
	}[op]
	switch {
	case f == nil:
		return nil
	case k == kFloat:
		return func(m *machine) value { return float(float64(float32(f(floatOf(l(m).n), floatOf(r(m).n))))) }
	}
	return func(m *machine) value { return float(f(floatOf(l(m).n), floatOf(r(m).n))) }
}
