package foreign

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// grantIndex is the table of system_auth that lists the roles with permissions on each resource. The misspelling is Cassandra's.
const grantIndex = "resource_role_permissons_index"

// adoptRoles returns the folders of a ScyllaDB node, in which the current tables of roles appear as tables of system_auth. From version 6.0
// on, each node has all roles in its keyspace "system". The tables in system_auth are then outdated, and may have roles that were dropped.
func (f *Data) adoptRoles(fsys vfs.FS, folders []folder.Listed) (out []folder.Listed) {
	current := AuthKeyspace
	if slices.ContainsFunc(folders, func(x folder.Listed) bool {
		return x.Keyspace == "system" && x.Table == "roles" && hasData(fsys, x.Dir)
	}) {
		current = "system"
		delete(f.Replication, AuthKeyspace)
	}
	for _, x := range folders {
		switch {
		case x.Keyspace == current && slices.Contains([]string{"roles", "role_members", "role_permissions"}, x.Table):
			x.Keyspace, x.ID = AuthKeyspace, schema.TableID(AuthKeyspace, x.Table)
		case x.Keyspace == current && x.Table == "role_attributes" && hasData(fsys, x.Dir):
			f.Notes = append(f.Notes, "the service levels of roles in "+x.Dir+": create and attach them again")
		case x.Keyspace == AuthKeyspace:
			continue
		}
		out = append(out, x)
	}
	return out
}

// completeRoles checks that the passwords of ScyllaDB's roles can be verified. It also writes the table grantIndex into a scratch folder,
// and adds that folder to each node. ScyllaDB lacks that table, and without it a permission would outlast the DROP of its resource.
func (c *Cluster) completeRoles(ctx context.Context, fsys vfs.FS, scratch func() (string, error)) error {
	roles, err := readTable(ctx, fsys, c.Tables, AuthKeyspace, "roles", "role")
	if err != nil {
		return err
	}
	for _, r := range roles {
		if hash := r["salted_hash"]; len(hash) > 0 && !auth.CanVerify(hash) {
			c.Left = append(c.Left, fmt.Sprintf("passwords: the hash of role %s is neither bcrypt nor SHA-512", r["role"]))
		}
	}
	grants, err := readTable(ctx, fsys, c.Tables, AuthKeyspace, "role_permissions", "role", "resource")
	if err != nil || len(grants) == 0 {
		return err
	}
	dir, err := scratch()
	if err != nil {
		return err
	}
	t := schema.NewSnapshot(system.Keyspaces()...).Table(AuthKeyspace, grantIndex)
	index := folder.Listed{Keyspace: t.Keyspace, Table: t.Name, ID: t.ID, Dir: dir}
	c.Tables = append(c.Tables, index)
	for _, n := range c.Nodes {
		n.Folders = append(n.Folders, index)
	}
	w, err := sstable.NewWriter(fsys, dir, sstable.Descriptor{Version: sstable.NB, ID: "1", Format: "big"}, sstable.WriterOptions{Table: t})
	if err != nil {
		return err
	}
	for _, p := range grantPartitions(grants) {
		if err := w.Append(p); err != nil {
			return errors.Join(err, w.Abort())
		}
	}
	return w.Finish()
}

// grantPartitions returns the partitions of the table grantIndex, in the order of their tokens.
func grantPartitions(grants []schema.Record) (all []*row.Partition) {
	byResource := map[string][]string{}
	for _, g := range grants {
		byResource[string(g["resource"])] = append(byResource[string(g["resource"])], string(g["role"]))
	}
	for resource, roles := range byResource {
		slices.Sort(roles)
		all = append(all, &row.Partition{Key: []byte(resource), Token: token.Murmur3{}.Token([]byte(resource)), Deletion: row.Live, Rows: new(grantees(roles))})
	}
	slices.SortFunc(all, func(a, b *row.Partition) int { return cmp.Or(a.Token.Compare(b.Token), bytes.Compare(a.Key, b.Key)) })
	return all
}

// grantees yields one row for each name of a role.
type grantees []string

// Next implements row.Unfiltereds. The rows have a fixed timestamp, so that a repeated import finds the same file.
func (g *grantees) Next() *row.Unfiltered {
	if len(*g) == 0 {
		return nil
	}
	r := &row.Row{Clustering: [][]byte{[]byte((*g)[0])}, Liveness: row.NoLiveness, Deletion: row.Live}
	r.Liveness.Timestamp, *g = 1, (*g)[1:]
	return &row.Unfiltered{Row: r}
}

// Err implements row.Unfiltereds.
func (*grantees) Err() error { return nil }
