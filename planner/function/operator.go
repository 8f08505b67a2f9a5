package function

import (
	"math"
	"math/big"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// This type implements a binary arithmetic operator, with one function for each kind of number. The function in the field "decimal" can
// fail. Its result "what" is the text of the error, or "" on success.
type arithmetic struct {
	name, sign string
	long       func(a, b int64) (n int64, exact bool)
	float      func(a, b float64) float64
	integer    func(a, b *big.Int) *big.Int
	decimal    func(a, b types.BigDecimal) (d types.BigDecimal, what string)
	divides    bool
}

// arithmetics lists the binary operators on numbers.
var arithmetics = []arithmetic{
	{
		name: "_add", sign: "+",
		long:    addExact,
		float:   func(a, b float64) float64 { return a + b },
		integer: func(a, b *big.Int) *big.Int { return new(big.Int).Add(a, b) },
		decimal: func(a, b types.BigDecimal) (types.BigDecimal, string) { return addDecimals(a, b), "" },
	},
	{
		name: "_substract", sign: "-",
		long:    subtractExact,
		float:   func(a, b float64) float64 { return a - b },
		integer: func(a, b *big.Int) *big.Int { return new(big.Int).Sub(a, b) },
		decimal: func(a, b types.BigDecimal) (types.BigDecimal, string) { return addDecimals(a, negated(b)), "" },
	},
	{
		name: "_multiply", sign: "*",
		long:    multiplyExact,
		float:   func(a, b float64) float64 { return a * b },
		integer: func(a, b *big.Int) *big.Int { return new(big.Int).Mul(a, b) },
		decimal: multiplyDecimals,
	},
	{
		name: "_divide", sign: "/", divides: true,
		long:    divideExact,
		float:   func(a, b float64) float64 { return a / b },
		integer: func(a, b *big.Int) *big.Int { return new(big.Int).Quo(a, b) },
		decimal: divideDecimals,
	},
	{
		name: "_modulo", sign: "%", divides: true,
		long:    func(a, b int64) (int64, bool) { return a % b, true },
		float:   math.Mod,
		integer: func(a, b *big.Int) *big.Int { return new(big.Int).Rem(a, b) },
		decimal: remainderDecimals,
	},
}

// maxVarintBytes is the maximum total length of the operands in varint and decimal arithmetic, about 39000 digits.
// Deviation: Cassandra has no limit.
const maxVarintBytes = 16 << 10

// operatorFunctions returns the functions of the operators. Source: OperationFcts.
func operatorFunctions() []*Function {
	var all []*Function
	for i := range arithmetics {
		op := &arithmetics[i]
		for _, a := range numbers {
			all = sliceutil.Append(all, numbers, func(b *types.Type) *Function { return op.function(a, b, resultType(a, b)) })
		}
	}
	for _, t := range numbers {
		all = append(all, scalar(Negation, list(t), t, func(args [][]byte) ([]byte, error) { return negate(t, args[0]) }))
	}
	for _, v := range [][3]*types.Type{
		{types.TText, types.TText, types.TText}, {types.TAscii, types.TAscii, types.TAscii},
		{types.TText, types.TAscii, types.TText}, {types.TAscii, types.TText, types.TText},
	} {
		all = append(all, scalar("_add", v[:2:2], v[2], func(args [][]byte) ([]byte, error) {
			return append(append([]byte{}, args[0]...), args[1]...), nil
		}))
	}
	for name, sign := range map[string]int64{"_add": 1, "_substract": -1} {
		all = sliceutil.Append(all, list(types.TTimestamp, types.TDate), func(t *types.Type) *Function { return temporal(name, sign, t) })
	}
	return all
}

// resultType returns the type of an operation on two numbers. For two integer types it is the wider type. Otherwise the size of the wider
// operand decides. The result is a float for up to four bytes, a double for up to eight bytes, and a decimal beyond that. Source:
// NumberType, OperationFcts.
func resultType(a, b *types.Type) *types.Type {
	if a.Kind == types.Counter {
		a = types.TBigint
	}
	if b.Kind == types.Counter {
		b = types.TBigint
	}
	width := max(widthOf(a), widthOf(b))
	switch {
	case !a.IsInteger() || !b.IsInteger():
		switch {
		case width > 8:
			return types.TDecimal
		case width > 4:
			return types.TDouble
		}
		return types.TFloat
	case width == 1:
		return types.TTinyint
	case width == 2:
		return types.TSmallint
	case width == 4:
		return types.TInt
	case width == 8:
		return types.TBigint
	}
	return types.TVarint
}

// widthOf returns the number of bytes of a numeric type, 16 for varint and decimal.
func widthOf(t *types.Type) int {
	switch t.Kind {
	case types.Tinyint:
		return 1
	case types.Smallint:
		return 2
	case types.Int, types.Float:
		return 4
	case types.Bigint, types.Double:
		return 8
	}
	return 16
}

// function returns the Function that applies the operator to operands of the two given types.
func (op *arithmetic) function(a, b, ret *types.Type) *Function {
	return scalar(op.name, list(a, b), ret, func(args [][]byte) ([]byte, error) {
		v, what := op.apply(ret, decode(a, args[0]), decode(b, args[1]), len(args[0])+len(args[1]))
		if what != "" {
			return nil, op.failure(a, b, what)
		}
		return v, nil
	})
}

// failure returns the error of a failed operation.
func (op *arithmetic) failure(a, b *types.Type, what string) error {
	text := "the operation '" + a.String() + " " + op.sign + " " + b.String() + "' failed: " + what
	return cql.FunctionError("system", op.name, []string{a.String(), b.String()}, text)
}

// This method computes the result of the operation. The result "what" is the text of an error, or "" on success.
func (op *arithmetic) apply(ret *types.Type, a, b number, size int) (v []byte, what string) {
	switch {
	case ret.Kind == types.Varint:
		m := b.integer()
		if op.divides && m.Sign() == 0 {
			return nil, "BigInteger divide by zero"
		}
		if size > maxVarintBytes {
			return nil, "The operands are too long"
		}
		return types.AppendVarint(nil, op.integer(a.integer(), m)), ""
	case isSmallInteger(ret):
		m := b.long()
		if op.divides && m == 0 {
			return nil, "/ by zero"
		}
		n, exact := op.long(a.long(), m)
		if !exact || !fits(ret, n) {
			return nil, overflowText(ret)
		}
		return appendInteger(ret, n), ""
	case ret.Kind == types.Float:
		return types.AppendFloat32(nil, float32(op.float(float64(a.float()), float64(b.float())))), ""
	case ret.Kind == types.Double:
		return types.AppendFloat64(nil, op.float(a.double(), b.double())), ""
	}
	return op.applyDecimal(a, b, size)
}

// applyDecimal computes the result with decimals.
func (op *arithmetic) applyDecimal(a, b number, size int) (v []byte, what string) {
	x, ok := a.operand()
	if !ok {
		return nil, notDecimal(a.f)
	}
	y, ok := b.operand()
	if !ok {
		return nil, notDecimal(b.f)
	}
	if op.divides && y.Unscaled.Sign() == 0 {
		switch {
		case op.sign == "%" && x.Unscaled.Sign() == 0:
			return nil, "Division undefined"
		case op.sign == "%":
			return nil, "Division by zero"
		}
		return nil, "BigInteger divide by zero"
	}
	if size > maxVarintBytes {
		return nil, "The operands are too long"
	}
	d, what := op.decimal(x, y)
	if what != "" {
		return nil, what
	}
	return types.AppendDecimal(nil, d), ""
}

// notDecimal returns the error for NaN and infinities in decimal arithmetic.
func notDecimal(f float64) string {
	if f != f {
		return "A NaN cannot be converted into a decimal"
	}
	return "An infinite number cannot be converted into a decimal"
}

// negated returns -d.
func negated(d types.BigDecimal) types.BigDecimal {
	return types.BigDecimal{Unscaled: new(big.Int).Neg(d.Unscaled), Scale: d.Scale}
}

// negate returns -v.
func negate(t *types.Type, v []byte) ([]byte, error) {
	x := decode(t, v)
	switch t.Kind {
	case types.Varint:
		return types.AppendVarint(nil, new(big.Int).Neg(x.n)), nil
	case types.Decimal:
		return types.AppendDecimal(nil, negated(x.d)), nil
	case types.Float:
		return types.AppendFloat32(nil, -float32(x.f)), nil
	case types.Double:
		return types.AppendFloat64(nil, -x.f), nil
	}
	return negateInteger(Negation, t, x.i)
}

// This function returns the operator that adds a duration to a timestamp or date, or subtracts the duration from it.
func temporal(name string, sign int64, t *types.Type) *Function {
	op := &arithmetic{name: name, sign: operators[name]}
	return scalar(name, list(t, types.TDuration), t, func(args [][]byte) ([]byte, error) {
		d, err := types.ParseDurationBytes(args[1])
		if err != nil {
			return nil, err
		}
		ms, exact := addDuration(millisOf(t, args[0]), d, sign)
		switch {
		case t.Kind == types.Date && d.Nanos != 0:
			return nil, op.failure(t, types.TDuration, "The duration must have a day precision. Was: "+string(d.Append(nil)))
		case d.Nanos%1e6 != 0:
			return nil, op.failure(t, types.TDuration, "The duration must have a millisecond precision. Was: "+string(d.Append(nil)))
		case !exact || (t.Kind == types.Date && !isDate(ms)):
			return nil, op.failure(t, types.TDuration, outOfRange(t))
		case t.Kind == types.Date:
			return dateOf(ms), nil
		}
		return timestampOf(ms), nil
	})
}
