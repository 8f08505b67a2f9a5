package csvcopy

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/csvtext"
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
		for _, d := range []csvtext.Dialect{csvtext.NewDialect(",", `"`, `\`), csvtext.NewDialect("§", `"`, `"`)} {
			read := func(text string) (csvtext.Record, error) {
				r := csvtext.Reader{Dialect: d, Next: script.NewLines(strings.NewReader(text)).Next, Limit: 1 << 30}
				return r.Read()
			}
			read(a + b)
			text := d.AppendRow(nil, 3, func(dst []byte, i int) []byte { return append(dst, want[i]...) }, nil)
			var pieces strings.Builder
			large := &largeRow{columns: slices.Repeat([]wire.ColumnSpec{{Type: types.TText}}, 3), values: [][]byte{[]byte(want[0]), []byte(a), []byte(b)}}
			if err := (&options{Dialect: d}).writeLarge(&pieces, large); err != nil || pieces.String() != string(text) {
				t.Errorf("%q is written in pieces as %q: %v", text, &pieces, err)
			}
			if rec, err := read(string(text)); err != nil || rec.Problem != nil || !slices.Equal(rec.Fields, want) {
				t.Errorf("%q is read as %q: %v, %v", text, rec.Fields, rec.Problem, err)
			}
		}
	})
}
