package access

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/exec"
)

// errAnonymous is the error for operations that require a login.
var errAnonymous = cql.Unauthorizedf("You have to be logged in and not anonymous to perform this request")

// call is a statement with the role that executes it.
type call struct {
	*Manager
	ctx    context.Context
	user   string // "" for an anonymous client
	rights rights
}

// Run executes a statement about roles, permissions, identities or service levels. The parameter "user" names the logged-in role, and is
// "" without a login. As in Cassandra, Run checks the permissions first, and then whether the objects exist.
func (m *Manager) Run(ctx context.Context, user string, p *planner.AccessPlan, sink exec.Sink) (exec.Result, error) {
	c := &call{Manager: m, ctx: ctx, user: user}
	var err error
	if c.rights, err = m.rightsOf(ctx, user); err != nil {
		return exec.Result{}, unreadable(err)
	}
	var warnings []string
	switch st := p.Statement.(type) {
	case *ast.Role:
		switch st.Verb {
		case ast.Create:
			err = c.createRole(st)
		case ast.Alter:
			err = c.alterRole(st)
		default:
			err = c.dropRole(st)
		}
	case *ast.Member:
		err = c.changeMember(st)
	case *ast.Identity:
		err = c.changeIdentity(st)
	case *ast.Grant:
		warnings, err = c.change(st, p.On, p.Permissions)
	case *ast.Level:
		err = c.changeLevel(st)
	case *ast.ListLevels:
		err = c.listLevels(st, sink)
	case *ast.ListRoles:
		err = c.listRoles(st, sink)
	case *ast.ListPermissions:
		err = c.listPermissions(st, p, sink)
	}
	return exec.Result{Warnings: warnings}, err
}

// This method returns an error if the logged-in user lacks the permission p on a role. Source: AuthorizationStatement.checkPermission.
func (c *call) may(p auth.Permission, on auth.Resource) error {
	if c.o.Authorize && !c.rights.may(p, on) {
		return cql.Unauthorizedf("User %s does not have sufficient privileges to perform the requested operation", c.user)
	}
	if !c.o.Authorize && c.user != "" && !c.rights.superuser && p != auth.Create && p != auth.Describe {
		return onlySuperusers("change the logins and memberships of other roles")
	}
	return nil
}

// createRole executes CREATE ROLE. Source: CreateRoleStatement.
func (c *call) createRole(st *ast.Role) error {
	o := &st.Options
	if err := c.may(auth.Create, auth.AllRoles); err != nil {
		return err
	}
	if o.Superuser != nil && *o.Superuser && !c.rights.superuser {
		return cql.Unauthorizedf("Only superusers can create a role with superuser status")
	}
	if err := c.checkOptions(o); err != nil {
		return err
	}
	if st.Name == "" {
		return cql.Invalidf("Role name can't be an empty string")
	}
	if strings.HasPrefix(st.Name, levelMark) {
		return cql.Invalidf("Role names that begin with %q are reserved for service levels", levelMark)
	}
	if err := c.checkPlaces(o); err != nil {
		return err
	}
	if c.user == "" {
		return errAnonymous
	}
	if err := c.checkEnforced(o); err != nil {
		return err
	}
	if ok, err := c.hasRole(c.ctx, st.Name); ok || err != nil {
		if ok && !st.If {
			err = cql.Invalidf("%s already exists", st.Name)
		}
		return err
	}
	hash, err := hashOf(o)
	if err != nil {
		return err
	}
	defer c.Forget()
	// Store the allowed data centers and CIDR groups first, so that the role never exists without these restrictions.
	if err := c.storePlaces(st); err != nil {
		return err
	}
	_, err = c.own.ask(c.ctx, "INSERT INTO system_auth.roles (role, is_superuser, can_login, salted_hash) VALUES (?, ?, ?, ?)", []byte(st.Name),
		types.AppendBool(nil, o.Superuser != nil && *o.Superuser), types.AppendBool(nil, o.Login != nil && *o.Login), hash)
	if err == nil && c.o.Authorize {
		on := auth.RoleNamed(st.Name)
		err = c.grant(c.ctx, c.user, on, on.Applicable())
	}
	return err
}

// checkOptions returns an error for unsupported options. Source: RoleOptions.validate.
func (c *call) checkOptions(o *ast.RoleOptions) error {
	name := ""
	switch {
	case o.Password != nil && !c.o.Passwords:
		name = "PASSWORD"
	case o.HashedPassword != nil && !c.o.Passwords:
		name = "HASHED_PASSWORD"
	case o.Options:
		name = "OPTIONS"
	case o.HashedPassword != nil && c.rights.superuser:
		return auth.CheckHash(*o.HashedPassword, auth.MaxCassandraCost)
	case o.HashedPassword != nil:
		return auth.CheckHash(*o.HashedPassword, auth.MaxCost)
	}
	if name == "" {
		return nil
	}
	return cql.Invalidf("org.apache.cassandra.auth.CassandraRoleManager doesn't support %s", name)
}

// alterRole executes ALTER ROLE. Source: AlterRoleStatement.
func (c *call) alterRole(st *ast.Role) error {
	o := &st.Options
	if err := c.mayAlter(st); err != nil {
		return err
	}
	if err := c.checkOptions(o); err != nil {
		return err
	}
	plain := o.Password != nil || o.HashedPassword != nil || o.Superuser != nil || o.Login != nil
	if !plain && o.Datacenters == nil && o.CIDRs == nil {
		return cql.Invalidf("ALTER [ROLE|USER] can't be empty")
	}
	if err := c.checkPlaces(o); err != nil {
		return err
	}
	if c.user == "" {
		return errAnonymous
	}
	if ok, err := c.hasRole(c.ctx, st.Name); !ok {
		if err == nil && !st.If {
			err = cql.Invalidf("Role %s doesn't exist", st.Name)
		}
		return err
	}
	if err := c.checkEnforced(o); err != nil {
		return err
	}
	if plain {
		hash, err := hashOf(o)
		if err != nil {
			return err
		}
		values := [][]byte{unset, unset, hash, []byte(st.Name)}
		for i, v := range []*bool{o.Superuser, o.Login} {
			if v != nil {
				values[i] = types.AppendBool(nil, *v)
			}
		}
		defer c.Forget()
		_, err = c.own.ask(c.ctx, "UPDATE system_auth.roles SET is_superuser = ?, can_login = ?, salted_hash = ? WHERE role = ?", values...)
		if err != nil {
			return err
		}
		// A role that locks itself must still get its answer. Admit refuses its further statements.
		if o.Login != nil && !*o.Login && st.Name != c.user && c.o.Locked != nil {
			c.o.Locked(c.ctx, st.Name)
		}
	}
	return c.storePlaces(st)
}

// hashOf returns the hash of the password that a statement gives. If the statement gives no password, it returns the special value
// "unset", which leaves the column unchanged.
func hashOf(o *ast.RoleOptions) ([]byte, error) {
	switch {
	case o.HashedPassword != nil:
		return []byte(*o.HashedPassword), nil
	case o.Password == nil:
		return unset, nil
	}
	h, err := auth.Hash(*o.Password)
	return []byte(h), err
}

// mayAlter returns an error if the caller may not change the given options of a role. Source:
// AlterRoleStatement.authorize.
func (c *call) mayAlter(st *ast.Role) error {
	o, super := &st.Options, c.rights.superuser
	switch {
	case o.Superuser != nil && slices.Contains(c.rights.roles, st.Name):
		return cql.Unauthorizedf("You aren't allowed to alter your own superuser status or that of a role granted to you")
	case o.Superuser != nil && !super:
		return cql.Unauthorizedf("Only superusers are allowed to alter superuser status")
	case o.Datacenters != nil && !super:
		return cql.Unauthorizedf("Only superusers are allowed to alter access to datacenters.")
	case o.CIDRs != nil && !super:
		return cql.Unauthorizedf("Only superusers are allowed to alter access from CIDR groups.")
	case super:
		return nil
	case st.Name != c.user || c.user == "":
		return c.may(auth.Alter, auth.RoleNamed(st.Name))
	case o.Login != nil:
		return cql.Unauthorizedf("You aren't allowed to alter LOGIN")
	}
	return nil
}

// dropRole executes DROP ROLE. Source: DropRoleStatement, CassandraRoleManager.dropRole.
func (c *call) dropRole(st *ast.Role) error {
	if err := c.may(auth.Drop, auth.RoleNamed(st.Name)); err != nil {
		return err
	}
	own, err := c.rolesOf(c.ctx, st.Name, true)
	if err != nil {
		return err
	}
	if !c.rights.superuser && c.user != "" && slices.ContainsFunc(own, func(r role) bool { return r.Superuser }) {
		return cql.Unauthorizedf("Only superusers can drop a role with superuser status")
	}
	switch {
	case c.user == "":
		return errAnonymous
	case len(own) == 0 && st.If:
		return nil
	case len(own) == 0:
		return cql.Invalidf("%s doesn't exist", st.Name)
	case st.Name == c.user:
		return cql.Invalidf("Cannot DROP primary role for current login")
	}
	members, err := c.own.ask(c.ctx, "SELECT member FROM system_auth.role_members WHERE role = ?", []byte(st.Name))
	if err != nil {
		return err
	}
	for _, x := range members {
		if err := c.setMember(st.Name, string(x[0]), false); err != nil {
			return err
		}
	}
	for _, above := range own[0].memberOf {
		if err := c.setMember(above, st.Name, false); err != nil {
			return err
		}
	}
	identities, err := c.own.ask(c.ctx, "SELECT identity, role FROM system_auth.identity_to_role")
	if err != nil {
		return err
	}
	for _, x := range identities {
		if string(x[1]) == st.Name {
			if _, err := c.own.ask(c.ctx, dropIdentity, x[0]); err != nil {
				return err
			}
		}
	}
	if err := cmp.Or(c.revokeAllFrom(c.ctx, st.Name), c.revokeAllOn(c.ctx, auth.RoleNamed(st.Name))); err != nil {
		return err
	}
	defer c.Forget()
	if _, err := c.own.ask(c.ctx, "DELETE FROM system_auth.roles WHERE role = ?", []byte(st.Name)); err != nil {
		return err
	}
	return c.dropPlaces(st.Name)
}

// changeMember executes GRANT role and REVOKE role. Source: RoleManagementStatement, CassandraRoleManager.grantRole,
// revokeRole.
func (c *call) changeMember(st *ast.Member) error {
	if err := c.may(auth.Authorize, auth.RoleNamed(st.Role)); err != nil {
		return err
	}
	if c.user == "" {
		return errAnonymous
	}
	for _, name := range []string{st.Role, st.Member} {
		if ok, err := c.hasRole(c.ctx, name); !ok {
			return cmp.Or(err, error(cql.Invalidf("%s doesn't exist", name)))
		}
	}
	if st.Revoke {
		rows, err := c.own.ask(c.ctx, "SELECT member_of[?] FROM system_auth.roles WHERE role = ?", []byte(st.Role), []byte(st.Member))
		if len(rows) == 0 || rows[0][0] == nil {
			return cmp.Or(err, error(cql.Invalidf("%s is not a member of %s", st.Member, st.Role)))
		}
		return c.setMember(st.Role, st.Member, false)
	}
	for _, pair := range [][2]string{{st.Member, st.Role}, {st.Role, st.Member}} {
		if is, err := c.isMember(c.ctx, pair[0], pair[1]); is || err != nil {
			return cmp.Or(err, error(cql.Invalidf("%s is a member of %s", pair[0], pair[1])))
		}
	}
	return c.setMember(st.Role, st.Member, true)
}

// setMember adds a member to a role if the parameter "is" is true, and otherwise removes the member.
func (c *call) setMember(role, member string, is bool) error {
	defer c.Forget()
	list := func(text string) error {
		_, err := c.own.ask(c.ctx, text, []byte(role), []byte(member))
		return err
	}
	update := func(op string) error {
		_, err := c.own.ask(c.ctx, "UPDATE system_auth.roles SET member_of = member_of "+op+" ? WHERE role = ?", types.AppendTexts(nil, []string{role}), []byte(member))
		return err
	}
	// A membership is stored in two tables. The order of the two writes ensures that role_members never lacks a membership, even if the
	// second write fails. mayHaveMember relies on that.
	if is {
		if err := list("INSERT INTO system_auth.role_members (role, member) VALUES (?, ?)"); err != nil {
			return err
		}
		return update("+")
	}
	if err := update("-"); err != nil {
		return err
	}
	return list("DELETE FROM system_auth.role_members WHERE role = ? AND member = ?")
}

const dropIdentity = "DELETE FROM system_auth.identity_to_role WHERE identity = ?"

// changeIdentity executes ADD IDENTITY and DROP IDENTITY. An identity lets its owner act as the role, so the caller must be allowed to
// grant the role. Cassandra requires only CREATE on all roles, which is the vulnerability CVE-2026-27314. Source: AddIdentityStatement,
// DropIdentityStatement.
func (c *call) changeIdentity(st *ast.Identity) error {
	needed := auth.Create
	if st.Drop {
		needed = auth.Drop
	}
	if err := c.may(needed, auth.AllRoles); err != nil {
		return err
	}
	if c.user == "" {
		return errAnonymous
	}
	defer c.identities.invalidate(st.Identity)
	rows, err := c.own.ask(c.ctx, "SELECT role FROM system_auth.identity_to_role WHERE identity = ?", []byte(st.Identity))
	switch {
	case err != nil:
		return err
	case st.Drop && len(rows) == 0:
		if !st.If {
			err = cql.Invalidf("identity '%s' doesn't exist", st.Identity)
		}
		return err
	case st.Drop:
		_, err = c.own.ask(c.ctx, dropIdentity, []byte(st.Identity))
		return err
	}
	if ok, err := c.hasRole(c.ctx, st.Role); !ok {
		return cmp.Or(err, error(cql.Invalidf("Can not add identity for non-existent role '%s'", st.Role)))
	}
	if len(rows) > 0 {
		if !st.If {
			err = cql.Invalidf("%s already exists", st.Identity)
		}
		return err
	}
	if st.Role != c.user {
		if err := c.may(auth.Authorize, auth.RoleNamed(st.Role)); err != nil {
			return err
		}
	}
	_, err = c.own.ask(c.ctx, "INSERT INTO system_auth.identity_to_role (identity, role) VALUES (?, ?)", []byte(st.Identity), []byte(st.Role))
	return err
}

// listRoles executes LIST ROLES and LIST USERS. Without DESCRIBE on all roles, the caller only sees its own roles.
// Source: ListRolesStatement.
func (c *call) listRoles(st *ast.ListRoles, sink exec.Sink) error {
	if c.user == "" {
		return errAnonymous
	}
	if st.Of != nil {
		if ok, err := c.hasRole(c.ctx, *st.Of); !ok {
			return cmp.Or(err, error(cql.Invalidf("%s doesn't exist", auth.RoleNamed(*st.Of))))
		}
	}
	var list []role
	var err error
	all := !c.o.Authorize || c.rights.may(auth.Describe, auth.AllRoles)
	switch {
	case st.Of == nil && all:
		list, err = c.everybody()
	case st.Of == nil:
		list, err = c.rolesOf(c.ctx, c.user, !st.NoRecursive)
	case all || slices.Contains(c.rights.roles, *st.Of):
		list, err = c.rolesOf(c.ctx, *st.Of, !st.NoRecursive)
	default:
		return cql.Unauthorizedf("You are not authorized to view roles granted to %s ", *st.Of)
	}
	if err != nil {
		return err
	}
	slices.SortFunc(list, func(a, b role) int { return cmp.Compare(a.name, b.name) })
	columns := specs("roles", "role", "super", "login", "options", "datacenters")
	columns[2].Type, columns[3].Type = types.TBoolean, types.MapOf(types.TText, types.TText, false)
	if st.Users {
		inheritSuperuser(list)
		columns = specs("users", "name", "super", "datacenters")
		list = slices.DeleteFunc(list, func(r role) bool { return !r.CanLogin })
	}
	columns[1].Type = types.TBoolean
	if err := sink.Begin(columns); err != nil {
		return err
	}
	for _, r := range list {
		dcs, err := c.datacentersText(r.name)
		if err != nil {
			return err
		}
		cells := [][]byte{[]byte(r.name), types.AppendBool(nil, r.Superuser), types.AppendBool(nil, r.CanLogin), types.AppendTexts(nil, nil), []byte(dcs)}
		if st.Users {
			cells = slices.Delete(cells, 2, 4)
		}
		if err := sink.Row(cells); err != nil {
			return err
		}
	}
	return nil
}

// everybody returns all roles.
func (c *call) everybody() (list []role, err error) {
	rows, err := c.own.ask(c.ctx, "SELECT role, is_superuser, can_login, member_of FROM system_auth.roles")
	for _, x := range rows {
		r := role{name: string(x[0]), Role: auth.Role{Superuser: types.Bool(x[1]), CanLogin: types.Bool(x[2])}}
		err = cmp.Or(err, r.setMemberOf(x[3]))
		list = append(list, r)
	}
	return list, err
}

// inheritSuperuser marks all direct and indirect members of superusers as superusers. Source: Roles.hasSuperuserStatus.
func inheritSuperuser(list []role) {
	super := map[string]bool{}
	for _, r := range list {
		super[r.name] = r.Superuser
	}
	for changed := true; changed; {
		changed = false
		for i := range list {
			r := &list[i]
			if !r.Superuser && slices.ContainsFunc(r.memberOf, func(above string) bool { return super[above] }) {
				r.Superuser, super[r.name], changed = true, true, true
			}
		}
	}
}
