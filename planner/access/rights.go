package access

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
)

// role is a row of system_auth.roles.
type role struct {
	auth.Role
	name     string
	memberOf []string
}

// role reads a role; ok is false if it does not exist.
func (m *Manager) role(ctx context.Context, name string) (r role, ok bool, err error) {
	if name == "" {
		return r, false, nil
	}
	rows, err := m.own.ask(ctx, "SELECT is_superuser, can_login, salted_hash, member_of FROM system_auth.roles WHERE role = ?", []byte(name))
	if err != nil || len(rows) == 0 {
		return r, false, err
	}
	x := rows[0]
	r = role{Role: auth.Role{Superuser: types.Bool(x[0]), CanLogin: types.Bool(x[1]), SaltedHash: string(x[2])}, name: name}
	r.memberOf, err = types.Texts(x[3])
	return r, true, err
}

// rolesOf returns a role, followed by the roles that it is a member of and, with all set, by the roles of these and so
// on. Dropped roles are left out.
func (m *Manager) rolesOf(ctx context.Context, name string, all bool) ([]role, error) {
	first, ok, err := m.role(ctx, name)
	if err != nil || !ok {
		return nil, err
	}
	out := []role{first}
	for i := 0; i < len(out); i++ {
		if i > 0 && !all {
			break
		}
		for _, above := range out[i].memberOf {
			if slices.ContainsFunc(out, func(r role) bool { return r.name == above }) {
				continue
			}
			r, ok, err := m.role(ctx, above)
			if err != nil {
				return nil, err
			}
			if ok {
				out = append(out, r)
			}
		}
	}
	return out, nil
}

// rights holds the properties and permissions of a role, including those from the roles that it is a member of.
type rights struct {
	read      time.Time
	name      string
	superuser bool
	roles     []string
	granted   map[auth.Resource]auth.Permissions
}

// rightsOf returns the rights of the logged-in role; "" means nobody.
func (m *Manager) rightsOf(ctx context.Context, name string) (*rights, error) {
	m.mu.Lock()
	r, changes := m.rights[name], m.changes
	m.mu.Unlock()
	if r != nil && time.Since(r.read) < m.o.Validity {
		return r, nil
	}
	if m.o.Validity == 0 {
		return m.readRights(ctx, name)
	}
	got, err, _ := m.reading.Do(name+"/"+strconv.Itoa(changes), func() (any, error) {
		r, err := m.readRights(context.WithoutCancel(ctx), name)
		if err != nil {
			return nil, err
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.changes == changes {
			m.rights[name] = r
		}
		return r, nil
	})
	if err != nil {
		return nil, err
	}
	return got.(*rights), nil
}

func (m *Manager) readRights(ctx context.Context, name string) (*rights, error) {
	r := &rights{read: time.Now(), name: name, granted: map[auth.Resource]auth.Permissions{}}
	list, err := m.rolesOf(ctx, name, true)
	if err != nil {
		return nil, err
	}
	for _, x := range list {
		r.superuser = r.superuser || x.Superuser
		r.roles = append(r.roles, x.name)
		if !m.o.Authorize {
			continue
		}
		grants, err := m.grants(ctx, x.name)
		if err != nil {
			return nil, err
		}
		for _, g := range grants {
			r.granted[g.on] |= g.permissions
		}
	}
	return r, nil
}

// Forget clears the cache of permissions, on request of an operator who has changed them on another node.
func (m *Manager) Forget() { m.forget() }

// forget clears the cache of permissions after a change on this node. Other nodes see the change when their cached
// permissions expire.
func (m *Manager) forget() {
	m.mu.Lock()
	m.changes++
	clear(m.rights)
	m.mu.Unlock()
}

// readable reports whether every role may read a table, because drivers need it. Source:
// ClientState.READABLE_SYSTEM_RESOURCES.
func readable(r auth.Resource) bool {
	switch r.Keyspace() {
	case "system_schema", "system_virtual_schema", "system_traces":
		return true
	case "system":
		return slices.Contains([]string{"local", "peers", "peers_v2", "size_estimates"}, r.Table())
	}
	return false
}

// may reports whether p is granted on a resource or one of its parents. Permissions on all keyspaces do not include
// system keyspaces.
func (r *rights) may(p auth.Permission, on auth.Resource) bool {
	if r.superuser {
		return true
	}
	system := schema.IsSystem(on.Keyspace())
	for ok := true; ok; on, ok = on.Parent() {
		if r.granted[on].Has(p) && !(system && on == auth.AllKeyspaces) {
			return true
		}
	}
	return false
}

// Check returns an error if a role lacks a permission that a statement needs. Source: ClientState.ensurePermission.
func (m *Manager) Check(ctx context.Context, user string, needs []auth.Need) error {
	if !m.o.Authorize || len(needs) == 0 {
		return nil
	}
	r, err := m.rightsOf(ctx, user)
	if err != nil {
		return unreadable(err)
	}
	for _, n := range needs {
		if err := r.check(n); err != nil {
			return err
		}
	}
	return nil
}

func (r *rights) check(n auth.Need) error {
	switch n.Permission {
	case auth.Create, auth.Alter, auth.Drop:
		ks := n.On.Keyspace()
		replication := n.Permission == auth.Alter && n.On == auth.Keyspace(ks) && !schema.IsOwnSystem(ks)
		if ks != "" && !replication {
			if err := schema.CheckModifiable(ks, n.Permission.String(), n.On.String()); err != nil {
				return err
			}
		}
	case auth.Select:
		if readable(n.On) {
			return nil
		}
	}
	if !r.may(n.Permission, n.On) {
		return cql.Unauthorizedf("User %s has no %s permission on %s or any of its parents", r.name, n.Permission, n.On)
	}
	return nil
}

// unreadable returns the error if the permissions of a role cannot be read. Then everything is denied.
func unreadable(err error) error {
	return cql.Unauthorizedf("Unable to perform authorization of permissions: %s", err)
}

// Superuser reports whether a role is a superuser or a member of one. It is false if the role cannot be read.
func (m *Manager) Superuser(ctx context.Context, user string) bool {
	r, err := m.rightsOf(ctx, user)
	return err == nil && r.superuser
}
