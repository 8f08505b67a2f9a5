package guardtest

import (
	"slices"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

var undoSituations = []situation{
	{"a node without an undo window", []string{"The undo window is off"}, func(t *testing.T) *operator {
		o := newOperator(t, "a b c", threeReplicas, "undo_window", "1h")
		o.startAgain(o.machines[1].stop(), "undo_window", "0s")
		o.remedies["Set the same undo_window"] = func(string) { o.change("undo_window", "1h") }
		return o
	}},
	{"no room for the undo window", []string{"has cut the undo window"}, func(t *testing.T) *operator {
		o := operatorWithBlobs(t, "undo_window", "2m")
		m := o.machines[1]
		must(t, vfs.WriteFile(m.disk, "other", make([]byte, blobRows*blobBytes)))
		o.leaveFree(m, 15)
		o.remedies["Add disk space"] = func(string) { o.leaveFree(m, 50) }
		return o
	}},
}

// TestUndoHistoryOutlastsItsSetting starts a node without its undo window, which keeps the history, and then with 0s, which deletes it.
func TestUndoHistoryOutlastsItsSetting(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		o := newOperator(t, "a", oneReplica, "undo_window", "1h")
		m := o.machines[0]
		history := func() []string {
			names, _ := m.disk.List("data/commitlog/undo") // the folder goes with the history
			return names
		}
		before := history()
		delete(o.usual, "undo_window")
		o.startAgain(m.stop())
		if len(before) == 0 || !slices.Contains(history(), before[0]) {
			t.Errorf("the history had %v, and has %v", before, history())
		}
		stopped := m.stop()
		must(t, m.disk.Remove(smallfile.Protections.Path("data"))) // version 0.5.0 has not recorded its window
		o.startAgain(stopped)
		if !slices.Contains(history(), before[0]) {
			t.Errorf("without a record of the window, the history has %v", history())
		}
		o.startAgain(m.stop(), "undo_window", "0s")
		if left := history(); len(left) > 0 {
			t.Errorf("with 0s, the history has %v", left)
		}
	})
}
