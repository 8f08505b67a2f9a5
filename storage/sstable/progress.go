package sstable

// Position returns the number of uncompressed bytes that the scan has passed, for showing progress and limiting throughput. The row.Source
// that Scan returns also has this method.
func (s *scan) Position() int64 {
	if s.on {
		return s.p.pos
	}
	return s.pos
}
