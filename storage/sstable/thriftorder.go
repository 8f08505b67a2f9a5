package sstable

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/row"
)

// The classes from the days of Thrift sort by their bytes in tables from before format 15, and as in Cassandra in later ones. An SSTable is
// read in the order of its table. A file that comes from another table must have that order, or mean the same in both.
//
// A file in the order of the bytes never lists an interval of the commit log. Most of Cassandra's files do, and Helenus lists an empty one
// as the mark of Cassandra's order.

// ErrOtherOrder is wrapped by the errors for an SSTable that cannot be read in another order than its own.
var ErrOtherOrder = errors.New("its composites or LexicalUUIDTypes may be sorted otherwise than in the table")

// isAllOwnOrder reports whether some of the columns have a Thrift class, and all of those sort as in Cassandra.
func isAllOwnOrder(columns []*schema.Column) bool {
	return hasThriftClass(columns) && sliceutil.All(columns, func(c *schema.Column) bool { return c.Type.HasOwnOrder() == c.Type.HasThriftClass() })
}

// mayHaveByteOrder reports whether the SSTable has Thrift classes, and can come from a table that sorts them by their bytes.
func (r *Reader) mayHaveByteOrder() bool {
	return r.HasThriftClass() && len(r.stats.Stats.LogIntervals) == 0 && (r.desc.Version == NB || r.desc.Version == OA)
}

// VerifyOrder returns an error unless the SSTable can be read in the order of the table with which it was opened. It reads the whole file.
// If the parameter sameTable is true, it looks only at the order of the rows and cells.
func (r *Reader) VerifyOrder(sameTable bool) error {
	if err := r.Verify(); err != nil {
		return fmt.Errorf("it is damaged, or %w: %w", ErrOtherOrder, err)
	}
	columns := r.table.AllColumns()
	isOwn := isAllOwnOrder(columns) && !r.mayHaveByteOrder()
	isBytes := r.mayHaveByteOrder() && !slices.ContainsFunc(columns, func(c *schema.Column) bool { return c.Type.HasOwnOrder() })
	if sameTable || isOwn || isBytes {
		return nil
	}
	return r.CheckAnyOrder(true)
}

// CheckAnyOrder returns an error if the SSTable has a range deletion that covers other rows in each order. If the parameter "values" is
// true, its frozen sets and maps must also be sorted as its table sorts them.
func (r *Reader) CheckAnyOrder(values bool) error {
	t := r.table
	src := r.Self().Stream(All())
	defer src.Close()
	for p := src.Next(); p != nil; p = src.Next() {
		sorted := areSorted(t.PartitionKey, keyParts(p.Key, len(t.PartitionKey))) && isRowSorted(t, p.Static)
		var start [][]byte
		for u := p.Rows.Next(); u != nil; u = p.Rows.Next() {
			sorted = sorted && isRowSorted(t, u.Row)
			if u.Row != nil {
				continue
			}
			if !u.Marker.Closed.IsLive() && dependsOnOrder(t, start, u.Marker.Values) {
				return fmt.Errorf("%w, and it has a range deletion that would then cover other rows", ErrOtherOrder)
			}
			start = row.CloneValues(u.Marker.Values)
			sorted = sorted && areSorted(t.Clustering, start)
		}
		if err := p.Rows.Err(); err != nil {
			return err
		}
		if values && !sorted {
			return fmt.Errorf("%w: a frozen set or map has another order", ErrOtherOrder)
		}
	}
	return src.Err()
}

// dependsOnOrder reports whether two bounds have a value of a Thrift class beyond their common prefix.
func dependsOnOrder(t *schema.Table, start, end [][]byte) bool {
	common := 0
	for common < min(len(start), len(end)) && bytes.Equal(start[common], end[common]) {
		common++
	}
	return hasThriftClass(t.Clustering[common:max(len(start), len(end))])
}

// isRowSorted reports whether the frozen sets and maps of a row are in the order of their types. The row may be nil.
func isRowSorted(t *schema.Table, r *row.Row) bool {
	return r == nil || (areSorted(t.Clustering, r.Clustering) && sliceutil.All(r.Cells, func(c row.Cell) bool {
		of := t.ByID[c.Column].Type
		switch {
		case !of.IsMultiCell():
			return isSorted(of, c.Value)
		case of.Kind == types.UDT: // the sets within a user type are stored as the client has sent them
			return true
		}
		return isSorted(pathType(of), c.Path) && (of.Kind == types.Set || isSorted(of.Elems[len(of.Elems)-1], c.Value))
	}))
}

func areSorted(columns []*schema.Column, values [][]byte) bool {
	for i, v := range values {
		if !isSorted(columns[i].Type, v) {
			return false
		}
	}
	return true
}

func isSorted(t *types.Type, v []byte) bool {
	if !t.HasThriftClass() {
		return true
	}
	sorted, err := t.Normalize(v)
	return err != nil || bytes.Equal(sorted, v)
}

// HasThriftClass reports whether the order of the SSTable's rows or cells can differ from that of a table with the same types.
func (r *Reader) HasThriftClass() bool { return hasThriftClass(r.table.AllColumns()) }

func hasThriftClass(columns []*schema.Column) bool {
	return slices.ContainsFunc(columns, func(c *schema.Column) bool { return c.Type.HasThriftClass() })
}

// sortAs gives the columns of the SSTable's own schema the order that they have in the table t.
func (r *Reader) sortAs(t *schema.Table) error {
	if t == nil || !r.HasThriftClass() {
		return nil
	}
	own, err := r.stats.Header.table()
	if err != nil {
		return err
	}
	for _, c := range own.AllColumns() {
		live := t.ByName[c.Name]
		if dropped, ok := t.Dropped[c.Name]; ok && live == nil {
			live = dropped.Column
		}
		if c.Kind == schema.Clustering && c.Position < len(t.Clustering) {
			live = t.Clustering[c.Position]
		}
		if live != nil && live.Type.IsMultiCell() == c.Type.IsMultiCell() && live.Type.HasThriftClass() && live.Type.IsCompatibleWith(c.Type) {
			c.Type = live.Type
		}
	}
	r.table = own
	return nil
}

// checkPaths returns an error if a set or map of a Thrift class has its cells out of order. The row may be nil.
func (c *verifier) checkPaths(p *partition, r *row.Row) error {
	for i := 1; r != nil && i < len(r.Cells); i++ {
		before, cell := &r.Cells[i-1], &r.Cells[i]
		if before.Column != cell.Column || before.Path == nil {
			continue
		}
		if key := pathType(c.self.table.ByID[cell.Column].Type); key.HasThriftClass() && key.Compare(before.Path, cell.Path) >= 0 {
			return &CorruptError{File: p.w.p.name, Offset: p.start, Data: true, Reason: "the elements of a collection are out of order"}
		}
	}
	return nil
}
