package access

import (
	"context"
	"errors"
	"strings"

	"github.com/helenusdb/helenus/cql/types"
)

// ErrPastUnknown is returned by PastSettings if the roles need settings that their rows do not tell.
var ErrPastUnknown = errors.New("some roles log in by certificate, or are restricted to data centers or networks")

// PastSettings returns the authenticator and the authorizer that the stored roles have had, by the names of their settings. Only a cluster
// with logins can give a role a password of its own, and only one with an authorizer can store permissions.
func (m *Manager) PastSettings(ctx context.Context) (map[string]string, error) {
	if err := m.checkPlainRoles(ctx); err != nil {
		return nil, err
	}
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
		if len(hash) > 0 && !IsDefaultLogin(string(name), string(hash)) {
			return settings, nil
		}
	}
	return nil, err
}

// checkPlainRoles returns ErrPastUnknown if a role has an identity, or a restriction that may or may not have been enforced.
func (m *Manager) checkPlainRoles(ctx context.Context) error {
	for _, text := range []string{"SELECT role, dcs FROM system_auth.network_permissions", "SELECT role, cidr_groups FROM system_auth.cidr_permissions"} {
		rows, err := m.own.ask(ctx, text)
		if err != nil {
			return err
		}
		for _, row := range rows {
			if IsRestriction(string(row[0]), row[1]) {
				return ErrPastUnknown
			}
		}
	}
	identities, err := m.own.ask(ctx, "SELECT identity FROM system_auth.identity_to_role LIMIT 1")
	if len(identities) > 0 {
		return ErrPastUnknown
	}
	return err
}

// IsRestriction reports whether a row of network_permissions or cidr_permissions may keep a role to some data centers or networks. The
// parameter "places" is the row's set. Service levels are stored in such rows too.
func IsRestriction(role string, places []byte) bool {
	names, err := types.Texts(places)
	return err != nil || (len(names) > 0 && !strings.HasPrefix(role, levelKey))
}
