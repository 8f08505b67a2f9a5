package parser

import (
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser/ast"
)

// This method returns the tree of a statement about roles, permissions, identities or service levels. It returns nil for any other statement.
func (b *builder) access(s *statement) ast.Statement {
	switch {
	case s.Create != nil && s.Create.Role != nil:
		c := s.Create.Role
		return &ast.Role{Verb: ast.Create, Name: c.Name.Name.Name, If: c.IfNotExists, Options: b.roleOptions(c.Options)}
	case s.Create != nil && s.Create.User != nil:
		c := s.Create.User
		out := &ast.Role{Verb: ast.Create, Name: c.Name.Name, If: c.IfNotExists, Options: c.Options.options()}
		out.Options.Login, out.Options.Superuser = new(true), new(strings.EqualFold(c.Options.Status, "SUPERUSER"))
		return out
	case s.Alter != nil && s.Alter.Role != nil:
		a := s.Alter.Role
		return &ast.Role{Verb: ast.Alter, Name: a.Name.Name.Name, If: a.IfExists, Options: b.roleOptions(a.Options)}
	case s.Alter != nil && s.Alter.User != nil:
		a := s.Alter.User
		return &ast.Role{Verb: ast.Alter, Name: a.Name.Name, If: a.IfExists, Options: a.Options.options()}
	case s.Drop != nil && s.Drop.Role != nil:
		return &ast.Role{Verb: ast.Drop, Name: s.Drop.Role.Name.Name.Name, If: s.Drop.Role.IfExists}
	case s.Drop != nil && s.Drop.User != nil:
		return &ast.Role{Verb: ast.Drop, Name: s.Drop.User.Name.Name, If: s.Drop.User.IfExists}
	case s.Drop != nil && s.Drop.Identity != nil:
		return &ast.Identity{Drop: true, If: s.Drop.Identity.IfExists, Identity: s.Drop.Identity.Identity.Name}
	case s.Identity != nil:
		return &ast.Identity{If: s.Identity.IfNotExists, Identity: s.Identity.Identity.Name, Role: s.Identity.Role.Name}
	case s.Grant != nil:
		if r := s.Grant.Role; r != nil {
			return &ast.Member{Role: r.Role.Name.Name, Member: r.To.Name.Name}
		}
		g := s.Grant.Permissions
		b.permissions(&g.Permissions, &g.Resource)
		return &ast.Grant{Permissions: g.Permissions.names(), On: g.Resource.tree(), Role: g.Role.Name.Name}
	case s.Revoke != nil:
		if r := s.Revoke.Role; r != nil {
			return &ast.Member{Revoke: true, Role: r.Role.Name.Name, Member: r.From.Name.Name}
		}
		g := s.Revoke.Permissions
		b.permissions(&g.Permissions, &g.Resource)
		return &ast.Grant{Revoke: true, Permissions: g.Permissions.names(), On: g.Resource.tree(), Role: g.Role.Name.Name}
	case s.Level != nil:
		return b.level(s.Level)
	case s.Levels != nil:
		return &s.Levels.list
	case s.List != nil:
		return s.List.tree()
	}
	return nil
}

func (s *listStatement) tree() ast.Statement {
	name := func(r *roleName) *string {
		if r == nil {
			return nil
		}
		return &r.Name.Name
	}
	switch {
	case s.Users:
		return &ast.ListRoles{Users: true}
	case s.Roles != nil:
		return &ast.ListRoles{Of: name(s.Roles.Of), NoRecursive: s.Roles.NoRecursive}
	}
	l := s.Permissions
	out := &ast.ListPermissions{Permissions: l.Permissions.names(), Of: name(l.Of), NoRecursive: l.NoRecursive}
	if l.Resource != nil {
		out.On = new(l.Resource.tree())
	}
	return out
}

// This method returns the names of the listed permissions. For ALL, the result is empty.
func (p *permissions) names() (out []string) {
	return sliceutil.Append(nil, p.List, func(one permission) string { return strings.ToUpper(one.Name + one.Others) })
}

func (r *resource) tree() ast.Resource {
	of := func(kind ast.ResourceKind, name string) ast.Resource {
		return ast.Resource{Kind: kind, Name: ast.Name{Name: name}}
	}
	switch {
	case r.AllKeyspaces:
		return of(ast.AllKeyspaces, "")
	case r.Keyspace != nil:
		return of(ast.OneKeyspace, r.Keyspace.Name.Name)
	case r.AllTables != nil:
		return of(ast.AllTables, r.AllTables.Name.Name)
	case r.AllRoles:
		return of(ast.AllRoles, "")
	case r.Role != nil:
		return of(ast.OneRole, r.Role.Name.Name)
	case r.AllFunctions != nil:
		if ks := r.AllFunctions.Keyspace; ks != nil {
			return of(ast.AllFunctions, ks.Name.Name)
		}
		return of(ast.AllFunctions, "")
	case r.Function != nil:
		out := ast.Resource{Kind: ast.OneFunction, Name: r.Function.Name.Name}
		out.Args = sliceutil.Append(out.Args, r.Function.Args, func(t typeName) *ast.TypeName { return t.TypeName })
		return out
	case r.AllMBeans:
		return of(ast.AllMBeans, "")
	case r.MBean != nil:
		return of(ast.OneMBean, r.MBean.Text)
	}
	return ast.Resource{Kind: ast.OneTable, Name: r.Table.Name}
}

// options converts the options of CREATE USER or ALTER USER to the options of a role.
func (o *userOptions) options() (out ast.RoleOptions) {
	if p := o.Password; p != nil && p.Hashed {
		out.HashedPassword = &p.Text.Text
	} else if p != nil {
		out.Password = &p.Text.Text
	}
	if o.Status != "" {
		out.Superuser = new(strings.EqualFold(o.Status, "SUPERUSER"))
	}
	return out
}

// roleOptions returns the options, and records an error if one is given twice or if they exclude each other. Source:
// org.apache.cassandra.auth.RoleOptions.
func (b *builder) roleOptions(in []roleOption) (out ast.RoleOptions) {
	seen := map[string]bool{}
	once := func(name string) {
		if seen[name] {
			b.refuse(syntaxError("Multiple definition for property '" + name + "'"))
		}
		seen[name] = true
	}
	for _, o := range in {
		switch {
		case o.Password != nil:
			once("PASSWORD")
			out.Password = &o.Password.Text
		case o.Hashed != nil:
			once("HASHED_PASSWORD")
			out.HashedPassword = &o.Hashed.Text
		case o.Options != nil:
			once("OPTIONS")
			out.Options = true
		case o.Superuser != nil:
			once("SUPERUSER")
			out.Superuser = new(strings.EqualFold(o.Superuser.Text, "true"))
		case o.Login != nil:
			once("LOGIN")
			out.Login = new(strings.EqualFold(o.Login.Text, "true"))
		case o.Datacenters != nil:
			out.Datacenters = texts(o.Datacenters.List)
		default:
			out.CIDRs = texts(o.CIDRs.List)
		}
	}
	if seen["PASSWORD"] && seen["HASHED_PASSWORD"] {
		b.refuse(cql.Syntaxf("Options 'password' and 'hashed password' are mutually exclusive"))
	}
	return out
}

// texts converts the grammar's string literals to strings. The result is never nil.
func texts(in []text) []string {
	return sliceutil.Map(in, func(t text) string { return t.Text })
}

// This method records an error if none of the listed permissions applies to the resource. Source: Parser.g, filterPermissions, and
// IResource.applicablePermissions.
func (b *builder) permissions(p *permissions, r *resource) {
	if p.All || r.Function != nil || r.AllFunctions != nil && r.AllFunctions.Keyspace != nil && r.AllFunctions.Keyspace.Name.Name == "system" {
		return // the planner checks a single function, because errors about the function itself must come first
	}
	class, fitting := r.applicable()
	if slices.ContainsFunc(p.List, func(one permission) bool { return strings.Contains(fitting, " "+one.Name+one.Others+" ") }) {
		return
	}
	b.refuse(cql.Syntaxf("Resource type %s does not support any of the requested permissions", class))
}

// This method returns the class of a resource, and the permissions that can be granted on that resource.
func (r *resource) applicable() (class, permissions string) {
	const data = " ALTER DROP SELECT MODIFY AUTHORIZE UNMASK SELECT_MASKED "
	switch {
	case r.AllRoles:
		return "RoleResource", " CREATE ALTER DROP AUTHORIZE DESCRIBE "
	case r.Role != nil:
		return "RoleResource", " ALTER DROP AUTHORIZE DESCRIBE "
	case r.AllFunctions != nil:
		return "FunctionResource", " CREATE ALTER DROP AUTHORIZE EXECUTE "
	case r.AllMBeans, r.MBean != nil:
		return "JMXResource", " AUTHORIZE DESCRIBE EXECUTE MODIFY SELECT "
	case r.Table != nil:
		return "DataResource", data
	}
	return "DataResource", data + "CREATE "
}
