package reading

import (
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
)

// Stored returns all data of a table's state, including tombstones and expired cells. The caller holds v until it has closed the source.
func (rd *Reader) Stored(v *table.State) row.Source {
	open := request.KeyBound{Open: true}
	return rd.ranges(&request.Read{Table: v.Layout.Table, Range: request.KeyRange{Start: open, End: open}, BypassCache: true}, v)
}
