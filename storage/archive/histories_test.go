package archive

import (
	"math"
	"testing"

	"github.com/helenusdb/helenus/storage/commitlog"
)

// TestReplacedLog lets a new log go on from each record of an old one, whose second segment has a client's write.
func TestReplacedLog(t *testing.T) {
	for first, refused := range map[uint64]bool{1: false, 5: true, 11: true, 15: false, 21: false} {
		all := chains{}
		all.add(commitlog.ArchivedSegment{ID: 1, Log: 1, Created: 1, First: 1, Records: 10})
		all.add(commitlog.ArchivedSegment{ID: 2, Log: 1, Created: 3, First: 11, Records: 10})
		all.add(commitlog.ArchivedSegment{ID: 3, Log: 1, Created: 4, First: 21, Records: 1})
		all.add(commitlog.ArchivedSegment{ID: 9, Log: 2, Created: 5, First: first, Records: 1})
		all[1].ofClients[2] = true
		for _, at := range []int64{4, math.MaxInt64} {
			r := restore{to: Target{Snapshot: &Position{Log: 1, Time: 2}}, goal: Point{at, at}}
			r.line = newTimeline(r.goal)
			if err := r.checkOneHistory(all); (err != nil) != (refused && at > 4) {
				t.Errorf("a log from record %d, and a restore up to %d: %v", first, at, err)
			}
		}
	}
}
