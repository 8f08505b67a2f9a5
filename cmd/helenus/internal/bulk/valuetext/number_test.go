package valuetext

import (
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/types"
)

// TestLongNumbers checks that a number which is too long for a literal can be loaded and unloaded.
func TestLongNumbers(t *testing.T) {
	digits := strings.Repeat("1234567890", 5000)
	for typ, text := range map[*types.Type]string{types.TVarint: "-" + digits, types.TDecimal: digits + ".5"} {
		v, err := NewConverter(Style{}, 1<<20).Append(nil, typ, Datum{Kind: Text, Text: text})
		if got := AppendField(nil, typ, v); err != nil || string(got) != text {
			t.Errorf("a %s comes back as %.20s: %v", typ, got, err)
		}
	}
}
