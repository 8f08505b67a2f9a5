package request

import (
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// ErrModeChanged is returned if a table's transactional_mode was switched on or off after the statement was planned. The statement has had
// no effect.
var ErrModeChanged = &cql.Error{Code: cql.CodeOverloaded, Message: "The table's transactional_mode has just changed. Send the statement again"}

// Partition names a partition.
type Partition struct {
	Table *schema.Table
	Key   []byte
}

// Transaction describes an atomic operation that reads some partitions and then writes some. The code that runs a Transaction keeps no
// reference to it after returning, so the caller may reuse its memory.
type Transaction struct {
	// Reads lists the reads of the transaction. Each has one key and uses no index. Several reads may name the same partition.
	Reads []*Read
	// Writes lists each partition that Decide may change. It may have duplicates.
	Writes []Partition
	// Decide computes the transaction's writes from the results of its reads. It gets the live rows of each read, at least up to that
	// read's limits, and does not close the iterators. It must use the given timestamp, in microseconds, for all writes and for the
	// positions of list elements. Each attempt calls Decide again, on any goroutine, and only the last call counts.
	Decide func(rows []row.Iterator, timestamp int64) ([]Mutation, error)
	// Now is the time, in Unix seconds, that decides which data have expired. The code that runs the transaction sets Now before each call
	// of Decide, and Decide must use this time for its own TTLs too. The times of the individual reads are ignored. If FixedNow is set,
	// the client has chosen the time, so Now is left unchanged.
	Now      int64
	FixedNow bool
	// Explicit is set for BEGIN TRANSACTION, and not for the other statements on transactional tables.
	Explicit bool
}
