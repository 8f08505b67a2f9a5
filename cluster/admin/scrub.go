package admin

import (
	"context"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
)

// Scrubber gives up the rows that a node cannot read.
type Scrubber interface {
	operations.Indexed
	// Scrub rewrites the SSTables of the tables, and returns what it has given up. With DryRun, it only reads them.
	Scrub(ctx context.Context, a operations.ScrubArguments, tables []*schema.Table) ([]operations.GivenUp, error)
}

// ScrubVerb is the admin operation (verb) of nodetool scrub.
var ScrubVerb = query("scrub", detached|undrained|logged, scrub)

// Scrubbed is the answer to scrub.
type Scrubbed struct {
	GivenUp []operations.GivenUp `json:"given_up,omitempty"`
}

func scrub(ctx context.Context, n Scrubber, a operations.ScrubArguments) (s Scrubbed, err error) {
	tables, err := a.WithIndexes(n)
	if err == nil {
		s.GivenUp, err = n.Scrub(ctx, a, tables)
	}
	return s, err
}
