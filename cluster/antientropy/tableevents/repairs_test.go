package tableevents

import (
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/repair/autorepair"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestAddenda checks that a repair writes as much with many ranges as with few, and that a restart finds each repair and no other.
func TestAddenda(t *testing.T) {
	const rounds = 4
	written := map[int]int{}
	for _, ranges := range []int{8, 64} {
		disk := vfs.NewMem()
		g := start(t, disk, today)
		g.AllowsAddenda = func() bool { return true }
		repair := func(i int) autorepair.Repaired {
			at := int64(i % ranges)
			return autorepair.Repaired{Ranges: token.Ranges{{Start: token.FromInt64(at), End: token.FromInt64(at + 1)}}, At: today.Add(time.Duration(i) * time.Second)}
		}
		var before Records
		for i := range rounds * ranges {
			must(t, g.NoteRepairs(table.ID, repair(i)))
			after, err := g.stored(t.Context())
			must(t, err)
			for id, value := range after[repaired].All() {
				if value != before[repaired].At(id) {
					written[ranges] += len(value)
				}
			}
			before = after
		}
		expect := func(latest time.Time) {
			t.Helper()
			again := restart(t, g, disk, today)
			for i := (rounds - 1) * ranges; i < rounds*ranges; i++ {
				if got := again.RepairedAt(table.ID, repair(i).Ranges); got.Unix() != min(repair(i).At.Unix(), latest.Unix()) {
					t.Fatalf("repair %d has the time %v", i, got)
				}
			}
		}
		expect(today.Add(day))
		must(t, g.LowerRepairs(today))
		expect(today)
		for i := range 3 {
			must(t, g.NoteRepairs(table.ID, repair(i)))
		}
		must(t, g.NoteDrop(Drop{Table: table.ID}, 1))
		must(t, g.NoteRepairs(table.ID))
		expect(time.Time{})
	}
	if few, many := written[8]/8/rounds, written[64]/64/rounds; many > few*5/4 {
		t.Errorf("a repair writes %d bytes with 8 ranges, and %d with 64", few, many)
	}
}
