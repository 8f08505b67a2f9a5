package migration

import (
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/planner"
)

// TestLateWriteInWindow deletes a row through another node, long after a conditional write has inserted it. The deletion's timestamp lies
// between the two clusters' timestamps of the insertion, or well before both.
func TestLateWriteInWindow(t *testing.T) {
	for offset, exact := range map[int64]bool{0: false, -1e6: true} {
		script(t, func(m *move, lives []*life) {
			m.copySnapshots(lives[0])
			insert, late := m.markerWrite(planner.Insert, 1), m.markerWrite(planner.Delete, 1)
			insert.NotExists = true
			m.decide(lives[1], insert)
			time.Sleep(10 * lateAfter)
			m.write(lives[0], m.cellWrite(1)) // hides the marker from the comparison
			lives[0].event(func() { late.Timestamp = m.here.row(m.rows, key(1)).Liveness.Timestamp + offset })
			m.write(lives[2], late)
			if said, switched := lives[0].verifyAndSwitch(); switched != exact || strings.Contains(said, flawTexts[flawOrder]) == exact {
				m.Errorf("a deletion %d µs after the estimate: the switch says: %s", offset, said)
			}
		})
	}
}

func TestFullPeriodsForgetNothing(t *testing.T) {
	var s periods
	for i := range int64(3 * maxPeriods) {
		s.add(period{Key: 1, From: 10 * i, To: 10*i + 1})
	}
	for at, want := range map[int64]int{-1: 0, 0: 1, 10 * maxPeriods: 1, 30*maxPeriods - 15: 0, 30*maxPeriods - 10: 1} {
		if got := s.contested([]period{{Key: 1, From: at, To: at}}); len(got) != want || len(s.list) > maxPeriods {
			t.Errorf("the timestamp %d meets %d tables among %d periods", at, len(got), len(s.list))
		}
	}
}
