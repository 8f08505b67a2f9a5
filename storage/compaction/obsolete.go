package compaction

import "github.com/helenusdb/helenus/storage/row"

// This type wraps a source, and drops the rows for which the predicate from Options.Obsolete is true. It leaves no tombstone, so an older
// version of such a row in another SSTable can become visible again.
type needed struct {
	row.Source
	obsolete func(key []byte, r *row.Row) bool
	part     row.Partition
	rows     row.Unfiltereds
}

// Next implements row.Source.
func (s *needed) Next() *row.Partition {
	p := s.Source.Next()
	if p == nil {
		return nil
	}
	s.part, s.rows = *p, p.Rows
	s.part.Rows = (*neededRows)(s)
	return &s.part
}

type neededRows needed

// Next implements row.Unfiltereds.
func (s *neededRows) Next() *row.Unfiltered {
	for {
		if u := s.rows.Next(); u == nil || u.Row == nil || !s.obsolete(s.part.Key, u.Row) {
			return u
		}
	}
}

// Err implements row.Unfiltereds.
func (s *neededRows) Err() error { return s.rows.Err() }
