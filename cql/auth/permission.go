package auth

import (
	"strings"

	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Permission is an action that a role can be allowed to perform on a resource.
type Permission uint8

// The permissions, in the order in which Cassandra lists them. Source: org.apache.cassandra.auth.Permission.
const (
	Create Permission = iota
	Alter
	Drop
	Select
	Modify
	Authorize
	Describe
	Execute
	Unmask
	SelectMasked
)

var permissionNames = [...]string{
	"CREATE", "ALTER", "DROP", "SELECT", "MODIFY", "AUTHORIZE", "DESCRIBE", "EXECUTE", "UNMASK", "SELECT_MASKED",
}

// String returns the name used in statements and tables.
func (p Permission) String() string { return permissionNames[p] }

// Permissions is a set of permissions.
type Permissions uint16

// AllPermissions is the set of all permissions.
const AllPermissions Permissions = 1<<len(permissionNames) - 1

// PermissionsOf returns the set of the given permissions.
func PermissionsOf(list ...Permission) (s Permissions) {
	for _, p := range list {
		s |= 1 << p
	}
	return s
}

// ParsePermissions returns the set of permissions with the given upper-case names. It ignores unknown names.
func ParsePermissions(names []string) (s Permissions) {
	for _, name := range names {
		for p, known := range permissionNames {
			if name == known {
				s |= 1 << p
			}
		}
	}
	return s
}

// Has reports whether p is in s.
func (s Permissions) Has(p Permission) bool { return s&(1<<p) != 0 }

// List returns the permissions in s, in order.
func (s Permissions) List() (out []Permission) {
	for p := range permissionNames {
		if s.Has(Permission(p)) {
			out = append(out, Permission(p))
		}
	}
	return out
}

// String returns the names, separated by commas.
func (s Permissions) String() string {
	return strings.Join(sliceutil.Map(s.List(), Permission.String), ", ")
}
