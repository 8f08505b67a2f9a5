package backup

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/progressbar"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// tellLostGrants prints the statements that give back the permissions on the keyspaces and tables which a restore has created again. Their
// DROP has revoked those. The restore does not run the statements, because a permission may have been revoked on purpose before the DROP.
func (r *restorer) tellLostGrants(ctx context.Context, whole *Manifest, changes []schema.Change) {
	created := map[auth.Resource]string{}
	for _, c := range changes {
		switch c := c.(type) {
		case *schema.PutKeyspace:
			created[auth.Keyspace(c.Name)] = "KEYSPACE " + cql.QuoteIdent(c.Name)
			created[auth.Tables(c.Name)] = "ALL TABLES IN KEYSPACE " + cql.QuoteIdent(c.Name)
			created[auth.FunctionsIn(c.Name)] = "ALL FUNCTIONS IN KEYSPACE " + cql.QuoteIdent(c.Name)
		case *schema.PutTable:
			created[auth.Table(c.Table.Keyspace, c.Table.Name)] = "TABLE " + cql.QuoteIdent(c.Table.Keyspace) + "." + cql.QuoteIdent(c.Table.Name)
		}
	}
	if len(created) == 0 || whole.ClusterID != r.cluster.layout().ClusterID {
		return
	}
	switch statements, err := r.savedGrants(ctx, whole, created); {
	case err != nil:
		r.Report.printf("Warning: what was dropped has lost its permissions, and those of the backup cannot be read: %v", err)
	case len(statements) > 0:
		r.Report.printf("Warning: what was dropped has lost its permissions. The backup had these, so grant those that still apply:\n  %s",
			strings.Join(statements, "\n  "))
	}
}

// savedGrants returns the permissions that a backup has on some resources, as statements. The map has the names of the resources in CQL.
func (r *restorer) savedGrants(ctx context.Context, m *Manifest, on map[auth.Resource]string) (statements []string, err error) {
	t := r.saved.Table(authKeyspace, "role_permissions")
	var sstables []*SSTable
	for _, x := range m.SSTables {
		if x.TableID == t.ID {
			sstables = append(sstables, &x)
		}
	}
	if len(sstables) == 0 {
		return nil, nil
	}
	whole := *r
	whole.manifest, whole.Report = m, &Report{Out: progressbar.New(io.Discard, progressbar.Bytes)}
	d := whole.newDelivery(t, sstables, "", 1)
	defer d.close()
	if err := d.open(ctx); err != nil {
		return nil, err
	}
	sources := sliceutil.Map(d.inputs, func(s *input) row.Source { return s.stream(sstable.All()) })
	layout, now := row.NewLayout(t), time.Now().Unix()
	it := merge.Rows(ctx, layout, merge.Sources(layout, sources))
	defer it.Close()
	for it.NextPartition() {
		role := cql.QuoteIdent(string(it.Key()))
		for x := it.NextRow(); x != nil; x = it.NextRow() {
			var permissions []string
			for _, c := range x.Cells {
				if c.IsLive(now) {
					permissions = append(permissions, string(c.Path))
				}
			}
			if name := on[auth.Resource(x.Clustering[0])]; name != "" && len(permissions) > 0 {
				statements = append(statements, fmt.Sprintf("GRANT %s ON %s TO %s;", strings.Join(permissions, ", "), name, role))
			}
		}
	}
	slices.Sort(statements)
	return statements, it.Err()
}
