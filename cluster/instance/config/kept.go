package config

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/instance/protections"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/storage/vfs"
)

// This file keeps a protection on when a start lacks the variable or the file that has turned it on. The node sets it again if it could
// store the value, and otherwise refuses the start.

// lasting is a protection that stays on until a setting turns it off by name.
type lasting struct {
	name string
	on   func(*Config) bool
	// value returns the setting as it is stored in the data folder. It is nil if the setting may hold a password.
	value func(*Config) string
	// usual stands in for the value in a record of version 0.4.0, which has none. It is "" if no value can be assumed.
	usual string
	// off is the variable that turns the protection off.
	off string
	// moot, unless nil, reports whether other settings have taken the place of the protection.
	moot func(*Config) bool
}

func (c *Config) hasLogins() bool { return c.Authenticator != allowAll }

func (c *Config) lacksLogins() bool { return !c.hasLogins() }

// HasPeerCertificates reports whether server_encryption_options encrypts some connections between nodes.
func (c *Config) HasPeerCertificates() bool {
	return cmp.Or(c.Internode.Encryption.InternodeEncryption, "none") != "none"
}

// loginSettings are the protections that a new node takes from its cluster. The authenticator is first, because the others need it.
var loginSettings = []lasting{
	{
		name: "authenticator", usual: passwords, off: "HELENUS_AUTHENTICATOR=" + allowAll,
		on:    (*Config).hasLogins,
		value: func(c *Config) string { return c.Authenticator },
	},
	{
		name: "authorizer", usual: "CassandraAuthorizer", off: "HELENUS_AUTHORIZER=AllowAllAuthorizer", moot: (*Config).lacksLogins,
		on:    func(c *Config) bool { return c.Authorizer != "AllowAllAuthorizer" },
		value: func(c *Config) string { return c.Authorizer },
	},
	{
		name: "network_authorizer", usual: "CassandraNetworkAuthorizer", moot: (*Config).lacksLogins,
		off:   "HELENUS_NETWORK_AUTHORIZER=AllowAllNetworkAuthorizer",
		on:    func(c *Config) bool { return c.Access.CheckDatacenters },
		value: func(*Config) string { return "CassandraNetworkAuthorizer" },
	},
	{
		name: "cidr_authorizer", off: "HELENUS_CIDR_AUTHORIZER=AllowAllCIDRAuthorizer", moot: (*Config).lacksLogins,
		on:    func(c *Config) bool { return c.Access.CheckCIDRs },
		value: (*Config).cidrAuthorizer,
	},
}

var lastingSettings = slices.Concat(loginSettings, []lasting{
	{
		name: "internode_secret_file", off: "HELENUS_INTERNODE_SECRET_OPTIONAL=true",
		on:    func(c *Config) bool { return c.Internode.SecretFile != "" && !c.Internode.SecretOptional },
		value: func(c *Config) string { return absolute(c.Internode.SecretFile) },
		moot:  func(c *Config) bool { return c.Internode.SecretOptional || c.HasPeerCertificates() },
	},
	{
		name: "server_encryption_options", off: "HELENUS_SERVER_ENCRYPTION_OPTIONS='{internode_encryption: none}'",
		on:   (*Config).HasPeerCertificates,
		moot: func(c *Config) bool { return c.Internode.SecretFile != "" },
	},
	{
		name: "client_encryption_options", off: "HELENUS_CLIENT_ENCRYPTION_OPTIONS='{enabled: false}'",
		on: func(c *Config) bool { return c.ClientEncryption.Enabled },
	},
	{
		name: "admin_encryption_options", off: "HELENUS_ADMIN_ENCRYPTION_OPTIONS='{enabled: false}'",
		on: func(c *Config) bool { return c.AdminEncryption.Enabled },
	},
	{
		name: "audit_logging_options", off: "HELENUS_AUDIT_LOGGING_OPTIONS='{enabled: false}'",
		on: func(c *Config) bool { return c.Logs.Audit["enabled"] == "true" },
	},
	{
		name: tuning.UndoWindow.Name, off: "HELENUS_UNDO_WINDOW=0s",
		on:    func(c *Config) bool { return c.Tuning.Duration(tuning.UndoWindow) > 0 },
		value: func(c *Config) string { return fmt.Sprint(c.Tuning.Duration(tuning.UndoWindow).Milliseconds(), "ms") },
	},
})

func (c *Config) cidrAuthorizer() string {
	parameters := fmt.Sprintf("cidr_checks_for_superusers: %t, cidr_groups_cache_refresh_interval: %d",
		c.Access.SuperuserCIDRs, int(c.Access.CIDRRefresh.Minutes()))
	if c.Access.EnforceCIDRs {
		parameters += ", cidr_authorizer_mode: ENFORCE"
	} else if c.CIDRModeNamed {
		parameters += ", cidr_authorizer_mode: MONITOR"
	}
	return "{class_name: CassandraCIDRAuthorizer, parameters: {" + parameters + "}}"
}

// absolute returns a path that holds in any working directory.
func absolute(path string) string {
	full, _ := filepath.Abs(path) // without a working directory, the path stays as it is
	return cmp.Or(full, path)
}

// lacks reports whether a protection is off, and nothing has taken its place.
func (c *Config) lacks(s *lasting) bool { return !s.on(c) && (s.moot == nil || !s.moot(c)) }

// valuesOf returns the protections of a list that are on, with their values.
func (c *Config) valuesOf(list []lasting) map[string]string {
	values := map[string]string{}
	for _, s := range list {
		switch {
		case !s.on(c):
		case s.value == nil:
			values[s.name] = ""
		default:
			values[s.name] = s.value(c)
		}
	}
	return values
}

// RememberProtections records in a data folder which protections are on.
func (c *Config) RememberProtections(fsys vfs.FS, dir string) error {
	return c.Protections.Remember(fsys, dir, c.valuesOf(lastingSettings))
}

// ErrNoRecord is wrapped by the error of KeepProtections if the data folder's record cannot be read, and the settings have no logins.
var ErrNoRecord = errors.New("the node cannot tell whether it had logins")

// KeepProtections turns on again what was on at the last start of a data folder, unless a setting turns it off by name. It returns a line
// for the log about each such protection, and an error if one cannot be turned on. If all are on, it changes nothing.
func (c *Config) KeepProtections(fsys vfs.FS, dir string) (lines []string, err error) {
	before, err := c.Protections.Unrevoked(fsys, dir)
	if err != nil && c.LoginsUnnamed() {
		return nil, fmt.Errorf("%w: %w. Give the settings for logins, or %s", ErrNoRecord, err, loginSettings[0].off)
	}
	for _, s := range lastingSettings {
		e, found := before[s.name]
		if !found || !c.lacks(&s) {
			continue
		}
		if value := cmp.Or(e.Value, s.usual); value != "" {
			if err := c.keep(s.name, value, e); err != nil {
				return nil, err
			}
			lines = append(lines, fmt.Sprintf("The node keeps %s: %s from its last start. To turn that off, start it once with %s", s.name, value, s.off))
			continue
		}
		// A block that is gone from the same file was removed on purpose. If the logins are gone too, the whole file is missing.
		if e.Variable || c.KeptLogins() && !c.Protections.HasFileOf(e) {
			return nil, cmp.Or(c.Protections.Check(fsys, dir),
				fmt.Errorf("%s was on at the last start, and is not set now. Set it again, or start the node once with %s", s.name, s.off))
		}
	}
	return lines, c.Protections.Check(fsys, dir)
}

func (c *Config) keep(name, value string, e protections.Entry) error {
	_, err := c.Set("the data folder", name, value)
	c.Protections.Keep(name, e)
	return err
}

// KeptLogins reports whether logins are on although no setting asks for them, because the node or its cluster had them before.
func (c *Config) KeptLogins() bool { return c.Protections.IsKept("authenticator") }

// LoginsUnnamed reports whether logins are off without anybody having asked for that.
func (c *Config) LoginsUnnamed() bool {
	return c.lacksLogins() && !c.Protections.Names("authenticator")
}

// LoginSettings returns the authenticator and the authorizers that are on, by the names of their settings.
func (c *Config) LoginSettings() map[string]string { return c.valuesOf(loginSettings) }

// InheritLogins turns on the authenticator and each authorizer that all given members have, unless a setting names another. The members'
// maps are results of LoginSettings, and may also name classes that allow everything. It returns a line for the log about each change.
func (c *Config) InheritLogins(members []map[string]string) (lines []string, err error) {
	for _, s := range loginSettings {
		without := func(m map[string]string) bool { return m[s.name] == "" || strings.Contains(m[s.name], "AllowAll") }
		if len(members) == 0 || slices.ContainsFunc(members, without) || !c.lacks(&s) || c.Protections.Names(s.name) {
			continue
		}
		value := members[0][s.name]
		if err := c.keep(s.name, value, protections.Entry{}); err != nil {
			return nil, err
		}
		lines = append(lines, fmt.Sprintf("The node takes %s: %s from its cluster or snapshot. To turn that off, start it once with %s",
			s.name, value, s.off))
	}
	if err := c.CheckLogins(); err != nil {
		return nil, fmt.Errorf("the node needs the settings for logins that its cluster or snapshot has: %w", err)
	}
	return lines, nil
}
