package parquetfile

import (
	"testing"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
)

// TestEditedNumberKeepsItsValue covers a file in which another tool has changed the numbers, but not their scales.
func TestEditedNumberKeepsItsValue(t *testing.T) {
	for written, want := range map[string]string{"5.000": "5.0", "5": "5.0", "5.250": "5.250"} {
		n, _ := types.ParseDecimal(written)
		if got := string(withScale(n, 1).AppendText(nil)); got != want {
			t.Errorf("%s becomes %s", written, got)
		}
	}
}

func TestUniformColumnRefusesAnotherScale(t *testing.T) {
	for written, fits := range map[string]bool{"5.00": true, "5": false} {
		n, _ := types.ParseDecimal(written)
		e := NewEncoder(Layout{Columns: []wire.ColumnSpec{{Name: "v", Type: types.TDecimal}}, Scales: []int{2}, Uniform: []bool{true}})
		if err := e.Add([][][]byte{{types.AppendDecimal(nil, n)}}); (err == nil) != fits {
			t.Errorf("%s: %v", written, err)
		}
	}
}
