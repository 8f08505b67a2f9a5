package materialized

import "github.com/helenusdb/helenus/storage/row"

// Shown is a row of a view as a client sees it.
type Shown struct {
	// Key holds the values of the view's partition key, followed by those of its clustering columns.
	Key    [][]byte
	Marker row.Liveness
	// Cells holds the live cells.
	Cells []row.Cell
}

// Show sets dst to the row that the view must show for a base row, and reports whether there is one. The base row must have only live data,
// as row.LiveFilter returns it. The result shares its values with the arguments.
func (v *View) Show(dst *Shown, key []byte, r *row.Row, now int64) bool {
	e := v.entry(r, now)
	if !e.there || !v.matches(key, r) || v.keyLength(key, r, e) > MaxKey {
		return false
	}
	dst.Key, dst.Marker, dst.Cells = dst.Key[:0], v.marker(r, e, now), dst.Cells[:0]
	for _, column := range v.table.PartitionKey {
		dst.Key = append(dst.Key, v.keyValue(column, key, r, e))
	}
	for _, column := range v.table.Clustering {
		dst.Key = append(dst.Key, v.keyValue(column, key, r, e))
	}
	for i := range r.Cells {
		if v.has(r.Cells[i].Column) {
			dst.Cells = append(dst.Cells, r.Cells[i])
		}
	}
	return true
}
