package exec

import (
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// looksAt reports whether Cassandra would read a column to test the conditions. Cassandra reads the columns that have conditions. It also
// reads all static columns if a static column is written, and all regular columns if rows are written. Source:
// CQL3CasRequest.columnsToRead.
func (c *casRequest) looksAt(col *schema.Column) bool {
	if col.Kind == schema.Static && c.updatesStatic || col.Kind != schema.Static && c.updatesRows {
		return true
	}
	return slices.Contains(c.shown, col)
}

// foundRows returns the result rows for a write whose conditions are not met. Each row has the values of the given columns. The result
// consists of the existing rows that the conditions refer to. If there is no such row, the result is the static row, provided that the
// static row has a value to show.
func (c *casRequest) foundRows(columns []*schema.Column) [][][]byte {
	found := c.found.rows
	if len(c.rows) > 0 {
		found = nil
		for _, r := range c.rows {
			if x := c.found.row(c.table, r.clustering); x != nil {
				found = append(found, x)
			}
		}
	} else if len(found) > 0 {
		found = found[:1]
		if !c.updatesRows && !found[0].Liveness.IsLive(c.env.Now) {
			// The statement writes no regular row, so Cassandra reads no regular column. Cassandra therefore sees a row only if an INSERT
			// has given it a row marker that is still live.
			found = nil
		}
	}
	rows := sliceutil.Append(nil, found, func(r *row.Row) [][]byte { return c.values(columns, r) })
	if len(rows) == 0 && c.showsStatic() {
		rows = append(rows, c.values(columns, nil))
	}
	return rows
}

// showsStatic reports whether the static row has a cell in any column that is read to test the conditions.
func (c *casRequest) showsStatic() bool {
	if c.found.static == nil {
		return false
	}
	for i := range c.found.static.Cells {
		if col := c.table.ByID[c.found.static.Cells[i].Column]; col != nil && c.looksAt(col) {
			return true
		}
	}
	return false
}

// values returns the values of columns in a row. r is nil for a partition without rows.
func (c *casRequest) values(columns []*schema.Column, r *row.Row) [][]byte {
	out := make([][]byte, len(columns))
	for i, col := range columns {
		switch {
		case col.Kind == schema.PartitionKey:
			out[i] = request.KeyComponent(c.table, c.key, col.Position)
		case col.Kind == schema.Clustering:
			if r != nil {
				out[i] = r.Clustering[col.Position]
			}
		case !c.looksAt(col):
		case col.Kind == schema.Static:
			if c.found.static != nil {
				out[i] = c.value(col, c.found.static)
			}
		case r != nil:
			out[i] = c.value(col, r)
		}
	}
	return out
}

// value returns the value of a column outside of the primary key.
func (c *casRequest) value(col *schema.Column, r *row.Row) []byte {
	s := selecting{env: c.env}
	v, err := s.column(&planner.Fetch{Column: col, What: planner.FetchValue}, r)
	if err != nil {
		return nil
	}
	return v
}
