package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// RestoreOptions say what to restore.
type RestoreOptions struct {
	// Keyspaces lists the keyspaces to restore. If it is empty, all keyspaces of the backup are restored.
	Keyspaces []string
	// Roles restores roles and permissions into any cluster, and NoRoles into none. Without either, restorer.chooseRoles decides.
	Roles, NoRoles bool
	// Partial accepts a source that is known to lack whole ranges of rows.
	Partial bool
	// Insecure accepts a restore that leaves the data less protected than the backup or the cluster had them.
	Insecure bool
	// Replication overrides the replication of the keyspaces that the restore creates. It maps each data center to its number of replicas,
	// and may be empty.
	Replication map[string]int
	// Merge allows restoring into tables that already have data. Where cells conflict, the newer timestamp wins.
	Merge bool
	// Jobs is the number of SSTables that are restored at a time.
	Jobs int
	// TempDir is the folder for temporary files; "" means the system's temporary folder. Each SSTable that is being restored needs twice
	// its size in this folder. The replicas' copies of a table are merged only if the folder has room for all of them (see mergeRoom).
	TempDir string
	Report  *Report
}

// chosen returns those of a backup's keyspaces that the options select.
func (o *RestoreOptions) chosen(all []string) []string {
	return sliceutil.Filter(all, func(name string) bool {
		return (len(o.Keyspaces) == 0 || slices.Contains(o.Keyspaces, name)) && (!o.NoRoles || name != authKeyspace)
	})
}

type restorer struct {
	RestoreOptions
	cluster *Cluster
	store   Store // nil if all SSTables are on this machine
	// The field "occupied" holds advice for the operator. The advice goes into the error message if a target table already has data.
	occupied    string
	readOnly    bool // nothing will be brought into the cluster
	manifest    *Manifest
	partitioner token.Partitioner
	// These fields are the schema of the backup (saved) and the schema of the cluster (current).
	saved, current *schema.Snapshot
	// tables lists the tables to restore, as the backup's schema defines them.
	tables []*schema.Table
	// roles holds the result of savedRoles, once that has been called.
	roles *savedRoles
}

// Restore loads a backup into a running cluster. After an error, calling Restore again with the same arguments continues where it stopped.
func Restore(ctx context.Context, c *Cluster, s Store, m *Manifest, o RestoreOptions) error {
	return restorePart(ctx, c, s, m, m, o)
}

// mergeLimit is for an operator who hopes to undo wrong writes.
const mergeLimit = "--merge undoes no later write or deletion. To get the rows as they were, restore beside the original with --table and --as"

// restorePart restores m, which is the backup "whole" or an excerpt of it.
func restorePart(ctx context.Context, c *Cluster, s Store, whole, m *Manifest, o RestoreOptions) error {
	r := &restorer{RestoreOptions: o, cluster: c, store: s, manifest: m, occupied: "truncate or drop it, or give --merge. " + mergeLimit}
	changes, err := r.check(ctx)
	if err == nil && !o.Roles && !slices.Contains(o.Keyspaces, authKeyspace) {
		err = r.chooseRoles(ctx)
	}
	if err == nil {
		err = checkWhole(m.lacks(r.Keyspaces), o.Partial)
	}
	if err == nil {
		err = r.checkProtections(ctx, whole)
	}
	if err == nil {
		err = r.keepSuperusers(ctx)
	}
	if err != nil {
		return fmt.Errorf("%w\nNothing was changed", err)
	}
	defer o.Report.warnOf(m.lacks(r.Keyspaces))
	defer r.tellLostGrants(ctx, whole, changes)
	if err := r.run(ctx, changes); err != nil {
		return fmt.Errorf("%w\nThe restore is not complete. Continue it with --name %s", err, m.Name)
	}
	r.restoreFeeds(ctx)
	if o.Merge {
		o.Report.printf("%s", mergeLimit)
	}
	return nil
}

// restoreFeeds creates the feeds whose tables have all been restored. They are paused, because the cluster may be a copy for tests, whose
// rows must not reach the sinks of production.
func (r *restorer) restoreFeeds(ctx context.Context) {
	for _, f := range r.manifest.Feeds {
		exists := slices.ContainsFunc(r.cluster.layout().Feeds, func(x operations.SavedFeed) bool { return x.Name == f.Name })
		if exists || slices.ContainsFunc(f.Tables, func(t [2]string) bool { return !slices.Contains(r.Keyspaces, t[0]) }) {
			continue
		}
		if err := r.cluster.nodes[0].Call(ctx, admin.RestoreFeedVerb.Name, f, nil); err != nil {
			r.Report.printf("Warning: change feed %s is not created: %v", f.Name, err)
		} else {
			r.Report.printf("Change feed %s is paused. ALTER CHANGEFEED with RESUME sends all of its rows", f.Name)
		}
	}
}

func (r *restorer) readSchema(ctx context.Context) (err error) {
	if _, err = r.cluster.agree(ctx, r.Keyspaces, true); err == nil {
		r.current, err = decodeSchema(r.cluster.layout().Schema)
	}
	return err
}

// This method checks that the backup fits the cluster, and returns the schema changes that the restore needs.
func (r *restorer) check(ctx context.Context) (changes []schema.Change, err error) {
	m := r.manifest
	if have := r.cluster.layout().Partitioner; have != m.Partitioner {
		return nil, fmt.Errorf("the backup has partitioner %s, the cluster has %s", m.Partitioner, have)
	}
	if r.partitioner, err = token.ByClass(m.Partitioner); err != nil {
		return nil, err
	}
	if _, err = choose(m.Keyspaces, r.Keyspaces); err != nil {
		return nil, err
	}
	r.Keyspaces = sortedSet(r.chosen(m.Keyspaces))
	if r.saved, err = decodeSchema(m.Schema); err != nil {
		return nil, err
	}
	if err := cmp.Or(m.account(), r.readSchema(ctx)); err != nil {
		return nil, err
	}
	for _, name := range r.Keyspaces {
		if !r.readOnly && slices.Contains(r.cluster.layout().Migrating, name) {
			return nil, operations.Refused("Keyspace %s is being migrated, and its origin would lack these rows: wait for helenus migrate finish", name)
		}
		if err := r.growTypes(name); err != nil {
			return nil, err
		}
		k := r.saved.Keyspaces.At(name)
		more, err := r.missingSchema(k, r.current.Keyspaces.At(name))
		if err != nil {
			return nil, err
		}
		changes, r.tables = append(changes, more...), append(r.tables, baseTables(k)...)
	}
	if err := r.checkEmpty(ctx); err != nil || r.store == nil {
		return changes, err
	}
	return changes, checkListed(ctx, r.store, r.sstables())
}

// sstables returns the SSTables to restore. It finds an SSTable's keyspace through the table id. The keyspace name in the manifest is not
// reliable, because an older version took it from the spelling of a folder.
func (r *restorer) sstables() []SSTable {
	return sliceutil.Filter(r.manifest.SSTables, func(x SSTable) bool { return slices.Contains(r.Keyspaces, r.saved.ByID.At(x.TableID).Keyspace) })
}

func (r *restorer) checkEmpty(ctx context.Context) error {
	for _, t := range r.tables {
		if r.Merge || t.Keyspace == authKeyspace || r.current.Table(t.Keyspace, t.Name) == nil {
			continue
		}
		states, err := r.step(ctx, t, operations.RestoreLook)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(states, func(s operations.RestoreState) bool { return s.Occupied }) {
			return fmt.Errorf("table %s.%s has data: %s", t.Keyspace, t.Name, r.occupied)
		}
	}
	return nil
}

func (r *restorer) run(ctx context.Context, changes []schema.Change) error {
	for _, c := range changes {
		if err := r.cluster.nodes[0].Call(ctx, admin.CreateMissingVerb.Name, admin.SchemaChange{Change: schema.AppendChange(nil, c)}, nil); err != nil {
			return err
		}
	}
	if err := r.readSchema(ctx); err != nil {
		return err
	}
	sstables := map[schema.UUID][]*SSTable{}
	for _, x := range r.sstables() {
		sstables[x.TableID] = append(sstables[x.TableID], &x)
		r.Report.expect(x.size())
	}
	r.tables = slices.DeleteFunc(r.tables, func(t *schema.Table) bool { return len(sstables[t.ID]) == 0 })
	for _, t := range r.tables {
		if err := r.restoreTable(ctx, t, sstables[t.ID]); err != nil {
			return fmt.Errorf("table %s.%s: %w", t.Keyspace, t.Name, err)
		}
		r.Report.printf("%s.%s: %d SSTables", t.Keyspace, t.Name, len(sstables[t.ID]))
	}
	for _, t := range r.tables {
		if _, err := r.step(ctx, t, operations.RestoreEnd); err != nil {
			return err
		}
	}
	return nil
}

// target returns the identifier by which node n knows the restore of table t.
func (r *restorer) target(t *schema.Table, n *node) operations.RestoreTarget {
	id := cmp.Or(r.current.Table(t.Keyspace, t.Name), t).ID
	return operations.RestoreTarget{Backup: r.manifest.ID, TableID: id, Spans: operations.HashSpans(n.Spans[t.Keyspace])}
}

// step runs the named step of the restore of table t on all nodes, and returns each node's state.
func (r *restorer) step(ctx context.Context, t *schema.Table, step string) ([]operations.RestoreState, error) {
	states := make([]operations.RestoreState, len(r.cluster.nodes))
	return states, r.cluster.each(func(i int, n *node) error {
		return n.Call(ctx, admin.RestoreVerb.Name, operations.RestoreStep{RestoreTarget: r.target(t, n), Step: step}, &states[i])
	})
}

// restoreTable restores one table. Each node is sent the rows that lie in its token ranges, and is then told to import them.
func (r *restorer) restoreTable(ctx context.Context, t *schema.Table, sstables []*SSTable) error {
	shares, err := r.cluster.spansOf(t.Keyspace)
	if err != nil || !coverRing(shares) {
		return cmp.Or(err, errors.New("its keyspace has no replicas in this cluster"))
	}
	states, err := r.step(ctx, t, operations.RestoreBegin)
	if err != nil {
		return err
	}
	ledgers := sliceutil.Map(states, func(s operations.RestoreState) *ledger { return &ledger{names: slices.Clone(s.Staged)} })
	deliveries := r.plan(t, sstables, states)
	err = parallel(ctx, r.Jobs, len(deliveries), func(ctx context.Context, i int) error {
		d := deliveries[i]
		var to []receiver
		for j, n := range r.cluster.nodes {
			if _, has := slices.BinarySearch(states[j].Staged, d.receipt()); !has && !states[j].Imported {
				to = append(to, receiver{n, shares[j], ledgers[j], states[j].Largest})
			}
		}
		if err := d.deliver(ctx, to); err != nil {
			return err
		}
		for _, s := range d.inputs {
			s.moved.end(len(to) > 0)
		}
		return nil
	})
	// Ask the nodes for their files again, because a TRUNCATE or another restore may have removed files that a node had received.
	if err == nil {
		states, err = r.step(ctx, t, operations.RestoreBegin)
	}
	if err != nil {
		return err
	}
	return r.cluster.each(func(i int, n *node) error {
		if states[i].Imported {
			return nil
		}
		if len(ledgers[i].names) == 0 || !ledgers[i].within(states[i].Staged) {
			return errors.New("the table was truncated, dropped or restored by somebody else meanwhile")
		}
		return n.Call(ctx, admin.RestoreVerb.Name, operations.RestoreStep{RestoreTarget: r.target(t, n), Step: operations.RestoreImport}, nil)
	})
}
