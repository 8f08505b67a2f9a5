package sstable

import (
	"slices"

	"github.com/helenusdb/helenus/storage/row"
)

// LateExpiry says what follows for the SSTables of which ExpiresLate is true.
const LateExpiry = "expire after 2038-01-19. Helenus writes the format nb, which cannot hold that: " +
	"they expire on that day once a compaction, a cleanup or a stream has written them again"

// ExpiresLate reports whether the statistics show data that expire after row.LastExpiry, which only oa and da can hold.
func (r *Reader) ExpiresLate() bool {
	s := &r.stats.Stats
	if !r.desc.Version.modern() || s.MaxTTL == 0 {
		return false
	}
	if s.MaxLocal != row.NoLocal { // else some data never expire
		return s.MaxLocal > row.LastExpiry
	}
	return slices.ContainsFunc(s.DropTimes, func(d DropTime) bool { return d.Second > row.LastExpiry })
}
