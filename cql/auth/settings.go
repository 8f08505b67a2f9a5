package auth

import (
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/tuning"
)

// CachePolicy says how long roles, permissions or credentials are cached.
type CachePolicy struct {
	// Validity is how long a cache entry may be used. The value 0 disables the cache.
	Validity time.Duration
	// UpdateInterval is the age at which an entry becomes due for a reload. The next use of the entry then reloads it in the background.
	// The value 0 means the same as Validity.
	UpdateInterval time.Duration
	MaxEntries     int
	// ActiveUpdate also reloads the entries that nobody uses.
	ActiveUpdate bool
}

// Cache identifies a cache.
type Cache uint8

// The caches. RolesCache also holds the data centers, CIDR groups and service levels of the roles.
const (
	RolesCache Cache = iota
	PermissionsCache
	CredentialsCache
	CacheCount
)

// String returns the word with which the cache's settings begin.
func (c Cache) String() string { return [...]string{"roles", "permissions", "credentials"}[c] }

// Settings holds the settings for reading and checking roles.
type Settings struct {
	Caches [CacheCount]CachePolicy
	// ReadLevel and WriteLevel are the consistency levels for system_auth.
	ReadLevel, WriteLevel cql.Consistency
	// CheckDatacenters enables CassandraNetworkAuthorizer. CheckCIDRs enables CassandraCIDRAuthorizer.
	CheckDatacenters, CheckCIDRs bool
	// EnforceCIDRs refuses a client whose address is outside the CIDR groups of its role. Without it, such a client is only logged.
	// SuperuserCIDRs applies the CIDR check to superusers too.
	EnforceCIDRs, SuperuserCIDRs bool
	// CIDRRefresh is how often the CIDR groups are read.
	CIDRRefresh time.Duration
}

// DefaultSettings returns Cassandra's defaults.
func DefaultSettings() Settings {
	return Settings{ReadLevel: cql.LocalQuorum, WriteLevel: cql.EachQuorum, CIDRRefresh: 5 * time.Minute}.WithCaches(nil)
}

// WithCaches returns the settings with the configured policies of the caches.
func (s Settings) WithCaches(v tuning.Values) Settings {
	for i, c := range tuning.AuthCaches {
		s.Caches[i] = CachePolicy{
			Validity: v.Duration(c.Validity), UpdateInterval: v.Duration(c.UpdateInterval),
			MaxEntries: int(v.Of(c.MaxEntries)), ActiveUpdate: v.On(c.ActiveUpdate),
		}
	}
	return s
}
