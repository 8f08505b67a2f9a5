package function

import (
	"math"
	"math/big"
	"math/rand/v2"
	"testing"

	"github.com/helenusdb/helenus/cql/types"
)

// TestDecimalAverage compares averages with exact fractions. An average must have the largest scale of its values, and be rounded correctly.
func TestDecimalAverage(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	fraction := func(d types.BigDecimal) *big.Rat { return new(big.Rat).SetFrac(d.Unscaled, pow10(int64(d.Scale))) }
	for range 200 {
		var values [][]byte
		sum, scale, drift := new(big.Rat), int32(0), random.Int64N(7)-3
		for i := range 1 + random.Int64N(100) {
			d := types.BigDecimal{Unscaled: big.NewInt(random.Int64N(20) + i*drift), Scale: random.Int32N(3)}
			values, scale = append(values, types.AppendDecimal(nil, d)), max(scale, d.Scale)
			sum.Add(sum, fraction(d))
		}
		v, err := accumulate(newAverage(types.TDecimal), values)
		if err != nil {
			t.Fatal(err)
		}
		got, _ := types.ParseDecimalBytes(v)
		want := sum.Quo(sum, big.NewRat(int64(len(values)), 1))
		miss := new(big.Rat).Sub(fraction(got), want)
		if got.Scale != scale || miss.Abs(miss).Cmp(fraction(types.BigDecimal{Unscaled: big.NewInt(5), Scale: scale + 1})) > 0 {
			t.Fatalf("the average of %d values is %s, want %s with %d decimal places", len(values), got.AppendText(nil), want.FloatString(5), scale)
		}
	}
}

// TestAverageOfHugeDoubles averages doubles whose sum overflows.
func TestAverageOfHugeDoubles(t *testing.T) {
	const huge = 1.7e308
	for _, c := range []struct {
		values []float64
		want   float64
	}{
		{[]float64{huge, huge, -huge}, huge / 3},
		{[]float64{huge, huge, -huge, -huge, 5}, 1},
		{[]float64{math.MaxFloat64, math.MaxFloat64, math.MaxFloat64, math.MaxFloat64}, math.MaxFloat64},
		{[]float64{huge, huge, math.Inf(-1)}, math.Inf(-1)},
		{[]float64{huge, huge, math.NaN()}, math.NaN()},
	} {
		var values [][]byte
		for _, f := range c.values {
			values = append(values, types.AppendFloat64(nil, f))
		}
		v, err := accumulate(newAverage(types.TDouble), values)
		if err != nil || types.TDouble.Compare(v, types.AppendFloat64(nil, c.want)) != 0 {
			t.Errorf("the average of %v is %v, %v; want %v", c.values, types.Float64(v), err, c.want)
		}
	}
}
