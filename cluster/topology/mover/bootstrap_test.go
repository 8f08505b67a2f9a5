package mover_test

import (
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/testutil/simring"
)

// TestMoves runs the metadata log, the mover and streams on every node. Operators add, decommission, move, remove and
// replace nodes, change the replication, and take moves back, also several at once. Clients write, delete, count and
// compare-and-set meanwhile. Nodes crash, pause and are cut off, most often just after a step of a move or a stream.
// Nothing acknowledged may be lost or come back, every move must end, and no node may keep rows that are not its own.
func TestMoves(t *testing.T) { runMoves(t, 18, false) }

func runMoves(t *testing.T, seeds int, joint bool) map[string]int {
	seen := map[string]int{}
	simring.Many(t, seeds, func(t *testing.T, seed uint64) (got simring.Tally) {
		synctest.Test(t, func(t *testing.T) { got = movesOf(t, seed, seen, joint) })
		return got
	})
	for _, what := range slices.Sorted(maps.Keys(seen)) {
		t.Logf("%7d %s", seen[what], what)
	}
	return seen
}

func movesOf(t *testing.T, seed uint64, seen map[string]int, joint bool) (got simring.Tally) {
	c := simring.NewMovingRing(simring.Empty(t, seed, simring.NewTable(1, types.TInt)).WithSickness(seed), seed, seen)
	defer c.Close()
	c.Joint = c.Joint || joint
	load := startLoad(c, &got)
	history := c.Compete([][]byte{simring.IntBytes(0), simring.IntBytes(1), simring.IntBytes(2), simring.IntBytes(3), simring.IntBytes(4), simring.IntBytes(5)}, &got)
	if !c.Change() {
		return got
	}
	load.check()
	if err := history.Check(30 * time.Second); err != nil {
		t.Error(err)
	}
	got.Trace = c.World.Trace()
	return got
}
