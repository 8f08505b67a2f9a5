package instance

import (
	"context"
	"errors"
	"log/slog"
	"time"
)

// haltTime is how long requests in flight may take after a failure of a disk.
const haltTime = 2 * time.Second

// obeyHalts stops gossip and the CQL server when the disk or commit log failure policy demands it, until ctx ends. The admin endpoint
// keeps running, so nodetool still works.
func (r *Instance) obeyHalts(ctx context.Context) {
	select {
	case <-r.accepting:
	case <-ctx.Done():
	}
	for {
		select {
		case <-ctx.Done():
			return
		case h := <-r.Node.Halts():
			r.log.Error("Stopping gossip and the native transport", slog.Any("reason", h.Err))
			stop, cancel := context.WithTimeout(ctx, haltTime)
			if err := errors.Join(r.Node.Gossiper.SwitchGossip(false), r.Node.Clients.SwitchNative(stop, false)); err != nil {
				r.log.Warn("The stop was not orderly", slog.Any("reason", err))
			}
			if cancel(); h.Die {
				select {
				case r.native.failed <- h.Err:
				default: // the process is ending already
				}
			}
		}
	}
}
