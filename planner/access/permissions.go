package access

import (
	"cmp"
	"context"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/exec"
)

// granted is a row of system_auth.role_permissions.
type granted struct {
	role        string
	on          auth.Resource
	permissions auth.Permissions
}

// grants returns the permissions that are granted directly to the named role. If the name is "", it returns the direct permissions of all
// roles.
func (m *Manager) grants(ctx context.Context, role string) ([]granted, error) {
	var rows [][][]byte
	var err error
	if role == "" {
		rows, err = m.own.ask(ctx, "SELECT role, resource, permissions FROM system_auth.role_permissions")
	} else {
		rows, err = m.own.ask(ctx, "SELECT role, resource, permissions FROM system_auth.role_permissions WHERE role = ?", []byte(role))
	}
	var out []granted
	for _, x := range rows {
		names, bad := types.Texts(x[2])
		err = cmp.Or(err, bad)
		out = append(out, granted{string(x[0]), auth.Resource(x[1]), auth.ParsePermissions(names)})
	}
	return out, err
}

// grantedOn returns the permissions on a resource that are granted directly to a role.
func (m *Manager) grantedOn(ctx context.Context, role string, on auth.Resource) (auth.Permissions, error) {
	rows, err := m.own.ask(ctx, "SELECT permissions FROM system_auth.role_permissions WHERE role = ? AND resource = ?", []byte(role), []byte(on))
	if err != nil || len(rows) == 0 {
		return 0, err
	}
	names, err := types.Texts(rows[0][0])
	return auth.ParsePermissions(names), err
}

// names encodes permissions as a set<text>.
func names(p auth.Permissions) []byte {
	list := sliceutil.Append(nil, p.List(), auth.Permission.String)
	slices.Sort(list)
	return types.AppendTexts(nil, list)
}

// This method gives a role permissions on a resource. It updates the cached permissions instead of clearing them, because a role is
// granted permissions on each table that it creates. If a role created many tables, clearing the cache would cause all those permissions
// to be reloaded after each new table.
func (m *Manager) grant(ctx context.Context, role string, on auth.Resource, p auth.Permissions) error {
	return m.permissions.amend(func() error { return m.storeGrant(ctx, role, on, p) }, func(g grantSet) grantSet {
		if g.roles[role] {
			g.on = g.on.With(on, g.on.At(on)|p)
		}
		return g
	})
}

func (m *Manager) storeGrant(ctx context.Context, role string, on auth.Resource, p auth.Permissions) error {
	_, err := m.own.ask(ctx, "INSERT INTO system_auth.resource_role_permissons_index (resource, role) VALUES (?, ?)", []byte(on), []byte(role))
	if err == nil {
		_, err = m.own.ask(ctx, "UPDATE system_auth.role_permissions SET permissions = permissions + ? WHERE role = ? AND resource = ?",
			names(p), []byte(role), []byte(on))
	}
	return err
}

func (m *Manager) revoke(ctx context.Context, role string, on auth.Resource, p auth.Permissions) error {
	defer m.permissions.invalidate()
	_, err := m.own.ask(ctx, "UPDATE system_auth.role_permissions SET permissions = permissions - ? WHERE role = ? AND resource = ?",
		names(p), []byte(role), []byte(on))
	if err != nil {
		return err
	}
	left, err := m.grantedOn(ctx, role, on)
	if err == nil && left == 0 {
		_, err = m.own.ask(ctx, "DELETE FROM system_auth.resource_role_permissons_index WHERE resource = ? AND role = ?", []byte(on), []byte(role))
	}
	return err
}

// revokeAllOn removes all permissions on a dropped resource.
func (m *Manager) revokeAllOn(ctx context.Context, on auth.Resource) error {
	return m.permissions.amend(func() error { return m.deleteGrants(ctx, on) }, func(g grantSet) grantSet {
		g.on = g.on.Without(on)
		return g
	})
}

func (m *Manager) deleteGrants(ctx context.Context, on auth.Resource) error {
	rows, err := m.own.ask(ctx, "SELECT role FROM system_auth.resource_role_permissons_index WHERE resource = ?", []byte(on))
	for _, x := range rows {
		if err == nil {
			_, err = m.own.ask(ctx, "DELETE FROM system_auth.role_permissions WHERE role = ? AND resource = ?", x[0], []byte(on))
		}
	}
	if err == nil && len(rows) > 0 {
		_, err = m.own.ask(ctx, "DELETE FROM system_auth.resource_role_permissons_index WHERE resource = ?", []byte(on))
	}
	return err
}

// revokeAllFrom removes all permissions of a dropped role.
func (m *Manager) revokeAllFrom(ctx context.Context, role string) error {
	defer m.Forget()
	list, err := m.grants(ctx, role)
	if err == nil && len(list) > 0 {
		_, err = m.own.ask(ctx, "DELETE FROM system_auth.role_permissions WHERE role = ?", []byte(role))
	}
	for _, g := range list {
		if err == nil {
			_, err = m.own.ask(ctx, "DELETE FROM system_auth.resource_role_permissons_index WHERE resource = ? AND role = ?", []byte(g.on), []byte(role))
		}
	}
	return err
}

// exists reports whether a resource exists.
func (c *call) exists(r auth.Resource) (bool, error) {
	snap := c.o.Backend.Schema()
	name, args, isFunction := r.Function()
	switch ks := r.Keyspace(); {
	case isFunction:
		return snap.Keyspaces.At(ks).Function(name, args) != nil, nil
	case r.Role() != "":
		return c.hasRole(c.ctx, r.Role())
	case r.Table() != "":
		return snap.Table(ks, r.Table()) != nil || r == activity, nil
	case ks != "":
		return snap.Keyspaces.At(ks) != nil, nil
	}
	_, above := r.Parent()
	return !above || r.BeanExists(), nil
}

// This method executes GRANT and REVOKE of permissions. Source: PermissionsManagementStatement, GrantPermissionsStatement,
// RevokePermissionsStatement.
func (c *call) change(st *ast.Grant, on auth.Resource, p auth.Permissions) ([]string, error) {
	p &= on.Applicable()
	if c.o.Authorize && c.user != "" {
		for _, one := range append([]auth.Permission{auth.Authorize}, p.List()...) {
			if !c.rights.may(one, on) {
				return nil, cql.Unauthorizedf("User %s has no %s permission on %s or any of its parents", c.user, one, on)
			}
		}
	}
	if c.user == "" {
		return nil, errAnonymous
	}
	if ok, err := c.hasRole(c.ctx, st.Role); !ok {
		return nil, cmp.Or(err, error(cql.Invalidf("Role %s doesn't exist", st.Role)))
	}
	if ok, err := c.exists(on); !ok {
		return nil, cmp.Or(err, error(cql.Invalidf("Resource %s doesn't exist", on)))
	}
	if ks := on.Keyspace(); on.IsData() && schema.IsSystem(ks) && !schema.IsVirtualSystem(ks) && p&^auth.PermissionsOf(auth.Select, auth.Alter) != 0 {
		return nil, cql.Unauthorizedf("Granting permissions on system keyspaces is strictly limited, this operation is not permitted")
	}
	verb := map[bool]string{true: "REVOKE", false: "GRANT"}[st.Revoke]
	if !c.o.Authorize {
		return nil, cql.Invalidf("%s operation is not supported by AllowAllAuthorizer", verb)
	}
	before, err := c.grantedOn(c.ctx, st.Role, on)
	if err != nil {
		return nil, err
	}
	had, lacked := before&p, p&^before
	switch {
	case st.Revoke && had != 0:
		err = c.revoke(c.ctx, st.Role, on, had)
	case !st.Revoke && lacked != 0:
		err = c.grant(c.ctx, st.Role, on, lacked)
	}
	switch {
	case err != nil:
		return nil, err
	case st.Revoke && lacked != 0:
		return []string{"Role '" + st.Role + "' was not granted " + lacked.String() + " on " + on.String()}, nil
	case !st.Revoke && had != 0:
		return []string{"Role '" + st.Role + "' was already granted " + had.String() + " on " + on.String()}, nil
	}
	return nil, nil
}

// listPermissions executes LIST permissions. If there are none, the result has neither rows nor columns. Source:
// ListPermissionsStatement.
func (c *call) listPermissions(st *ast.ListPermissions, p *planner.AccessPlan, sink exec.Sink) error {
	if c.user == "" {
		return errAnonymous
	}
	if p.On != "" {
		if ok, err := c.exists(p.On); !ok {
			return cmp.Or(err, error(cql.Invalidf("%s doesn't exist", p.On)))
		}
	}
	roles := []string{""}
	if st.Of != nil {
		list, err := c.rolesOf(c.ctx, *st.Of, true)
		if err != nil || len(list) == 0 {
			return cmp.Or(err, error(cql.Invalidf("%s doesn't exist", auth.RoleNamed(*st.Of))))
		}
		roles = nil
		roles = sliceutil.Append(roles, list, func(r role) string { return r.name })
	}
	switch {
	// Tools ask this before they write back what they have read. They take the next error to mean that nothing is masked.
	case !c.o.Authorize && !c.rights.superuser && p.Permissions == auth.PermissionsOf(auth.Unmask):
		return onlySuperusers("see the values of masked columns")
	case !c.o.Authorize:
		return cql.Invalidf("LIST PERMISSIONS operation is not supported by AllowAllAuthorizer")
	case c.rights.may(auth.Describe, auth.AllRoles):
	case st.Of != nil && (slices.Contains(c.rights.roles, *st.Of) || c.rights.may(auth.Describe, auth.RoleNamed(*st.Of))):
	case st.Of == nil:
		return cql.Unauthorizedf("You are not authorized to view everyone's permissions")
	default:
		return cql.Unauthorizedf("You are not authorized to view %s's permissions", *st.Of)
	}
	var found []granted
	for _, r := range roles {
		list, err := c.grants(c.ctx, r)
		if err != nil {
			return err
		}
		for _, g := range list {
			if g.permissions &= p.Permissions; g.permissions != 0 && covers(g.on, p.On, !st.NoRecursive) {
				found = append(found, g)
			}
		}
	}
	if len(found) == 0 {
		return nil
	}
	slices.SortFunc(found, func(a, b granted) int { return cmp.Or(cmp.Compare(a.role, b.role), cmp.Compare(a.on, b.on)) })
	if err := sink.Begin(specs("permissions", "role", "username", "resource", "permission")); err != nil {
		return err
	}
	for _, g := range found {
		for _, one := range g.permissions.List() {
			err := sink.Row([][]byte{[]byte(g.role), []byte(g.role), []byte(g.on.String()), []byte(one.String())})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// This function reports whether the resource "on" equals r. If the parameter "above" is true, "on" may also be an ancestor of r. The
// result is always true if r is "".
func covers(on, r auth.Resource, above bool) bool {
	if r == "" || on == r {
		return true
	}
	for up, ok := r.Parent(); ok && above; up, ok = up.Parent() {
		if on == up {
			return true
		}
	}
	return false
}

// specs returns the descriptions of result columns with the given names, all of type text.
func specs(table string, names ...string) []planner.Spec {
	return sliceutil.Map(names, func(name string) planner.Spec {
		return planner.Spec{Keyspace: "system_auth", Table: table, Name: name, Type: types.TText}
	})
}
