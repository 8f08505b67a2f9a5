package exec

import (
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// BatchLimits holds the size thresholds at which a batch causes a warning or an error. A threshold of 0 means no limit. Source:
// cassandra.yaml batch_size_warn_threshold, batch_size_fail_threshold, unlogged_batch_across_partitions_warn_threshold.
type BatchLimits struct {
	WarnBytes, FailBytes, UnloggedPartitions int
}

// checkSize returns warnings about a batch that is large or affects many partitions, and an error if it is too large.
// Batches with a single partition are not checked. Source: BatchStatement.verifyBatchSize, verifyBatchType.
func (m *Modifier) checkSize(st *writeState, kind cql.BatchKind) (warnings []string, err error) {
	if len(st.parts) < 2 {
		return nil, nil
	}
	ms := st.mutations()
	size := batchSize(ms, m.limits)
	if !over(size, m.limits.FailBytes) && !over(size, m.limits.WarnBytes) && !over(len(ms), m.limits.UnloggedPartitions) {
		return nil, nil
	}
	type place struct{ keyspace, key string }
	places, keys := map[place]bool{}, map[string]bool{}
	var tables []*schema.Table
	for i := range ms {
		t := ms[i].Table
		places[place{t.Keyspace, string(ms[i].Key)}] = true
		keys[string(ms[i].Key)] = true
		if !hasTable(tables, t) {
			tables = append(tables, t)
		}
	}
	if len(places) < 2 {
		return nil, nil
	}
	if over(size, m.limits.FailBytes) {
		return nil, cql.Invalidf("Batch too large")
	}
	if over(size, m.limits.WarnBytes) {
		warnings = append(warnings, fmt.Sprintf("Batch for %s is of size %d, exceeding specified threshold of %d by %d.",
			tableNames(tables), size, m.limits.WarnBytes, size-m.limits.WarnBytes))
	}
	if kind != cql.LoggedBatch && over(len(keys), m.limits.UnloggedPartitions) {
		warnings = append(warnings, fmt.Sprintf("Unlogged batch covering %d partitions detected against table%s %s. You should use a "+
			"logged batch for atomicity, or asynchronous writes for performance.", len(keys), plural(len(tables)), tableNames(tables)))
	}
	return warnings, nil
}

func over(n, limit int) bool { return limit > 0 && n > limit }

// batchSize returns the size of a batch as Cassandra computes it. If the batch is certainly below the limits, batchSize skips the
// computation and returns 0. It decides that from the batch's encoded size, because Cassandra's figure is at most maxGrowth times the
// encoded size.
func batchSize(ms []request.Mutation, limits BatchLimits) int {
	encoded, size := 0, 0
	for i := range ms {
		encoded += len(ms[i].Data)
	}
	limit := limits.WarnBytes
	if limit == 0 {
		limit = limits.FailBytes
	}
	if encoded*maxGrowth+len(ms)*sizeUpdate < limit {
		return 0
	}
	var scratch row.Row
	for i := range ms {
		size += dataSize(&ms[i], &scratch)
	}
	return size
}

// maxGrowth is the largest factor by which the size of a mutation, as Cassandra computes it, can exceed the mutation's encoded size in
// Helenus. For example, Cassandra counts 20 bytes for a cell without a value, which Helenus encodes in 7 bytes.
const maxGrowth = 8

// These constants are the overheads, in bytes, that Cassandra adds to the values when it computes the size of a mutation. Source: dataSize
// of PartitionUpdate, Row, LivenessInfo, DeletionTime, Cell, RangeTombstoneList.
const (
	sizeMarker   = 8
	sizeExpiry   = 12
	sizeDeletion = 13
	sizeRow      = sizeMarker + sizeDeletion
	sizeUpdate   = 8 + sizeRow // partition deletion and static row, even if empty
	sizeCell     = 20
	sizeComplex  = 12
	sizeRanges   = 4
	sizeRange    = 12
)

// dataSize returns the size of a mutation as Cassandra computes it. If several statements change the same row, that row counts only once.
func dataSize(m *request.Mutation, scratch *row.Row) int {
	if c := m.Changes(); c.Next() && c.Row && !c.More() { // a single row needs no merging
		r := row.Reader{B: c.Encoded}
		scratch.Clustering = r.Values(scratch.Clustering[:0], len(m.Table.Clustering))
		r.Body(scratch)
		return sizeUpdate + sizeRow + valuesSize(scratch.Clustering) + bodySize(scratch)
	}
	size, ranges := sizeUpdate, 0
	static := row.Row{Liveness: row.NoLiveness, Deletion: row.Live}
	var rows []*row.Row
	layout := row.NewLayout(m.Table)
	c := m.Changes()
	for c.Next() {
		r := row.Reader{B: c.Encoded}
		switch {
		case c.Range:
			size += sizeRange + valuesSize(c.Slice.Start.Values) + valuesSize(c.Slice.End.Values)
			ranges = sizeRanges
		case c.Static:
			var change, merged row.Row
			r.Body(&change)
			if m.Table.Counter {
				size += bodySize(&change)
				break
			}
			row.Merge(&merged, &static, &change, layout)
			static = *merged.Clone()
		case c.Row:
			change := new(row.Row)
			change.Clustering = r.Values(nil, len(m.Table.Clustering))
			r.Body(change)
			rows = append(rows, change)
		}
	}
	slices.SortStableFunc(rows, func(a, b *row.Row) int { return row.CompareClustering(m.Table, a.Clustering, b.Clustering) })
	for i := 0; i < len(rows); {
		r := rows[i]
		for i++; !m.Table.Counter && i < len(rows) && row.CompareClustering(m.Table, r.Clustering, rows[i].Clustering) == 0; i++ {
			merged := new(row.Row)
			row.Merge(merged, r, rows[i], layout)
			r = merged.Clone()
		}
		size += sizeRow + valuesSize(r.Clustering) + bodySize(r)
	}
	return size + ranges + bodySize(&static)
}

func valuesSize(values [][]byte) (n int) {
	for _, v := range values {
		n += len(v)
	}
	return n
}

// bodySize returns the size that Cassandra counts for the content of a row. That content is the cells, the collections and the expiry time
// of the row marker.
func bodySize(r *row.Row) (n int) {
	if r.Liveness.TTL > 0 {
		n += sizeExpiry
	}
	n += sizeComplex * len(r.Complex)
	last := schema.ColumnID(0)
	for i := range r.Cells {
		c := &r.Cells[i]
		n += sizeCell + len(c.Path) + len(c.Value)
		if c.Path != nil && c.Column != last && !hasComplex(r, c.Column) {
			n += sizeComplex
		}
		last = c.Column
	}
	return n
}

func hasComplex(r *row.Row, id schema.ColumnID) bool {
	return slices.ContainsFunc(r.Complex, func(d row.ComplexDeletion) bool { return d.Column == id })
}
