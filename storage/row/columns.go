package row

import (
	"slices"

	"github.com/helenusdb/helenus/cql/invariant"
	"github.com/helenusdb/helenus/cql/schema"
)

// Requested reports whether a read's columns, which ascend, include one. Nil includes all.
func Requested(columns []schema.ColumnID, id schema.ColumnID) bool {
	if invariant.Enabled {
		invariant.Check(slices.IsSorted(columns), "the columns of a read do not ascend: %v", columns)
	}
	_, found := slices.BinarySearch(columns, id)
	return found || columns == nil
}
