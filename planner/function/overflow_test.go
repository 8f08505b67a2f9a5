package function

import (
	"bytes"
	"errors"
	"math"
	"math/big"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/types"
)

var fixedIntegers = []*types.Type{types.TTinyint, types.TSmallint, types.TInt, types.TBigint}

// edges returns the values of t around 0, around the square root of its range, and at the ends of its range.
func edges(t *types.Type) []int64 {
	low := lowest(t)
	root := new(big.Int).Sqrt(big.NewInt(-(low + 1))).Int64()
	return []int64{low, low + 1, low / 2, -root - 1, -root, -2, -1, 0, 1, 2, root, root + 1, -(low / 2), -(low + 2), -(low + 1)}
}

// holds reports whether t has as many bits as n needs.
func holds(t *types.Type, n *big.Int) bool {
	return len(types.AppendVarint(nil, n)) <= len(appendInteger(t, 0))
}

func isOverflow(err error) bool {
	return err != nil && strings.Contains(err.Error(), "as in CAST(x AS")
}

// judgeExact expects the exact result if it fits t, and otherwise the error of an overflow.
func judgeExact(t *testing.T, typ *types.Type, want *big.Int, got []byte, err error) {
	t.Helper()
	switch {
	case !holds(typ, want):
		if !isOverflow(err) {
			t.Errorf("%v does not fit %s, but the result is %x, %v", want, typ, got, err)
		}
	case err != nil || decode(typ, got).i != want.Int64():
		t.Errorf("the %s result is %x, %v; want %v", typ, got, err, want)
	}
}

func TestOperatorsDoNotWrap(t *testing.T) {
	binary := map[string]func(z, x, y *big.Int) *big.Int{
		"_add": (*big.Int).Add, "_substract": (*big.Int).Sub, "_multiply": (*big.Int).Mul, "_divide": (*big.Int).Quo, "_modulo": (*big.Int).Rem,
	}
	for name, model := range binary {
		for _, left := range fixedIntegers {
			for _, right := range fixedIntegers {
				f := exact(t, name, list(left, right))
				for _, a := range edges(left) {
					for _, b := range edges(right) {
						if b == 0 && (name == "_divide" || name == "_modulo") {
							continue
						}
						v, err := f.Call(nil, [][]byte{appendInteger(left, a), appendInteger(right, b)})
						judgeExact(t, f.Return, model(new(big.Int), big.NewInt(a), big.NewInt(b)), v, err)
					}
				}
			}
		}
	}
	for name, model := range map[string]func(z, x *big.Int) *big.Int{Negation: (*big.Int).Neg, "abs": (*big.Int).Abs} {
		for _, typ := range fixedIntegers {
			for _, a := range edges(typ) {
				v, err := exact(t, name, list(typ)).Call(nil, [][]byte{appendInteger(typ, a)})
				judgeExact(t, typ, model(new(big.Int), big.NewInt(a)), v, err)
			}
		}
	}
}

// TestSumJudgesItsTotal divides drawn values among partial sums, which may overflow although the total does not.
func TestSumJudgesItsTotal(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, typ := range fixedIntegers {
		total, part, values := MergerOf(newSum(typ)), MergerOf(newSum(typ)), edges(typ)
		for range 500 {
			total.Reset()
			want := new(big.Int)
			for range 1 + random.IntN(3) {
				part.Reset()
				for range random.IntN(6) {
					n := values[random.IntN(len(values))]
					want.Add(want, big.NewInt(n))
					if err := part.Add([][]byte{appendInteger(typ, n)}); err != nil {
						t.Fatal(err)
					}
				}
				total.Merge(part)
			}
			v, err := total.Result()
			judgeExact(t, typ, want, v, err)
		}
	}
}

// wrapsInCassandra reports whether the result of a recorded call does not fit its type. It repeats the call with varints.
func wrapsInCassandra(t *testing.T, f *Function, values [][]byte) bool {
	argument := func(i int) *types.Type { return f.Args[min(i, len(f.Args)-1)] }
	sums := strings.HasSuffix(f.Name, "sum")
	if f.Name == "collection_sum" {
		values, _ = types.AllElements(values[0], 1)
		argument = func(int) *types.Type { return f.Return }
	}
	var wide [][]byte
	var wideTypes []*types.Type
	for i, v := range values {
		wide, wideTypes = append(wide, types.AppendVarint(nil, decode(argument(i), v).integer())), append(wideTypes, types.TVarint)
	}
	var v []byte
	var err error
	if sums {
		v, err = accumulate(newSum(types.TVarint), wide)
	} else {
		v, err = exact(t, f.Name, wideTypes).Call(nil, wide)
	}
	return errors.Is(err, errOverflow) || (err == nil && !holds(f.Return, types.ParseVarintBytes(v)))
}

// TestTimesDoNotWrap moves times up to the ends of their types, and one step beyond.
func TestTimesDoNotWrap(t *testing.T) {
	date := func(days int32) []byte { return types.AppendDate(nil, days) }
	const year = 365 * dayMillis
	for _, c := range []struct {
		operator string
		typ      *types.Type
		from     []byte
		by       string
		want     []byte
	}{
		{"_add", types.TDate, date(math.MaxInt32 - 1), "1d", date(math.MaxInt32)},
		{"_add", types.TDate, date(math.MaxInt32), "1d", nil},
		{"_add", types.TDate, date(0), "10000000y", nil},
		{"_substract", types.TDate, date(math.MinInt32 + 1), "1d", date(math.MinInt32)},
		{"_substract", types.TDate, date(math.MinInt32), "1d", nil},
		{"_add", types.TTimestamp, timestampOf(math.MaxInt64 - 1), "1ms", timestampOf(math.MaxInt64)},
		{"_add", types.TTimestamp, timestampOf(math.MaxInt64), "1ms", nil},
		{"_add", types.TTimestamp, timestampOf(math.MaxInt64 - year/2), "1y", nil},
		{"_add", types.TTimestamp, timestampOf(math.MinInt64), "400y", timestampOf(math.MinInt64 + 400*year + 97*dayMillis)},
		{"_substract", types.TTimestamp, timestampOf(math.MinInt64), "1mo", nil},
	} {
		by, err := types.TDuration.FromString(c.by)
		if err != nil {
			t.Fatal(err)
		}
		got, err := exact(t, c.operator, list(c.typ, types.TDuration)).Call(nil, [][]byte{c.from, by})
		if !bytes.Equal(got, c.want) || (err == nil) == (c.want == nil) {
			t.Errorf("%s of %x and %s is %x, %v; want %x", c.operator, c.from, c.by, got, err, c.want)
		}
	}
	if got, err := exact(t, "to_date", list(types.TTimestamp)).Call(nil, [][]byte{timestampOf(math.MaxInt64)}); err == nil {
		t.Errorf("the date of the last timestamp is %x", got)
	}
}

func TestTimeuuidBoundsKeepTheirOrder(t *testing.T) {
	const year1, year2000, year9999 = -62135596800000, 946684800000, 253402214400000
	for _, name := range []string{"min_timeuuid", "max_timeuuid"} {
		var before []byte
		for _, ms := range []int64{math.MinInt64, year1, 0, year2000, year9999, math.MaxInt64} {
			got, err := exact(t, name, list(types.TTimestamp)).Call(nil, [][]byte{timestampOf(ms)})
			if err != nil || types.TTimeuuid.Compare(before, got) > 0 {
				t.Errorf("%s(%d) is %x, %v, after %x", name, ms, got, err, before)
			}
			before = got
		}
	}
}
