package access

import (
	"context"

	"github.com/helenusdb/helenus/cql/auth"
)

// PastSettings returns the authenticator and the authorizer that the stored roles have had, by the names of their settings. Only a cluster
// with logins can give a role a password of its own, and only one with an authorizer can store permissions.
func (m *Manager) PastSettings(ctx context.Context) (map[string]string, error) {
	settings := map[string]string{"authenticator": "PasswordAuthenticator"}
	grants, err := m.own.ask(ctx, "SELECT role FROM system_auth.role_permissions LIMIT 1")
	if err != nil {
		return nil, err
	}
	if len(grants) > 0 {
		settings["authorizer"] = "CassandraAuthorizer"
		return settings, nil
	}
	roles, err := m.own.ask(ctx, "SELECT role, salted_hash FROM system_auth.roles")
	for _, row := range roles {
		name, hash := row[0], row[1]
		// An account that was imported from Cassandra has the default password with another salt.
		if len(hash) > 0 && (string(name) != defaultSuperuser || !auth.IsHashOf(string(hash), defaultSuperuser)) {
			return settings, nil
		}
	}
	return nil, err
}
