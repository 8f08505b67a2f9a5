package exec

import (
	"cmp"
	"context"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/planner"
)

// appliedName is the result column that says whether a conditional statement was applied.
const appliedName = "[applied]"

// answer passes the result of the conditional change to sink. The result has the column [applied] and, if a condition was not met, also
// the current values. Source: ModificationStatement.buildCasResultSet.
func (c *casRequest) answer(ctx context.Context, applied bool, serial cql.Consistency, sink Sink) error {
	if applied {
		return c.send(true, nil, nil, sink)
	}
	if c.lacksFirstRow() {
		if err := c.findFirstRow(ctx, serial); err != nil {
			return err
		}
	}
	columns := c.columns()
	return c.send(false, columns, c.foundRows(columns), sink)
}

// lacksFirstRow reports whether the answer depends on the partition's first row, while other rows were read in its place. An answer shows
// that row if all conditions are on the static row.
func (c *casRequest) lacksFirstRow() bool {
	if len(c.rows) > 0 || len(c.reads) == 0 {
		return false
	}
	// A single statement that tests columns shows only those, and so only needs to know that the partition exists.
	return c.batch || c.exists || (!c.showsStatic() && len(c.found.rows) == 0)
}

// findFirstRow replaces the rows that were read by the partition's first row. It keeps the static row on which the conditions have failed.
func (c *casRequest) findFirstRow(ctx context.Context, serial cql.Consistency) error {
	rd := c.readOf(nil)
	it, err := c.m.w.Read(ctx, rd, serial)
	if err != nil {
		return err
	}
	defer it.Close()
	var first readRows
	if it.NextPartition() {
		first, err = c.st.keep(it, 1)
	}
	c.found.rows = first.rows
	return cmp.Or(err, rd.Memory.Err(), it.Err())
}

// send passes [applied] and the values of some columns to the sink.
func (c *casRequest) send(applied bool, columns []*schema.Column, rows [][][]byte, sink Sink) error {
	specs := []planner.Spec{{Keyspace: c.table.Keyspace, Table: c.table.Name, Name: appliedName, Type: types.TBoolean}}
	first := types.AppendBool(nil, applied)
	if len(rows) > 0 {
		for _, col := range columns {
			specs = append(specs, planner.Spec{Keyspace: col.Keyspace, Table: col.Table, Name: col.Name, Type: col.Type, Desc: col.Desc})
		}
	}
	if err := sink.Begin(specs); err != nil {
		return err
	}
	if len(rows) == 0 {
		return sink.Row([][]byte{first})
	}
	cells := make([][]byte, len(specs))
	for _, r := range rows {
		cells[0] = first
		for i, v := range r {
			var err error
			if cells[i+1], err = c.masks.Apply(columns[i], v, c.env); err != nil {
				return err
			}
		}
		if err := sink.Row(cells); err != nil {
			return err
		}
	}
	return nil
}

// columns returns the columns that are shown if the conditions are not met.
func (c *casRequest) columns() []*schema.Column {
	if c.exists {
		return c.table.VisibleColumns()
	}
	if !c.batch {
		return c.shown
	}
	list := append([]*schema.Column(nil), c.table.PartitionKey...)
	list = append(list, c.table.Clustering...)
	return append(list, c.shown...)
}
