package csvcopy

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/helenusdb/helenus/cql/client/display"
	"github.com/helenusdb/helenus/cql/client/script"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
)

// FuzzRecord checks that any fields are read as they were written, and that any text can be read as CSV.
func FuzzRecord(f *testing.F) {
	f.Add(`"a"`, "b\\\r\n,\\")
	f.Add("\r", `\"§`)
	f.Fuzz(func(t *testing.T, a, b string) {
		if !utf8.ValidString(a) || !utf8.ValidString(b) {
			return
		}
		want := []string{"first", a, b}
		for _, d := range []dialect{newDialect(",", `"`, `\`), newDialect("§", `"`, `"`)} {
			read := func(text string) (record, error) {
				r := recordReader{dialect: d, next: script.NewLines(strings.NewReader(text)).Next, limit: 1 << 30}
				return r.read()
			}
			read(a + b)
			text := d.appendRow(nil, 3, func(dst []byte, i int) []byte { return append(dst, want[i]...) })
			var pieces strings.Builder
			large := &largeRow{columns: slices.Repeat([]wire.ColumnSpec{{Type: types.TText}}, 3), values: [][]byte{[]byte(want[0]), []byte(a), []byte(b)}}
			if err := (&options{dialect: d}).writeLarge(&pieces, large); err != nil || pieces.String() != string(text) {
				t.Errorf("%q is written in pieces as %q: %v", text, &pieces, err)
			}
			if rec, err := read(string(text)); err != nil || rec.problem != nil || !slices.Equal(rec.fields, want) {
				t.Errorf("%q is read as %q: %v, %v", text, rec.fields, rec.problem, err)
			}
		}
	})
}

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
			if v, err := (converter{Format: &format}).append([]byte{}, of, s); err == nil && utf8.ValidString(s) && (len(v) == 0 && of != types.TBlob || of.Validate(v) != nil) {
				t.Errorf("%q as %s is %x", s, of, v)
			}
		}
	})
}
