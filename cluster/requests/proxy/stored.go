package proxy

import (
	"cmp"
	"context"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/planner/exec"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// ReadStored implements exec.StoredReader.
func (px *Proxy) ReadStored(ctx context.Context, rd *request.Read, cl cql.Consistency) (found exec.StoredRow, err error) {
	p, err := px.opts.Cluster.Placement(rd.Table)
	if err != nil {
		return found, err
	}
	if err := px.opts.Health.ReadRefusal(ctx, p, rd, cl); err != nil {
		return found, err
	}
	// Requests to replicas and read repairs may outlive the call.
	if rd, err = rd.Clone(); err != nil {
		return found, err
	}
	source, err := px.coordinatorOf(ctx, "").Stored(ctx, p, rd, cl)
	if err == nil {
		defer source.Close()
		found, err = onlyRow(source, row.NewLayout(rd.Table))
	}
	if err != nil {
		return found, px.opts.Store.OrUnknown(rd.Table, err)
	}
	return found, nil
}

// onlyRow returns what a source has of the one row that was asked for. Each of its range deletions covers that row.
func onlyRow(source row.Source, layout *row.Layout) (exec.StoredRow, error) {
	p := source.Next()
	if p == nil {
		return exec.StoredRow{Partition: row.Live}, source.Err()
	}
	visible := func(r *row.Row, covering row.Deletion) *row.Row {
		r = r.Clone()
		r.Shadow(covering)
		layout.DropColumns(r)
		return r
	}
	found := exec.StoredRow{Partition: p.Deletion}
	if p.Static != nil {
		found.Static = visible(p.Static, p.Deletion)
	}
	r, ranges := &row.Row{Liveness: row.NoLiveness, Deletion: row.Live}, row.Live
	for u := p.Rows.Next(); u != nil; u = p.Rows.Next() {
		if u.Row != nil {
			r = u.Row.Clone()
		} else {
			ranges = ranges.Max(u.Marker.Opened)
		}
	}
	found.Row = visible(r, ranges.Max(p.Deletion))
	found.Row.Deletion = r.Deletion.Max(ranges)
	return found, cmp.Or(p.Rows.Err(), source.Err())
}
