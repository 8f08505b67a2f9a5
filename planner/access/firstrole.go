package access

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/backoff"
)

// FirstRole is a superuser that a cluster begins with, in place of the default one.
type FirstRole struct {
	Name, Password string
	// Exists says that the cluster had logins before, with settings that this node lacks. The node then never creates the default account.
	Exists bool
	// Alone says that the cluster has no other node, so that a role which this node lacks is gone.
	Alone bool
	// Awaited says that other nodes will bring or create the roles, as after the restore of a snapshot with logins. The node then creates
	// the default account only if Password asks for it.
	Awaited bool
}

// idleTimestamp is the timestamp of a default account that a node without logins has created. It is below that of every other role, so a
// deletion at this timestamp removes only such an account.
const idleTimestamp = -1

// isOwn reports whether the settings name another first role than the default account.
func (r FirstRole) isOwn() bool {
	return r.Password != "" && (r.Name != defaultSuperuser || r.Password != defaultSuperuser)
}

// ensureFirstRole creates the configured first superuser. It does so if there are no roles, or if the default account cassandra still has
// its default password. It writes with the timestamp 1. That write overrides the default account, which has the timestamp 0. But it cannot
// undo a change that a user has made.
func (m *Manager) ensureFirstRole(ctx context.Context, first FirstRole) error {
	if !first.isOwn() {
		return nil
	}
	standard, ok, err := m.role(ctx, defaultSuperuser)
	if err != nil || ok && standard.SaltedHash != defaultPasswordHash {
		return err
	}
	if !ok {
		if some, err := m.HasRoles(ctx); err != nil || some {
			return err
		}
	}
	hash, err := auth.Hash(first.Password)
	if err != nil {
		return err
	}
	_, err = m.own.ask(ctx, "INSERT INTO system_auth.roles (role, is_superuser, can_login, salted_hash) VALUES (?, true, true, ?) USING TIMESTAMP 1",
		[]byte(first.Name), []byte(hash))
	if !ok {
		m.logCreated(first.Name, err)
	} else if err == nil { // turning logins on must not leave the well-known password of an account that nobody has asked for
		_, err = m.own.ask(ctx, fmt.Sprintf("DELETE FROM system_auth.roles USING TIMESTAMP %d WHERE role = ?", idleTimestamp), []byte(defaultSuperuser))
	}
	return err
}

// WarnOfUnusedPassword logs a warning if the settings have another password than the first role. It says nothing if the role cannot be read.
func (m *Manager) WarnOfUnusedPassword(ctx context.Context) {
	first := m.o.First
	if !first.isOwn() || m.o.Log == nil {
		return
	}
	if r, ok, _ := m.role(ctx, first.Name); ok && !auth.IsHashOf(r.SaltedHash, first.Password) {
		m.o.Log.Warn("The superuser's password in the settings has no effect, because the role " + first.Name + " has another one. " +
			"Only ALTER ROLE changes it")
	}
}

// KeepSuperusers writes the logins of the superusers again with the present time, so that no restored row replaces them. It returns their
// names. It leaves out an account that has the default password.
func (m *Manager) KeepSuperusers(ctx context.Context) (kept []string, err error) {
	rows, err := m.own.ask(ctx, "SELECT role FROM system_auth.roles")
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		held, err := m.rolesOf(ctx, string(row[0]), true)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(held, func(r role) bool { return r.Superuser }) {
			continue
		}
		r := held[0]
		if !r.CanLogin || r.SaltedHash == "" || r.SaltedHash == defaultPasswordHash {
			continue
		}
		if _, err := m.own.ask(ctx, "INSERT INTO system_auth.roles (role, is_superuser, can_login, salted_hash) VALUES (?, ?, true, ?)",
			[]byte(r.name), types.AppendBool(nil, r.Superuser), []byte(r.SaltedHash)); err != nil {
			return nil, err
		}
		kept = append(kept, r.name)
	}
	return kept, nil
}

// logCreated logs that the superuser role was created. Scripts wait for this line before they log in.
func (m *Manager) logCreated(name string, failed error) {
	if failed == nil && m.o.Log != nil {
		m.o.Log.Info("Created default superuser role '" + name + "'")
	}
}

// PutRole creates a role or changes it, on behalf of the node's operator. It writes nothing if the role already has the requested
// properties, so it is safe to call repeatedly.
func (m *Manager) PutRole(ctx context.Context, name, password string, login, superuser bool) error {
	r, ok, err := m.role(ctx, name)
	if err != nil || ok && r.CanLogin == login && r.Superuser == superuser && auth.IsHashOf(r.SaltedHash, password) {
		return err
	}
	hash, err := auth.Hash(password)
	if err != nil {
		return err
	}
	defer m.Forget()
	_, err = m.own.ask(ctx, "INSERT INTO system_auth.roles (role, is_superuser, can_login, salted_hash) VALUES (?, ?, ?, ?)",
		[]byte(name), types.AppendBool(nil, superuser), types.AppendBool(nil, login), []byte(hash))
	return err
}

// HasRoles reports whether the cluster has any role.
func (m *Manager) HasRoles(ctx context.Context) (bool, error) {
	rows, err := m.own.ask(ctx, "SELECT role FROM system_auth.roles LIMIT 1")
	return len(rows) > 0, err
}

// WarnOfNoRole logs a warning if the cluster has no role, and does not get one soon. It says nothing if the roles cannot be read.
func (m *Manager) WarnOfNoRole(ctx context.Context) {
	hasNone := func() bool {
		some, err := m.HasRoles(ctx)
		return err == nil && !some
	}
	if m.o.Log != nil && hasNone() && backoff.Sleep(ctx, 10*time.Second) == nil && hasNone() {
		m.o.Log.Warn("The node finds no role, so nobody can log in. If the nodes that hold the roles are being restored, start them. " +
			`Otherwise create a superuser: nodetool resetpassword cassandra "$(helenus hash-password -p PASSWORD)"`)
	}
}

// ResetPassword gives an existing role the password whose bcrypt hash is given, on behalf of the node's operator. In a cluster with
// passwords that has no role at all, it creates the role as a superuser.
func (m *Manager) ResetPassword(ctx context.Context, name, hash string) error {
	if err := auth.CheckHash(hash, auth.MaxCost); err != nil {
		return cql.Invalidf("The hash is not one that helenus hash-password prints")
	}
	r, exists, err := m.role(ctx, name)
	switch {
	case err != nil:
		return err
	case !exists:
		if err := m.createOnlyRole(ctx, name); err != nil {
			return err
		}
	case !r.CanLogin:
		return cql.Invalidf("%s is not permitted to log in, so a password would not help", name)
	}
	defer m.Forget()
	_, err = m.own.ask(ctx, "UPDATE system_auth.roles SET salted_hash = ? WHERE role = ?", []byte(hash), []byte(name))
	return err
}

// createOnlyRole creates a superuser without a password, unless the cluster has a role or takes no passwords.
func (m *Manager) createOnlyRole(ctx context.Context, name string) error {
	if some, err := m.HasRoles(ctx); err != nil || some || !m.o.Passwords {
		return cmp.Or[error](err, cql.Invalidf("%s doesn't exist", name))
	}
	_, err := m.own.ask(ctx, "INSERT INTO system_auth.roles (role, is_superuser, can_login) VALUES (?, true, true)", []byte(name))
	return err
}

// HasOnlyFirstRole reports whether nobody has created a role, or has changed the login of the role that the cluster began with.
func (m *Manager) HasOnlyFirstRole(ctx context.Context) (bool, error) {
	rows, err := m.own.ask(ctx, "SELECT writetime(can_login), writetime(salted_hash) FROM system_auth.roles")
	// Nodes write the first role with a timestamp of at most 1.
	byNode := func(timestamp []byte) bool {
		return len(timestamp) == 8 && int64(binary.BigEndian.Uint64(timestamp)) <= 1
	}
	return err == nil && !slices.ContainsFunc(rows, func(row [][]byte) bool { return !byNode(row[0]) || !byNode(row[1]) }), err
}
