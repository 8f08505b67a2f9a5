package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// MigrationPort gives a live migration what it needs from a node besides ordinary reads and writes: the metadata log, calls to peers, and
// reads that include tombstones.
type MigrationPort struct{ n *core }

// MigrationPort returns the port of an open node.
func (n *core) MigrationPort() MigrationPort { return MigrationPort{n} }

// Self returns this node.
func (p MigrationPort) Self() *ring.Node { return p.n.self }

// State returns the current metadata state, and a channel that is closed when a newer state replaces it.
func (p MigrationPort) State() (*metadata.State, <-chan struct{}) {
	s := p.n.state.Load()
	return s.meta, s.replaced
}

// Propose replaces the migration's record in the metadata log with the given record. It returns false if another change of the record came
// first. After an error the outcome is unknown.
func (p MigrationPort) Propose(ctx context.Context, next metadata.Migration) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	step, err := p.n.meta.StepTo(ctx, format.V6)
	if err != nil {
		return false, err
	}
	o, err := p.n.meta.Propose(ctx, &metadata.Command{ID: p.n.TimeUUID(), Migration: &metadata.MigrationChange{Next: next, Step: step}})
	if err != nil && !errors.Is(err, metadata.ErrNotApplied) {
		err = fmt.Errorf("no majority of the nodes that keep the cluster's metadata answered: %w", err)
	}
	return err == nil && o.Refused == "", err
}

// Serve registers f to answer the migration's calls from other nodes. Each call waits until this node's metadata are as new as the
// caller's.
func (p MigrationPort) Serve(f func(ctx context.Context, body []byte) ([]byte, error)) {
	if p.n.peers == nil {
		return
	}
	lateNetwork{p.n.peers}.Handle(messaging.Migration, func(r *messaging.Request, reply func([]byte, error)) {
		if reply == nil {
			return
		}
		body, deadline := r.Body, r.Deadline
		p.n.awaitEpoch(r.Epoch, deadline, func() {
			p.n.workers.Go(func() {
				ctx, cancel := context.WithDeadline(p.n.life, deadline)
				defer cancel()
				reply(f(ctx, body))
			})
		})
	})
}

// Call sends a request of the migration to another node, and waits for the answer.
func (p MigrationPort) Call(to *ring.Node, body []byte, timeout time.Duration) (answer []byte, err error) {
	if !p.n.alive(to) {
		return nil, errors.New("it is down")
	}
	return callPeer(context.Background(), p.n.net, to, messaging.Message{Verb: messaging.Migration, Body: body, Timeout: timeout})
}

// Stored reads from all replicas and returns the merged partitions, including their tombstones.
func (p MigrationPort) Stored(ctx context.Context, rd *request.Read) (row.Source, error) {
	placement, err := p.n.placement(rd.Table)
	if err != nil {
		return nil, err
	}
	return p.n.coord.Stored(ctx, placement, rd, cql.All)
}

// Empty truncates a table on all nodes. Before the call, the migration must have listed the table in metadata.Migration.Emptying, and all
// nodes must have received that metadata change.
func (p MigrationPort) Empty(t *schema.Table) error {
	tr, before := &truncator{p.n}, p.n.metadata()
	if err := tr.truncateAll(t, p.n.coord.Timeouts().Truncate); err != nil || !tr.movedSince(before) {
		return err
	}
	return errors.New("the ring has changed during a truncation")
}

// Leaves reports whether this node has left its cluster, or is leaving it and can no longer turn back.
func (p MigrationPort) Leaves() bool { return p.n.retiring.Load() || p.n.expelled.Load() }

// CheckBatchLog returns an error if this node's batch log holds a batch that is older than the given age. The node may still replay such a
// batch.
func (p MigrationPort) CheckBatchLog(age time.Duration) (found error) {
	err := p.n.replica.Batches(age, func(coordinator.KeptBatch) { found = errors.New("it has logged batches to complete") })
	return cmp.Or(err, found)
}

// Bar blocks new writes, imports and restores in the given keyspaces for the duration d. It waits for the running writes, and fails if an
// import or a restore is running in those keyspaces. Each call cancels the block that the previous call has set.
func (p MigrationPort) Bar(ctx context.Context, keyspaces []string, d time.Duration) error {
	if err := p.n.migrationBar.bar(keyspaces, d); err != nil || len(keyspaces) == 0 {
		return err
	}
	return p.n.coord.Land(ctx)
}

func (g *migrationBar) bar(keyspaces []string, d time.Duration) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if i := slices.IndexFunc(keyspaces, func(name string) bool { return slices.Contains(g.running, name) }); i >= 0 {
		return fmt.Errorf("an import or a restore is running in %s, and the migration would undo it", keyspaces[i])
	}
	g.barred, g.until = keyspaces, time.Now().Add(d)
	g.bars.Store(len(keyspaces) > 0)
	return nil
}

// checkLocked returns an error if MigrationPort.Bar currently blocks a keyspace.
func (g *migrationBar) checkLocked(keyspace string) error {
	if left := time.Until(g.until); left > 0 && slices.Contains(g.barred, keyspace) {
		return fmt.Errorf("%s is about to be migrated. If helenus migrate mirror has failed, try again in %v", keyspace, left.Round(time.Second))
	}
	return nil
}

// checkUnbarred refuses writes to a keyspace that is about to be migrated, because they would not be mirrored to the origin cluster yet.
// The caller must already have registered the write as running, with Coordinator.Depart. MigrationPort.Bar then waits for any write that
// has passed this check.
func (n *core) checkUnbarred(ms []request.Mutation) error {
	g := &n.migrationBar
	if !g.bars.Load() {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	// The block has expired without being lifted.
	if time.Now().After(g.until) {
		g.bars.Store(false)
	}
	for i := range ms {
		if err := g.checkLocked(ms[i].Table.Keyspace); err != nil && !n.metadata().Migration.Moves(ms[i].Table.Keyspace) {
			return cql.Invalidf("Keyspace %v", err)
		}
	}
	return nil
}

// migrationBar keeps imports and writes from running while a migration of their keyspace begins.
type migrationBar struct {
	// This flag is set while some keyspaces may be blocked. As long as it is not set, writes do not lock the mutex.
	bars atomic.Bool
	mu   sync.Mutex // guards the rest
	// This list holds the keyspace of each import or restore that is in progress.
	running []string
	// barred lists the blocked keyspaces.
	barred []string
	// until is when the block expires.
	until time.Time
}

// beginImport returns an error if a keyspace is being migrated, or is about to be. Otherwise it returns a function that the caller must
// call after the import. No migration of the keyspace can begin before that call.
func (n *core) beginImport(keyspace string) (end func(), err error) {
	return n.beginRestore(keyspace, schema.UUID{}, "")
}

// beginRestore returns an error if a keyspace is being migrated, or is about to be. The exception is the migration's own restore job,
// which loads a table's snapshots from the origin cluster. If beginRestore succeeds, no migration of the keyspace can begin until the
// caller calls the returned function.
func (n *core) beginRestore(keyspace string, table schema.UUID, job string) (end func(), err error) {
	g := &n.migrationBar
	g.mu.Lock()
	defer g.mu.Unlock()
	if s := n.metadata(); !s.Migration.Receives(table, job) {
		if err := refuseImport(s, keyspace); err != nil {
			return nil, err
		}
		if err := g.checkLocked(keyspace); err != nil {
			return nil, admin.Refused("Keyspace %v", err)
		}
	}
	g.running = append(g.running, keyspace)
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		i := slices.Index(g.running, keyspace)
		g.running = slices.Delete(g.running, i, i+1)
	}, nil
}

// refuseWhileMigrating returns an error if a keyspace is being migrated. A TRUNCATE or a schema change has no timestamp, so it could not
// be ordered against the rows that the migration is copying.
func refuseWhileMigrating(s *metadata.State, keyspace, what string) error {
	if m := &s.Migration; m.Moves(keyspace) && m.Phase != metadata.Aborting {
		return cql.Invalidf("Keyspace %s is being migrated, so %s must wait for helenus migrate finish", keyspace, what)
	}
	return nil
}

// refuseLateTruncation checks another node's request to truncate a table, and returns an error if the table is being migrated. Such a
// request must have been delayed since before the migration, and would remove rows that were copied meanwhile. A truncation that the
// migration itself has ordered is allowed.
func refuseLateTruncation(s *metadata.State, t *schema.Table) error {
	if slices.Contains(s.Migration.Emptying, t.ID) {
		return nil
	}
	return refuseWhileMigrating(s, t.Keyspace, "TRUNCATE")
}

// refuseImport returns an error if a keyspace is being migrated. Imported rows would not reach the origin cluster. When the migration
// later compares the two clusters, it would delete those rows from this cluster.
func refuseImport(s *metadata.State, keyspace string) error {
	if err := refuseWhileMigrating(s, keyspace, "an import or a restore"); err != nil {
		return admin.Refused("%v", err)
	}
	return nil
}

// checkChangeWhileMigrating returns an error for a schema change in a keyspace that is being migrated. Only ALTER KEYSPACE is allowed, so
// that the replication can be changed.
func checkChangeWhileMigrating(s *metadata.State, events []schema.Event) error {
	for _, e := range events {
		if err := refuseWhileMigrating(s, e.Keyspace, "a schema change"); err != nil && (e.Target != "KEYSPACE" || e.Change != "UPDATED") {
			return err
		}
	}
	return nil
}
