package access

import (
	"context"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/planner"
)

// Without an authorizer, every role may use all data. The logins are still reserved for superusers, because a role that can read or change
// them can become any other role. Deviation: Cassandra's AllowAllAuthorizer allows that too.

var rolesTable = auth.Table("system_auth", "roles")

// checkWithoutAuthorizer returns an error if a role that is no superuser reads password hashes or changes system_auth.
func (m *Manager) checkWithoutAuthorizer(ctx context.Context, user string, plan *planner.Plan) error {
	if user == "" || !touchesLogins(plan) {
		return nil
	}
	return m.reserve(ctx, user, "read password hashes or change system_auth")
}

// reserve returns an error unless a role is a superuser. The error names the action.
func (m *Manager) reserve(ctx context.Context, user, action string) error {
	superuser, err := m.Superuser(ctx, user)
	if err == nil && !superuser {
		return onlySuperusers(action)
	}
	return err
}

func touchesLogins(plan *planner.Plan) bool {
	for _, n := range plan.Needs {
		switch {
		case n.Permission != auth.Select:
			if n.On.Keyspace() == "system_auth" {
				return true
			}
		case n.On == rolesTable:
			if s, ok := plan.Body.(*planner.SelectPlan); !ok || s.MayReveal("salted_hash") {
				return true
			}
		}
	}
	return false
}

func onlySuperusers(action string) error {
	return cql.Unauthorizedf("Only superusers may %s. To grant that to other roles, set authorizer: CassandraAuthorizer", action)
}
