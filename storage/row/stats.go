package row

import (
	"math"

	"github.com/helenusdb/helenus/cql/schema"
)

// Stats holds the lowest and highest timestamps, expiry times and TTLs of some data, and the columns that the data use. Purging uses the
// Stats of memtables, and SSTable headers store them. Source: org.apache.cassandra.db.rows.EncodingStats.
type Stats struct {
	// MinTimestamp is the minimum over markers, cells and deletions; MaxInt64 if there are none.
	MinTimestamp int64
	// MaxTimestamp is the maximum over markers, cells and deletions; MinInt64 if there are none.
	MaxTimestamp int64
	// MinLocal is the minimum over expiries and local deletion times; NoLocal if there are none.
	MinLocal int64
	// MinTTL is the minimum TTL; MaxInt32 if nothing expires.
	MinTTL int32
	// MaxTTL is the maximum TTL of markers and live cells; Forever if one of them does not expire.
	MaxTTL int32
	// Columns holds the columns with cells or deletions.
	Columns ColumnSet
	// ExpiresLate says that a marker or cell expires after LastExpiry.
	ExpiresLate bool
}

// The latest expiry times that SSTables can hold, in Unix seconds.
const (
	LastExpiry     = math.MaxInt32 - 1  // in version nb: 2038-01-19T03:14:06Z
	LastLateExpiry = math.MaxUint32 - 2 // in version oa: 2106-02-07T06:28:13Z
)

// Forever is the longest possible TTL. It stands for data that do not expire.
const Forever = math.MaxInt32

// NoStats describes empty data.
var NoStats = Stats{MinTimestamp: math.MaxInt64, MaxTimestamp: math.MinInt64, MinLocal: NoLocal, MinTTL: math.MaxInt32}

// Add includes the statistics of other data.
func (s *Stats) Add(o *Stats) {
	s.MinTimestamp = min(s.MinTimestamp, o.MinTimestamp)
	s.MaxTimestamp = max(s.MaxTimestamp, o.MaxTimestamp)
	s.MinLocal = min(s.MinLocal, o.MinLocal)
	s.MinTTL, s.MaxTTL = min(s.MinTTL, o.MinTTL), max(s.MaxTTL, o.MaxTTL)
	s.Columns |= o.Columns
	s.ExpiresLate = s.ExpiresLate || o.ExpiresLate
}

// AddDeletion includes a deletion, which may be Live.
func (s *Stats) AddDeletion(d Deletion) {
	if !d.IsLive() {
		s.MinTimestamp = min(s.MinTimestamp, d.Timestamp)
		s.MaxTimestamp = max(s.MaxTimestamp, d.Timestamp)
		s.MinLocal = min(s.MinLocal, d.Local)
	}
}

// AddRow includes a row.
func (s *Stats) AddRow(r *Row) {
	if l := &r.Liveness; l.Timestamp != NoTimestamp {
		s.MinTimestamp = min(s.MinTimestamp, l.Timestamp)
		s.MaxTimestamp = max(s.MaxTimestamp, l.Timestamp)
		if l.TTL > 0 {
			s.MinLocal, s.MinTTL, s.MaxTTL = min(s.MinLocal, l.Expiry), min(s.MinTTL, l.TTL), max(s.MaxTTL, l.TTL)
			s.ExpiresLate = s.ExpiresLate || l.Expiry > LastExpiry
		} else {
			s.MaxTTL = Forever
		}
	}
	s.AddDeletion(r.Deletion)
	for i := range r.Complex {
		s.AddDeletion(r.Complex[i].Deletion)
		s.Columns = s.Columns.With(r.Complex[i].Column)
	}
	for i := range r.Cells {
		c := &r.Cells[i]
		s.Columns = s.Columns.With(c.Column)
		s.MinTimestamp = min(s.MinTimestamp, c.Timestamp)
		s.MaxTimestamp = max(s.MaxTimestamp, c.Timestamp)
		s.MinLocal = min(s.MinLocal, c.Local)
		if c.TTL > 0 {
			s.MinTTL, s.MaxTTL = min(s.MinTTL, c.TTL), max(s.MaxTTL, c.TTL)
			s.ExpiresLate = s.ExpiresLate || c.Local > LastExpiry
		} else if c.Local == NoLocal {
			s.MaxTTL = Forever
		}
	}
}

// ColumnSet is a set of columns. All column ids of 63 and above share one bit, so if one of these columns is in the set, they all count as
// members.
type ColumnSet uint64

// With returns the set with an additional column.
func (s ColumnSet) With(id schema.ColumnID) ColumnSet { return s | 1<<min(id, 63) }

// Has reports whether a column is in the set.
func (s ColumnSet) Has(id schema.ColumnID) bool { return s>>min(id, 63)&1 != 0 }

// Of returns the columns of a list that are in the set.
func (s ColumnSet) Of(list []*schema.Column) []*schema.Column {
	out := make([]*schema.Column, 0, len(list))
	for _, c := range list {
		if s.Has(c.ID) {
			out = append(out, c)
		}
	}
	return out
}
