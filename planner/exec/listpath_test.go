package exec

import (
	"slices"
	"testing"

	"github.com/helenusdb/helenus/cql/types"
)

// TestListPathsFollowBallots checks the order of the elements that conditional writes add. It has no Writer, and so no clock.
func TestListPathsFollowBallots(t *testing.T) {
	var list [][]byte
	for ballot := int64(1.7e15); ballot < 1.7e15+3; ballot++ {
		st := &writeState{conditional: true, timestamp: ballot}
		for range 300 {
			first, last := st.listPath(true), st.listPath(false)
			list = append(slices.Insert(list, 0, first[:]), last[:])
		}
	}
	for i := range list[1:] {
		if err := types.TTimeuuid.Validate(list[i]); err != nil || types.TTimeuuid.Compare(list[i], list[i+1]) >= 0 {
			t.Fatalf("%x is not before %x: %v", list[i], list[i+1], err)
		}
	}
}
