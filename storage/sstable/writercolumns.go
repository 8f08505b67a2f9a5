package sstable

import (
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/vint"
	"github.com/helenusdb/helenus/storage/row"
)

// fileColumns describes either the static or the regular columns of an SSTable that is being written, in the order of the file. It also
// tracks where each column's cells are in the current row.
type fileColumns struct {
	list []fileColumn
	// index maps a column id to the column's position in the file plus one. 0 means a dropped column, and -1 means a column that the file
	// does not list.
	index   []int32
	present []int32 // positions, ascending
	row     uint32  // number of the current row
}

// fileColumn describes one column.
type fileColumn struct {
	value     valueType
	complex   bool
	droppedAt int64
	// The following fields locate this column's data in the row that is being written. They are valid only if the field "row" holds that
	// row's number. The column's cells have the indexes [first, last). The field "deletion" is the index of the column's deletion plus
	// one, or 0 if the column has none.
	row         uint32
	first, last int32
	deletion    int32
}

// newFileColumns describes the columns of an SSTable that is being written. The parameter "header" lists the header's columns in the order
// of the file, and "columns" lists the matching columns of the schema.
func newFileColumns(t *schema.Table, header []HeaderColumn, columns []*schema.Column) fileColumns {
	cs := fileColumns{list: make([]fileColumn, len(header))}
	for id := range t.ByID {
		for int(id) >= len(cs.index) {
			cs.index = append(cs.index, 0)
		}
		cs.index[id] = -1
	}
	for i, c := range columns {
		cs.index[c.ID] = int32(i) + 1
		cs.list[i] = fileColumn{value: valueTypeOf(c.Type), complex: c.Type.IsMultiCell(), droppedAt: c.DroppedAt}
	}
	return cs
}

// take returns the column of a cell or column deletion, or nil if the column was dropped.
func (cs *fileColumns) take(id schema.ColumnID, timestamp int64) (*fileColumn, error) {
	at := int32(0)
	if int(id) < len(cs.index) {
		at = cs.index[id]
	}
	switch {
	case at == 0:
		return nil, nil
	case at < 0:
		return nil, fmt.Errorf("the file does not list column %d", id)
	}
	c := &cs.list[at-1]
	if timestamp <= c.droppedAt {
		return nil, nil
	}
	if c.row != cs.row {
		c.row, c.first, c.last, c.deletion = cs.row, 0, 0, 0
		cs.present = append(cs.present, at-1)
	}
	return c, nil
}

// arrange finds out which columns a row has, and where their cells are. It reports whether the row has any column deletions.
func (cs *fileColumns) arrange(r *row.Row) (complexes bool, err error) {
	cs.row++
	cs.present = cs.present[:0]
	for i := 0; i < len(r.Cells); {
		id := r.Cells[i].Column
		start := i
		for i++; i < len(r.Cells) && r.Cells[i].Column == id; i++ {
		}
		// Cells that were written before the column was dropped can be anywhere among the column's cells. They are skipped later, when the
		// row is written.
		newest := r.Cells[start].Timestamp
		for j := start + 1; j < i; j++ {
			newest = max(newest, r.Cells[j].Timestamp)
		}
		c, err := cs.take(id, newest)
		if err != nil {
			return false, err
		}
		if c != nil {
			c.first, c.last = int32(start), int32(i)
		}
	}
	for i := range r.Complex {
		d := &r.Complex[i]
		if d.IsLive() {
			continue
		}
		c, err := cs.take(d.Column, d.Timestamp)
		if err != nil {
			return false, err
		}
		if c != nil {
			c.deletion, complexes = int32(i)+1, true
		}
	}
	if !slices.IsSorted(cs.present) {
		slices.Sort(cs.present)
	}
	return complexes, nil
}

// appendSubset appends the set of columns in a row. Source: org.apache.cassandra.db.Columns.Serializer.
func (cs *fileColumns) appendSubset(dst []byte) []byte {
	n := len(cs.list)
	if n < manyColumns {
		missing := uint64(1)<<n - 1
		for _, at := range cs.present {
			missing &^= 1 << at
		}
		return vint.Append(dst, missing)
	}
	dst = vint.Append(dst, uint64(n-len(cs.present)))
	if len(cs.present) < n/2 {
		for _, at := range cs.present {
			dst = vint.Append(dst, uint64(at))
		}
		return dst
	}
	next := 0
	for at := range n {
		if next < len(cs.present) && int(cs.present[next]) == at {
			next++
			continue
		}
		dst = vint.Append(dst, uint64(at))
	}
	return dst
}
