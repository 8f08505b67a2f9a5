package exec

import (
	"context"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/fair"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Reader is the interface to the cluster that SELECT needs.
type Reader interface {
	// Read executes rd at level cl. The returned rows match the filter and only contain data that is live at rd.Now.
	// Partitions without live rows and live static cells are left out. The iterator uses rd until Close.
	Read(ctx context.Context, rd *request.Read, cl cql.Consistency) (row.Iterator, error)
}

// TimestampReader is a Reader that also sees tombstones.
type TimestampReader interface {
	// NewestTimestamp returns the greatest timestamp of any write or deletion in a partition, or row.NoTimestamp.
	NewestTimestamp(ctx context.Context, t *schema.Table, key []byte, cl cql.Consistency) (int64, error)
}

// Options are the options of a request besides its values.
type Options struct {
	Consistency, Serial cql.Consistency
	// PageSize is the number of rows per page; 0 or less disables paging.
	PageSize int
	// PagingState continues after an earlier page; nil starts at the beginning.
	PagingState []byte
	// Timestamp is the default timestamp of writes in microseconds, if HasTimestamp is set.
	Timestamp    int64
	HasTimestamp bool
	// NodeTimestamp is the result of Writer.Timestamp that the request has got on its arrival. If it is 0, a write takes one when it needs it.
	NodeTimestamp int64
	// Effect, unless nil, learns when a write may have changed something.
	Effect *cql.Effect
	// Unsynced, unless nil, lets a plain write return before its sync. It then says what the caller must wait for.
	Unsynced *unsynced.Write
	// Now is the time when the request arrived, in Unix microseconds.
	Now int64
	// FixedNow is true if the client has supplied the current time for this request. That time is in Env.Now, and determines which cells
	// count as expired.
	FixedNow bool
	// ReadLimits holds the limits on the size of a result. It is nil if there are no limits.
	ReadLimits *ReadLimits
	// Task paces a SELECT beside the work of other clients. It may be nil.
	Task *fair.Task
	// IfLong is the request.Read.IfLong of a SELECT.
	IfLong error
	// Deadline limits the time of a page among tombstones. If it is nil, each page is filled, however long that takes.
	Deadline Deadline
	// Cores lets a range scan use idle processors. It is nil if the scan must stay on the calling goroutine.
	Cores Cores
	// Mirror sends the write to the old cluster of a live migration too. It is set only if the write goes to tables that are being
	// migrated.
	Mirror Mirror
	// Sampler is nil unless the request is sampled to find hot partitions.
	Sampler KeySampler
}

// Deadline knows how long a client waits for a page. Its methods must be safe for concurrent use, except for PassShare.
type Deadline interface {
	// TakesShortPages reports whether the client has allowed a page that is neither full nor the last.
	TakesShortPages() bool
	// PageIsDue reports whether a short page must end soon, so that it reaches the client before a timeout.
	PageIsDue() bool
	// PageTimeout returns the client's error if the page has taken too long to be filled.
	PageTimeout() error
	// PassShare notes that the read has made progress by a share of tombstones.
	PassShare()
}

// KeySampler learns the partition key of a statement that reads or writes one partition. The key is valid only during the call.
type KeySampler interface{ SampleKey(key []byte) }

// Sink receives the rows of a result while they are computed.
type Sink interface {
	// Begin is called before the first row, with the descriptions of the result columns. The descriptions come from Plan.Result, unless
	// the columns are known only at execution. If a transaction is retried, Begin is called again. The sink must then discard the rows
	// that it has received.
	Begin(columns []planner.Spec) error
	// Row receives a row with one cell per column, nil for null. The cells are only valid during the call.
	Row(cells [][]byte) error
}

// Result holds what a statement returns besides its rows, which go to a Sink.
type Result struct {
	// PagingState is nil if there are no more pages.
	PagingState []byte
	Warnings    []string
	// Forget is true if the caller must clear the caches of roles and permissions.
	Forget bool
}
