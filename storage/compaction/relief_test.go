package compaction

import (
	"fmt"
	"math"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/sstable"
)

// TestGainOfStripe estimates what the merge of a stripe may free. All its SSTables overlap.
func TestGainOfStripe(t *testing.T) {
	const now = 1000
	rows := func(id string, count int64) *Table {
		return &Table{ID: id, Size: count * 10_000, Keys: count, Rows: count, MeanCells: 1, CreationMs: now * 1000}
	}
	deletions := &Table{ID: "deletions", Size: 1000, Keys: 50, CreationMs: now * 1000, DropTimes: []sstable.DropTime{{Second: now - 1, Count: 50}}}
	for name, c := range map[string]struct {
		tables      []*Table
		least, most float64
	}{
		"merged":       {[]*Table{rows("old", 100)}, 0, 0},
		"overwritten":  {[]*Table{rows("old", 75), rows("new", 25)}, 0.24, 0.26},
		"half deleted": {[]*Table{rows("old", 100), deletions}, 0.45, 0.55},
	} {
		s := &Strategies{o: parseOptions(nil)}
		if got := s.gain(&Inventory{Now: now}, c.tables); got < c.least || got > c.most {
			t.Errorf("%s: the gain is %.3f, want %v to %v", name, got, c.least, c.most)
		}
	}
}

// between returns an SSTable that lies between two token prefixes.
func between(id string, first, last uint64, size int64) *Table {
	return &Table{ID: id, Size: size, First: Key{Token: token.Token{Prefix: first}}, Last: Key{Token: token.Token{Prefix: last}}}
}

// TestRoomForCutThatNoLongerFits has 32 stripes and a flushed SSTable, whose cut needs more room than the merge of a stripe. Writes must
// leave that room even after they have taken a part of it, but only while a merge is due.
func TestRoomForCutThatNoLongerFits(t *testing.T) {
	work := func(tables []*Table, room int64) relief {
		c := Crowding{Capacity: 4000, Room: room, LaterRoom: room, SmallStripe: 170, LargeStripe: 190, Largest: 190, Piece: 500, LeastStripe: 640, Stage: Tight}
		return NewStrategies(&schema.Table{}).relief(&Inventory{Tables: tables, All: tables, Crowding: c})
	}
	tables := []*Table{between("flushed", 0, math.MaxUint64, 10)}
	for i := range uint64(32) {
		tables = append(tables, between(fmt.Sprint(i), i<<59+1, i<<59+1<<58, 100))
	}
	if got := work(tables, 200); got.due {
		t.Errorf("without overwrites: %+v", got)
	}
	tables = append(tables, between("overwrites", 1, 1<<58, 50))
	if roomy, scarce := work(tables, 350), work(tables, 200); roomy.need <= 200 || scarce.need != roomy.need || !scarce.due {
		t.Errorf("with room for the cut: %+v, and without: %+v", roomy, scarce)
	}
}

// TestSmallCutWaitsForLargeOnes has a small SSTable that is due for a cut, while a large one waits for the cut of another. The small one
// must wait only if room is scarce.
func TestSmallCutWaitsForLargeOnes(t *testing.T) {
	tables := []*Table{between("running", 0, math.MaxUint64, 1000), between("waiting", 0, math.MaxUint64, 1000), between("small", 0, math.MaxUint64, 100)}
	for room, starts := range map[int64]bool{1100: false, 2000: true} {
		c := Crowding{Capacity: 4000, Room: room - 900, LaterRoom: room, SmallStripe: 170, LargeStripe: 190, Largest: 190, Piece: 500, LeastStripe: 64, Stage: Striped}
		task := NewStrategies(&schema.Table{}).Next(&Inventory{Tables: tables, All: tables, Running: idSet{"running": true}, Crowding: c})
		if (task != nil) != starts {
			t.Errorf("with a room of %d, the task is %+v", room, task)
		}
	}
}

// TestRoomOfRunningSteps checks that writes leave room to all background steps together. An operator's step only tries, and gets none.
func TestRoomOfRunningSteps(t *testing.T) {
	m := NewManager(Options{})
	m.disk.crowding = Crowding{Stage: Capped, Capacity: 2000}
	m.jobs = map[*Job]bool{{need: 100}: true, {need: 200}: true, {need: 500, trying: true}: true}
	if m.publishWanted(); m.Squeeze(300) != 1 || m.Squeeze(400) != 0 {
		t.Errorf("the squeeze is %v at the room of the steps, and %v at a twentieth of the capacity from it", m.Squeeze(300), m.Squeeze(400))
	}
}

// TestAllFilesCount has an SSTable whose keys or indexes take ten times as much as its Data.db.
func TestAllFilesCount(t *testing.T) {
	heavy := between("heavy", 0, math.MaxUint64, 290)
	heavy.AllFiles = 2900
	for stage, pieces := range map[Stage]int{Capped: 4, Striped: 32} {
		c := Crowding{Stage: stage, Capacity: 6400, Room: 3500, LaterRoom: 3500}
		c.setSizes(1)
		tables := []*Table{heavy}
		if task := NewStrategies(&schema.Table{}).Next(&Inventory{Tables: tables, All: tables, Crowding: c}); task == nil || len(task.Bounds)+1 != pieces {
			t.Errorf("in stage %d, the task is %+v", stage, task)
		}
	}
}
