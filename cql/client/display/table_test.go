package display

import (
	"bytes"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/types"
)

// TestLargeCells checks that a large value is printed like any other, although its cell keeps no text.
func TestLargeCells(t *testing.T) {
	f, value := Default(), bytes.Repeat([]byte("é\n"), largeValue)
	printed := func(c Cell) string {
		var out strings.Builder
		name := f.TextCell(Red, "v")
		table := Table{Names: []Cell{name, name}, Rows: [][]Cell{{c, name}, {name, c}}}
		table.Write(&out, true)
		table.WriteExpanded(&out, 0)
		return out.String()
	}
	for _, f.Color = range []bool{false, true} {
		for _, of := range []*types.Type{types.TBlob, types.TText} {
			c, text := f.Cell(of, value), string(f.Append(nil, of, value))
			if c.text != "" || printed(c) != printed(Cell{text: text, width: width(text)}) {
				t.Errorf("a large %s keeps %d bytes, or is printed differently", of, len(c.text))
			}
		}
	}
}
