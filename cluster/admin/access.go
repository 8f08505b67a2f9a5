package admin

// AuthCache describes a cache of roles, permissions or credentials. A change leaves nil fields as they are.
type AuthCache struct {
	Name         string `json:"name"`
	ValidityMS   *int   `json:"validity_ms,omitempty"`
	UpdateMS     *int   `json:"update_interval_ms,omitempty"`
	MaxEntries   *int   `json:"max_entries,omitempty"`
	ActiveUpdate *bool  `json:"active_update,omitempty"`
}

// Roles names some roles. As an argument, none means all.
type Roles struct {
	Roles []string `json:"roles,omitempty"`
}

// CIDRGroup is a named list of networks.
type CIDRGroup struct {
	Name  string   `json:"name,omitempty"`
	CIDRs []string `json:"cidrs,omitempty"`
}

// CIDRList holds the names of CIDR groups, or the networks of one.
type CIDRList struct {
	Items []string `json:"items"`
}

// CIDRStats is the answer to cidrfilteringstats. A latency has its percentiles 50, 95, 99, 99.9 and 100.
type CIDRStats struct {
	Counts    map[string]int64    `json:"counts"`
	Latencies map[string][5]int64 `json:"latencies"`
}
