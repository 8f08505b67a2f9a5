package instance

import (
	"context"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/internal/backoff"
)

// roleFlushPause lets the statements of a script share their flushes.
const roleFlushPause = 100 * time.Millisecond

// flushRoles flushes the tables of roles after each change, until ctx ends. They would otherwise stay in the commit log for long. An
// operator who empties the log of a killed node would then get old passwords back, or the default one.
func flushRoles(ctx context.Context, n *node.Node, changed <-chan struct{}) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
		tables := slices.Collect(n.Schema().Keyspaces.At("system_auth").Tables.Values())
		_ = n.Tables.Flush(ctx, tables)        // the engine reports a failed flush, and tries again
		_ = backoff.Sleep(ctx, roleFlushPause) // the loop notices the end of ctx
	}
}
