package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/cql"
)

// These are the class names of the supported authenticators.
const (
	allowAll     = "AllowAllAuthenticator"
	passwords    = "PasswordAuthenticator"
	mutualTLS    = "MutualTlsAuthenticator"
	mutualOrPass = "MutualTlsWithPasswordFallbackAuthenticator"
)

// Logins reports whether clients can log in with a password, and whether they can log in with a certificate.
func (c *Config) Logins() (password, certificate bool) {
	a := c.Authenticator
	return a == passwords || a == mutualOrPass, a == mutualTLS || a == mutualOrPass
}

// Superuser is the first role of a cluster with logins.
type Superuser struct{ Name, Password, PasswordFile string }

// This function marks a setting as secret. The returned copy shows a redacted value in system_views.settings.
func secret(s field[string]) field[string] {
	value := s.value
	s.value, s.shown = nil, func(c *Config) string {
		if value(c) == "" {
			return ""
		}
		return "<REDACTED>"
	}
	return s
}

// ResolveLogins reads the superuser's password file, and turns on logins if there is a password. Call it after all
// settings are loaded.
func (c *Config) ResolveLogins() error {
	s := &c.Superuser
	if s.PasswordFile != "" {
		if s.Password != "" {
			return errors.New("set superuser_password or superuser_password_file, not both")
		}
		var err error
		if s.Password, err = ReadValue(s.PasswordFile); err != nil {
			return fmt.Errorf("superuser_password_file: %w", err)
		}
	}
	if s.Password == "" || c.Authenticator != allowAll {
		return nil
	}
	_, err := c.Set("superuser_password", "authenticator", passwords)
	return err
}

// This function returns a setting whose value is one of the Java classes in "supported". The first class in that list is the default. An
// unsupported class is an error, because ignoring it would be insecure.
//
// The callback "use" applies the chosen class to the Config, and may be nil. The callback must delete the entries that it handles from the
// map "parameters". The remaining entries are reported as having no effect.
func class(name string, use func(c *Config, class string, parameters map[string]string) error, supported ...string) setting {
	s := block(name, func(c *Config, v *yaml.Node) error {
		class, parameters, err := c.parameterized(name, v)
		if class = short(class); err != nil || !slices.Contains(supported, class) {
			return cmp.Or(err, fmt.Errorf("%q is not supported; supported: %s", class, strings.Join(supported, ", ")))
		}
		if use != nil {
			err = use(c, class, parameters)
		}
		for _, p := range slices.Sorted(maps.Keys(parameters)) {
			c.notices = append(c.notices, fmt.Sprintf("%s: the parameter %s has no effect: %s does not use it here", name, p, class))
		}
		return err
	})
	s.value = func(c *Config) string { return cmp.Or(c.Given[name+".class_name"], supported[0]) }
	return s
}

func setAuthenticator(c *Config, class string, parameters map[string]string) error {
	c.Authenticator = class
	if _, certificate := c.Logins(); certificate {
		if v := parameters["validator_class_name"]; v != "" && short(v) != "SpiffeCertificateValidator" {
			return fmt.Errorf("%q is not supported; supported: SpiffeCertificateValidator", v)
		}
		delete(parameters, "validator_class_name")
	}
	return nil
}

func setCIDRAuthorizer(c *Config, class string, parameters map[string]string) error {
	a := &c.Access
	if a.CheckCIDRs = class == "CassandraCIDRAuthorizer"; !a.CheckCIDRs {
		c.CIDRModeNamed = false
		return nil
	}
	for name, text := range parameters {
		var ok bool
		switch text := strings.ToLower(text); name {
		case "cidr_authorizer_mode":
			a.EnforceCIDRs, ok = text == "enforce", text == "enforce" || text == "monitor"
			c.CIDRModeNamed = true
		case "cidr_checks_for_superusers":
			a.SuperuserCIDRs, ok = truths[text]
		case "cidr_groups_cache_refresh_interval":
			n, err := strconv.ParseUint(text, 10, 20)
			a.CIDRRefresh, ok = time.Duration(n)*time.Minute, err == nil
		case "ip_cache_max_size":
			continue
		// An unknown parameter is an error. If a misspelt cidr_authorizer_mode were ignored, the node would be left unprotected.
		default:
			return fmt.Errorf("%s: %w", name, errUnknownOption)
		}
		if !ok {
			return fmt.Errorf("%s cannot be %q", name, text)
		}
		delete(parameters, name)
	}
	return nil
}

func consistency(name string, at func(*Config) *cql.Consistency) setting {
	return setting{name: name, set: func(c *Config, v *yaml.Node, _ bool) error {
		level, ok := cql.ParseConsistency(v.Value)
		if !ok || level == cql.Any || level == cql.NodeLocal || level.IsSerial() {
			return fmt.Errorf("expected a consistency level such as ONE or QUORUM, not %s", shown(v))
		}
		*at(c) = level
		return nil
	}, shown: func(c *Config) string { return at(c).String() }}
}

// CheckLogins returns an error if the settings ask for an access check that cannot work, such as a network authorizer without logins.
func (c *Config) CheckLogins() error {
	_, certificate := c.Logins()
	e := &c.ClientEncryption
	switch {
	case c.Authenticator == allowAll && c.Access.CheckDatacenters:
		return errors.New("CassandraNetworkAuthorizer can't be used with " + allowAll)
	case c.Authenticator == allowAll && c.Access.CheckCIDRs:
		return errors.New("CassandraCIDRAuthorizer can't be used with " + allowAll)
	case certificate && (!e.Enabled || cmp.Or(e.RequireClientAuth, "false") == "false"):
		return errors.New(mutualTLS + " requires client_encryption_options.enabled to be true & client_encryption_options.require_client_auth to be true")
	}
	return nil
}

// AuthReplicasLimit returns the number of replicas up to which system_auth follows the size of the ring, or 0. The parameter says whether
// the cluster was founded with a superuser's password, and no operator has altered system_auth since.
func (c *Config) AuthReplicasLimit(untouched bool) int {
	if untouched && c.AuthReplicas == 0 && c.Given["system_auth_replicas"] == "" {
		return 3
	}
	return c.AuthReplicas
}
