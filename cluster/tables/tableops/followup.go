package tableops

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/internal/wake"
)

// cause says how rows of a table have changed outside of writes.
type cause string

const (
	imported       cause = "import"
	restoreArrived cause = "files of a restore"
	restoreFailed  cause = "failed files of a restore"
	restoreEnded   cause = "end of a restore"
	copiedIn       cause = "files copied to a stopped node"
	logReplayed    cause = "archived commit log"
	scrubbed       cause = "scrub"
	damageLeftOut  cause = "scrub with losses"
	foundChanged   cause = "folder changed while stopped"
	restarted      cause = "start after an import"
)

// followUps lists what a node does after each cause, in order.
//
// Before the engine makes imported files live, its hook records tableevents.Imported, and marks the table's views as not built. So after a
// kill at any step, the next start builds the views, distrusts all rows, and does the steps of "restarted", which skip what is done.
//
// A scrub, a replay and a start that finds a changed folder call tableevents.Log.BeginChange instead. After a kill at any of their steps,
// the next start does the steps of "foundChanged". It also builds the classic indexes, which the engine marks as not built before a loss.
var followUps = map[cause][]step{
	imported: {distrustRows, dropForeignRows, refillViews, repairNow, checkViews},
	// A restore sends each node only the rows of its own ranges.
	restoreArrived: {distrustRows, refillViews},
	restoreFailed:  {distrustRows},
	// Only now do all replicas have their rows. An earlier repair would copy those that the restore is about to send.
	restoreEnded: {checkViews, repairLater},
	// The steps of "restarted" follow in the background, so that the start does not wait for other nodes.
	copiedIn: {distrustRows, refillViews, checkViews},
	// The replay writes to the views too, and brings only what this node has had before.
	logReplayed: {distrustRows, checkViews},
	// In a ring, the refill fetches lost rows from the other replicas.
	scrubbed:      {checkViews},
	damageLeftOut: {rebuildIndexes, renewViewsIfAlone, checkViews},
	foundChanged:  {checkViews},
	restarted:     {checkUncheckedViews, dropForeignRows, repairLater},
}

// step is one job of a follow-up. It may return advice for the operator.
type step struct {
	name string
	run  func(ops *Service, ctx context.Context, t *schema.Table) (advice string, err error)
}

var (
	distrustRows = step{"distrust rows", func(ops *Service, _ context.Context, _ *schema.Table) (string, error) {
		ops.opts.Replica.Voter().Distrust()
		return "", nil
	}}
	dropForeignRows = step{"drop foreign rows", (*Service).dropForeign}
	refillViews     = step{"refill views", func(ops *Service, ctx context.Context, t *schema.Table) (string, error) {
		return "", ops.opts.Views.RefillViews(ctx, t)
	}}
	rebuildIndexes = step{"rebuild indexes", func(ops *Service, _ context.Context, t *schema.Table) (string, error) {
		ops.opts.Engine.RebuildClassicIndexes(t.ID)
		return "", nil
	}}
	renewViewsIfAlone = step{"renew views", func(ops *Service, _ context.Context, t *schema.Table) (string, error) {
		if ops.opts.Cluster.HasPeers() {
			return "", nil
		}
		return "", ops.opts.Views.RenewViews(t)
	}}
	checkViews = step{"check views", func(ops *Service, _ context.Context, t *schema.Table) (string, error) {
		ops.opts.ViewChecks.Suspect(t)
		return "", nil
	}}
	checkUncheckedViews = step{"check unchecked views", func(ops *Service, _ context.Context, t *schema.Table) (string, error) {
		known := ops.opts.Events.Records()
		views := t.Views
		if t.View != nil {
			views = []*schema.Table{t}
		}
		for _, v := range views {
			if known.Millis(tableevents.Imported, t.ID) > max(known.Millis(tableevents.ViewSuspected, v.ID), known.Millis(tableevents.ViewChecked, v.ID)) {
				ops.opts.ViewChecks.Suspect(v)
			}
		}
		return "", nil
	}}
	repairNow = step{"repair", func(ops *Service, _ context.Context, t *schema.Table) (advice string, _ error) {
		if err := ops.opts.Repairs.RepairImported(t); err != nil {
			ops.queueRepair(t)
			advice = fmt.Sprintf("The views of %s.%s may show outdated rows until the table is repaired. That failed: %v. "+
				"The node tries again until it succeeds", t.Keyspace, t.Name, err)
		}
		return advice, nil
	}}
	repairLater = step{"repair later", func(ops *Service, _ context.Context, t *schema.Table) (string, error) {
		ops.queueRepair(t)
		return "", nil
	}}
)

// follow does all steps of a cause, even if one fails. Before a repair, the caller must have let other nodes stream the table again: the
// repair waits for a running move of token ranges, which would wait for the caller.
func (ops *Service) follow(ctx context.Context, c cause, t *schema.Table) (advice string, err error) {
	for _, s := range followUps[c] {
		ops.opts.Log.Debug("Following up on changed rows", slog.String("table", t.Keyspace+"."+t.Name), slog.Any("cause", c), slog.String("step", s.name))
		more, failure := s.run(ops, ctx, t)
		advice = strings.TrimSpace(advice + "\n" + more)
		err = errors.Join(err, failure)
	}
	return advice, err
}

// followAll follows up on a cause for which no command waits. It logs what fails.
func (ops *Service) followAll(c cause, tables []*schema.Table) {
	for _, t := range tables {
		_, err := ops.follow(ops.opts.Life, c, t) // the log has the advice
		if err = ops.opts.Store.UnlessGone(t, err); err != nil && ops.opts.Life.Err() == nil {
			ops.opts.Log.Error("Cannot follow up on changed rows. After an import, run nodetool cleanup",
				slog.String("table", t.Keyspace+"."+t.Name), slog.Any("cause", c), slog.Any("reason", err))
		}
	}
}

// beginChange must be called before a scrub or a replay changes rows. The caller calls the result once it has followed up on the change.
// Errors are only logged, because a full disk must not stop a recovery.
func (ops *Service) beginChange(ctx context.Context, tables ...*schema.Table) (end func()) {
	begun, err := ops.opts.Events.BeginChange(ctx, tables...)
	if err != nil {
		ops.opts.Log.Warn("Cannot record a change of rows. If the node is killed now, run nodetool checkviews", slog.Any("reason", err))
	}
	return func() {
		_ = ops.opts.Events.EndChange(begun, tables...) // without the record, the next start only repeats a check
	}
}

// FoundChanged is called by each start, with the tables whose rows it has found replaced or lost. It also follows up on the changes that
// a kill has interrupted.
func (ops *Service) FoundChanged(found []*schema.Table) {
	isFound := map[schema.UUID]bool{}
	for _, t := range found {
		isFound[t.ID] = true
	}
	tables := sliceutil.Filter(ops.opts.Engine.Tables(), func(t *schema.Table) bool { return isFound[t.ID] || ops.opts.Events.UnendedChange(t.ID) > 0 })
	ops.followAll(foundChanged, tables)
	for _, t := range tables {
		_ = ops.opts.Events.EndChange(ops.opts.Events.UnendedChange(t.ID), t) // without the record, the next start only repeats a check
	}
}

func (ops *Service) queueRepair(t *schema.Table) {
	ops.unrepaired.Store(t.ID, true)
	wake.Up(ops.repairQueued)
}

// FinishFollowUps does what earlier runs of the node have left undone, and then the repairs for which no command waits, until the node
// stops.
func (ops *Service) FinishFollowUps() {
	known := ops.opts.Events.Records()
	ops.followAll(restarted, sliceutil.Filter(ops.opts.Engine.Tables(), func(t *schema.Table) bool { return known.Millis(tableevents.Imported, t.ID) > 0 }))
	// The pauses between attempts stay short. The repair may have failed because of a bad disk on any replica, and it should resume soon
	// after that disk works again.
	pause := backoff.Pause{First: time.Second, Most: 5 * time.Second}
	var again <-chan time.Time
	for {
		select {
		case <-again:
		case <-ops.repairQueued:
			pause.Reset()
		case <-ops.opts.Life.Done():
			return
		}
		if !ops.repairQueuedTables() {
			again = time.After(pause.Next())
		}
	}
}

// repairQueuedTables reports whether all repairs have succeeded. The others stay queued.
func (ops *Service) repairQueuedTables() (succeeded bool) {
	var failed []schema.UUID
	for key := range ops.unrepaired.Range {
		// The table leaves the queue before its repair, so that an import during the repair queues it again.
		ops.unrepaired.Delete(key)
		t := ops.opts.Cluster.Schema().ByID.At(key.(schema.UUID))
		if t == nil {
			continue
		}
		if err := ops.opts.Repairs.RepairImported(t); err != nil && ops.opts.Life.Err() == nil {
			failed = append(failed, t.ID)
			ops.opts.Log.Warn("The views of an imported table wait for its repair", slog.String("table", t.Keyspace+"."+t.Name), slog.Any("reason", err))
		}
	}
	for _, id := range failed {
		ops.unrepaired.Store(id, true)
	}
	return len(failed) == 0
}
