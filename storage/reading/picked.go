package reading

import (
	"cmp"
	"context"

	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
)

// pickedRow is an iterator over a single row. The row may lack the cells that the read has not asked for.
type pickedRow struct {
	row.Iterator
	read   request.Read
	picker row.Picker
	// The partition and its row were read in advance. Each is returned once.
	found bool
	row   *row.Row
}

// readPicked reads one row, but only the cells that r.Spans selects. It must still find out whether the row exists. Any live cell makes
// the row exist, even a cell outside the spans. If the selected cells leave that question open, a second attempt reads a few more cells.
// If needed, a third attempt reads the whole row.
func readPicked(ctx context.Context, rd *Reader, r *request.Read, st *table.Store) row.Iterator {
	p := row.New[pickedRow](r.Scratch)
	p.read = *r
	p.read.Picker = &p.picker
	p.picker.Reset(st.Current().Layout, r.Spans, r.WantsStatic(), r.Memory)
	for range 2 {
		p.Iterator, p.row = rd.ReadStore(ctx, &p.read, st), nil
		if p.found = p.Iterator.NextPartition(); p.found {
			p.row = p.Iterator.NextRow()
		}
		if p.Err() != nil {
			p.found = false
			return p
		}
		if p.picker.Decides(p.row, r.Now) {
			return p
		}
		p.Iterator.Close()
		p.picker.Widen()
	}
	p.picker.Close()
	return rd.ReadStore(ctx, r, st)
}

// NextPartition implements row.Iterator.
func (p *pickedRow) NextPartition() (found bool) {
	found, p.found = p.found, false
	return found
}

// NextRow implements row.Iterator.
func (p *pickedRow) NextRow() (r *row.Row) {
	r, p.row = p.row, nil
	return r
}

// Err implements row.Iterator.
func (p *pickedRow) Err() error { return cmp.Or(p.picker.Err(), p.Iterator.Err()) }

// Close implements row.Iterator.
func (p *pickedRow) Close() {
	p.Iterator.Close()
	p.picker.Close()
}
