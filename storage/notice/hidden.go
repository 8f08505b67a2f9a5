package notice

import (
	"encoding/binary"
	"errors"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// A flush drops the rows that a deletion hides, so their keys must be taken when the deletion is written. They go into the same record of
// the commit log, as a last mutation of the table Trailer, so that a replay finds them again.

// Trailer is the table of the mutation that lists hidden rows. No schema has it.
var Trailer = &schema.Table{ID: schema.UUID([]byte("helenus.notices."))}

// A write lists at most so many hidden rows, and so many bytes of their notices.
const (
	maxHidden      = 10_000
	maxHiddenBytes = 512 << 10
)

// hiddenRows lists the rows that the deletions of one mutation hide.
type hiddenRows struct {
	// mutation is the index of that mutation in its record.
	mutation int
	// clusterings holds the encoded clustering of each row, after its length.
	clusterings []byte
}

// Write is what the queues must know about a write besides its mutations. The zero value lists no hidden rows.
type Write struct {
	hidden []hiddenRows
	// log is nil unless the write holds Log.deleting.
	log *Log
}

// Rows returns an iterator over the rows that a replica has in a slice of a mutation's partition. It must include expired rows.
type Rows func(m *request.Mutation, s row.Slice) (row.Iterator, error)

// deleted returns the slices that a mutation deletes.
func deleted(m *request.Mutation) (out []row.Slice) {
	for c := m.Changes(); len(m.Table.Clustering) > 0 && c.Next(); {
		if c.Range {
			out = append(out, c.Slice)
		} else if !c.Row && !c.Static {
			return []row.Slice{row.All}
		}
	}
	return out
}

// ReadsFirst reports whether Begin would read rows.
func (l *Log) ReadsFirst(ms []request.Mutation) bool {
	return l.Active() && slices.ContainsFunc(ms, func(m request.Mutation) bool { return l.Follows(m.Table.ID) && deleted(&m) != nil })
}

// Begin lists the rows that the mutations are about to hide. The caller must call Write.End once it has called Add, or once the write has failed.
func (l *Log) Begin(ms []request.Mutation, rows Rows) (w Write) {
	if !l.ReadsFirst(ms) {
		return w
	}
	l.deleting.RLock()
	w.log = l
	left := allowance{maxHidden, maxHiddenBytes}
	for i := range ms {
		if spans := deleted(&ms[i]); spans != nil && l.Follows(ms[i].Table.ID) {
			// If the rows cannot be listed, the deletion gets a notice of the kind UnlistedRange.
			if clusterings, err := list(&ms[i], spans, rows, &left); err == nil {
				w.hidden = append(w.hidden, hiddenRows{i, clusterings})
			}
		}
	}
	return w
}

// allowance is how much a write may still list.
type allowance struct{ rows, bytes int }

var errTooMany = errors.New("too many rows")

func list(m *request.Mutation, spans []row.Slice, rows Rows, left *allowance) (out []byte, err error) {
	var one []byte
	for _, s := range spans {
		it, err := rows(m, s)
		if err != nil {
			return nil, err
		}
		for more := it.NextPartition(); more && err == nil; {
			r := it.NextRow()
			if more = r != nil; more {
				one = row.AppendValues(one[:0], r.Clustering)
				out, left.rows, left.bytes = appendBytes(out, one), left.rows-1, left.bytes-len(one)-len(m.Key)
			}
			if left.rows < 0 || left.bytes < 0 {
				err = errTooMany
			}
		}
		err = errors.Join(err, it.Err())
		if it.Close(); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// End ends the write.
func (w *Write) End() {
	if w.log != nil {
		w.log.deleting.RUnlock()
	}
}

// Logged returns the mutations as they must go into the commit log.
func (w *Write) Logged(ms []request.Mutation) []request.Mutation {
	if w.hidden == nil {
		return ms
	}
	var data []byte
	for _, h := range w.hidden {
		data = appendBytes(binary.AppendUvarint(data, uint64(h.mutation)), h.clusterings)
	}
	return append(slices.Clip(ms), request.Mutation{Table: Trailer, Data: data})
}

// decodeWrite reads the data of a mutation of the table Trailer.
func decodeWrite(data []byte) (w Write) {
	for r := (row.Reader{B: data}); len(r.B) > 0; {
		if h := (hiddenRows{int(r.Uvarint()), r.Bytes()}); !r.Bad { //nolint:gosec // a wrong index matches no mutation
			w.hidden = append(w.hidden, h)
		}
	}
	return w
}

// of returns the rows that the mutation with the given index hides, or nil if they are not known.
func (w *Write) of(mutation int) *hiddenRows {
	if i := slices.IndexFunc(w.hidden, func(h hiddenRows) bool { return h.mutation == mutation }); i >= 0 {
		return &w.hidden[i]
	}
	return nil
}
