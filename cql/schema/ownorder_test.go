package schema

import (
	"testing"

	"github.com/helenusdb/helenus/cql/types"
)

// TestOrderOfThriftClassIsStored checks that a composite keeps the order in which its rows were written. One that was stored before format
// 15 sorts by its bytes.
func TestOrderOfThriftClassIsStored(t *testing.T) {
	own, err := types.ParseJavaName("CompositeType(Int32Type)")
	if err != nil {
		t.Fatal(err)
	}
	negative, positive := []byte{0, 4, 255, 255, 255, 255, 0}, []byte{0, 4, 0, 0, 0, 1, 0}
	for format, field := range map[byte]*types.Type{15: own, 1: {Kind: types.Custom, Class: own.Class}} {
		encoded := AppendChange(nil, &PutType{&types.Type{Kind: types.UDT, Keyspace: "k", Name: "u", Fields: []string{"f"}, Elems: []*types.Type{field}}})
		decoded, err := DecodeChange(encoded)
		if err != nil || encoded[0] != format {
			t.Fatalf("format %d in place of %d, %v", encoded[0], format, err)
		}
		if order := decoded.(*PutType).Type.Elems[0].Compare(negative, positive); (order < 0) != (format == 15) {
			t.Errorf("in format %d, the order of -1 and 1 is %d", format, order)
		}
	}
}
