package backup

import (
	"context"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/internal/backoff"
)

// holdTime is how long a node protects a backup's snapshot from being cleared. The time starts again with each request of the backup.
const holdTime = time.Minute

// hold asks the nodes not to clear the snapshot of a backup, and keeps renewing that request until release is called. It is safe to call
// release more than once. Errors are ignored. That is safe: if the
// snapshot is cleared, the backup fails, and never completes with a file missing.
func (c *Cluster) hold(ctx context.Context, m *Manifest) (release func()) {
	tell := func(n *node, d time.Duration) {
		// The call is not cancelled with ctx, because an abandoned renewal could reach the node after the release.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), askTime)
		defer cancel()
		_ = n.Call(ctx, admin.HoldSnapshotVerb.Name, admin.SnapshotHold{Tag: m.tag(), Seconds: int(d.Seconds())}, nil)
	}
	running, stop := context.WithCancel(ctx)
	var held, released sync.WaitGroup
	for _, n := range c.nodes {
		held.Add(1)
		released.Go(func() {
			tell(n, holdTime)
			held.Done()
			for backoff.Sleep(running, holdTime/6) == nil {
				tell(n, holdTime)
			}
			tell(n, 0)
		})
	}
	held.Wait()
	return func() {
		stop()
		released.Wait()
	}
}
