package coordinator

import (
	"bytes"
	"context"
	"slices"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// readMatching reads the rows that match filters or an index. With several replicas, a row may match on one replica, and be overwritten or
// deleted on another. So a row is accepted at once only if all replicas find it with the same cells. Any other row is read again from all
// replicas, merged, and filtered again.
//
// Source: org.apache.cassandra.service.reads.ReplicaFilteringProtection.
func (c *Coordinator) readMatching(ctx context.Context, p *ring.Placement, rd *request.Read, cl cql.Consistency) (row.Iterator, error) {
	terms := rd.Filter
	if rd.Index != nil {
		term, ok := request.IndexFilter(rd.Index, rd.Term)
		if !ok {
			rd = &request.Read{Table: rd.Table, Keys: [][]byte{}, Now: rd.Now} // no row can have such a value
		}
		terms = append([]request.Filter{term}, terms...)
	}
	layout := row.NewLayout(rd.Table)
	if p.BlockFor(cl, c.self.DC) == 1 {
		found := c.newScan(ctx, p, rd, cl)
		found.start = nil
		return row.LiveFilter(merge.Rows(ctx, layout, found), rd.Table, rd.Now), nil
	}
	loose, ofRows := candidates(rd)
	var resumed []byte
	if a := rd.After; !ofRows && a != nil && a.Clustering != nil && (rd.Keys == nil || slices.ContainsFunc(rd.Keys, func(k []byte) bool { return bytes.Equal(k, a.Key) })) {
		// This page begins inside a partition. The rest of that partition is read directly, and the search continues with the next
		// partition. The search itself could miss the rest: the replica that has the matching static row may have no further rows in the
		// partition.
		resumed, loose.After = a.Key, &request.Position{Key: a.Key}
	}
	again := *rd
	again.Columns = rd.ColumnsWith(terms)
	if loose.Columns = again.Columns; len(loose.Filter) < len(rd.Filter) && loose.RowLimit > 0 {
		// The replicas apply only some of the filters. The coordinator applies the other filters, which will drop some rows. So the
		// coordinator requests more rows.
		loose.RowLimit = max(loose.RowLimit, verifyRows)
	}
	found := c.newScan(ctx, p, loose, cl)
	found.start = nil
	v := &verified{found: found, rd: &again, ofRows: ofRows, resumed: resumed}
	return request.Matching(row.LiveFilter(request.Resuming(merge.Rows(ctx, layout, v), rd), rd.Table, rd.Now), rd, terms), nil
}

// This function returns a looser form of the read rd, to be sent to the replicas. The looser read misses no row. If the merged version of
// a row matches the original read, at least one replica finds the row.
//
// The looser read keeps the restrictions on the primary key, and on only one other column. It cannot keep two columns, because their
// newest values may be on different replicas. The result ofRows is true if the looser read selects single rows rather than whole
// partitions.
func candidates(rd *request.Read) (loose *request.Read, ofRows bool) {
	out := *rd
	out.Filter = nil
	var one *request.Filter
	for i := range rd.Filter {
		f := &rd.Filter[i]
		switch {
		case f.Column.IsPrimaryKey():
			out.Filter = append(out.Filter, *f)
			ofRows = ofRows || !f.OfPartition()
		case one == nil || merit(rd.Table, f) > merit(rd.Table, one):
			one = f
		}
	}
	static := rd.Index != nil && rd.Index.Column.Kind == schema.Static || rd.Index == nil && one != nil && one.Column.Kind == schema.Static
	// The replicas search by a static column here, so the restrictions on single rows are dropped. The replica with the newest static row
	// must find the partition even if it lacks the partition's other rows.
	if static && rd.Nearest == nil {
		out.Filter, ofRows = slices.DeleteFunc(out.Filter, func(f request.Filter) bool { return !f.OfPartition() }), false
	}
	if rd.Index != nil {
		return &out, ofRows || !rd.Index.Column.IsPrimaryKey() && !ofPartition(rd.Index)
	}
	if one == nil {
		return &out, ofRows
	}
	// All restrictions on the same cell can be kept, because the replica with the newest value of the cell meets them all.
	for i := range rd.Filter {
		if f := &rd.Filter[i]; f == one || f.Column == one.Column && !f.Column.Type.IsMultiCell() {
			out.Filter = append(out.Filter, *f)
		}
	}
	return &out, ofRows || !one.OfPartition()
}

// This function rates how well a filter is suited to run on the replicas. The rating is higher if the filter is likely to leave fewer
// candidates at less cost.
func merit(t *schema.Table, f *request.Filter) (n int) {
	for _, good := range [...]bool{f.IndexOf(t) != nil, !f.OfPartition(), f.Op < request.OpLT || f.Op > request.OpNEQ} {
		if n *= 2; good {
			n++
		}
	}
	return n
}

func ofPartition(x *schema.Index) bool { return (&request.Filter{Column: x.Column}).OfPartition() }
