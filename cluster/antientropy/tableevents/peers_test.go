package tableevents

import (
	"errors"
	"slices"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/vfs"
)

// member returns the log of a node that first started in generation 1 at epoch 10, with the schema of epoch 5.
func member(t *testing.T) *Log {
	g := start(t, vfs.NewMem(), today)
	must(t, g.NoteFirstStart(1, 10, 5))
	return g
}

func TestMissedTruncation(t *testing.T) {
	early, late := today.AddDate(-1, 0, 0).UnixMilli(), today.AddDate(1, 0, 0).UnixMilli()
	for _, c := range []struct {
		name       string
		at         Moment
		seen, want bool
	}{
		{"after the first start, by a slow clock", Moment{1, 10, early}, false, true},
		{"before the first start, by a fast clock", Moment{1, 9, late}, false, false},
		{"in a later generation", Moment{2, 1, early}, false, true},
		{"one in which the node took part", Moment{1, 11, late}, true, false},
		{"a later one of an earlier version", Moment{Millis: late}, false, true},
		{"an earlier one of an earlier version", Moment{Millis: early}, false, false},
	} {
		g, other := member(t), member(t)
		if c.seen {
			must(t, g.NoteMoment(TruncationBegun, c.at, table.ID))
		}
		must(t, errors.Join(other.NoteMoment(TruncationCompleted, c.at, table.ID), g.Learn(other.Records())))
		missed := g.MissedTruncation(table.ID)
		if (missed != nil) != c.want {
			t.Errorf("%s: missed %v, want %v", c.name, missed, c.want)
		}
		must(t, g.NoteCaughtUp([]schema.UUID{table.ID}, missed, nil))
		if g.MissedTruncation(table.ID) != nil || (g.EmptiedAt(table.ID) != 0) != c.want {
			t.Errorf("%s: after catching up, missed %v and emptied at %d", c.name, g.MissedTruncation(table.ID), g.EmptiedAt(table.ID))
		}
	}
}

func TestMissedDrop(t *testing.T) {
	for drop, want := range map[Drop]bool{
		{Table: table.ID, Epoch: 6, Exact: true}: true,
		{Table: table.ID, Epoch: 5, Exact: true}: false, // before the node's first schema
		{Table: table.ID, Epoch: 6}:              false, // the other node has skipped epochs
	} {
		g, other := member(t), member(t)
		must(t, other.NoteDrop(drop, other.Mark()))
		others := []Records{{}, other.Records()}
		missed := g.MissedDrop(others, table.ID)
		if (missed != nil) != want {
			t.Errorf("%+v: missed %v, want %v", drop, missed, want)
		}
		if must(t, g.NoteCaughtUp(nil, nil, missed)); g.MissedDrop(others, table.ID) != nil {
			t.Errorf("%+v is still missed after catching up", drop)
		}
	}
}

// TestLearnFromFastClock checks that another node's clock cannot void the writes which this node keeps.
func TestLearnFromFastClock(t *testing.T) {
	g, fast := member(t), start(t, vfs.NewMem(), today.AddDate(1, 0, 0))
	kept := g.Mark()
	must(t, errors.Join(fast.Note(Truncated, fast.Mark(), table.ID), g.Learn(fast.Records())))
	if at := g.EmptiedAt(table.ID); at == 0 || at >= kept {
		t.Errorf("the table was emptied at %d, and a write is kept at %d", at, kept)
	}
}

// TestIncompleteAfterBareJoin checks that a node which has joined without data is whole only in the ranges that it has repaired since.
func TestIncompleteAfterBareJoin(t *testing.T) {
	g, theirs := member(t), withRepair(t, today.Add(-day))
	incomplete := func(at token.Token) bool {
		return slices.ContainsFunc(g.IncompleteOn(theirs, table.ID, false), func(r token.Range) bool { return r.Contains(at) })
	}
	for joined, want := range map[int64][2]bool{0: {false, false}, 1: {false, true}, today.UnixMilli(): {true, true}} {
		theirs[JoinedBare] = theirs[JoinedBare].With(schema.UUID{}, string(timeValue(joined)))
		if got := [2]bool{incomplete(inside), incomplete(outside)}; got != want {
			t.Errorf("after a join at %d, the repaired and the other range are incomplete: %v", joined, got)
		}
	}
}
