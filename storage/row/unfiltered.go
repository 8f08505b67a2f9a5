package row

import "github.com/helenusdb/helenus/cql/token"

// Marker is a position in a partition where the active range deletion changes, in reading order. Within a partition of
// one source, markers strictly ascend. Each closes what the previous one opened, and the last one opens nothing.
type Marker struct {
	Cut
	// Closed is the deletion that ends at the marker, and Opened is the deletion that begins there. Live means that there is none.
	Closed, Opened Deletion
}

// Backwards returns the marker for reading in the other direction.
func (m Marker) Backwards() Marker {
	m.Closed, m.Opened = m.Opened, m.Closed
	return m
}

// Unfiltered is an item of a partition: a row or a marker. Source: org.apache.cassandra.db.rows.Unfiltered.
type Unfiltered struct {
	// Row is nil for a marker. Its deletion does not include partition and range deletions, and data that these delete
	// may or may not be present.
	Row    *Row
	Marker Marker
}

// Unfiltereds iterates over the rows and markers of a partition in clustering order, or in reverse. In reverse, a
// marker's Closed is still the deletion that ends there in reading order.
type Unfiltereds interface {
	// Next returns the next row or marker, which is valid until the next call. It returns nil at the end and after an
	// error.
	Next() *Unfiltered
	// Err returns the error that ended the iteration early, or nil.
	Err() error
}

// Partition is a partition as stored in one source, or merged from several. For one goroutine. It is valid until its
// Source returns the next one or is closed.
type Partition struct {
	Key      []byte
	Token    token.Token
	Deletion Deletion
	// Static is nil if there is no static row, or an empty one.
	Static *Row
	Rows   Unfiltereds
}

// Source iterates over stored partitions, including all kinds of tombstones, ordered by token and key. Memtables,
// SSTables and merges of them are sources. For one goroutine:
//
//	for p := s.Next(); p != nil; p = s.Next() {
//		for u := p.Rows.Next(); u != nil; u = p.Rows.Next() { ... }
//		err := p.Rows.Err()
//	}
//	err := s.Err()
//	s.Close()
//
// Next can be called before all rows of the last partition were read.
type Source interface {
	Next() *Partition
	Err() error
	Close()
}
