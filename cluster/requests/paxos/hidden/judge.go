package hidden

import (
	"bytes"
	"slices"

	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Verdict says whether the stored data would hide any part of a change. Its zero value means that they would not.
type Verdict struct {
	// Soon is the highest timestamp up to the horizon that would hide a part, or put a new list element out of order. It is 0 if there is none.
	Soon int64
	// Late is the highest timestamp beyond the horizon that would hide a part, or 0.
	Late int64
}

// judging compares one change with the data that a Watch has kept.
type judging struct {
	*Watch
	Verdict
	horizon int64
}

// Judge compares a change with what has been read. The change must have the ballot as its timestamp. The horizon is the highest timestamp
// for which the caller would wait.
func (w *Watch) Judge(m *request.Mutation, horizon int64) (Verdict, error) {
	if w.deletion.IsLive() && w.ranges == nil && w.static == nil && w.newer == nil && !w.layout.Drops {
		return Verdict{}, nil
	}
	j := judging{Watch: w, horizon: horizon}
	changes := m.Changes()
	for changes.Next() {
		if !changes.Row && !changes.Static {
			j.deletes(&changes.Change)
		}
	}
	var written row.Row
	err := m.EachRow(&written, func(clustering []byte) {
		if clustering == nil {
			j.writes(&written, w.static, w.deletion.Timestamp)
		} else {
			j.writes(&written, w.stored(written.Clustering), w.deletedAt(written.Clustering))
		}
	})
	return j.Verdict, err
}

// stored returns the copy of a row that has newer data, or nil.
func (w *Watch) stored(clustering [][]byte) *row.Row {
	i, found := slices.BinarySearchFunc(w.newer, clustering, func(r *row.Row, at [][]byte) int {
		return row.CompareClustering(w.read.Table, r.Clustering, at)
	})
	if !found {
		return nil
	}
	return w.newer[i]
}

// deletedAt returns the highest timestamp of the newer partition and range deletions that cover a row.
func (w *Watch) deletedAt(clustering [][]byte) int64 {
	at, t := w.deletion.Timestamp, w.read.Table
	for _, r := range w.ranges {
		if r.start.CompareRow(t, clustering) > 0 && r.end.CompareRow(t, clustering) < 0 {
			at = max(at, r.timestamp)
		}
	}
	return at
}

// meets records that a part of the change competes with stored data that have the given timestamp.
func (j *judging) meets(timestamp int64) {
	switch {
	case timestamp > j.horizon:
		j.Late = max(j.Late, timestamp)
	case timestamp >= j.ballot:
		j.Soon = max(j.Soon, timestamp)
	}
}

// deletes judges the deletion of a range or of the partition.
func (j *judging) deletes(c *request.Change) {
	if !c.Range && j.static != nil {
		j.deletesRow(j.static)
	}
	t := j.read.Table
	for _, r := range j.newer {
		if !c.Range || !c.Slice.BeforeStart(t, r.Clustering) && !c.Slice.AfterEnd(t, r.Clustering) {
			j.deletesRow(r)
		}
	}
}

// deletesRow judges the deletion of a stored row.
func (j *judging) deletesRow(stored *row.Row) {
	if stored.Liveness.IsLive(j.read.Now) {
		j.meets(stored.Liveness.Timestamp)
	}
	j.deletesCells(stored.Cells)
}

func (j *judging) deletesCells(stored []row.Cell) {
	for i := range stored {
		if c := &stored[i]; c.IsLive(j.read.Now) {
			j.meets(c.Timestamp)
		}
	}
}

// noRow stands for a row without newer data.
var noRow = &row.Row{Liveness: row.NoLiveness, Deletion: row.Live}

// writes judges the change of one row. The stored row may be nil. "deleted" is the timestamp of the partition or range deletion above it.
func (j *judging) writes(written, stored *row.Row, deleted int64) {
	if stored == nil {
		stored = noRow
	}
	deleted = max(deleted, stored.Deletion.Timestamp)
	if !written.Deletion.IsLive() {
		j.deletesRow(stored)
	}
	switch marker := written.Liveness; {
	case marker.Timestamp == row.NoTimestamp:
	case stored.Liveness.Timestamp > deleted && stored.Liveness.Expiry == marker.Expiry: // the row has such a marker already
	default:
		j.meets(max(deleted, stored.Liveness.Timestamp))
	}
	for _, d := range written.Complex {
		j.deletesCells(stored.CellsOf(d.Column))
	}
	for i := range written.Cells {
		j.writesCell(&written.Cells[i], stored, deleted)
	}
}

// writesCell judges one cell. A cell that is already stored as it would be written does not count as hidden.
func (j *judging) writesCell(c *row.Cell, stored *row.Row, deleted int64) {
	if column := j.read.Table.ByID[c.Column]; column != nil {
		deleted = max(deleted, column.DroppedAt)
	}
	for _, d := range stored.Complex {
		if d.Column == c.Column {
			deleted = max(deleted, d.Timestamp)
		}
	}
	cells := stored.CellsOf(c.Column)
	i, found := slices.BinarySearchFunc(cells, c, func(x row.Cell, c *row.Cell) int { return j.layout.CompareCells(&x, c) })
	switch {
	case c.IsTombstone():
		if found {
			j.deletesCells(cells[i : i+1])
		}
	case !found:
		j.meets(deleted)
		if j.isList(c.Column) {
			j.adds(c, cells[:i], cells[i:])
		}
	case cells[i].Timestamp <= deleted || cells[i].Local != c.Local || !bytes.Equal(cells[i].Value, c.Value):
		j.meets(max(deleted, cells[i].Timestamp))
	}
}

// adds judges the place of a new list element, given the stored elements that sort before and after it.
func (j *judging) adds(c *row.Cell, before, after []row.Cell) {
	passed := after
	if _, front := row.AddedAt(c.Path); front {
		passed = before
	}
	for i := range passed {
		if added, _ := row.AddedAt(passed[i].Path); added >= j.ballot && added <= j.horizon {
			j.Soon = max(j.Soon, added)
		}
	}
}
