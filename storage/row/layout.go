package row

import (
	"bytes"
	"math"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
)

// Layout holds the properties of a table that are needed for every row, indexed by column id. It is immutable; a schema
// change creates a new one.
type Layout struct {
	Table *schema.Table
	// Counter says that the table has counters.
	Counter bool
	// Drops says that a column was dropped, so some cells may have to be hidden (Hides).
	Drops bool
	// Plain says that each column has at most one cell in a row, and that the newest cell is the column's value. It is false if the table
	// has counters, multi-cell columns or dropped columns.
	Plain   bool
	columns []layoutColumn // indexed by id
}

// layoutColumn holds the properties of one column.
type layoutColumn struct {
	// droppedAt is the timestamp up to which the column's cells are hidden because of a drop. It is MaxInt64 for a column that is unknown
	// or currently dropped.
	droppedAt int64
	path      *types.Type // type that orders the paths; nil if they are ordered by bytes
}

// NewLayout returns the layout of t.
func NewLayout(t *schema.Table) *Layout {
	l := &Layout{Table: t, Counter: t.Counter}
	several := false
	for _, c := range t.ByID {
		l.set(c)
		several = several || c.Type.IsMultiCell()
		l.Drops = l.Drops || c.DroppedAt != math.MinInt64
	}
	l.Drops = l.Drops || len(t.Dropped) > 0
	l.Plain = !l.Counter && !l.Drops && !several
	for _, d := range t.Dropped {
		if d.Column != nil && t.ByID[d.Column.ID] == nil {
			l.set(d.Column)
			l.columns[d.Column.ID].droppedAt = math.MaxInt64
		}
	}
	return l
}

func (l *Layout) set(c *schema.Column) {
	for int(c.ID) >= len(l.columns) {
		l.columns = append(l.columns, layoutColumn{droppedAt: math.MaxInt64})
	}
	l.columns[c.ID] = layoutColumn{droppedAt: c.DroppedAt, path: PathType(c.Type)}
}

// Hides reports whether data that were written to a column at the given timestamp must be hidden. That is so if the column is unknown, or
// was dropped after the write. The rule applies to cells and to deletions of multi-cell columns.
func (l *Layout) Hides(id schema.ColumnID, timestamp int64) bool {
	return int(id) >= len(l.columns) || timestamp <= l.columns[id].droppedAt
}

// CompareCells orders two cells of a row by column and path.
func (l *Layout) CompareCells(a, b *Cell) int {
	switch {
	case a.Column != b.Column:
		if a.Column < b.Column {
			return -1
		}
		return 1
	case a.Path == nil && b.Path == nil:
		return 0
	case int(a.Column) < len(l.columns):
		return ComparePaths(l.columns[a.Column].path, a.Path, b.Path)
	}
	return bytes.Compare(a.Path, b.Path)
}

// PathType returns the type that orders the cells of a multi-cell column. That is timeuuid for a list, the element type for a set, and the
// key type for a map. The result is nil for user types and simple columns, whose paths are ordered by bytes.
func PathType(t *types.Type) *types.Type {
	if !t.IsMultiCell() {
		return nil
	}
	switch t.Kind {
	case types.List:
		return types.TTimeuuid
	case types.Set, types.Map:
		return t.Elems[0]
	}
	return nil
}

// ComparePaths orders two paths of a column. t is its PathType.
func ComparePaths(t *types.Type, a, b []byte) int {
	if t == nil {
		return bytes.Compare(a, b)
	}
	return t.Compare(a, b)
}

// CompareClustering orders two clusterings of t in stored order. If one is a prefix of the other they are equal.
func CompareClustering(t *schema.Table, a, b [][]byte) int {
	for i := range min(len(a), len(b), len(t.Clustering)) {
		if c := t.Clustering[i].Compare(a[i], b[i]); c != 0 {
			return c
		}
	}
	return 0
}

// DropColumns removes the data of dropped columns from a row.
func (l *Layout) DropColumns(r *Row) {
	n := 0
	for i := range r.Cells {
		if c := &r.Cells[i]; !l.Hides(c.Column, c.Timestamp) {
			r.Cells[n] = *c
			n++
		}
	}
	r.Cells = r.Cells[:n]
	n = 0
	for _, c := range r.Complex {
		if !l.Hides(c.Column, c.Timestamp) {
			r.Complex[n] = c
			n++
		}
	}
	r.Complex = r.Complex[:n]
}
