package java

import (
	"math"

	"github.com/helenusdb/helenus/planner/internal/java/syntax"
)

// fits reports whether e is a constant that may be narrowed to a byte, short or char without a cast.
func (e *expr) fits(k kind) bool {
	return e.constant && e.t.kind.isIntegral() && e.t.kind != kLong && k >= kByte && k <= kChar && narrow(k, e.value.n) == e.value.n
}

// assignable reports whether e can be passed to a parameter of type t. Boxing and unboxing are allowed only if boxing is set. Source: JLS
// 5.3.
func assignable(e *expr, t *typ, boxing bool) bool {
	switch from := e.t; {
	case from.kind.isPrimitive() && t.kind.isPrimitive():
		return from.kind.widens(t.kind)
	case from.kind.isPrimitive():
		return boxing && subtype(from.boxed(), t, false)
	case t.kind.isPrimitive():
		return boxing && from.unboxed() != kVoid && from.unboxed().widens(t.kind)
	}
	return subtype(e.t, t, e.loose)
}

// assign converts e for a variable of type t. Source: JLS 5.2.
func (c *compiler) assign(at syntax.Node, e *expr, t *typ) *expr {
	if e.fits(t.unboxed()) {
		e = c.convert(e, primitives[t.unboxed()])
	}
	if !assignable(e, t, true) {
		failAt(at, "Type mismatch: cannot convert from %s to %s", e.t, t)
	}
	return c.convert(e, t)
}

// cast compiles the Java cast (t) e. Source: JLS 5.5.
func (c *compiler) cast(at syntax.Node, e *expr, t *typ) *expr {
	switch {
	case assignable(e, t, true) || e.t.kind.isNumeric() && t.kind.isNumeric():
		return c.convert(e, t)
	case e.t.isReference() && t.isReference() && castable(e.t, t):
		return checked(&expr{t: t, eval: e.eval})
	case e.t.kind == kClass && t.kind.isPrimitive() && subtype(t.boxed(), e.t, false):
		return c.convert(checked(&expr{t: t.boxed(), eval: e.eval}), t)
	}
	failAt(at, "Cannot cast from %s to %s", e.t, t)
	return nil
}

// This function wraps e in a run-time check that throws ClassCastException if the value does not have the static type of e. Type erasure
// makes such values possible.
func checked(e *expr) *expr {
	t, eval := e.t.erased(), e.eval
	if t == tObject || !t.isReference() {
		return e
	}
	return &expr{t: e.t, loose: e.loose, eval: func(m *machine) value {
		v := eval(m)
		if v.o != nil && !isInstance(v.o, t) {
			badCast(v.o, t)
		}
		return v
	}}
}

// convert boxes, unboxes, widens or narrows e to type t. The caller has checked that the conversion is allowed.
func (c *compiler) convert(e *expr, t *typ) *expr {
	from, to, eval := e.t.kind, t.kind, e.eval
	switch {
	case e.t == t:
		return e
	case from.isPrimitive() && to.isPrimitive():
		f := primitiveCast(from, to)
		return c.fold(&expr{t: t, eval: func(m *machine) value { return value{n: f(eval(m).n)} }}, e)
	case from.isPrimitive():
		return &expr{t: t, eval: func(m *machine) value { return value{o: m.box(from, eval(m).n)} }}
	case to.isPrimitive():
		return c.convert(&expr{t: primitives[e.t.unboxed()], eval: func(m *machine) value { return value{n: as[*box](eval(m).o).n} }}, t)
	}
	return &expr{t: t, eval: eval}
}

// narrow drops the high bits of n, as a Java cast to the integer type k does.
func narrow(k kind, n int64) int64 {
	switch k {
	case kByte:
		return int64(int8(n))
	case kShort:
		return int64(int16(n))
	case kChar:
		return int64(uint16(n))
	case kInt:
		return int64(int32(n))
	}
	return n
}

func bitsOf(f float64) int64  { return int64(math.Float64bits(f)) }
func floatOf(n int64) float64 { return math.Float64frombits(uint64(n)) }

// truncate converts a floating-point number to an integer as Java does: NaN becomes 0, and values out of range saturate.
func truncate(k kind, f float64) int64 {
	lowest := int64(math.MinInt32)
	if k == kLong {
		lowest = math.MinInt64
	}
	switch {
	case math.IsNaN(f):
		return 0
	case f <= float64(lowest):
		return narrow(k, lowest)
	case f >= -float64(lowest):
		return narrow(k, ^lowest)
	}
	return narrow(k, int64(f))
}

// primitiveCast returns the conversion between two numeric kinds.
func primitiveCast(from, to kind) func(int64) int64 {
	switch {
	case from.isIntegral() && to.isIntegral():
		return func(n int64) int64 { return narrow(to, n) }
	case from.isIntegral() && to == kFloat:
		return func(n int64) int64 { return bitsOf(float64(float32(n))) }
	case from.isIntegral():
		return func(n int64) int64 { return bitsOf(float64(n)) }
	case to.isIntegral():
		return func(n int64) int64 { return truncate(to, floatOf(n)) }
	case to == kFloat:
		return func(n int64) int64 { return bitsOf(float64(float32(floatOf(n)))) }
	}
	return func(n int64) int64 { return n }
}
