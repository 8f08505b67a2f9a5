package envelope

import (
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
)

func TestOddEncodings(t *testing.T) {
	for _, c := range []struct {
		of         *types.Type
		usual, odd []byte
	}{
		{types.TVarint, []byte{0, 0x80}, []byte{0, 1}},
		{types.TVarint, []byte{0xff, 0x7f}, []byte{0xff, 0xff}},
		{types.TDecimal, []byte{0, 0, 0, 0, 1}, []byte{0, 0, 0, 0, 0, 1}},
		{types.TBoolean, []byte{1}, []byte{2}},
	} {
		table := &schema.Table{PartitionKey: []*schema.Column{{Type: c.of}}}
		if HasOddKey(&Change{Table: table, Key: c.usual}) || !HasOddKey(&Change{Table: table, Key: c.odd}) {
			t.Errorf("of the keys %x and %x, only the second is odd", c.usual, c.odd)
		}
	}
}
