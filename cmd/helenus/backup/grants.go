package backup

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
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
	now := time.Now().Unix()
	err = r.eachSavedRow(ctx, m, "role_permissions", func(role []byte, x *row.Row) {
		var permissions []string
		for _, c := range x.Cells {
			if c.IsLive(now) {
				permissions = append(permissions, string(c.Path))
			}
		}
		if name := on[auth.Resource(x.Clustering[0])]; name != "" && len(permissions) > 0 {
			statements = append(statements, fmt.Sprintf("GRANT %s ON %s TO %s;", strings.Join(permissions, ", "), name, cql.QuoteIdent(string(role))))
		}
	})
	slices.Sort(statements)
	return statements, err
}
