package function

import (
	"math"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
)

// Integer arithmetic fails if its result does not fit its type. Only a CAST drops bits. Deviation: in Cassandra, integers wrap around.

// lowest returns the lowest value of an integer type of fixed length.
func lowest(t *types.Type) int64 {
	switch t.Kind {
	case types.Tinyint:
		return math.MinInt8
	case types.Smallint:
		return math.MinInt16
	case types.Int:
		return math.MinInt32
	}
	return math.MinInt64
}

// fits reports whether n is a value of t, which is an integer type of fixed length.
func fits(t *types.Type, n int64) bool {
	low := lowest(t)
	return low <= n && n <= -(low+1)
}

// overflowText says that a result does not fit its type t, and how to avoid that.
func overflowText(t *types.Type) string {
	wider := types.TBigint
	if lowest(t) == math.MinInt64 {
		wider = types.TVarint
	}
	return outOfRange(t) + ". Compute with a wider type, as in CAST(x AS " + wider.String() + ")"
}

// overflowError returns the error of a function whose result does not fit t, the type of its argument.
func overflowError(name string, t *types.Type) error {
	call := "the function '" + name + "(" + t.String() + ")'"
	if name == Negation {
		call = "the operation '-" + t.String() + "'"
	}
	return cql.FunctionError("system", name, []string{t.String()}, call+" failed: "+overflowText(t))
}

// negateInteger returns -n as type t, for the function of the given name.
func negateInteger(name string, t *types.Type, n int64) ([]byte, error) {
	if n == lowest(t) {
		return nil, overflowError(name, t)
	}
	return appendInteger(t, -n), nil
}

// addExact returns the low 64 bits of a + b, and whether they are the whole result. The next three functions do likewise.
func addExact(a, b int64) (int64, bool) {
	n := a + b
	return n, (n > a) == (b > 0)
}

func subtractExact(a, b int64) (int64, bool) {
	n := a - b
	return n, (n < a) == (b > 0)
}

func multiplyExact(a, b int64) (int64, bool) {
	n := a * b
	if b == 0 {
		return n, true
	}
	quotient, exact := divideExact(n, b)
	return n, exact && quotient == a
}

func divideExact(a, b int64) (int64, bool) { return a / b, a != math.MinInt64 || b != -1 }
