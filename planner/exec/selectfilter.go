package exec

import (
	"slices"

	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// filterHere makes the coordinator apply some filters itself, so that no replica looks them up in an index. The callback "take" selects
// these filters. They are moved from s.read to s.ownFilters.
func (s *selecting) filterHere(take func(*request.Filter) bool) {
	rd := &s.read
	var left []request.Filter
	for _, f := range rd.Filter {
		if !take(&f) {
			left = append(left, f)
			continue
		}
		s.ownFilters = append(s.ownFilters, f)
		for _, leaf := range f.AppendLeaves(nil) {
			if i, found := slices.BinarySearch(rd.Columns, leaf.Column.ID); rd.Columns != nil && !found && !leaf.Column.IsPrimaryKey() {
				rd.Columns = slices.Insert(slices.Clone(rd.Columns), i, leaf.Column.ID)
			}
		}
	}
	if len(left) < len(rd.Filter) {
		rd.Filter, rd.Spans, rd.RowLimit, rd.PartitionLimit = left, nil, 0, 0
	}
}

// filtered wraps an iterator so that it returns only the rows that match s.ownFilters.
func (s *selecting) filtered(it row.Iterator) row.Iterator {
	if s.ownFilters == nil {
		return it
	}
	return request.Matching(it, &s.read, s.ownFilters)
}

// losesIndex reports whether the statement's hints rule out an index that a replica might use for a filter.
func (s *selecting) losesIndex(f *request.Filter) bool {
	allowed := s.plan.Where.Table
	if f.Op != request.OpOr {
		return f.IndexOf(s.table) != f.IndexOf(allowed)
	}
	return slices.ContainsFunc(f.AppendLeaves(nil), func(leaf request.Filter) bool { return leaf.BranchIndex(s.table) != leaf.BranchIndex(allowed) })
}
