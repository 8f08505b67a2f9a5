package index

import (
	"bytes"
	"cmp"
	"math/rand/v2"
	"testing"

	"github.com/helenusdb/helenus/cql/types"
)

// TestTermsKeepOrder holds terms to the order of values: they may tie where values differ, unless they claim to be exact.
func TestTermsKeepOrder(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	draw := func(least, most int) []byte {
		b := make([]byte, least+random.IntN(most-least+1))
		for i := range b {
			b[i] = []byte{0, 0, 1, 10, 0x10, 0x7f, 0x80, 0xf8, 0xff, 0xff}[random.IntN(10)]
		}
		return b
	}
	for typ, size := range map[*types.Type][2]int{
		types.TBoolean: {1, 1}, types.TTinyint: {1, 1}, types.TSmallint: {2, 2}, types.TInt: {4, 4}, types.TBigint: {8, 8}, types.TFloat: {4, 4},
		types.TDouble: {8, 8}, types.TDate: {4, 4}, types.TTime: {8, 8}, types.TTimestamp: {8, 8}, types.TUUID: {16, 16}, types.TTimeuuid: {16, 16},
		types.TInet: {4, 16}, types.TVarint: {1, 12}, types.TDecimal: {5, 16},
	} {
		for range 5000 {
			a, b := draw(size[0], size[1]), draw(size[0], size[1])
			if random.IntN(2) == 0 { // values that begin alike
				copy(b, a[:random.IntN(len(a))])
			}
			if random.IntN(100) == 0 {
				a = []byte{}
			}
			x, exact := AppendTerm(nil, typ, a)
			y, _ := AppendTerm(nil, typ, b)
			if got, want := bytes.Compare(x, y), cmp.Compare(typ.Compare(a, b), 0); got != want && (got != 0 || exact) {
				t.Fatalf("%s: %x and %x compare as %d, their terms %x and %x as %d", typ, a, b, want, x, y, got)
			}
		}
	}
}

// TestEqualTuples has one value in two forms: a missing field is null, and a decimal may have more zeros.
func TestEqualTuples(t *testing.T) {
	typ := types.TupleOf(types.TDecimal, types.TInt)
	a := types.AppendField(nil, []byte{0, 0, 0, 0, 1})
	b := types.AppendField(types.AppendField(nil, []byte{0, 0, 0, 1, 10}), nil)
	x, _ := AppendTerm(nil, typ, a)
	if y, _ := AppendTerm(nil, typ, b); typ.Compare(a, b) != 0 || !bytes.Equal(x, y) || len(x) == 0 {
		t.Errorf("the terms are %x and %x", x, y)
	}
}
