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
// With an error, the role sees only its own statements.
func (m *Manager) Viewer(ctx context.Context, role string) (statements.Viewer, error) {
	everything := statements.Viewer{Role: role, All: true, Values: true, Cancels: true}
	if role == "" {
		return everything, nil
	}
	r, err := m.rightsOf(ctx, role)
	if err != nil {
		return statements.Viewer{Role: role}, unreadable(err)
	}
	if r.superuser {
		return everything, nil
	}
	granted := r.granted.on.At(activity)
	return statements.Viewer{Role: role, All: granted.Has(auth.Select), Cancels: granted.Has(auth.Modify)}, nil
}
