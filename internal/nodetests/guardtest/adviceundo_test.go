package guardtest

import (
	"testing"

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
