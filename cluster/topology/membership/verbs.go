package membership

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Mode returns this node's state as nodetool netstats shows it. Source: StorageService.Mode.
func (mb *Service) Mode() string {
	switch {
	case mb.decommissioned.Load():
		return "DECOMMISSIONED"
	case mb.opts.Life.Retiring():
		return "LEAVING"
	case mb.outside.Load():
		return "STARTING"
	}
	return ringview.StateOf(mb.opts.Cluster.Metadata(), mb.opts.Self.ID)
}

// Join implements admin.Mover.
func (mb *Service) Join(ctx context.Context) error {
	if !mb.outside.CompareAndSwap(true, false) {
		return operations.Argument("This node has already joined the ring.")
	}
	return mb.EnterRing(ctx)
}

// ResumeBootstrap implements admin.Mover.
func (mb *Service) ResumeBootstrap(ctx context.Context) (resumed bool, err error) {
	m := mb.moves.Load()
	if m == nil || mb.Mode() != "JOINING" {
		return false, nil
	}
	m.loop.Post(m.Resume)
	err = mb.opts.Cluster.AwaitMetadata(ctx, func(*metadata.State) bool { return !mb.opts.Cluster.Joining() })
	if err != nil || mb.opts.Cluster.Metadata().Node(mb.opts.Self.ID) != nil {
		return true, err
	}
	return true, errCancelled
}

var errCancelled = operations.Failed("The move was cancelled, by nodetool cancelmove or to remove a dead node first")

func notNormal(mode string) error {
	return operations.Failed("Node in %s state; wait for status to become normal or restart", mode)
}

// Move implements admin.Mover.
func (mb *Service) Move(ctx context.Context, text string) error {
	to, err := mb.opts.Cluster.ParseToken(text)
	if err != nil {
		return err
	}
	// The request is refused at once. Otherwise it would wait for the node's current join or leave, which may never end.
	if mode := mb.Mode(); mode != "NORMAL" && mode != "MOVING" {
		return notNormal(mode)
	}
	step := &metadata.MoveStep{Action: metadata.Relocate, Node: mb.opts.Self.ID, Token: to}
	if mb.moves.Load() == nil && mb.opts.Cluster.Metadata().Try(step).Refused == "" {
		return operations.Failed("A node without seeds holds all data, whatever its token is")
	}
	if err := mb.beginStep(ctx, step); err != nil {
		return err
	}
	if err := mb.opts.Cluster.AwaitMetadata(ctx, func(s *metadata.State) bool { return s.MoveOf(mb.opts.Self.ID) == nil }); err != nil {
		return err
	}
	if !slices.Contains(mb.opts.Cluster.InRing().Tokens, to) {
		return errCancelled
	}
	return nil
}

// CancelMove implements admin.Mover.
func (mb *Service) CancelMove(ctx context.Context, id string) error {
	for _, x := range mb.opts.Cluster.Nodes() {
		if x.ID.String() == strings.ToLower(cmp.Or(id, mb.opts.Self.ID.String())) {
			return mb.beginStep(ctx, &metadata.MoveStep{Action: metadata.Cancel, Node: x.ID})
		}
	}
	return operations.Failed("Host ID not found.")
}

// Decommission implements admin.Mover. The node may already be leaving, for example after a restart during a decommission. In that case,
// the method only waits until the node has left. Source: StorageService.decommission.
func (mb *Service) Decommission(ctx context.Context, force bool) (warning string, err error) {
	switch mode := mb.Mode(); mode {
	case "LEAVING":
	case "NORMAL":
		// If another node comes first, the checks must run again.
		for again := true; again; {
			step := mb.leaveStep()
			if err = mb.prepareLeave(ctx, step, force); err == nil {
				again, err = mb.tryStep(ctx, step)
			}
			if err != nil {
				return "", err
			}
		}
		mb.opts.Log.Info("LEAVING: replaying batch log and streaming data to other nodes")
	default:
		return "", notNormal(mode)
	}
	// The warning counts on no other holder of the owed rows, because this node may have writes that the others have missed.
	check := mb.opts.Cluster.CopyCheck(mb.opts.Cluster.Metadata())
	check.Up = func(x *ring.Node) bool { return x.ID == mb.opts.Self.ID }
	warning = mb.warnOfLastCopies(mb.opts.Self.ID, check.LastCopies(mb.opts.Self.ID))
	for !mb.decommissioned.Load() {
		if mb.Mode() == "NORMAL" {
			return "", errCancelled
		}
		if err := backoff.Sleep(ctx, leaveLook); err != nil {
			return "", err
		}
	}
	// A removal or a replacement also takes the node out of the ring, and cancels its decommission.
	if !mb.streamedOut.Load() {
		return "", operations.Failed("%s", mb.removedAdvice())
	}
	return warning, nil
}

// prepareLeave delivers what this node owes, as far as it can. Unless "force" is set, it then checks that the node can be spared.
func (mb *Service) prepareLeave(ctx context.Context, step *metadata.MoveStep, force bool) error {
	var failed error
	for {
		// The checks need the ring and the replication that the decommission will meet, so they run again after it has waited for its turn.
		s := mb.opts.Cluster.State()
		stranded := mb.opts.Cluster.CopyCheck(s.Meta).Stranded(s.Meta.ShiftsWithout(mb.opts.Self.ID))
		if err := checkReplicasRemain(mb.opts.Self, s.Topology, s.Placements.All(), stranded); err != nil && !force {
			return err
		}
		before := mb.opts.Cluster.Metadata()
		o, err := mb.awaitTurn(ctx, step)
		if err != nil || o.Refused != "" { // tryStep reports a refusal
			return err
		}
		failed = mb.Debts.Settle(ctx)
		if now := mb.opts.Cluster.Metadata(); now.Shifted == before.Shifted && now.Topology == before.Topology {
			break
		}
	}
	keyspaces := mb.opts.Cluster.CopyCheck(mb.opts.Cluster.Metadata()).LastCopies(mb.opts.Self.ID)
	if force || len(keyspaces) == 0 {
		return nil
	}
	reason := "nodetool status shows why it cannot hand them over"
	if failed != nil {
		reason = "Handing them over has failed: " + failed.Error()
	}
	return operations.Refused("Unsupported operation: This node may hold the last copy of rows in these keyspaces: %s. %s. "+
		"Perform a forceful decommission to ignore.", strings.Join(keyspaces, ", "), reason)
}

// warnOfLastCopies logs and returns the warning that a departing node takes rows of some keyspaces along.
func (mb *Service) warnOfLastCopies(node schema.UUID, keyspaces []string) string {
	warning := metadata.LastCopyWarning(node, keyspaces)
	if warning != "" {
		mb.opts.Log.Warn(warning)
	}
	return warning
}

// beginStep proposes one step of a ring change to the metadata log, on behalf of an operator. It first waits for the moves and cleanups
// that conflict with the step.
func (mb *Service) beginStep(ctx context.Context, step *metadata.MoveStep) error {
	for {
		if again, err := mb.tryStep(ctx, step); !again {
			return err
		}
		if _, err := mb.awaitTurn(ctx, step); err != nil {
			return err
		}
	}
}

// tryStep proposes a step once. The result "again" is true if the step has to wait for another move or a cleanup.
func (mb *Service) tryStep(ctx context.Context, step *metadata.MoveStep) (again bool, err error) {
	o := mb.opts.Cluster.Metadata().Try(step)
	if o.Refused == "" {
		o, err = mb.proposeStep(ctx, step)
	}
	switch {
	case ctx.Err() != nil:
		return false, ctx.Err()
	case errors.Is(err, metadata.ErrNotApplied):
		return false, operations.Failed("The command has timed out, because %v. See nodetool status for its result", metadata.ErrNotApplied)
	case err != nil:
		return false, operations.Failed("No majority of the nodes that keep the cluster's metadata answered in time. %s", metadata.RecoverAdvice)
	case o.Refused != "" && !o.Stale:
		return false, operations.Failed("%s", o.Refused)
	}
	return o.Stale, nil
}

// awaitTurn waits until no move or cleanup conflicts with a step, and returns the outcome that the step would then have.
func (mb *Service) awaitTurn(ctx context.Context, step *metadata.MoveStep) (o metadata.Outcome, err error) {
	err = mb.opts.Cluster.AwaitMetadata(ctx, func(s *metadata.State) bool {
		logged := o.Refused
		if o = s.Try(step); o.Stale && o.Refused != logged {
			mb.opts.Log.Info("Waiting to "+string(step.Action), slog.String("reason", o.Refused))
		}
		if o.Stale && step.Together && s.GainsByWidening(step) {
			mb.widenSoon()
		}
		return !o.Stale
	})
	return o, err
}

// RemoveDead declares a node dead, and waits until the node has been removed from the ring.
func (mb *Service) RemoveDead(ctx context.Context, id schema.UUID, force bool) (warning string, err error) {
	keyspaces := mb.opts.Cluster.CopyCheck(mb.opts.Cluster.Metadata()).LastCopies(id)
	step := &metadata.MoveStep{Action: metadata.Remove, Node: id, Force: force}
	mb.spareMoves(ctx, step)
	if err := mb.beginStep(ctx, step); err != nil {
		return "", err
	}
	warning = mb.warnOfLastCopies(id, keyspaces)
	err = mb.opts.Cluster.AwaitMetadata(ctx, func(s *metadata.State) bool { return !s.IsLost(id) })
	if err != nil || mb.opts.Cluster.Metadata().Node(id) == nil {
		return warning, err
	}
	return "", errCancelled
}

// RemoveNode implements admin.Mover. Source: StorageService.removeNode.
func (mb *Service) RemoveNode(ctx context.Context, id string, force bool) (warning string, err error) {
	x, err := findDead(mb.opts.Cluster, mb.opts.Self, func(x *ring.Node) bool { return x.ID.String() == strings.ToLower(id) })
	if err != nil {
		return "", err
	}
	// A removal that has begun is only awaited.
	if s := mb.opts.Cluster.Metadata(); !force && !slices.Contains(removals(s), x.ID) {
		if keyspaces := mb.opts.Cluster.CopyCheck(s).LastCopies(x.ID); len(keyspaces) > 0 {
			return "", operations.Refused("Node %v may hold the last copy of rows in these keyspaces: %s. Start it and decommission it, or start "+
				"the other nodes that are down. To give those rows up, run nodetool removenode --force %[1]v", x.ID, strings.Join(keyspaces, ", "))
		}
	}
	return mb.RemoveDead(ctx, x.ID, false)
}

// Removal implements admin.Mover. Source: StorageService.getRemovalStatus.
func (mb *Service) Removal() string {
	s := mb.opts.Cluster.Metadata()
	for _, m := range s.Moves {
		if m.Kind != metadata.Removing {
			continue
		}
		missing := sliceutil.Map(s.Awaited(m), func(x *ring.Node) string { return "/" + x.Internode.String() })
		return fmt.Sprintf("Removing token (%s). Waiting for replication confirmation from [%s].", mb.opts.Partitioner.Format(m.Tokens[0].Before[0]),
			strings.Join(missing, ","))
	}
	if ids := removals(s); len(ids) > 0 {
		return fmt.Sprintf("Removing node %s. Waiting for an earlier move and its cleanup.", ids[0].String())
	}
	return "No token removals in process."
}

// removals returns the dead nodes that are being removed without a replacement.
func removals(s *metadata.State) (out []schema.UUID) {
	for _, l := range s.Lost {
		if l.Successor == (schema.UUID{}) {
			out = append(out, l.Node)
		}
	}
	return out
}

// ForceRemoval implements admin.Mover. It completes the pending removals without copying their data. The remaining replicas then owe the
// missing copies.
func (mb *Service) ForceRemoval(ctx context.Context) (warning string, err error) {
	ids := removals(mb.opts.Cluster.Metadata())
	if len(ids) == 0 {
		return "", operations.Failed("No tokens to force removal on, call 'removenode' first")
	}
	var group errgroup.Group
	warnings := make([]string, len(ids))
	for i, id := range ids {
		group.Go(func() (err error) {
			warnings[i], err = mb.RemoveDead(ctx, id, true)
			return err
		})
	}
	err = group.Wait()
	return strings.TrimSpace(strings.Join(warnings, " ")), err
}

// Assassinate implements admin.Mover.
func (mb *Service) Assassinate(ctx context.Context, address string) (warning string, err error) {
	x, err := findDead(mb.opts.Cluster, mb.opts.Self, func(x *ring.Node) bool { return ringview.IsNamed(x, address) })
	if err != nil {
		return "", err
	}
	return mb.RemoveDead(ctx, x.ID, true)
}
