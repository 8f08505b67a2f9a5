package console

import (
	"math"
	"testing"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
)

func TestCell(t *testing.T) {
	long := func(n uint64) []byte { return wire.AppendLong(nil, int64(n)) }
	for _, c := range []struct {
		of    *types.Type
		value []byte
		want  any
	}{
		{types.TText, nil, nil},
		{types.TText, []byte{}, ""},
		{types.TText, []byte(`"null"`), `"null"`},
		{types.TInt, []byte{}, [2]string{"", `""`}},
		{types.TBigint, long(math.MaxInt64), [2]string{"9223372036854775807", "9223372036854775807"}},
		{types.TDouble, long(math.Float64bits(math.NaN())), [2]string{"NaN", "null"}},
		{types.TBlob, []byte{0xca, 0xfe}, [2]string{"0xcafe", `"0xcafe"`}},
		{types.TTimestamp, long(1), [2]string{"1970-01-01 00:00:00.001Z", `"1970-01-01 00:00:00.001Z"`}},
	} {
		if got := cell(c.of, c.value); got != c.want {
			t.Errorf("%v %x: %q, want %q", c.of, c.value, got, c.want)
		}
	}
}
