package sstable

import "github.com/helenusdb/helenus/storage/row"

// ExpiresLate reports whether the SSTable's statistics show data that expire after row.LastExpiry. Only the versions oa and da can hold
// such times. The result may also be true for data that expire shortly before that limit.
func (r *Reader) ExpiresLate() bool {
	s := &r.stats.Stats
	if !r.desc.Version.modern() || s.MaxTTL == 0 {
		return false
	}
	// MaxLocal is the latest expiry time, unless some data never expires.
	if s.MaxLocal != row.NoLocal {
		return s.MaxLocal > row.LastExpiry
	}
	n := len(s.DropTimes)
	if n == 0 {
		return false
	}
	last := s.DropTimes[n-1].Second
	// If the histogram is full, some bins have been merged and hold the mean of several times. In a file that Cassandra wrote, the real
	// times may then be later than the last bin shows, so add a margin.
	if n >= dropBins {
		last += 4 * (last - s.DropTimes[0].Second) / dropBins
	}
	return last > row.LastExpiry
}

// Needs describes the properties of an SSTable's data that only one format version can store unchanged.
type Needs struct {
	// Late says that some data may expire after row.LastExpiry, which needs version oa.
	Late bool
	// Signed says that a deletion may have a negative timestamp. That needs version nb, because Cassandra cannot read such a deletion in
	// version oa. See signedDeletion.
	Signed bool
}

// NeedsOf returns the format features that are needed to store a memtable's data. It derives them from the memtable's statistics.
func NeedsOf(s row.Stats) Needs {
	return Needs{Late: s.ExpiresLate, Signed: s.MinTimestamp < 0 && s.MinLocal != row.NoLocal}
}

// Needs returns the format features that are needed to store the SSTable's data.
func (r *Reader) Needs() Needs {
	return Needs{Late: r.ExpiresLate(), Signed: r.stats.Stats.MinTimestamp < 0 && r.HasTombstones()}
}

// With combines two sets of required format features. The result applies to an SSTable that holds the data of both.
func (n Needs) With(o Needs) Needs {
	return Needs{Late: n.Late || o.Late, Signed: n.Signed || o.Signed}
}

// Version returns the format version that stores the data unchanged. If both nb and oa can do that, it returns the given default version.
func (n Needs) Version(usual Version) Version {
	switch {
	case n.Late:
		return OA
	case n.Signed:
		return NB
	}
	return usual
}
