package loader

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/vfs"
)

// authKeyspace holds roles and permissions. It is the only system keyspace that is loaded from a data folder.
const authKeyspace = "system_auth"

// NodeOptions say how to load the data folder of a node. Keyspace, Table and SkipMissing of the embedded Options are ignored.
type NodeOptions struct {
	Options
	// Directories names the node's directories outside its data folder.
	Directories []string
	// Only limits the load to some keyspaces or tables, each given as KEYSPACE or KEYSPACE.TABLE.
	Only []string
	// Force also loads the data that could undo a later change in the cluster.
	Force bool
	// Out gets a line for each table that is loaded, and for everything that is left out.
	Out io.Writer
}

// ErrDiffering says that LoadNode has loaded everything but some counters or lists, whose values in the cluster may or may not be newer.
var ErrDiffering = errors.New("counters or lists differ from those in the cluster, and were left out")

// nodeLoad is the state of one call of LoadNode.
type nodeLoad struct {
	NodeOptions
	node   *node.StoppedNode
	target *survey
	// related is true if the target is the cluster that the node belonged to, or was restored from that cluster.
	related bool
	// These fields count the tables that were loaded, and the lines that report an omission or a failure.
	loaded, omissions, failures int
	// differs is true if a counter or a list was left out.
	differs bool
}

// LoadNode writes the rows of a stopped Helenus node into a cluster: those of all its tables and its roles, whether they are in SSTables,
// in the commit log or in hints. The cluster updates its views and indexes itself. The data folder dir is only read. If a file cannot be
// read or a table cannot be written, LoadNode loads the rest and then returns an error. So it does for a table in which deleted
// rows could come back. It returns ErrDiffering if only counters or lists are missing. What else it leaves out on purpose is no error.
func LoadNode(ctx context.Context, fsys vfs.FS, dir string, o NodeOptions) (err error) {
	l := &nodeLoad{NodeOptions: o}
	if l.node, err = node.ReadStoppedNode(fsys, dir, o.Directories); err != nil {
		return err
	}
	defer l.node.Close()
	tables, err := l.chooseTables()
	if err != nil {
		return err
	}
	if l.target, err = surveyCluster(ctx, &o.Options); err != nil {
		return err
	}
	l.related = slices.ContainsFunc(l.target.hosts, func(id schema.UUID) bool { return l.node.State.Node(id) != nil }) ||
		slices.ContainsFunc(tables, func(t *schema.Table) bool {
			// An id that is derived from the table's name is the same in all clusters.
			return !schema.IsSystem(t.Keyspace) && t.ID != schema.TableID(t.Keyspace, t.Name) && l.target.tables[nameOf(t)] == t.ID
		})
	for _, t := range tables {
		if l.loadTable(ctx, t); ctx.Err() != nil {
			return ctx.Err()
		}
	}
	for _, err := range l.node.Unread {
		l.fail(err)
	}
	switch {
	case l.failures > 0:
		return fmt.Errorf("the load is not complete, as the lines that begin with \"Failed\" say. Keep %s, remove the causes, and load it again", dir)
	case l.omissions > 0:
		fmt.Fprintf(l.Out, "Loaded %d tables. Keep %s if you need what was left out\n", l.loaded, dir)
	default:
		fmt.Fprintf(l.Out, "Loaded %d tables from %s. Nothing of them was left out\n", l.loaded, dir)
	}
	if l.differs {
		return ErrDiffering
	}
	return nil
}

// nameOf returns KEYSPACE.TABLE, without quotes.
func nameOf(t *schema.Table) string { return t.Keyspace + "." + t.Name }

// chooseTables returns the tables to load, ordered by name. The roles come last, because they can change the loader's own password.
func (l *nodeLoad) chooseTables() ([]*schema.Table, error) {
	var tables, auth []*schema.Table
	unknown := slices.Clone(l.Only)
	for _, t := range l.node.State.Schema.ByID.All() {
		names := func(name string) bool { return name == t.Keyspace || name == nameOf(t) }
		switch {
		case t.View != nil, len(l.Only) > 0 && !slices.ContainsFunc(l.Only, names):
			continue
		case t.Keyspace == authKeyspace:
			auth = append(auth, t)
		case schema.IsSystem(t.Keyspace):
			continue
		default:
			tables = append(tables, t)
		}
		unknown = slices.DeleteFunc(unknown, names)
	}
	if len(unknown) > 0 {
		return nil, fmt.Errorf("--only: the folder has no table to load for %s", strings.Join(unknown, ", "))
	}
	byName := func(a, b *schema.Table) int { return strings.Compare(nameOf(a), nameOf(b)) }
	slices.SortFunc(tables, byName)
	slices.SortFunc(auth, byName)
	return append(tables, auth...), nil
}

// omit reports data that are left out on purpose.
func (l *nodeLoad) omit(format string, args ...any) {
	l.omissions++
	fmt.Fprintf(l.Out, "Left out: "+format+"\n", args...)
}

// lack reports data for which the cluster has no table or no column. The node's own cluster has dropped those, so they are left out on
// purpose. Another cluster may never have had them.
func (l *nodeLoad) lack(format string, args ...any) {
	if l.related || l.Force {
		l.omit(format, args...)
	} else {
		l.fail(fmt.Errorf("left out "+format, args...))
	}
}

// fail reports data that could not be loaded.
func (l *nodeLoad) fail(err error) {
	l.failures++
	if e, ok := errors.AsType[*cql.Error](err); ok && e.Code == cql.CodeUnavailable {
		err = fmt.Errorf("%w. Start the replicas that are down, correct the keyspace's replication, or give --consistency ONE", err)
	}
	fmt.Fprintf(l.Out, "Failed: %v\n", err)
}

// admits reports whether the cluster's table of the same name may get the rows of t. If not, it prints the reason.
func (l *nodeLoad) admits(t *schema.Table) bool {
	switch id, exists := l.target.tables[nameOf(t)]; {
	case !exists:
		l.lack("%s, because the cluster has no such table. To load it, create it and add --only %[1]s --force", nameOf(t))
	case l.Force:
		return true
	case l.related && id != t.ID:
		l.omit("%s, because it was dropped and created again. To load it, add --only %[1]s --force", nameOf(t))
	case !l.related && t.Keyspace == authKeyspace:
		l.omit("%s, because the folder seems to be from another cluster. To load its roles and passwords, add --only %s --force", nameOf(t), authKeyspace)
	case l.related && l.mayHavePurged(t):
		l.fail(fmt.Errorf("%s is left out, because the folder may lack its deletions since %s, and the cluster may have purged those tombstones after "+
			"gc_grace_seconds. To load it, even if deleted rows come back, add --only %[1]s --force", nameOf(t), l.node.CurrentUntil(t).UTC().Format(time.RFC3339)))
	default:
		return true
	}
	return false
}

// mayHavePurged reports whether the cluster may have purged a tombstone of table t that the folder has never got.
func (l *nodeLoad) mayHavePurged(t *schema.Table) bool {
	// The table may have had the folder's shorter grace for a part of the time.
	grace := min(l.target.grace[t.ID], time.Duration(t.Options.GCGraceSeconds)*time.Second)
	return time.Since(l.node.CurrentUntil(t)) > grace
}

// loadTable loads one table, and prints the outcome. It prints nothing for a table without data.
func (l *nodeLoad) loadTable(ctx context.Context, t *schema.Table) {
	name, in := nameOf(t), input{table: t, unflushed: l.node.Unflushed(t)}
	var err error
	if in.readers, err = l.node.SSTables(t); err != nil {
		l.fail(fmt.Errorf("SSTables of %s: %w. If the node had more data directories, name them after the data folder", name, err))
	}
	for _, r := range in.readers {
		defer r.Close()
	}
	if len(in.readers) == 0 && in.unflushed == nil || !l.admits(t) {
		return
	}
	care := &caution{forced: l.Force, truncated: l.target.truncated[l.target.tables[name]]}
	in.caution = care
	in.skipped = func(column string) { l.lack("the column %q of %s, which the cluster's table lacks", column, name) }
	o := l.Options
	o.Keyspace, o.Table, o.SkipMissing = t.Keyspace, t.Name, true
	c, err := in.load(ctx, o)
	if err != nil {
		l.fail(fmt.Errorf("%s: %w", name, err))
		return
	}
	l.loaded++
	fmt.Fprintf(l.Out, "%s: %d partitions with %d rows\n", name, c.Partitions, c.Rows)
	if n := care.older.Load(); n > 0 {
		l.omit("%d writes to %s, whose timestamps precede its last TRUNCATE. To load them, add --only %[2]s --force", n, name)
	}
	l.differs = l.differs || care.differing.Load() > 0
	if n := care.differing.Load(); n > 0 && t.Counter {
		l.omit("%d counters of %s, which have another value in the cluster. To set them to their values in the folder, add --only %[2]s --force", n, name)
	} else if n > 0 {
		l.omit("elements of %d lists of %s, which may have been removed since. To append them, add --only %[2]s --force", n, name)
	}
}
