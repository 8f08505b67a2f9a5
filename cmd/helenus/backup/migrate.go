package backup

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/helenusdb/helenus/cluster/migration/foreign"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// MigrateOptions say what to take from a Cassandra cluster.
type MigrateOptions struct {
	RestoreOptions
	// CompareOnly makes Migrate compare the rows without copying any.
	CompareOnly bool
	// Force takes the folder of a node that was down for so long that deleted rows may come back.
	Force bool
}

// Migrate restores the data folders of a Cassandra cluster, whose schema is s, as if they were a backup. Then it compares each node's rows
// with the rows in those folders. After an error, calling Migrate again continues where it stopped.
func Migrate(ctx context.Context, c *Cluster, from *foreign.Cluster, s *schema.Snapshot, o MigrateOptions) error {
	r := &restorer{RestoreOptions: o.RestoreOptions, cluster: c, readOnly: o.CompareOnly}
	r.Merge, r.occupied = o.CompareOnly, "truncate or drop it. If an earlier call has copied everything, give --compare-only"
	warnings, err := r.describe(from, s, o.Force || o.CompareOnly)
	var changes []schema.Change
	if err == nil {
		changes, err = r.check(ctx)
	}
	if err == nil && !o.CompareOnly {
		err = r.keepSuperusers(ctx)
	}
	if err != nil {
		return fmt.Errorf("%w\nNothing was changed", err)
	}
	warn := func() {
		for _, w := range warnings {
			r.Report.printf("Warning: %s", w)
		}
	}
	warn()
	tables := slices.Clone(r.tables)
	if !o.CompareOnly {
		if err := r.run(ctx, changes); err != nil {
			return fmt.Errorf("%w\nThe migration is not complete. The same command continues it", err)
		}
		r.Report.printf("%v", r.Report)
	}
	// Print the warnings again at the end, because the progress lines have scrolled them out of sight.
	defer warn()
	return r.compare(ctx, tables)
}

// describe builds a backup manifest for the Cassandra data folders, and returns warnings about them for the operator. Unless
// "anyAge" is set, it refuses an outdated folder.
func (r *restorer) describe(from *foreign.Cluster, s *schema.Snapshot, anyAge bool) (warnings []string, err error) {
	m := &Manifest{Partitioner: r.cluster.layout().Partitioner, Spans: map[schema.UUID]map[string][]operations.Span{}}
	r.manifest = m
	m.Schema = sliceutil.Append(m.Schema, s.Changes(), func(c schema.Change) []byte { return schema.AppendChange(nil, c) })
	m.Keyspaces = slices.DeleteFunc(s.KeyspaceNames(), func(name string) bool { return schema.IsSystem(name) && (name != authKeyspace || r.NoRoles) })
	keyspaces, err := choose(m.Keyspaces, r.Keyspaces)
	if err != nil {
		return nil, err
	}
	if warnings, err = from.CheckCoverage(keyspaces, r.Partial); err != nil {
		return nil, err
	}
	if err := from.CheckCurrent(keyspaces); err != nil && !anyAge {
		return nil, err
	}
	id := sha256.New()
	for i, n := range from.Nodes {
		// Make up a host id, because a data folder may not contain one.
		host := schema.UUID{byte(i >> 8), byte(i)}
		m.Spans[host] = map[string][]operations.Span{}
		for _, name := range keyspaces {
			m.Spans[host][name] = ownedSpans(from, n, from.Replication[name])
			fmt.Fprintln(id, operations.HashSpans(m.Spans[host][name]))
		}
		warnings = append(warnings, mismatches(n, s, keyspaces)...)
		for _, f := range n.Folders {
			t := s.ByID.At(f.ID)
			if t == nil || t.View != nil || !slices.Contains(keyspaces, t.Keyspace) {
				continue
			}
			found, err := listFolder(f.Dir, t, func(x *sstable.Reader) error {
				if class := x.Statistics().Partitioner; class != m.Partitioner {
					return fmt.Errorf("it has partitioner %s, the cluster has %s", class, m.Partitioner)
				}
				return cmp.Or(r.cluster.checkExpiry(x), x.Fits(t))
			})
			if err != nil {
				return nil, err
			}
			for _, x := range found {
				x.Host = host
				m.SSTables = append(m.SSTables, x)
				fmt.Fprintln(id, x.TableID, x.Name, x.Sizes)
			}
		}
	}
	// The id is derived from the folders' content, so a repeated run on the same folders continues the same restore.
	m.ID = fmt.Sprintf("cassandra-%x", id.Sum(nil)[:12])
	return warnings, nil
}

// listFolder returns the SSTables in a table's folder, except for the ones that Cassandra's transaction logs mark as obsolete. It calls
// check for each SSTable, and fails if check returns an error.
func listFolder(dir string, t *schema.Table, check func(*sstable.Reader) error) (out []SSTable, err error) {
	void, err := sstable.Void(vfs.OS{}, dir)
	if err != nil {
		return nil, err
	}
	found, err := sstable.List(vfs.OS{}, dir)
	for _, d := range found {
		if void[d] {
			continue
		}
		r, err := sstable.Open(vfs.OS{}, dir, d, sstable.OpenOptions{Table: t})
		var size int64
		var content string
		if err == nil {
			size, err = r.Size()
			if err = errors.Join(err, check(r)); err == nil {
				content, err = r.Identity()
			}
			r.Close()
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path.Join(dir, d.String()), err)
		}
		out = append(out, SSTable{dir: dir, SSTable: operations.SSTable{
			Keyspace: t.Keyspace, Table: t.Name, TableID: t.ID, Name: d.String(), Fingerprint: content, Sizes: map[string]int64{"all": size},
		}})
	}
	return out, err
}
