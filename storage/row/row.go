// Package row is the storage data model: cells, rows, deletions and partitions, iterators over them, and the rules for
// merging them. It uses no clock, locks or files. Source: org.apache.cassandra.db.rows, db.partitions.
package row

import (
	"math"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// Special time values. Timestamps are in microseconds, with an epoch that the writer chooses. Local deletion times and
// expiries are Unix seconds.
const (
	// NoTimestamp means that there is no marker or no deletion.
	NoTimestamp int64 = math.MinInt64
	// NoLocal is the local deletion time of data that neither expires nor is deleted.
	NoLocal int64 = math.MaxInt64
	// LongAgo is the local deletion time of the tombstones with which older versions remove stale rows after a loss. These tombstones
	// may be purged at once.
	LongAgo int64 = 1
)

// Deletion is a deletion time. It deletes all data whose write timestamp is less than or equal to Deletion.Timestamp. Source:
// org.apache.cassandra.db.DeletionTime.
type Deletion struct {
	Timestamp int64 // microseconds; NoTimestamp if nothing is deleted
	Local     int64 // Unix seconds
}

// Live is the Deletion that deletes nothing.
var Live = Deletion{Timestamp: NoTimestamp, Local: NoLocal}

// IsLive reports whether d deletes nothing.
func (d Deletion) IsLive() bool { return d.Timestamp == NoTimestamp }

// Deletes reports whether d deletes a write with the given timestamp.
func (d Deletion) Deletes(timestamp int64) bool { return timestamp <= d.Timestamp }

// Supersedes reports whether d wins over e. The greater timestamp wins. On a tie, the greater local deletion time wins.
func (d Deletion) Supersedes(e Deletion) bool {
	return d.Timestamp > e.Timestamp || d.Timestamp == e.Timestamp && d.Local > e.Local
}

// Liveness is a row marker. INSERT writes one, and it keeps the row visible even if all its columns are null. Source:
// org.apache.cassandra.db.LivenessInfo.
type Liveness struct {
	Timestamp int64 // microseconds; NoTimestamp if the row has no marker
	TTL       int32 // seconds; 0 if it does not expire
	Expiry    int64 // Unix seconds; NoLocal if it does not expire
}

// NoLiveness is the Liveness of a row without a marker.
var NoLiveness = Liveness{Timestamp: NoTimestamp, Expiry: NoLocal}

// IsLive reports whether the row marker exists and has not expired at the given time, in Unix seconds. A marker with ExpiredTTL is never
// live.
func (l Liveness) IsLive(now int64) bool {
	return l.Timestamp != NoTimestamp && (l.TTL == 0 || now < l.Expiry && l.TTL != ExpiredTTL)
}

// Cell is the value of a column, or one element or field of a multi-cell column.
type Cell struct {
	Column schema.ColumnID
	// Path is nil for a simple column. Otherwise it is a list element's timeuuid, a set element, a map key, or the
	// number of a field as two bytes, big-endian.
	Path []byte
	// Value is nil for a tombstone. For a counter it is a context, see CounterTotal.
	Value     []byte
	Timestamp int64 // microseconds
	TTL       int32 // seconds; positive if the cell expires
	Local     int64 // expiry or deletion in Unix seconds, or NoLocal
}

// IsTombstone reports whether c is a deletion.
func (c *Cell) IsTombstone() bool { return c.Local != NoLocal && c.TTL == 0 }

// IsLive reports whether the cell has a value at the given time, in Unix seconds.
func (c *Cell) IsLive(now int64) bool { return c.Local == NoLocal || c.TTL > 0 && now < c.Local }

// ComplexDeletion deletes all elements of a multi-cell column.
type ComplexDeletion struct {
	Column schema.ColumnID
	Deletion
}

// Row is a row of a partition, or its static row. Cells are sorted by column id, then by path in the order of the
// column's elements; Complex is sorted by column id.
type Row struct {
	// Clustering holds the values of the clustering columns. It is nil for a static row, and in a table without
	// clustering columns.
	Clustering [][]byte
	Liveness   Liveness
	Deletion   Deletion
	Complex    []ComplexDeletion
	Cells      []Cell
}

// Cell returns the cell of a simple column, or nil.
func (r *Row) Cell(id schema.ColumnID) *Cell {
	if i := firstCell(r.Cells, id); i < len(r.Cells) && r.Cells[i].Column == id {
		return &r.Cells[i]
	}
	return nil
}

// CellsOf returns the cells of one column as a sub-slice of r.Cells.
func (r *Row) CellsOf(id schema.ColumnID) []Cell {
	rest := r.Cells[firstCell(r.Cells, id):]
	return rest[:firstCell(rest, id+1)]
}

// firstCell returns the index of the first cell whose column id is greater than or equal to the given id.
func firstCell(cells []Cell, id schema.ColumnID) int {
	i, j := 0, len(cells)
	for i < j {
		if m := int(uint(i+j) / 2); cells[m].Column < id {
			i = m + 1
		} else {
			j = m
		}
	}
	return i
}

// Bound is one end of a slice: a prefix of clustering values. An empty prefix means the start or end of the partition.
type Bound struct {
	Values [][]byte
	// Inclusive says whether rows that start with the prefix belong to the slice.
	Inclusive bool
}

// Slice selects the rows between two bounds in stored order, where a descending column has larger values first.
type Slice struct{ Start, End Bound }

// All selects every row.
var All = Slice{Start: Bound{Inclusive: true}, End: Bound{Inclusive: true}}

// RangeTombstone deletes the rows in a slice.
type RangeTombstone struct {
	Slice
	Deletion
}

// Iterator iterates over partitions and over the rows of each partition. It is not safe for concurrent use. Usage:
//
//	for it.NextPartition() {
//		static := it.Static()
//		for r := it.NextRow(); r != nil; r = it.NextRow() { ... }
//	}
//	err := it.Err()
//	it.Close()
//
// Partitions come in the order of the read. Rows come in clustering order, or in reverse order if the read is reversed. NextPartition can
// be called before all rows of the current partition were read. The results of Key, Static and NextRow are valid until the next call of
// the same method, so a caller that keeps them must clone them. After an error, NextPartition returns false and NextRow returns nil.
type Iterator interface {
	NextPartition() bool
	// Key returns the partition key, Token its token.
	Key() []byte
	Token() token.Token
	// PartitionDeletion returns the partition's deletion, or Live.
	PartitionDeletion() Deletion
	// Static returns the static row, or nil.
	Static() *Row
	// NextRow returns the next row, or nil at the end of the partition.
	NextRow() *Row
	Err() error
	Close()
}
