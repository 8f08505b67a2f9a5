package auth

import (
	"strings"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Resource is an object on which permissions are granted. Its value is the object's name in system_auth.role_permissions, such as
// "data/ks/table" or "roles/name". A permission on a resource also applies to all resources below it. Source:
// org.apache.cassandra.auth.DataResource, RoleResource, FunctionResource, JMXResource.
type Resource string

// The root resource of each kind.
const (
	AllKeyspaces Resource = "data"
	AllRoles     Resource = "roles"
	AllFunctions Resource = "functions"
	AllMBeans    Resource = "mbean"
)

// Keyspace returns the resource of a keyspace.
func Keyspace(ks string) Resource { return AllKeyspaces + Resource("/"+ks) }

// Tables returns the resource of all tables in a keyspace.
func Tables(ks string) Resource { return Keyspace(ks) + "/*" }

// Table returns the resource of a table.
func Table(ks, name string) Resource { return Keyspace(ks) + Resource("/"+name) }

// RoleNamed returns the resource of a role.
func RoleNamed(name string) Resource { return AllRoles + Resource("/"+name) }

// FunctionsIn returns the resource of all functions in a keyspace.
func FunctionsIn(ks string) Resource { return AllFunctions + Resource("/"+ks) }

// Function returns the resource of a function or aggregate.
func Function(ks, name string, args []*types.Type) Resource {
	return FunctionsIn(ks) + Resource("/"+name+"["+strings.Join(sliceutil.Map(args, (*types.Type).JavaName), "^")+"]")
}

// Function returns the name and the argument types of the function that r stands for. The result ok is false if r is not a function.
func (r Resource) Function() (name string, args []*types.Type, ok bool) {
	kind, _, name := r.split()
	name, list, ok := strings.Cut(strings.TrimSuffix(name, "]"), "[")
	for class := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == '^' }) {
		t, err := types.ParseJavaName(class)
		if err != nil {
			t = &types.Type{Kind: types.Custom, Class: class}
		}
		args = append(args, t)
	}
	return name, args, ok && kind == AllFunctions
}

// split splits a resource into its kind, its keyspace and its name. The name of a role or a bean is not split further, because it may
// contain a slash.
func (r Resource) split() (kind Resource, keyspace, name string) {
	root, rest, ok := strings.Cut(string(r), "/")
	kind = Resource(root)
	if !ok || kind == AllRoles || kind == AllMBeans {
		return kind, "", rest
	}
	keyspace, name, _ = strings.Cut(rest, "/")
	return kind, keyspace, name
}

// IsData reports whether r is a data resource: one keyspace, one table, all keyspaces, or all tables of a keyspace.
func (r Resource) IsData() bool {
	kind, _, _ := r.split()
	return kind == AllKeyspaces
}

// Keyspace returns the keyspace of a data or function resource, "" for others.
func (r Resource) Keyspace() string {
	_, ks, _ := r.split()
	return ks
}

// Table returns the table's name, or "" if r is not a table.
func (r Resource) Table() string {
	if kind, _, name := r.split(); kind == AllKeyspaces && name != "*" {
		return name
	}
	return ""
}

// Role returns the role's name, or "" if r is not a role.
func (r Resource) Role() string {
	if kind, _, name := r.split(); kind == AllRoles {
		return name
	}
	return ""
}

// Parent returns the resource directly above r; ok is false if there is none.
func (r Resource) Parent() (above Resource, ok bool) {
	kind, ks, name := r.split()
	switch {
	case ks == "" && name == "":
		return "", false
	case kind == AllKeyspaces && name == "*":
		return Keyspace(ks), true
	case kind == AllKeyspaces && name != "":
		return Tables(ks), true
	case kind == AllFunctions && name != "":
		return FunctionsIn(ks), true
	}
	return kind, true
}

// Applicable returns the permissions that can be granted on r.
func (r Resource) Applicable() Permissions {
	kind, ks, name := r.split()
	common := PermissionsOf(Alter, Drop, Authorize)
	switch kind {
	case AllRoles:
		common |= PermissionsOf(Describe)
	case AllFunctions:
		common |= PermissionsOf(Execute)
	case AllMBeans:
		return PermissionsOf(Authorize, Describe, Execute, Modify, Select)
	default:
		common |= PermissionsOf(Select, Modify, Unmask, SelectMasked)
	}
	if name == "" || name == "*" && ks != "" {
		common |= PermissionsOf(Create)
	}
	return common
}

// String returns r as printed in messages, such as "<table ks.t>".
func (r Resource) String() string {
	kind, ks, name := r.split()
	switch {
	case kind == AllRoles && name != "":
		return "<role " + name + ">"
	case kind == AllRoles:
		return "<all roles>"
	case kind == AllMBeans && name != "":
		return "<mbean " + name + ">"
	case kind == AllMBeans:
		return "<all mbeans>"
	case kind == AllFunctions && name != "":
		name, args, _ := r.Function()
		return "<function " + ks + "." + name + "(" + strings.Join(sliceutil.Map(args, (*types.Type).String), ", ") + ")>"
	case kind == AllFunctions && ks != "":
		return "<all functions in " + ks + ">"
	case kind == AllFunctions:
		return "<all functions>"
	case ks == "":
		return "<all keyspaces>"
	case name == "":
		return "<keyspace " + ks + ">"
	case name == "*":
		return "<all tables in " + ks + ">"
	}
	return "<table " + ks + "." + name + ">"
}

// Need is a permission that a statement requires.
type Need struct {
	Permission Permission
	On         Resource
}
