package feed

import (
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/row"
)

// writeTimes finds out when the rows of a partition were last written or deleted.
type writeTimes struct {
	table *schema.Table
	*answer.Partition
	// passed counts the items before the row that was last asked for, and open is the range deletion behind those items.
	passed int
	open   row.Deletion
}

func newWriteTimes(t *schema.Table, p *answer.Partition) writeTimes {
	return writeTimes{t, p, 0, row.Live}
}

// ofStatic returns the value of envelope.Change.Written for the static row.
func (w *writeTimes) ofStatic() *int64 { return newest(w.Static, w.Deletion) }

// of returns the value of envelope.Change.Written for a row. The rows must be asked for in their order.
func (w *writeTimes) of(clustering [][]byte) *int64 {
	for ; w.passed < len(w.Items); w.passed++ {
		item := &w.Items[w.passed]
		if item.Row == nil && item.Marker.CompareRow(w.table, clustering) > 0 {
			w.open = item.Marker.Opened
		} else if item.Row == nil {
			break
		} else if c := row.CompareClustering(w.table, item.Row.Clustering, clustering); c == 0 {
			return newest(item.Row, w.Deletion.Max(w.open))
		} else if c > 0 {
			break
		}
	}
	return newest(nil, w.Deletion.Max(w.open))
}

// newest returns the highest timestamp of a row, which may be nil, and of the deletion that covers it. It returns nil if there is none.
func newest(r *row.Row, cover row.Deletion) *int64 {
	at := cover.Timestamp
	if r != nil {
		at = max(at, r.Liveness.Timestamp, r.Deletion.Timestamp)
		for i := range r.Cells {
			at = max(at, r.Cells[i].Timestamp)
		}
		for _, d := range r.Complex {
			at = max(at, d.Timestamp)
		}
	}
	if at == row.NoTimestamp {
		return nil
	}
	return &at
}
