package backup

import (
	"testing"

	"github.com/helenusdb/helenus/cql/types"
)

// TestExtendsComparesInnerFields checks that a type does not take the values of a backup if a type inside it has other fields.
func TestExtendsComparesInnerFields(t *testing.T) {
	outer := func(inner ...string) *types.Type {
		address := &types.Type{Kind: types.UDT, Frozen: true, Fields: inner, Elems: []*types.Type{types.TText, types.TText}}
		return &types.Type{Kind: types.UDT, Fields: []string{"site"}, Elems: []*types.Type{address}}
	}
	old := outer("street", "city")
	if !extends(outer("street", "city"), old) || extends(outer("city", "street"), old) {
		t.Error("the inner fields do not decide")
	}
}
