package storage

import (
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
)

// HeldBy estimates what an engine holds of a table. A row counts again each time it was overwritten, until a compaction.
func HeldBy(e *Engine, table schema.UUID) request.Held {
	st := e.store(table)
	if st == nil {
		return request.Held{}
	}
	v := st.acquire()
	defer v.release()
	return v.estimate()
}

func (v *readState) estimate() (h request.Held) {
	for i := range 1 + len(v.frozen) {
		m := v.flushable(i)
		h.Partitions, h.Rows, h.Bytes = h.Partitions+int64(m.Partitions()), h.Rows+m.Operations(), h.Bytes+m.Bytes()
	}
	for i := range v.tables {
		r := v.tables[i].reader
		h.Partitions, h.Rows, h.Bytes = h.Partitions+r.EstimatedKeys(), h.Rows+r.Statistics().Stats.Rows, h.Bytes+r.DataLength()
	}
	return h
}
