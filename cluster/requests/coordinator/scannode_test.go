package coordinator_test

import (
	"slices"
	"testing"

	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

// TestScanOfManyRanges reads every other range of a node, with more partitions than one answer holds. A new replica gets its
// Paxos state that way.
func TestScanOfManyRanges(t *testing.T) {
	r := simring.New(t, 1, 1, 1)
	defer r.Close()
	f, n := farRing{r, r.Nodes[0]}, r.Nodes[0]
	var all, want, got []token.Token
	for k := range 3 * answer.MaxRows {
		m := f.rowOf(r.Table, k, k, 1)
		f.put(m, 1)
		all = append(all, m.Token)
	}
	slices.SortFunc(all, token.Token.Compare)
	var ranges []request.KeyRange
	for i := 0; i+70 < len(all); i += 140 {
		ranges, want = append(ranges, request.Between(token.Range{Start: all[i], End: all[i+70]})), append(want, all[i+1:i+71]...)
	}
	err := n.Coord.ScanNode(t.Context(), n.Self, r.Table, ranges, coordinator.AskData, func(p *answer.Partition) error {
		got = append(got, p.Token)
		return nil
	})
	if err != nil || !slices.Equal(slices.Compact(got), want) {
		t.Errorf("%d partitions, want %d: %v", len(got), len(want), err)
	}
}
