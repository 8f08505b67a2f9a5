package transfer

import (
	"cmp"
	"context"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/sstable"
)

// rewriter imports SSTables by sending their rows through the write path. Imported rows may replace or delete existing rows, and only a
// write removes those old rows from the table's materialized views.
type rewriter struct {
	service *Service
	table   *schema.Table
}

// needsRewrite reports whether imported rows could change rows that are in a view already.
func (tr *Service) needsRewrite(t *schema.Table) bool { return len(t.Views) > 0 && tr.holds(t.ID) }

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
	copier := request.Copier{Table: w.table, Write: func(m request.Mutation) error {
		_, err := w.service.host.Apply([]request.Mutation{m})
		return err
	}}
	for p := src.Next(); p != nil; p = src.Next() {
		rows := *p
		rows.Static = nil // views have no static columns
		if err := cmp.Or(ctx.Err(), copier.Copy(&rows)); err != nil {
			return err
		}
	}
	return src.Err()
}
