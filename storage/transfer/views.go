package transfer

import (
	"cmp"
	"context"
	"errors"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// rewriter imports SSTables by sending their rows through the write path. Imported rows may replace or delete existing rows, and only a
// write removes those old rows from the table's materialized views.
type rewriter struct {
	service *Service
	table   *schema.Table
	builder request.Builder
	// size is roughly the number of bytes that the builder holds.
	size int
}

// needsRewrite reports whether imported rows could change rows that are in a view already.
func (tr *Service) needsRewrite(t *schema.Table) bool { return len(t.Views) > 0 && tr.holds(t.ID) }

// rewriteChunk is the size in bytes at which a rewriter ends a mutation.
const rewriteChunk = 256 << 10

// This method reads the listed SSTables in a folder, and applies their content through the write path. It then makes these writes durable.
func (w *rewriter) all(ctx context.Context, dir string, list []manifest.Written) error {
	for _, x := range list {
		r, err := sstable.Open(w.service.root.FS, dir, x.Descriptor, sstable.OpenOptions{Table: w.table})
		if err != nil {
			return err
		}
		err = w.sstable(ctx, r)
		if r.Close(); err != nil {
			return err
		}
	}
	return w.service.host.SyncLog()
}

func (w *rewriter) sstable(ctx context.Context, r *sstable.Reader) error {
	projection, err := r.Project(w.table)
	if err != nil {
		return err
	}
	src := projection.Stream(sstable.All())
	defer src.Close()
	for p := src.Next(); p != nil; p = src.Next() {
		if err := cmp.Or(ctx.Err(), w.partition(p)); err != nil {
			return err
		}
	}
	return src.Err()
}

// This method writes one partition through the write path. It leaves out the static row, because views have no static columns.
func (w *rewriter) partition(p *row.Partition) error {
	w.builder.Reset(w.table, p.Key, p.Token)
	if !p.Deletion.IsLive() {
		w.builder.DeletePartition(p.Deletion)
		w.size++
	}
	var start row.Bound
	for u := p.Rows.Next(); u != nil; u = p.Rows.Next() {
		if u.Row != nil {
			w.row(u.Row)
		} else {
			m := &u.Marker
			if !m.Closed.IsLive() {
				w.builder.DeleteRange(row.Slice{Start: start, End: row.Bound{Values: m.Values, Inclusive: m.After || len(m.Values) == 0}}, m.Closed)
				w.size += 64
			}
			start = row.Bound{Values: (&row.Row{Clustering: m.Values}).Clone().Clustering, Inclusive: !m.After || len(m.Values) == 0}
		}
		if w.size >= rewriteChunk {
			if err := w.write(p); err != nil {
				return err
			}
		}
	}
	return errors.Join(p.Rows.Err(), w.write(p))
}

func (w *rewriter) row(r *row.Row) {
	b := &w.builder
	b.Row(r.Clustering)
	b.Liveness(r.Liveness)
	b.DeleteRow(r.Deletion)
	for _, d := range r.Complex {
		b.DeleteComplex(d.Column, d.Deletion)
	}
	w.size += 64
	for _, c := range r.Cells {
		b.Cell(c)
		w.size += 16 + len(c.Path) + len(c.Value)
	}
}

// write applies the changes of the partition p that have been collected in the builder so far.
func (w *rewriter) write(p *row.Partition) error {
	if w.size == 0 {
		return nil
	}
	_, err := w.service.host.Apply([]request.Mutation{w.builder.Mutation()})
	w.builder.Reset(w.table, p.Key, p.Token)
	w.size = 0
	return err
}
