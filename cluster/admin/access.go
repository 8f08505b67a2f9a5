package admin

// These admin operations (verbs) concern logins, CIDR filtering and TLS. The node does not implement them, so their handlers come from
// Options.Extra.
var (
	ListCIDRGroupsVerb                    = declare[CIDRGroup, CIDRList]("listcidrgroups", 0)
	GetCIDRGroupsOfIPVerb                 = declare[AddressArguments, CIDRList]("getcidrgroupsofip", 0)
	InvalidateCIDRPermissionsCacheVerb    = declare[Roles, Roles]("invalidatecidrpermissionscache", relayed)
	CIDRFilteringStatsVerb                = declare[Nothing, CIDRStats]("cidrfilteringstats", relayedReport)
	UpdateCIDRGroupVerb                   = declare[CIDRGroup, Nothing]("updatecidrgroup", logged)
	DropCIDRGroupVerb                     = declare[CIDRGroup, Nothing]("dropcidrgroup", logged)
	ReloadCIDRGroupsCacheVerb             = declare[Nothing, Nothing]("reloadcidrgroupscache", logged|relayed)
	GetAuthCacheConfigVerb                = declare[AuthCache, AuthCache]("getauthcacheconfig", relayedReport)
	SetAuthCacheConfigVerb                = declare[AuthCache, Nothing]("setauthcacheconfig", logged|relayed)
	KeepSuperusersVerb                    = declare[KeepArguments, Roles]("keepsuperusers", logged)
	CreatedRoleVerb                       = declare[Nothing, CreatedRoles]("createdrole", 0)
	InvalidateRolesCacheVerb              = declare[Roles, Nothing]("invalidaterolescache", logged|relayed)
	InvalidateCredentialsCacheVerb        = declare[Roles, Nothing]("invalidatecredentialscache", logged|relayed)
	InvalidateNetworkPermissionsCacheVerb = declare[Roles, Nothing]("invalidatenetworkpermissionscache", logged|relayed)
	InvalidatePermissionsCacheVerb        = declare[Roles, Nothing]("invalidatepermissionscache", logged|relayed)
	ReloadSSLVerb                         = declare[Nothing, Nothing]("reloadssl", logged|relayed).offered("Signals Cassandra to reload SSL certificates")
)

// ResetPasswordVerb sets a password without a login to CQL. It gives its caller no new power, because a restore can bring any role.
var ResetPasswordVerb = declare[NewPassword, Nothing]("resetpassword", logged).offered("Give a role the password whose hash helenus hash-password has printed")

// NewPassword holds the arguments of resetpassword.
type NewPassword struct {
	Role string `json:"role" param:"role"`
	Hash string `json:"hash" param:"hash"`
}

// AuthCache holds the settings of a cache of roles, permissions or credentials. In a request to change the settings, a nil field keeps its
// current value.
type AuthCache struct {
	Name         string `json:"name"`
	ValidityMS   *int   `json:"validity_ms,omitempty"`
	UpdateMS     *int   `json:"update_interval_ms,omitempty"`
	MaxEntries   *int   `json:"max_entries,omitempty"`
	ActiveUpdate *bool  `json:"active_update,omitempty"`
}

// Roles is a list of role names. As the argument of a verb, an empty list means all roles.
type Roles struct {
	Roles []string `json:"roles,omitempty"`
}

// CreatedRoles is the answer to createdrole.
type CreatedRoles struct {
	// Roles names a few of the roles that users have created.
	Roles []string `json:"roles,omitempty"`
	// DefaultLogin says that the role cassandra can log in with the default password. Version 0.5.0 does not tell that.
	DefaultLogin bool `json:"default_login,omitempty"`
}

// KeepArguments are the arguments of keepsuperusers.
type KeepArguments struct {
	// DefaultAccount also keeps the role cassandra as it is, even if it is missing or cannot log in. Version 0.5.0 refuses this field.
	DefaultAccount bool `json:"default_account,omitempty"`
}

// CIDRGroup is a named list of networks.
type CIDRGroup struct {
	Name  string   `json:"name,omitempty"`
	CIDRs []string `json:"cidrs,omitempty"`
}

// CIDRList holds either the names of CIDR groups, or the networks that belong to one group.
type CIDRList struct {
	Items []string `json:"items"`
}

// CIDRStats is the answer to cidrfilteringstats. Each entry of Latencies holds the percentiles 50, 95, 99, 99.9 and 100.
type CIDRStats struct {
	Counts    map[string]int64    `json:"counts"`
	Latencies map[string][5]int64 `json:"latencies"`
}
