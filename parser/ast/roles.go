package ast

import "strings"

// Verb is the action of a statement.
type Verb string

// These are the actions that a statement can have.
const (
	Create Verb = "CREATE"
	Alter  Verb = "ALTER"
	Drop   Verb = "DROP"
)

// Role is a CREATE ROLE, ALTER ROLE or DROP ROLE statement. The corresponding statements about a USER are represented as a Role too.
// CREATE USER then gets the option LOGIN = true, and always has a value for the option SUPERUSER.
type Role struct {
	Verb Verb
	Name string
	// The field named If is set for IF NOT EXISTS in a CREATE statement, and for IF EXISTS in an ALTER or DROP statement.
	If      bool
	Options RoleOptions // empty for DROP
}

// RoleOptions are the options of a role in a statement. An option that the statement does not give is nil or false.
type RoleOptions struct {
	Password, HashedPassword *string
	Superuser, Login         *bool
	// Options is true if the statement has an OPTIONS clause. The clause's content is not kept, because none of Cassandra's role managers
	// accepts it.
	Options bool
	// Datacenters restricts the data centers in which the role can log in. CIDRs restricts the networks from which it can log in. A list
	// that is empty but not nil means ALL.
	Datacenters, CIDRs []string
}

// Member is one of the statements "GRANT role TO member" and "REVOKE role FROM member".
type Member struct {
	Revoke       bool
	Role, Member string
}

// Grant is a statement that grants or revokes permissions on a resource. An empty list of permissions means ALL.
type Grant struct {
	Revoke      bool
	Permissions []string
	On          Resource
	Role        string
}

// ResourceKind is the kind of a resource.
type ResourceKind uint8

// The kinds of resources.
const (
	AllKeyspaces ResourceKind = iota
	OneKeyspace
	AllTables // in a keyspace
	OneTable
	AllRoles
	OneRole
	AllFunctions // in a keyspace, if given
	OneFunction
	AllMBeans
	OneMBean // an MBean or a pattern
)

// Resource is an object for which permissions are granted. For a keyspace, a role or an MBean, the object's name is in Name.Name. For a
// function, Args holds the argument types.
type Resource struct {
	Kind ResourceKind
	Name Name
	Args []*TypeName
}

// ListRoles is LIST ROLES or LIST USERS. If the field Of is nil, the statement lists all visible roles.
type ListRoles struct {
	Users       bool
	Of          *string
	NoRecursive bool
}

// ListPermissions is a statement that lists permissions. If the field Permissions is empty, the statement says ALL. The fields On and Of
// are nil if the ON or OF clause is missing.
type ListPermissions struct {
	Permissions []string
	On          *Resource
	Of          *string
	NoRecursive bool
}

// Identity is an ADD IDENTITY or DROP IDENTITY statement. Only ADD IDENTITY has a role. The field If is set for IF EXISTS or IF NOT
// EXISTS.
type Identity struct {
	Drop, If       bool
	Identity, Role string
}

func (*Role) statement()            {}
func (*Member) statement()          {}
func (*Grant) statement()           {}
func (*ListRoles) statement()       {}
func (*ListPermissions) statement() {}
func (*Identity) statement()        {}

// String returns the statement as CQL.
func (s *Role) String() string {
	return printed(func(p *printer) {
		p.words(string(s.Verb), " ROLE ")
		p.when(s.If && s.Verb == Create, "IF NOT EXISTS ")
		p.when(s.If && s.Verb != Create, "IF EXISTS ")
		p.WriteString(text(s.Name))
		s.Options.print(&clauses{printer: p})
	})
}

func (o *RoleOptions) print(c *clauses) {
	texts := func(name string, v *string) {
		if v != nil {
			c.next()
			c.words(name, " = ", text(*v))
		}
	}
	bools := func(name string, v *bool) {
		if v != nil {
			c.next()
			c.words(name, " = ", map[bool]string{true: "true", false: "false"}[*v])
		}
	}
	access := func(list []string, to, what string) {
		if list == nil {
			return
		}
		c.next()
		c.words("ACCESS ", to, " ")
		if len(list) == 0 {
			c.words("ALL ", what)
			return
		}
		c.words(what, " {")
		c.list(len(list), ", ", func(i int) { c.WriteString(text(list[i])) })
		c.WriteString("}")
	}
	texts("PASSWORD", o.Password)
	texts("HASHED PASSWORD", o.HashedPassword)
	bools("SUPERUSER", o.Superuser)
	bools("LOGIN", o.Login)
	if o.Options {
		c.next()
		c.WriteString("OPTIONS = {}")
	}
	access(o.Datacenters, "TO", "DATACENTERS")
	access(o.CIDRs, "FROM", "CIDRS")
}

// String returns the statement as CQL.
func (s *Member) String() string {
	if s.Revoke {
		return "REVOKE " + text(s.Role) + " FROM " + text(s.Member)
	}
	return "GRANT " + text(s.Role) + " TO " + text(s.Member)
}

// String returns the statement as CQL.
func (s *Grant) String() string {
	verb, to := "GRANT ", " TO "
	if s.Revoke {
		verb, to = "REVOKE ", " FROM "
	}
	return verb + permissions(s.Permissions) + " ON " + s.On.String() + to + text(s.Role)
}

func permissions(list []string) string {
	if len(list) == 0 {
		return "ALL PERMISSIONS"
	}
	return strings.Join(list, ", ")
}

// String returns the resource as CQL.
func (r *Resource) String() string {
	switch r.Kind {
	case AllKeyspaces:
		return "ALL KEYSPACES"
	case OneKeyspace:
		return "KEYSPACE " + ident(r.Name.Name)
	case AllTables:
		return "ALL TABLES IN KEYSPACE " + ident(r.Name.Name)
	case AllRoles:
		return "ALL ROLES"
	case OneRole:
		return "ROLE " + text(r.Name.Name)
	case AllFunctions:
		if r.Name.Name != "" {
			return "ALL FUNCTIONS IN KEYSPACE " + ident(r.Name.Name)
		}
		return "ALL FUNCTIONS"
	case OneFunction:
		return printed(func(p *printer) {
			p.WriteString("FUNCTION ")
			p.function(r.Name)
			p.WriteString("(")
			p.list(len(r.Args), ", ", func(i int) { p.WriteString(r.Args[i].String()) })
			p.WriteString(")")
		})
	case AllMBeans:
		return "ALL MBEANS"
	case OneMBean:
		return "MBEAN " + text(r.Name.Name)
	}
	return "TABLE " + r.Name.String()
}

// String returns the statement as CQL.
func (s *ListRoles) String() string {
	return printed(func(p *printer) {
		if s.Users {
			p.WriteString("LIST USERS")
			return
		}
		p.WriteString("LIST ROLES")
		if s.Of != nil {
			p.words(" OF ", text(*s.Of))
		}
		p.when(s.NoRecursive, " NORECURSIVE")
	})
}

// String returns the statement as CQL.
func (s *ListPermissions) String() string {
	return printed(func(p *printer) {
		p.words("LIST ", permissions(s.Permissions))
		if s.On != nil {
			p.words(" ON ", s.On.String())
		}
		if s.Of != nil {
			p.words(" OF ", text(*s.Of))
		}
		p.when(s.NoRecursive, " NORECURSIVE")
	})
}

// String returns the statement as CQL.
func (s *Identity) String() string {
	return printed(func(p *printer) {
		if s.Drop {
			p.WriteString("DROP IDENTITY ")
			p.when(s.If, "IF EXISTS ")
			p.WriteString(text(s.Identity))
			return
		}
		p.WriteString("ADD IDENTITY ")
		p.when(s.If, "IF NOT EXISTS ")
		p.words(text(s.Identity), " TO ROLE ", text(s.Role))
	})
}
