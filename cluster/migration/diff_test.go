package migration

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/row"
)

// TestEditList follows a list through random changes. Stored in the order of their ids, the elements must be the origin's.
func TestEditList(t *testing.T) {
	col := &schema.Column{Type: types.ListOf(types.TInt, false)}
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 0))
		var ours, theirs []row.Cell
		for step := range 50 {
			e, at := row.Cell{Value: []byte{byte(r.IntN(3))}, Timestamp: int64(step / 4)}, r.IntN(len(theirs)+1)
			if at < len(theirs) && r.IntN(3) == 0 {
				theirs = slices.Delete(theirs, at, at+1)
			} else {
				theirs = slices.Insert(theirs, at, e)
			}
			gone, added := judge{}.editList(col, ours, theirs, r.Uint64())
			if at == len(ours) && (len(gone) != 0 || len(added) != 1) {
				t.Fatalf("seed %d: an append removes %d elements and adds %d", seed, len(gone), len(added))
			}
			ours = slices.DeleteFunc(slices.Concat(ours, added), func(c row.Cell) bool {
				return slices.ContainsFunc(gone, func(g row.Cell) bool { return bytes.Equal(g.Path, c.Path) })
			})
			slices.SortFunc(ours, func(a, b row.Cell) int { return row.ComparePaths(row.PathType(col.Type), a.Path, b.Path) })
			if !slices.EqualFunc(ours, theirs, func(a, b row.Cell) bool { return a.Value[0] == b.Value[0] && a.Timestamp == b.Timestamp }) {
				t.Fatalf("seed %d, step %d:\n got %v\nwant %v", seed, step, ours, theirs)
			}
		}
	}
}
