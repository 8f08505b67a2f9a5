package valuetext

import (
	"testing"
	"unicode/utf8"

	"github.com/helenusdb/helenus/cql/client/display"
	"github.com/helenusdb/helenus/cql/types"
)

// FuzzConvert checks that a value is refused, or else valid.
func FuzzConvert(f *testing.F) {
	f.Add("{'a': [(1, 2024-01-01)], b: []}")
	f.Add("0x")
	f.Add("}")
	format := display.Default()
	nested, _ := types.Parse("map<text, frozen<list<tuple<int, date>>>>", nil)
	f.Fuzz(func(t *testing.T, s string) {
		for _, of := range []*types.Type{
			nested, types.VectorOf(types.TFloat, 2), types.TBlob, types.TDate, types.TTime, types.TTimestamp, types.TTimeuuid, types.TDuration, types.TDecimal, types.TInet,
		} {
			if v, err := (Parser{Format: &format}).Append([]byte{}, of, s); err == nil && utf8.ValidString(s) && (len(v) == 0 && of != types.TBlob || of.Validate(v) != nil) {
				t.Errorf("%q as %s is %x", s, of, v)
			}
		}
	})
}
