package instance

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/internal/event"
)

// haltTime is how long the requests in flight get to finish after a disk failure.
const haltTime = 2 * time.Second

// obeyHalts runs until ctx ends. It stops gossip and the CQL server when disk_failure_policy or commit_failure_policy demands that. The
// admin endpoint keeps running, so nodetool still works.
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
			r.log.ErrorContext(event.Begins(event.Service, h.Err), "Stopping gossip and the native transport", slog.Any("reason", h.Err))
			stop, cancel := context.WithTimeout(ctx, haltTime)
			if err := errors.Join(r.Node.Gossiper.SwitchGossip(false), r.Node.Clients.SwitchNative(stop, false)); err != nil {
				r.log.Warn("The stop was not orderly", slog.Any("reason", err))
			}
			if cancel(); h.Die {
				select {
				case r.native.failed <- r.noteSuperfluous(ctx, h.Err):
				default: // the process is ending already
				}
			}
		}
	}
}

// SuperfluousError is the failure of a node that has founded a second cluster by accident, and has never had a user's schema or role.
// Nothing is lost if that node starts again with an empty folder.
type SuperfluousError struct{ error }

// noteSuperfluous turns the reason for a halt into a SuperfluousError, if it is one. Clients must have been stopped.
func (r *Instance) noteSuperfluous(ctx context.Context, reason error) error {
	if _, unused := errors.AsType[metadata.UnusedError](reason); !unused {
		return reason
	}
	only, err := r.native.roles.HasOnlyFirstRole(ctx)
	if !only {
		return errors.Join(reason, err)
	}
	return SuperfluousError{reason}
}
