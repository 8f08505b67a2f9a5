// Package cost describes what a replica has read for a statement. The storage engine counts it, the internode protocol carries it back to
// the coordinator, and package cql/statements adds it up.
package cost

import "sync/atomic"

// LargePartition is the size in bytes from which a read reports the size of its partition.
const LargePartition = 100 << 20

// Kind is something that a read counts. The numbers are part of the internode protocol.
type Kind uint8

const (
	// Rows counts the live rows that were read. The lookup of a row by its whole key counts even if it finds nothing.
	Rows Kind = iota
	// Discarded counts the rows that a filter has rejected.
	Discarded
	// Tombstones counts the deleted or expired cells, rows and partitions that were passed.
	Tombstones
	// DiskReads counts the pages of SSTables that were not in the node's cache.
	DiskReads
	// PartitionMiB is the size of a large partition. It is the only kind of which the maximum is kept in place of the sum.
	PartitionMiB
	// Kinds is the number of kinds.
	Kinds
)

// Sink receives the counts of reads. It must be safe for concurrent use, because a replica's read can outlive its request.
type Sink interface{ Count(k Kind, n int64) }

// Add passes a count to a sink, which may be nil.
func Add(s Sink, k Kind, n int64) {
	if n != 0 && s != nil {
		s.Count(k, n)
	}
}

// Counts holds a number for each kind.
type Counts [Kinds]uint32

// Tally is a Sink for the reads of one internode request.
type Tally [Kinds]atomic.Uint32

// Count implements Sink.
func (t *Tally) Count(k Kind, n int64) {
	if k != PartitionMiB {
		t[k].Add(uint32(n))
	} else if uint32(n) > t[k].Load() {
		t[k].Store(uint32(n))
	}
}

// Counts returns what has been counted.
func (t *Tally) Counts() (c Counts) {
	for k := range t {
		c[k] = t[k].Load()
	}
	return c
}
