package access

import (
	"context"

	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/statements"
)

// activity is the resource on which SELECT shows the statements of all roles and all events, and MODIFY lets a role cancel statements.
var activity = auth.Table(schema.StatementsTable.Keyspace, schema.StatementsTable.Name)

// Viewer says what a role may see of the cluster's activity. The role is "" on a node without logins. Only a permission on the table itself
// counts, so that a role does not gain this right from an older permission on the whole keyspace.
func (m *Manager) Viewer(ctx context.Context, role string) statements.Viewer {
	v := statements.Viewer{Role: role}
	if role == "" || m.Superuser(ctx, role) {
		v.All, v.Values, v.Cancels = true, true, true
	} else if m.o.Authorize {
		if r, err := m.rightsOf(ctx, role); err == nil {
			granted := r.granted.on.At(activity)
			v.All, v.Cancels = granted.Has(auth.Select), granted.Has(auth.Modify)
		}
	}
	return v
}
