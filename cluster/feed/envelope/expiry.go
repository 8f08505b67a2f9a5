package envelope

import (
	"strconv"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/row"
)

// FirstExpiry returns when the first part of a live row expires, in Unix seconds, or row.NoLocal.
func FirstExpiry(r *row.Row) int64 {
	at := row.NoLocal
	if r.Liveness.TTL > 0 {
		at = r.Liveness.Expiry
	}
	for i := range r.Cells {
		at = min(at, r.Cells[i].Local)
	}
	return at
}

// lastExpiry returns when the last of some live cells expires. It is row.NoLocal if one of them stays, and 0 if there are none.
func lastExpiry(cells []row.Cell) (at int64) {
	for i := range cells {
		at = max(at, cells[i].Local)
	}
	return at
}

// appendExpiries appends the fields of "source" that say when a row first changes, when it vanishes, and when its columns become null.
func appendExpiries(b []byte, c *Change, s *shape) []byte {
	if c.Op != Updated && c.Op != Scanned || FirstExpiry(c.Row) == row.NoLocal {
		return b
	}
	b = strconv.AppendInt(append(b, `,"expires":`...), FirstExpiry(c.Row), 10)
	end := lastExpiry(c.Row.Cells)
	if c.Row.Liveness.Timestamp != row.NoTimestamp {
		end = max(end, c.Row.Liveness.Expiry)
	}
	if end != row.NoLocal {
		b = strconv.AppendInt(append(b, `,"row_expires":`...), end, 10)
	}
	before, after := `,"column_expires":{`, ""
	for _, column := range s.columns[len(s.key):] {
		if at := lastExpiry(c.Row.CellsOf(column.ID)); at != 0 && at < end {
			b = strconv.AppendInt(append(types.AppendJSONString(append(b, before...), column.Name), ':'), at, 10)
			before, after = ",", "}"
		}
	}
	return append(b, after...)
}
