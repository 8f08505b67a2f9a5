package sstable

import (
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// The classes from the days of Thrift sort by their bytes in tables from before format 15, and as in Cassandra in later ones. An SSTable
// does not say which order it has. So it is read in the order of its table, and an import verifies that order.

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
