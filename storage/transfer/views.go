package transfer

import (
	"cmp"
	"context"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// needsRewrite reports whether imported rows could change rows that are in a view already.
func (tr *Service) needsRewrite(t *schema.Table) bool { return len(t.Views) > 0 && tr.holds(t.ID) }

// rewrite sends the rows of some SSTables in a folder through the write path, and makes these writes durable. Imported rows may replace or
// delete existing rows, and only a write removes those old rows from the table's materialized views. The SSTables are merged first, so that
// an import that fails midway has written no row that a later SSTable deletes.
func (tr *Service) rewrite(ctx context.Context, t *schema.Table, dir string, list []manifest.Written) error {
	var projections []*sstable.Projection
	for _, w := range list {
		r, err := sstable.Open(tr.root.FS, dir, w.Descriptor, sstable.OpenOptions{Table: t})
		if err != nil {
			return err
		}
		defer r.Close()
		p, err := r.Project(t)
		if err != nil {
			return err
		}
		projections = append(projections, p)
	}
	src := merge.Sources(row.NewLayout(t), sliceutil.Map(projections, func(p *sstable.Projection) row.Source { return p.Stream(sstable.All()) }))
	defer src.Close()
	copier := request.Copier{Table: t, Write: func(m request.Mutation) error {
		_, err := tr.host.Apply([]request.Mutation{m})
		return err
	}}
	for p := src.Next(); p != nil; p = src.Next() {
		rows := *p
		rows.Static = nil // views have no static columns
		if err := cmp.Or(ctx.Err(), copier.Copy(&rows)); err != nil {
			return err
		}
	}
	if err := src.Err(); err != nil {
		return err
	}
	return tr.host.SyncLog()
}
