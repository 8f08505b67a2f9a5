package function

import (
	"cmp"
	"math"
	"math/big"

	"github.com/helenusdb/helenus/cql/types"
)

// aggregateFunctions returns count, sum and avg. Source: AggregateFcts.
func aggregateFunctions() []*Function {
	rows := func() Accumulator { return new(rowCount) }
	all := []*Function{
		{Name: "countRows", Return: types.TBigint, New: rows, Pure: true},
		{Name: "count_rows", Return: types.TBigint, New: rows, Pure: true},
		{Name: "count", Args: list(types.TBlob), Return: types.TBigint, New: func() Accumulator { return new(valueCount) }, Pure: true},
	}
	for _, t := range numbers {
		all = append(all,
			&Function{Name: "sum", Args: list(t), Return: t, New: func() Accumulator { return newSum(t) }, Pure: true},
			&Function{Name: "avg", Args: list(t), Return: t, New: func() Accumulator { return newAverage(t) }, Pure: true})
	}
	return all
}

// extremeFactories returns min and max, which accept any type.
func extremeFactories() map[string]*factory {
	of := func(sign int) *factory {
		return &factory{params: []param{anyParam()}, make: func(name string, args []*types.Type, _ *types.Type) (*Function, error) {
			begin := func() Accumulator { return &extreme{t: args[0], sign: sign} }
			return &Function{Name: name, Args: args, Return: args[0], New: begin, Pure: true}, nil
		}}
	}
	return map[string]*factory{"min": of(-1), "max": of(1)}
}

// rowCount counts rows.
type rowCount int64

// Add counts a row.
func (c *rowCount) Add([][]byte) error { *c++; return nil }

// Result returns the count.
func (c *rowCount) Result() ([]byte, error) { return types.AppendInt64(nil, int64(*c)), nil }

// valueCount counts non-null values.
type valueCount int64

// Add counts the value unless it is null.
func (c *valueCount) Add(args [][]byte) error {
	if args[0] != nil {
		*c++
	}
	return nil
}

// Result returns the count.
func (c *valueCount) Result() ([]byte, error) { return types.AppendInt64(nil, int64(*c)), nil }

// extreme keeps the lowest or greatest value.
type extreme struct {
	t    *types.Type
	sign int
	best []byte
	any  bool
}

// Add keeps the value if it is the lowest or greatest so far.
func (e *extreme) Add(args [][]byte) error {
	v := args[0]
	if v != nil && (!e.any || e.t.Compare(v, e.best)*e.sign > 0) {
		e.best, e.any = append(e.best[:0], v...), true
	}
	return nil
}

// Result returns the lowest or greatest value, or null if there was no value.
func (e *extreme) Result() ([]byte, error) {
	if !e.any {
		return nil, nil
	}
	return append([]byte{}, e.best...), nil
}

// newSum returns an accumulator for the sum of values of type t. The result has the same type.
func newSum(t *types.Type) Accumulator {
	switch {
	case t.IsFloating():
		return &floatSum{t: t}
	case isSmallInteger(t):
		return &integerSum{t: t}
	}
	return &bigSum{t: t}
}

// newAverage returns an accumulator for the average of values of type t. The result has the same type.
func newAverage(t *types.Type) Accumulator {
	switch {
	case t.IsFloating():
		return &floatSum{t: t, average: true}
	case t.Kind == types.Decimal:
		return &decimalAverage{}
	case isSmallInteger(t) && t.Kind != types.Bigint && t.Kind != types.Counter:
		return &integerSum{t: t, average: true}
	}
	return &bigSum{t: t, average: true}
}

// integerSum adds integers of up to 64 bits. The average is rounded toward zero; without values it is 0.
type integerSum struct {
	t          *types.Type
	average    bool
	sum, count int64
	// wraps says how often sum has passed the highest int64, less how often it has passed the lowest. Only the total must fit the type, so
	// the outcome does not depend on the order of the values.
	wraps int64
}

// add adds n to the sum.
func (s *integerSum) add(n int64) {
	sum, exact := addExact(s.sum, n)
	if !exact {
		s.wraps += int64(cmp.Compare(n, 0))
	}
	s.sum = sum
}

// Add adds the value unless it is null.
func (s *integerSum) Add(args [][]byte) error {
	if !isNull(s.t, args[0]) {
		s.add(decode(s.t, args[0]).i)
		s.count++
	}
	return nil
}

// Result returns the sum or average, 0 without values.
func (s *integerSum) Result() ([]byte, error) {
	n := s.sum
	if s.average && s.count > 0 {
		n /= s.count
	}
	if s.wraps != 0 || !fits(s.t, n) {
		return nil, overflowError("sum", s.t)
	}
	return appendInteger(s.t, n), nil
}

// bigSum adds varints and decimals. It also computes the average of bigints, whose sum may exceed 64 bits.
type bigSum struct {
	t       *types.Type
	average bool
	sum     big.Int
	decimal types.BigDecimal
	count   int64
}

// Add adds the value unless it is null.
func (s *bigSum) Add(args [][]byte) error {
	if isNull(s.t, args[0]) {
		return nil
	}
	x := decode(s.t, args[0])
	s.count++
	if s.t.Kind != types.Decimal {
		s.sum.Add(&s.sum, x.integer())
		return nil
	}
	if s.decimal.Unscaled == nil {
		s.decimal.Unscaled = new(big.Int)
	}
	s.decimal = addDecimals(s.decimal, x.d)
	return nil
}

// Result returns the sum or average, 0 without values.
func (s *bigSum) Result() ([]byte, error) {
	if s.t.Kind == types.Decimal {
		if s.decimal.Unscaled == nil {
			s.decimal.Unscaled = new(big.Int)
		}
		return types.AppendDecimal(nil, s.decimal), nil
	}
	n := new(big.Int).Set(&s.sum)
	if s.average && s.count > 0 {
		n.Quo(n, big.NewInt(s.count))
	}
	if s.t.Kind == types.Varint {
		return types.AppendVarint(nil, n), nil
	}
	return appendInteger(s.t, lowBits(n)), nil
}

// decimalAverage computes the average of decimals, rounded to the largest scale of the values.
//
// Cassandra updates a running average for each value, and rounds each update, so that its result drifts and stops moving (CASSANDRA-18470).
// That result is used only where it is correctly rounded. It then decides between two results that are equally near.
type decimalAverage struct {
	sum, running types.BigDecimal
	count        int64
}

// Add updates the average unless the value is null.
func (a *decimalAverage) Add(args [][]byte) error {
	if len(args[0]) == 0 {
		return nil
	}
	x := decode(types.TDecimal, args[0]).d
	if a.count++; a.count == 1 {
		a.sum.Unscaled, a.running.Unscaled = new(big.Int), new(big.Int)
	}
	a.sum = addDecimals(a.sum, x)
	// Compute running += (x - running) / count. The quotient has the scale of the difference, and is rounded half to even.
	diff := addDecimals(x, negated(a.running))
	step := types.BigDecimal{Unscaled: divideHalfEven(diff.Unscaled, big.NewInt(a.count)), Scale: diff.Scale}
	a.running = addDecimals(a.running, step)
	return nil
}

// Result returns the average, 0 without values.
func (a *decimalAverage) Result() ([]byte, error) {
	if a.count == 0 {
		return types.AppendDecimal(nil, types.BigDecimal{Unscaled: new(big.Int)}), nil
	}
	count := big.NewInt(a.count)
	miss := new(big.Int).Mul(a.running.Unscaled, count)
	miss.Sub(miss, a.sum.Unscaled)
	if a.running.Scale == a.sum.Scale && miss.Lsh(miss, 1).CmpAbs(count) <= 0 {
		return types.AppendDecimal(nil, a.running), nil
	}
	return types.AppendDecimal(nil, types.BigDecimal{Unscaled: divideHalfEven(a.sum.Unscaled, count), Scale: a.sum.Scale}), nil
}

// divideHalfEven returns a/b rounded to the nearest integer, half to even. b must be positive.
func divideHalfEven(a, b *big.Int) *big.Int {
	q, r := new(big.Int).QuoRem(a, b, new(big.Int))
	c := r.Lsh(r, 1).CmpAbs(b)
	if c > 0 || c == 0 && q.Bit(0) == 1 {
		q.Add(q, big.NewInt(int64(a.Sign())))
	}
	return q
}

// floatSum adds floats, and compensates for rounding errors.
type floatSum struct {
	t                         *types.Type
	average                   bool
	sum, compensation, simple float64
	count                     int64
	// shrunk is true once the sum for an average has overflowed. From then on, the sums hold their values times shrinkFactor. Cassandra goes on
	// with decimals instead, and rounds the average to as few digits as the values have.
	shrunk bool
}

// shrinkFactor keeps the sum of any number of doubles finite. As a power of two, it changes no digits.
const shrinkFactor = 0x1p-64

// Add adds the value unless it is null.
func (s *floatSum) Add(args [][]byte) error {
	if isNull(s.t, args[0]) {
		return nil
	}
	f := decode(s.t, args[0]).f
	s.count++
	if s.average && !s.shrunk && math.IsInf(s.sum+(f-s.compensation), 0) {
		s.shrunk = true
		s.sum *= shrinkFactor
		s.compensation *= shrinkFactor
		s.simple *= shrinkFactor
	}
	if s.shrunk {
		f *= shrinkFactor
	}
	s.simple += f
	y := f - s.compensation
	t := s.sum + y
	s.compensation = (t - s.sum) - y
	s.sum = t
	return nil
}

// Result returns the sum or average, 0 without values.
func (s *floatSum) Result() ([]byte, error) {
	f := s.sum - s.compensation
	if math.IsNaN(f) && math.IsInf(s.simple, 0) {
		f = s.simple
	}
	if s.average && s.count > 0 {
		f /= float64(s.count)
	}
	if s.shrunk {
		f /= shrinkFactor
	}
	if s.t.Kind == types.Float {
		return types.AppendFloat32(nil, float32(f)), nil
	}
	return types.AppendFloat64(nil, f), nil
}
