package access

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/immutable"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/planner"
)

// role is a row of system_auth.roles.
type role struct {
	auth.Role
	name     string
	memberOf []string
	// levels holds the name of the attached service level. Only concurrent ATTACH statements can leave several names. These levels then
	// combine like inherited ones, until the next ATTACH or DETACH.
	levels []string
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
	err = r.setMemberOf(x[3])
	return r, true, err
}

// rolesOf returns the named role, followed by the roles that have been granted to it directly. If the parameter "all" is true, the
// indirectly inherited roles follow too. Dropped roles are left out.
func (m *Manager) rolesOf(ctx context.Context, name string, all bool) ([]role, error) {
	first, ok, err := m.role(ctx, name)
	if err != nil || !ok {
		return nil, err
	}
	out, seen := []role{first}, map[string]bool{name: true}
	for i := 0; i < len(out); i++ {
		if i > 0 && !all {
			break
		}
		for _, above := range out[i].memberOf {
			if seen[above] {
				continue
			}
			seen[above] = true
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

// hasRole reports whether a role exists, without reading the roles that it is a member of.
func (m *Manager) hasRole(ctx context.Context, name string) (bool, error) {
	if name == "" {
		return false, nil
	}
	rows, err := m.own.ask(ctx, "SELECT can_login FROM system_auth.roles WHERE role = ?", []byte(name))
	return len(rows) > 0, err
}

// isMember reports whether the role "member" is a direct or indirect member of the role "of". A role also counts as a member of itself.
func (m *Manager) isMember(ctx context.Context, member, of string) (bool, error) {
	if may, err := m.mayHaveMember(ctx, of, member); !may || err != nil {
		return false, err
	}
	list, err := m.rolesOf(ctx, member, true)
	return slices.ContainsFunc(list, func(r role) bool { return r.name == of }), err
}

// fewMembers is a limit for mayHaveMember, which stops searching once it has read this many direct and indirect members of a role.
const fewMembers = 32

// mayHaveMember is a cheap test for whether "member" is a direct or indirect member of "role". It searches the members of "role". That
// often saves the caller from reading all roles that were granted to "member", which may be many. A result of false is certain. A result
// of true may be wrong for two reasons: "role" may have too many members to check, or a failed statement may have left a stale row in
// role_members.
func (m *Manager) mayHaveMember(ctx context.Context, role, member string) (bool, error) {
	below := []string{role}
	for i := 0; i < len(below); i++ {
		if below[i] == member || len(below) > fewMembers {
			return true, nil
		}
		rows, err := m.own.ask(ctx, "SELECT member FROM system_auth.role_members WHERE role = ? LIMIT ?", []byte(below[i]), types.AppendInt32(nil, fewMembers))
		if err != nil {
			return false, err
		}
		below = sliceutil.Append(below, rows, func(x [][]byte) string { return string(x[0]) })
	}
	return false, nil
}

// profile holds the properties of a role, including the properties that it inherits from other roles.
type profile struct {
	name                string
	superuser, canLogin bool
	roles               []string
	// datacenters and cidrGroups are empty if the role is not restricted.
	datacenters, cidrGroups []string
	// level combines the service levels of the role and of the roles that it inherits.
	level auth.Level
}

// grantSet holds the permissions of a role, including inherited ones.
type grantSet struct {
	// roles holds the roles whose permissions are included.
	roles map[string]bool
	on    immutable.Map[auth.Resource, auth.Permissions]
}

// rights says what a role may do.
type rights struct {
	*profile
	granted grantSet
}

// rightsOf returns the rights of the logged-in role with the given name. The name is "" if nobody is logged in.
func (m *Manager) rightsOf(ctx context.Context, name string) (rights, error) {
	p, err := m.profiles.get(ctx, name)
	if err != nil || p.superuser || !m.o.Authorize {
		return rights{profile: p}, err
	}
	g, err := m.permissions.get(ctx, name)
	if err != nil {
		return rights{}, err
	}
	return rights{p, *g}, nil
}

func (m *Manager) readProfile(ctx context.Context, name string) (*profile, error) {
	p := &profile{name: name}
	list, err := m.rolesOf(ctx, name, true)
	if err != nil || len(list) == 0 {
		return p, err
	}
	p.canLogin = list[0].CanLogin
	for _, x := range list {
		p.superuser = p.superuser || x.Superuser
		p.roles = append(p.roles, x.name)
	}
	m.readLevel(ctx, p, list)
	return p, m.readPlaces(ctx, p)
}

func (m *Manager) readGranted(ctx context.Context, name string) (*grantSet, error) {
	all := grantSet{roles: map[string]bool{}}
	list, err := m.rolesOf(ctx, name, true)
	for _, x := range list {
		grants, err := m.grants(ctx, x.name)
		if err != nil {
			return nil, err
		}
		all.roles[x.name] = true
		for _, g := range grants {
			all.on = all.on.With(g.on, all.on.At(g.on)|g.permissions)
		}
	}
	return &all, err
}

// This function reports whether r is a table that every role may read. Drivers need these tables. Source:
// ClientState.READABLE_SYSTEM_RESOURCES.
func readable(r auth.Resource) bool {
	switch r.Keyspace() {
	case "system_schema", "system_virtual_schema":
		return true
	case schema.StatementsTable.Keyspace: // that table shows each role only its own rows
		return r.Table() == schema.StatementsTable.Name
	case "system":
		return slices.Contains([]string{"local", "peers", "peers_v2", "size_estimates"}, r.Table())
	}
	return false
}

// This method reports whether the permission p is granted on a resource or on one of the resource's parents. A grant on ALL KEYSPACES does
// not cover the system keyspaces.
func (r *rights) may(p auth.Permission, on auth.Resource) bool {
	if r.superuser {
		return true
	}
	system := schema.IsSystem(on.Keyspace())
	for ok := true; ok; on, ok = on.Parent() {
		if r.granted.on.At(on).Has(p) && !(system && on == auth.AllKeyspaces) {
			return true
		}
	}
	return false
}

// Check returns an error if a role lacks a permission that a statement needs. Source: ClientState.ensurePermission.
func (m *Manager) Check(ctx context.Context, user string, plan *planner.Plan) error {
	if !m.o.Authorize {
		return m.checkWithoutAuthorizer(ctx, user, plan)
	}
	// A client that connects reads only such tables, and must not depend on the replicas of system_auth for that.
	if sliceutil.All(plan.Needs, func(n auth.Need) bool { return n.Permission == auth.Select && readable(n.On) }) {
		return nil
	}
	r, err := m.rightsOf(ctx, user)
	if err != nil {
		return unreadable(err)
	}
	for _, n := range plan.Needs {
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

// unreadable returns the error for a role whose permissions cannot be read. Such a role is denied everything. If this node merely cannot
// reach the replicas of system_auth, another node may, so the error is one that drivers retry there. Deviation: Cassandra always answers
// Unauthorized.
func unreadable(err error) error {
	denied := cql.Unauthorizedf("Unable to perform authorization of permissions: %s", err)
	if cause, ok := errors.AsType[*cql.Error](err); ok {
		switch cause.Code {
		case cql.CodeUnavailable:
			denied.Code, denied.Detail = cause.Code, cause.Detail
		case cql.CodeReadTimeout, cql.CodeOverloaded:
			denied.Code = cql.CodeOverloaded
		}
	}
	return denied
}

// Superuser reports whether a role is a superuser or a member of one. It returns false and an error if the role cannot be read.
func (m *Manager) Superuser(ctx context.Context, user string) (bool, error) {
	r, err := m.profiles.get(ctx, user)
	if err != nil {
		return false, unreadable(err)
	}
	return r.superuser, nil
}

// Unmask reports whether a role may see the masked columns of a table without their masks. The parameter "tested" lists the masked columns
// that the statement has conditions on. If that list is not empty, Unmask returns an error unless the role has the permission UNMASK or
// SELECT_MASKED. Source: SelectStatement.authorize.
func (m *Manager) Unmask(ctx context.Context, user string, t *schema.Table, tested []string) (bool, error) {
	if !m.o.Authorize {
		return m.unmaskWithoutAuthorizer(ctx, user, t, tested)
	}
	r, err := m.rightsOf(ctx, user)
	switch on := auth.Table(t.Keyspace, t.Name); {
	case err != nil:
		return false, unreadable(err)
	case r.may(auth.Unmask, on):
		return true, nil
	case len(tested) > 0 && !r.may(auth.SelectMasked, on):
		return false, cql.Unauthorizedf("User %s has no UNMASK nor SELECT_MASKED permission on table %s.%s, cannot query masked columns [%s]",
			r.name, t.Keyspace, t.Name, strings.Join(tested, ", "))
	}
	return false, nil
}
