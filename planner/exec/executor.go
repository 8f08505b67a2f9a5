package exec

import (
	"context"

	"github.com/helenusdb/helenus/cql"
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

// Options are the options of a request besides its values.
type Options struct {
	Consistency, Serial cql.Consistency
	// PageSize is the number of rows per page; 0 or less disables paging.
	PageSize int
	// PagingState continues after an earlier page; nil starts at the beginning.
	PagingState []byte
	// Peers is nil if no other node gets this node's paging states.
	Peers PagingPeers
	// Timestamp is the default timestamp of writes in microseconds, if HasTimestamp is set.
	Timestamp    int64
	HasTimestamp bool
	// Now is the time when the request arrived, in Unix microseconds.
	Now int64
	// FixedNow says that the client has named the time for expiry, which is in Env.Now.
	FixedNow bool
	// ReadLimits is nil if there are none.
	ReadLimits *ReadLimits
	// Cores is nil if a scan must stay on its goroutine.
	Cores Cores
	// Mirror is nil unless a write goes to tables that are being migrated.
	Mirror Mirror
}

// Sink receives the rows of a result while they are computed.
type Sink interface {
	// Begin is called before the first row. columns is the plan's Result or, if the plan does not know it, determined
	// by the execution. Each attempt of a transaction calls Begin again, which discards the rows so far.
	Begin(columns []planner.Spec) error
	// Row receives a row with one cell per column, nil for null. The cells are only valid during the call.
	Row(cells [][]byte) error
}

// Result holds the other parts of a result.
type Result struct {
	// PagingState is nil if there are no more pages.
	PagingState []byte
	Warnings    []string
	// Forget says that cached roles must be read again.
	Forget bool
}
