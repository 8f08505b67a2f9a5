package proxy

import (
	"cmp"
	"context"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// NewestTimestamp implements exec.TimestampReader.
func (px *Proxy) NewestTimestamp(ctx context.Context, t *schema.Table, key []byte, cl cql.Consistency) (int64, error) {
	placement, err := px.opts.Cluster.Placement(t)
	if err != nil {
		return 0, err
	}
	// The read has the time 0, so that no tombstone counts as too old.
	source, err := px.coordinatorOf(ctx, "").Stored(ctx, placement, &request.Read{Table: t, Keys: [][]byte{key}}, cl)
	if err != nil {
		return 0, err
	}
	defer source.Close()
	p := source.Next()
	if p == nil {
		return row.NoTimestamp, source.Err()
	}
	newest := p.Deletion.Timestamp
	if p.Static != nil {
		newest = max(newest, newestIn(p.Static))
	}
	for u := p.Rows.Next(); u != nil; u = p.Rows.Next() {
		if u.Row != nil {
			newest = max(newest, newestIn(u.Row))
		} else {
			newest = max(newest, u.Marker.Opened.Timestamp)
		}
	}
	return newest, cmp.Or(p.Rows.Err(), source.Err())
}

func newestIn(r *row.Row) int64 {
	newest := max(r.Liveness.Timestamp, r.Deletion.Timestamp)
	for _, d := range r.Complex {
		newest = max(newest, d.Timestamp)
	}
	for i := range r.Cells {
		newest = max(newest, r.Cells[i].Timestamp)
	}
	return newest
}
