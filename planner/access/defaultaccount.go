package access

import (
	"context"

	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/types"
)

// IsDefaultLogin reports whether a role and its hash are those of the default account, whose password everybody knows. An account that
// was imported from Cassandra has that password with another salt.
func IsDefaultLogin(name, hash string) bool {
	return name == defaultSuperuser && (hash == defaultPasswordHash || auth.IsHashOf(hash, defaultSuperuser))
}

// DefaultLoginWorks reports whether the default account can log in with the default password.
func (m *Manager) DefaultLoginWorks(ctx context.Context) (bool, error) {
	r, _, err := m.role(ctx, defaultSuperuser)
	return m.o.Passwords && r.CanLogin && IsDefaultLogin(r.name, r.SaltedHash), err
}

// KeepDefaultAccount writes the login of the default account, or its absence, again with the present time. No restored row then brings
// the default password back. A cluster without any role is left alone, because nobody else could log in there.
func (m *Manager) KeepDefaultAccount(ctx context.Context) error {
	r, exists, err := m.role(ctx, defaultSuperuser)
	if err != nil {
		return err
	}
	if exists {
		_, err = m.own.ask(ctx, "UPDATE system_auth.roles SET can_login = ?, salted_hash = ? WHERE role = ?",
			types.AppendBool(nil, r.CanLogin), hashCell(r.SaltedHash), []byte(defaultSuperuser))
		return err
	}
	others, err := m.HasRoles(ctx)
	if err != nil || !others {
		return err
	}
	_, err = m.own.ask(ctx, "DELETE FROM system_auth.roles WHERE role = ?", []byte(defaultSuperuser))
	return err
}

// hashCell returns the value of the column salted_hash, which is null for a role without a password.
func hashCell(hash string) []byte {
	if hash == "" {
		return nil
	}
	return []byte(hash)
}
