package request

import (
	"errors"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// Copier turns stored partitions into mutations of a moderate size.
type Copier struct {
	Table *schema.Table
	// Write receives each mutation, and may keep it.
	Write func(Mutation) error

	builder Builder
	// size is roughly the number of bytes that the builder holds.
	size int
}

// copyChunk is the size in bytes at which a Copier ends a mutation.
const copyChunk = 256 << 10

// Copy reads a partition to its end, and passes all its data and deletions to Write.
func (w *Copier) Copy(p *row.Partition) error {
	w.builder.Reset(w.Table, p.Key, p.Token)
	if !p.Deletion.IsLive() {
		w.builder.DeletePartition(p.Deletion)
		w.size++
	}
	if p.Static != nil {
		w.builder.Static()
		w.row(p.Static)
	}
	var start row.Bound
	for u := p.Rows.Next(); u != nil; u = p.Rows.Next() {
		if u.Row != nil {
			w.builder.Row(u.Row.Clustering)
			w.row(u.Row)
		} else {
			m := &u.Marker
			if !m.Closed.IsLive() {
				w.builder.DeleteRange(row.Slice{Start: start, End: row.Bound{Values: m.Values, Inclusive: m.After || len(m.Values) == 0}}, m.Closed)
				w.size += 64
			}
			start = row.Bound{Values: (&row.Row{Clustering: m.Values}).Clone().Clustering, Inclusive: !m.After || len(m.Values) == 0}
		}
		if w.size >= copyChunk {
			if err := w.write(p); err != nil {
				return err
			}
		}
	}
	return errors.Join(p.Rows.Err(), w.write(p))
}

// row adds the content of r to the open row of the builder.
func (w *Copier) row(r *row.Row) {
	w.builder.content(r)
	w.size += 64
	for _, c := range r.Cells {
		w.size += 16 + len(c.Path) + len(c.Value)
	}
}

// write applies the changes of the partition p that have been collected in the builder so far.
func (w *Copier) write(p *row.Partition) error {
	if w.size == 0 {
		return nil
	}
	err := w.Write(w.builder.Mutation())
	w.builder.Reset(w.Table, p.Key, p.Token)
	w.size = 0
	return err
}
