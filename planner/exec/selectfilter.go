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
		if i, found := slices.BinarySearch(rd.Columns, f.Column.ID); rd.Columns != nil && !found && !f.Column.IsPrimaryKey() {
			rd.Columns = slices.Insert(slices.Clone(rd.Columns), i, f.Column.ID)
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
