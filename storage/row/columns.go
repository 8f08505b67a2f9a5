package row

import (
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/invariant"
)

// Requested reports whether a read asks for the column with the given id. The list "columns" holds the read's columns in ascending order,
// and nil means all columns.
func Requested(columns []schema.ColumnID, id schema.ColumnID) bool {
	if invariant.Enabled {
		invariant.Check(slices.IsSorted(columns), "the columns of a read do not ascend: %v", columns)
	}
	_, found := slices.BinarySearch(columns, id)
	return found || columns == nil
}
