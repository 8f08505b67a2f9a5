package materialized

import (
	"bytes"

	"github.com/helenusdb/helenus/storage/row"
)

// A row that leaves a strict view keeps its cells there, hidden by an expired marker, and gets no further updates. If the row returns, the
// update carries the tombstones of the cells that were deleted meanwhile, unless the base table has purged them. The new marker would then
// uncover the deleted values.

// LeftAt returns when a row has left a strict view, in Unix seconds. The result is row.NoLocal if the row is in the view, and 0 if the time
// is no longer known.
func LeftAt(stored *row.Row, now int64) int64 {
	switch {
	case stored.Liveness.IsLive(now):
		return row.NoLocal
	case stored.Liveness.Timestamp != row.NoTimestamp:
		return stored.Liveness.Expiry
	case !stored.Deletion.IsLive():
		return stored.Deletion.Local
	}
	return 0
}

// Leftovers returns tombstones for the live cells of a stored view row that the returning row neither has nor deletes. Each has the
// timestamp of its cell, because a later one could hide a write that is still on its way. The layout is that of the view.
func Leftovers(l *row.Layout, stored, returning *row.Row, now, local int64) (tombstones []row.Cell) {
	var both row.Row
	row.Merge(&both, stored, returning, l)
	rest := cellFinder{l, returning.Cells}
	for i := range both.Cells {
		if c := &both.Cells[i]; c.IsLive(now) && rest.find(c) == nil {
			tombstones = append(tombstones, row.Cell{Column: c.Column, Path: bytes.Clone(c.Path), Timestamp: c.Timestamp, Local: local})
		}
	}
	return tombstones
}

// cellFinder finds cells in a row, in one pass.
type cellFinder struct {
	layout *row.Layout
	cells  []row.Cell
}

// find returns the cell with the column and path of c, or nil. Successive calls must pass cells in their order.
func (f *cellFinder) find(c *row.Cell) *row.Cell {
	for ; len(f.cells) > 0; f.cells = f.cells[1:] {
		switch order := f.layout.CompareCells(&f.cells[0], c); {
		case order == 0:
			return &f.cells[0]
		case order > 0:
			return nil
		}
	}
	return nil
}
