package checkup

import (
	"fmt"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
)

const undoCheck = "undo"

func usesUndo(c *Cluster) bool {
	return slices.ContainsFunc(c.answered(), func(n Node) bool { return n.Facts.Undo.Window > 0 })
}

// undoReach says how far back all nodes with an undo window reach.
func undoReach(c *Cluster) string {
	var reaches []int64
	for _, n := range c.answered() {
		if n.Facts.Undo.Window > 0 {
			reaches = append(reaches, n.Facts.Undo.Reach)
		}
	}
	return fmt.Sprintf(" It reaches back %v.", time.Duration(slices.Min(reaches))*time.Second)
}

func undoWindows(c *Cluster) []operations.Finding {
	return slices.Concat(
		c.onNodes(func(f *Facts) bool { return f.Undo.Window == 0 }, "The undo window is off on %s, so copies of earlier times may be refused.",
			"Set the same undo_window on all nodes, and restart them.", ""),
		c.onNodes(func(f *Facts) bool { return f.Undo.Crowded }, "A lack of disk space has cut the undo window to less than half on %s.",
			"Add disk space, or shorten undo_window. This finding ends when the history has grown back to half of the window.", ""))
}
