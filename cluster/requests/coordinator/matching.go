package coordinator

import (
	"bytes"
	"context"
	"slices"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// readMatching reads the rows that match filters or an index. With several replicas, a row may match on one replica, and be overwritten or
// deleted on another. So a row is accepted at once only if all replicas find it with the same cells. Any other row is read again from all
// replicas, merged, and filtered again.
//
// Source: org.apache.cassandra.service.reads.ReplicaFilteringProtection.
func (c *Coordinator) readMatching(ctx context.Context, p *ring.Placement, rd *request.Read, cl cql.Consistency, pause *row.Pause) (row.Iterator, error) {
	terms := rd.Filter
	if rd.Index != nil {
		term, ok := request.IndexFilter(rd.Index, rd.Term)
		if !ok {
			rd = &request.Read{Table: rd.Table, Keys: [][]byte{}, Now: rd.Now} // no row can have such a value
		}
		terms = append([]request.Filter{term}, terms...)
	}
	layout := row.NewLayout(rd.Table)
	if p.AsksOne(cl, c.self.DC) {
		return row.LiveFilter(merge.Rows(ctx, layout, c.newSearch(ctx, p, rd, cl, pause)), rd.Table, rd.Now), nil
	}
	loose, ofRows := candidates(rd)
	loose.Columns = rd.ColumnsWith(terms)
	if len(request.Leaves(loose.Filter)) < len(request.Leaves(rd.Filter)) && loose.RowLimit > 0 {
		// The replicas apply only some of the filters. The coordinator applies the other filters, which will drop some rows. So the
		// coordinator requests more rows.
		loose.RowLimit = max(loose.RowLimit, verifyRows)
	}
	matches := func(from row.Source) row.Iterator {
		return request.Matching(row.LiveFilter(request.Resuming(merge.Rows(ctx, layout, from), rd), rd.Table, rd.Now), rd, terms)
	}
	if loose.Filter == nil && loose.Index == nil { // no replica can rule out a row
		loose.PartitionLimit = 0
		s := c.newScan(ctx, p, loose, cl)
		s.pause = pause
		return matches(c.countedScan(s)), nil
	}
	var resumed []byte
	if a := rd.After; !ofRows && a != nil && a.Clustering != nil && (rd.Keys == nil || slices.ContainsFunc(rd.Keys, func(k []byte) bool { return bytes.Equal(k, a.Key) })) {
		// This page begins inside a partition. The rest of that partition is read directly, and the search continues with the next
		// partition. The search itself could miss the rest: the replica that has the matching static row may have no further rows in the
		// partition.
		resumed, loose.After = a.Key, &request.Position{Key: a.Key}
	}
	again := *rd
	again.Columns = loose.Columns
	return matches(&verified{found: c.newSearch(ctx, p, loose, cl, pause), rd: &again, ofRows: ofRows, resumed: resumed}), nil
}

// newSearch returns a scan for which the replicas send only the live rows that match.
func (c *Coordinator) newSearch(ctx context.Context, p *ring.Placement, rd *request.Read, cl cql.Consistency, pause *row.Pause) *scan {
	s := c.newScan(ctx, p, rd, cl)
	if s.start, s.pause = nil, pause; rd.AtOnce {
		s.ask(false)
	}
	return s
}

// This function returns a looser form of the read rd, to be sent to the replicas. The looser read misses no row. If the merged version of
// a row matches the original read, at least one replica finds the row.
// The result ofRows is true if the looser read selects single rows rather than whole partitions.
func candidates(rd *request.Read) (loose *request.Read, ofRows bool) {
	out := *rd
	if x := rd.Index; x != nil {
		out.Filter = onKey(rd.Filter, x.Column.Kind == schema.Static)
		return &out, request.NeedRow(out.Filter) || x.Column.Kind == schema.Regular
	}
	out.Filter = loosened(rd.Table, rd.Filter)
	return &out, request.NeedRow(out.Filter)
}

// loosened takes filters that are joined by AND. It keeps those on the primary key, and on only one other column. It cannot keep two columns,
// because their newest values may be on different replicas. In place of that column it may keep an OR, whose branches it loosens in turn.
func loosened(t *schema.Table, filters []request.Filter) []request.Filter {
	var one *request.Filter
	for _, f := range filters {
		if testsKey(f) {
			continue
		}
		f.Either = sliceutil.Append(nil, f.Either, func(branch []request.Filter) []request.Filter { return loosened(t, branch) })
		open := slices.ContainsFunc(f.Either, func(branch []request.Filter) bool { return len(branch) == 0 })
		if !needsMerge(&f) && !open && (one == nil || merit(t, &f) > merit(t, one)) {
			one = &f
		}
	}
	if one == nil {
		return onKey(filters, false)
	}
	kept := onKey(filters, slices.ContainsFunc(one.AppendLeaves(nil), func(f request.Filter) bool { return f.Column.Kind == schema.Static }))
	if one.Op == request.OpOr || one.Column.Type.IsMultiCell() {
		return append(kept, *one)
	}
	// All restrictions on the same cell can be kept, because the replica with the newest value of the cell meets them all.
	return append(kept, sliceutil.Filter(filters, func(f request.Filter) bool { return f.Column == one.Column })...)
}

// needsMerge reports whether a filter may match the merged row although it matches no replica's version. A counter is the sum of shards, and
// each replica may lack another one. One replica may have a collection's elements, and another the tombstone of the unwanted element.
func needsMerge(f *request.Filter) bool {
	switch f.Op {
	case request.OpOr:
		return false
	case request.OpNotContains, request.OpNotContainsKey:
		return f.Column.Type.IsMultiCell()
	}
	return f.Column.Type.Kind == types.Counter
}

// onKey returns the filters on the primary key. If the replicas search by a static column, it drops those on single rows. The replica with the
// newest static row must find the partition even if it lacks the partition's other rows.
func onKey(filters []request.Filter, static bool) []request.Filter {
	return sliceutil.Filter(filters, func(f request.Filter) bool { return testsKey(f) && (!static || f.OfPartition()) })
}

func testsKey(f request.Filter) bool {
	return sliceutil.All(f.AppendLeaves(nil), func(leaf request.Filter) bool { return leaf.Column.IsPrimaryKey() })
}

// This function rates how well a filter is suited to run on the replicas. The rating is higher if the filter is likely to leave fewer
// candidates at less cost.
func merit(t *schema.Table, f *request.Filter) (n int) {
	for _, good := range [...]bool{f.IndexOf(t) != nil, f.BranchIndex(t) != nil, !f.OfPartition(), f.Op < request.OpLT || f.Op > request.OpNEQ} {
		if n *= 2; good {
			n++
		}
	}
	return n
}
